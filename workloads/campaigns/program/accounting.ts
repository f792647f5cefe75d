/** Derives a campaign's progress and summary from makeflow's logs and the run's files. */
import type { NodeHistory } from "./makeflow";
import type { Plan, Task } from "./plan";
import { seedsOf, type Work } from "./settings";

/** The last line of a task's log. */
export interface TaskFacts {
    readonly host: string;
    /** Seconds since 1970, by the worker's clock. */
    readonly began: number;
    readonly ended: number;
}

export interface ResultFile {
    /** Below the run's folder. */
    readonly path: string;
    readonly bytes: number;
    readonly sha256: string;
    /** Where an uploaded result is. The run's folder then has only its receipt. */
    readonly url?: string;
}

/** By name of the chunk, then by the task's position in it. */
export type Histories = ReadonlyMap<string, ReadonlyMap<number, NodeHistory>>;

export interface RunFiles {
    readonly histories: Histories;
    /** By the task's id. */
    readonly facts: ReadonlyMap<string, TaskFacts>;
    /** All files in the folder `results`. */
    readonly files: readonly ResultFile[];
    /** The end of failed tasks' output, by the task's id. */
    readonly lastLines: ReadonlyMap<string, string>;
}

export interface Counts {
    readonly total: number;
    readonly done: number;
    /** Failed after all retries. */
    readonly failed: number;
    /** Handed to Work Queue. */
    readonly running: number;
    /** Not started: the task waits for its turn, or depends on a failed one. */
    readonly waiting: number;
    /** Done after a failure. */
    readonly retried: number;
}

export interface StageSummary extends Counts {
    readonly name: string;
    /** Sum of the tasks' durations on their workers. */
    readonly taskSec: number;
    /** From the start of the first task to the end of the last one. */
    readonly wallSec: number;
    /** Ends of tasks in order, in seconds since the campaign's start. */
    readonly ends: readonly number[];
}

/** Written to `summary.json`. */
export interface Summary {
    readonly passed: boolean;
    readonly tasks: Counts;
    readonly stages: readonly StageSummary[];
    readonly wallSec: number;
    /** Number of finished tasks by host. */
    readonly hosts: Readonly<Record<string, number>>;
    readonly failures: readonly { readonly task: string; readonly log: string; readonly lastLines: string }[];
    /** Finished tasks whose result is missing. */
    readonly lost: readonly string[];
    /** Files in `results` that no task has made. */
    readonly strays: readonly string[];
    readonly results: readonly ResultFile[];
    readonly production?:
        | {
              readonly jobs: number;
              readonly eventsAsked: number;
              readonly eventsMade: number;
              readonly seeds: readonly [first: number, last: number];
          }
        | undefined;
}

export function countTask(history: NodeHistory | undefined): Counts {
    const state = history?.state ?? "waiting";
    const isDone = state === "complete";
    return {
        total: 1,
        done: Number(isDone),
        failed: Number(state === "failed"),
        running: Number(state === "running"),
        waiting: Number(state === "waiting" || state === "aborted"),
        retried: Number(isDone && (history?.failures ?? 0) > 0),
    };
}

export function sumCounts(counts: readonly Counts[]): Counts {
    const sumOf = (field: keyof Counts): number => counts.reduce((sum, count) => sum + count[field], 0);
    return {
        total: sumOf("total"),
        done: sumOf("done"),
        failed: sumOf("failed"),
        running: sumOf("running"),
        waiting: sumOf("waiting"),
        retried: sumOf("retried"),
    };
}

interface TaskState {
    readonly task: Task;
    /** Undefined for a task that has never started. */
    readonly history: NodeHistory | undefined;
}

const taskStates = ({ chunks }: Plan, histories: Histories): TaskState[] =>
    chunks.flatMap(({ name, tasks }) =>
        tasks.map((task, position) => ({ task, history: histories.get(name)?.get(position) })),
    );

