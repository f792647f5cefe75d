/** Explains why a job of Metronome does not run, or why its last run failed. */
import { demandOfJob } from "../../../definitions/marathon";
import type { MesosState } from "../../../clients/mesos/state";
import type { FinishedRun, JobRun, LiveJob } from "../../../clients/metronome/answers";
import { formatCount } from "../../../common/wording";
import { formatMoment } from "../../observe/amounts";
import type { LostRuns } from "../../observe/snapshot";
import { adviseCancel, explainLostRuns, isOverdue } from "../../observe/work/states";
import { type Answer, makeAnswer, type Reason } from "../answer";
import { stateOfTask } from "./app";
import { explainWaiting } from "./placement";
import { explainEnd, type TaskEnd } from "./taskEnd";

export interface JobFacts {
    /** With its schedules, active runs and history. */
    readonly job: LiveJob;
    /** Metronome's own role. */
    readonly role: string;
    /** How tasks ended, by their ids. Masters forget them after some time, Metronome does not know them. */
    readonly ends: ReadonlyMap<string, TaskEnd>;
    /** @default - no master leads */
    readonly lostRuns?: LostRuns | undefined;
    /** Fields in which the stack file differs from Metronome. */
    readonly differences: readonly string[];
}

/** The last run, if it failed. */
const findFailedRun = ({ finishedRuns, lastSuccessAt = "" }: LiveJob): FinishedRun | undefined =>
    finishedRuns.find(({ hasFailed, finishedAt }) => hasFailed && finishedAt > lastSuccessAt);

/** The last task of the last run, if that has failed. */
export const findFailedTask = ({ job, ends }: Pick<JobFacts, "job" | "ends">): TaskEnd | undefined =>
    findFailedRun(job)
        ?.tasks?.flatMap((task) => ends.get(task) ?? [])
        .at(-1);

/** Also says what would keep the next run from starting. */
function explainUnstartedRun(
    run: FinishedRun,
    { job, role }: JobFacts,
    mesos: MesosState | undefined,
    nowMs: number,
): Reason[] {
    const [created, ended] = [run.createdAt, run.finishedAt].map(formatMoment);
    const next = {
        demand: demandOfJob(job.definition, role),
        count: 1,
        subject: "The next run would wait",
        placedOn: [],
    };
    const isActive = job.activeRuns.length > 0;
    const unstarted = {
        code: "failure",
        text: `The last run never started, so it has no output. It waited for an agent from ${created} until ${ended}.`,
        fix: "if other work was using the resources, let that work give way; see docs/sharing.md",
    };
    return [unstarted, ...(isActive ? [] : explainWaiting(next, mesos, nowMs).filter(({ code }) => code !== "offers"))];
}

function explainFailedRun(facts: JobFacts, mesos: MesosState | undefined, nowMs: number): Reason[] {
    const { job, ends } = facts;
    const run = findFailedRun(job);
    if (run === undefined) return [];
    if (run.tasks?.length === 0) return explainUnstartedRun(run, facts, mesos, nowMs);
    const end = findFailedTask({ job, ends });
    if (end !== undefined) return [explainEnd("The last run", end, job.memMiB, job.id)];
    return [
        {
            code: "failure",
            text: `The last run failed at ${formatMoment(run.finishedAt)}.`,
            evidence: run.tasks?.map((task) => `task ${task}; the masters no longer have its final status`),
            fix: `\`pulumi-mesos logs ${job.id} --stderr\` shows its output, if its agent still has it`,
        },
    ];
}

function explainActiveRun(run: JobRun, facts: JobFacts, mesos: MesosState | undefined, nowMs: number): Reason[] {
    const { job, role, lostRuns } = facts;
    const { id } = run;
    if (lostRuns?.has(id) === true) return [];
    const states = run.tasks.map(({ status }) => stateOfTask(status));
    if (states.includes("running")) return [];
    const since = formatMoment(run.createdAt);
    if (states.includes("starting"))
        return [
            {
                code: "starting",
                text: `The run of ${since} is starting.`,
                fix: "wait: the agent fetches files and the image",
            },
        ];
    if (states.includes("unreachable"))
        return [
            {
                code: "unreachable",
                text: `The run of ${since} is on an agent that does not answer.`,
                fix: adviseCancel(job, id),
            },
        ];
    const reasons = explainWaiting(
        { demand: demandOfJob(job.definition, role), count: 1, noun: "run", placedOn: [] },
        mesos,
        nowMs,
    );
    // Metronome does not notice when a task that it has sent to a dead agent never arrives.
    if (isOverdue(run, nowMs) && reasons.every(({ code }) => code === "offers"))
        return [
            {
                code: "unreachable",
                text: `The run of ${since} has not started, although agents have room. It was probably sent to an agent that was down.`,
                fix: adviseCancel(job, id),
            },
        ];
    return reasons.map((reason, index) =>
        index === 0 ? { ...reason, evidence: [`run created at ${since}`, ...(reason.evidence ?? [])] } : reason,
    );
}

function describeSchedule(
    { id, enabled, nextRunAt, concurrencyPolicy }: LiveJob["schedules"][number],
    isActive: boolean,
): string {
    const name = `its schedule ${id}`;
    if (!enabled) return `${name} is disabled, so it runs only when it is started`;
    const next = `${name} starts it next at ${formatMoment(nextRunAt)}`;
    return isActive && concurrencyPolicy === "FORBID" ? `${next}, if the active run has ended by then` : next;
}

function summarize({ id, activeRuns: runs, lastSuccessAt: success, schedules }: LiveJob): string {
    const parts = [
        runs.length > 0 ? `has ${formatCount(runs.length, "active run")}` : "has no active run",
        ...(success === undefined ? [] : [`last succeeded at ${formatMoment(success)}`]),
        ...schedules.map((schedule) => describeSchedule(schedule, runs.length > 0)),
        ...(schedules.length === 0 ? ["without a schedule, it runs only when it is started"] : []),
    ];
    return `Job ${id} ${parts.join("; ")}.`;
}

/** @param nowMs milliseconds since 1970 */
export function explainJob(facts: JobFacts, mesos: MesosState | undefined, nowMs: number): Answer {
    const { job, differences } = facts;
    const runs = job.activeRuns;
    const reasons = [
        ...explainLostRuns(job, facts.lostRuns ?? new Map()).map((cause) => ({ code: "unreachable", ...cause })),
        ...runs.flatMap((run) => explainActiveRun(run, facts, mesos, nowMs)),
        ...explainFailedRun(facts, mesos, nowMs),
        ...(differences.length === 0
            ? []
            : [
                  {
                      code: "definition",
                      text: `Metronome has other values than the stack file: ${differences.join(", ")}.`,
                      fix: "`preview` shows the difference, and `up` applies it",
                  },
              ]),
    ];
    return makeAnswer({ kind: "job", name: job.id, summary: summarize(job), reasons });
}
