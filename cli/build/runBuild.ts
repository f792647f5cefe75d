/** Starts the job of a build and follows its run to the end. */
import { setTimeout as sleep } from "node:timers/promises";
import { HttpGroup } from "../../clients/http/group";
import type { MetronomeClient } from "../../clients/metronome/client";
import type { Route } from "../../clients/ssh/connection";
import { formatCommand } from "../../common/commandText";
import type { RunRecord } from "../../workloads/builds/program/runs";
import type { StoreStatus } from "../../workloads/builds/program/store";
import { type RunState, runStateOf } from "./runState";
import type { SelectedBuild } from "./selectBuild";

/** Until Mesos gives up a lost host, it sends tasks there; the run is started again. */
const maxStarts = 3;
/** The store learns of the end of a run a little later than Metronome. */
const unrecordedMs = 15_000;
const storeTimeoutMs = 10_000;

export interface RunOptions {
    readonly metronome: Pick<MetronomeClient, "getJob" | "createJob" | "deleteJob" | "startRun" | "stopRun" | "getRun">;
    /** URL of the store's page, with a slash at the end. */
    readonly page: string;
    /** To the store. @default - directly */
    readonly route?: Route;
    readonly build: SelectedBuild;
    readonly log: (line: string) => void;
    /** Whether to wait for the end of the run. @default true */
    readonly wait?: boolean;
    /** Stops the run. The end is still awaited. */
    readonly signal?: AbortSignal;
    /** @default 2000 */
    readonly pollMs?: number;
}

/** The build could not run. */
export class BuildError extends Error {
    public override readonly name = "BuildError";
}

/** @returns undefined when the store does not answer */
async function readRecords(page: string, route: Route | undefined): Promise<readonly RunRecord[] | undefined> {
    const store = new HttpGroup("the build store", { urls: [page], route });
    return ((await store.tryGet("status.json", storeTimeoutMs)) as StoreStatus | undefined)?.runs;
}

async function ensureJob({ metronome, build: { jobId, temporaryJob } }: RunOptions): Promise<void> {
    const exists = (await metronome.getJob(jobId)) !== undefined;
    if (temporaryJob === undefined) {
        if (!exists) throw new BuildError(`job ${jobId} does not exist: ${formatCommand("up")} creates it`);
        return;
    }
    // A run with --no-wait leaves its job behind.
    if (exists && !(await metronome.deleteJob(jobId)))
        throw new BuildError(`${jobId} is already running with changed options: wait for it, or stop its run`);
    await metronome.createJob(temporaryJob);
}

async function waitForEnd(
    { metronome, page, route, build, log, signal, pollMs = 2000 }: RunOptions,
    runId: string,
    previousRuns: ReadonlySet<string>,
): Promise<Exclude<RunState, { kind: "running" }>> {
    const { jobId, buildName } = build;
    let lastText = "";
    let unrecordedSince: number | undefined;
    let isStopped = false;
    for (;;) {
        if (signal?.aborted && !isStopped) {
            isStopped = true;
            log(`stopping run ${runId}`);
            await metronome.stopRun(jobId, runId);
        }
        const [run, records] = await Promise.all([metronome.getRun(jobId, runId), readRecords(page, route)]);
        const state = runStateOf({ runId, buildName, run, records, previousRuns });
        if (state.kind === "running") {
            if (state.text !== lastText) log(state.text);
            lastText = state.text;
        } else if (state.kind === "unrecorded") {
            unrecordedSince ??= Date.now();
            if (Date.now() - unrecordedSince > unrecordedMs) return state;
        } else return state;
        await sleep(pollMs);
    }
}

/**
 * @returns the store's record of the run; undefined without `wait`
 * @throws {BuildError}
 */
export async function runBuild(options: RunOptions): Promise<RunRecord | undefined> {
    const { metronome, build, page, route, log, wait = true, signal } = options;
    const { jobId, temporaryJob } = build;
    const records = await readRecords(page, route);
    if (records === undefined) throw new BuildError(`the store at ${page} does not answer: nothing was started`);
    const previousRuns = new Set(records.map(({ run }) => run));
    await ensureJob(options);
    for (let start = 1; ; start++) {
        const runId = await metronome.startRun(jobId);
        log(`${jobId}: run ${runId} started`);
        if (!wait) return undefined;
        const end = await waitForEnd(options, runId, previousRuns);
        if (end.kind !== "unreachable") {
            if (temporaryJob !== undefined) await metronome.deleteJob(jobId);
            if (end.kind === "ended") return end.record;
            const reason = signal?.aborted
                ? "was stopped before it began"
                : "ended without a report to the store: its output is in the sandbox of its task";
            throw new BuildError(`run ${runId} ${reason}`);
        }
        await metronome.stopRun(jobId, runId);
        if (start === maxStarts || signal?.aborted)
            throw new BuildError(`the host of run ${runId} is unreachable (attempt ${start}): the run was stopped`);
        log(`the host of run ${runId} is unreachable: starting another run`);
    }
}