const isDone = ({ history }: TaskState): boolean => history?.state === "complete";

export function computeProgress(
    plan: Plan,
    histories: Histories,
): { tasks: Counts; stages: (Counts & { name: string })[] } {
    const states = taskStates(plan, histories);
    const stages = plan.stages.map(({ name }) => ({
        name,
        ...sumCounts(states.filter(({ task }) => task.stage === name).map(({ history }) => countTask(history))),
    }));
    return { tasks: sumCounts(stages), stages };
}

const roundTo = (digits: number, value: number): number => Math.round(value * 10 ** digits) / 10 ** digits;

/** @param startUs the campaign's start, microseconds since 1970 */
function summarizeStage(
    name: string,
    states: readonly TaskState[],
    facts: RunFiles["facts"],
    startUs: number,
): StageSummary {
    const toSec = (timeUs: number): number => roundTo(3, (timeUs - startUs) / 1e6);
    const ends = states.filter(isDone).flatMap(({ history }) => (history ? [toSec(history.lastUs)] : []));
    const starts = states.flatMap(({ history }) => (history ? [toSec(history.firstUs)] : []));
    const durations = states.flatMap(({ task }) => {
        const fact = facts.get(task.id);
        return fact ? [fact.ended - fact.began] : [];
    });
    return {
        name,
        ...sumCounts(states.map(({ history }) => countTask(history))),
        taskSec: roundTo(
            1,
            durations.reduce((sum, duration) => sum + duration, 0),
        ),
        wallSec: ends.length === 0 ? 0 : roundTo(1, Math.max(...ends) - Math.min(...starts)),
        ends: ends.sort((a, b) => a - b),
    };
}

function countHosts(tasks: readonly Task[], facts: RunFiles["facts"]): Record<string, number> {
    const counts: Record<string, number> = {};
    for (const { id } of tasks) {
        const host = facts.get(id)?.host;
        if (host !== undefined) counts[host] = (counts[host] ?? 0) + 1;
    }
    return counts;
}

export function summarizeRun(work: Work, plan: Plan, { histories, facts, files, lastLines }: RunFiles): Summary {
    const states = taskStates(plan, histories);
    const times = states.flatMap(({ history }) => history ?? []);
    const startUs = Math.min(...times.map(({ firstUs }) => firstUs));
    const endUs = Math.max(...times.map(({ lastUs }) => lastUs));
    const stages = plan.stages.map(({ name }) =>
        summarizeStage(
            name,
            states.filter(({ task }) => task.stage === name),
            facts,
            startUs,
        ),
    );
    const tasks = sumCounts(stages);
    const doneTasks = states.filter(isDone).map(({ task }) => task);
    const filesByPath = new Map(files.map((file) => [file.path, file]));
    const plannedPaths = new Set(states.map(({ task }) => task.output));
    const lost = doneTasks.filter(({ output }) => !filesByPath.get(output)?.bytes).map(({ id }) => id);
    const strays = files.map(({ path }) => path).filter((path) => !plannedPaths.has(path));
    return {
        passed: tasks.done === tasks.total && lost.length === 0 && strays.length === 0,
        tasks,
        stages,
        wallSec: times.length === 0 ? 0 : roundTo(1, (endUs - startUs) / 1e6),
        hosts: countHosts(doneTasks, facts),
        failures: states
            .filter(({ history }) => history?.state === "failed")
            .map(({ task: { id } }) => ({ task: id, log: `logs/${id}.log`, lastLines: lastLines.get(id) ?? "" })),
        lost,
        strays,
        results: plan.results.flatMap((path) => filesByPath.get(path) ?? []),
        production:
            work.kind === "production"
                ? {
                      jobs: work.jobs,
                      eventsAsked: work.jobs * work.eventsPerJob,
                      eventsMade: (doneTasks.length - lost.length) * work.eventsPerJob,
                      seeds: seedsOf(work),
                  }
                : undefined,
    };
}
