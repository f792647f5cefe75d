/** Follows one run of a job to its end. Metronome knows its result, Mesos its tasks. */
import { adviseOnDockerUser } from "../../definitions/mesos/dockerUser";
import type { JobRun, LiveJob } from "../../clients/metronome/answers";
import type { MetronomeClient } from "../../clients/metronome/client";
import { keepPolling } from "../../common/poll";
import { explainEnd } from "../diagnose/reasons/taskEnd";
import { describeTask, type TaskLogs } from "../observe/logs/taskLogs";
import type { SiteTask, TaskReader } from "../observe/tasks/siteTasks";

export interface RunRequest {
    readonly metronome: MetronomeClient;
    readonly reader: TaskReader;
    readonly logs: TaskLogs;
    readonly job: string;
    readonly run: string;
    readonly log: (line: string) => void;
    /** Stops the run. */
    readonly signal: AbortSignal;
}

export type RunResult =
    | { readonly state: "succeeded" | "stopped" }
    | { readonly state: "failed" | "unknown"; readonly reason: string; readonly fix: string };

const POLL_MS = 1000;
/** Polls without a task, after which the user learns how to find the cause. */
const POLLS_BEFORE_HINT = 10;
const POLLS_PER_LISTING = 15;
/** Metronome writes its history, and the master hears of the task's end, a moment after the run has gone. */
const POLLS_AFTER_END = 15;

async function trackTasks({ reader, logs, job, run, log }: RunRequest): Promise<void> {
    // Metronome still has the result when Mesos cannot be read.
    const found = await reader.readTasksWith(logs.tasks, { kind: "job", name: job }).catch(() => undefined);
    const known = new Set(logs.tasks.map(({ id }) => id));
    for (const task of found?.tasks ?? []) {
        const { owner } = task;
        if (owner.kind !== "job" || owner.name !== job || owner.run !== run) continue;
        if (!known.has(task.id)) log(`${describeTask(task)} has started`);
        logs.track(task);
    }
}

function explainFailure({ id: job, definition, memMiB }: LiveJob, task: SiteTask | undefined): RunResult {
    if (task?.hasEnded !== true)
        return {
            state: "failed",
            reason: "It was stopped, or found no agent in time.",
            fix: `\`pulumi-mesos why ${job}\` shows what is known`,
        };
    const end = { ...task, taskId: task.id, time: task.endedMs ?? "", userAdvice: adviseOnDockerUser(definition, "") };
    const { text, fix = "" } = explainEnd("Its task", end, memMiB, job);
    return { state: "failed", reason: text, fix };
}

async function readResult(request: RunRequest): Promise<RunResult> {
    const { metronome, logs, job, run } = request;
    let poll = 0;
    const probe = async (): Promise<RunResult | undefined> => {
        poll++;
        const live = await metronome.getJobWithHistory(job);
        await trackTasks(request);
        await logs.readNew();
        const entry = live?.finishedRuns.find(({ id }) => id === run);
        const isRead = (entry?.tasks ?? []).every((id) => logs.tasks.some((task) => task.id === id && task.hasEnded));
        const isLast = poll === POLLS_AFTER_END;
        if (live !== undefined && entry !== undefined && (isRead || isLast))
            return entry.hasFailed ? explainFailure(live, logs.tasks.at(-1)) : { state: "succeeded" };
        if (isLast)
            return {
                state: "unknown",
                reason: "It has ended, but Metronome's history does not have it.",
                fix: `\`pulumi-mesos tasks ${job}\` shows how its task ended`,
            };
        return undefined;
    };
    return keepPolling(probe, { pauseMs: POLL_MS });
}

/** @throws {UnreachableError} when Metronome stops answering */
export async function followRun(request: RunRequest): Promise<RunResult> {
    const { metronome, logs, job, run, log, signal } = request;
    let poll = 0;
    const probe = async (): Promise<RunResult | undefined> => {
        poll++;
        const active = await metronome.getRun(job, run);
        if (active === undefined) return readResult(request);
        if (signal.aborted) {
            await metronome.stopRun(job, run);
            return { state: "stopped" };
        }
        const { tasks } = active;
        // Listing all tasks is expensive on a large site.
        const isKnown = ({ id, status }: JobRun["tasks"][number]): boolean =>
            logs.tasks.some((task) => task.id === id && task.state === status);
        if (!tasks.every(isKnown) || poll % POLLS_PER_LISTING === 0) await trackTasks(request);
        await logs.readNew();
        if (tasks.length === 0 && poll === POLLS_BEFORE_HINT)
            log(`the run waits for an agent; \`pulumi-mesos why ${job}\` says why`);
        const lost = logs.tasks.find(({ state }) => state === "TASK_UNREACHABLE");
        if (lost !== undefined)
            return {
                state: "unknown",
                reason: `The agent of ${describeTask(lost)} is unreachable. The run was not stopped: it may still be working.`,
                fix: `\`pulumi-mesos why ${lost.host || job}\` shows what is known`,
            };
        return undefined;
    };
    return keepPolling(probe, { pauseMs: POLL_MS });
}
