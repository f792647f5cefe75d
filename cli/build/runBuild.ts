/** Starts the job of a build and follows its run to the end. */
import { HttpGroup } from "../../clients/http/group";
import type { Route } from "../../clients/ssh/connection";
import type { Launcher } from "../../workloads/builds/program/launcher/launcher";
import type { RunRecord } from "../../workloads/builds/program/runs";
import type { StoreStatus } from "../../workloads/builds/program/store";
import { keepPolling } from "../../common/poll";
import { BuildError, StoreSilent } from "./launchers";
import { type RunState, runStateOf } from "./runState";
import type { SelectedBuild } from "./selectBuild";

/** Until Mesos gives up a lost host, it sends tasks there; the run is started again. */
const maxStarts = 3;
/** The store learns of the end of a run a little later than its launcher. */
const unrecordedMs = 15_000;
const storeTimeoutMs = 10_000;

export interface RunOptions {
    readonly launcher: Launcher;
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

/** @returns undefined when the store does not answer */
async function readRecords(page: string, route: Route | undefined): Promise<readonly RunRecord[] | undefined> {
    const store = new HttpGroup("the build store", { urls: [page], route });
    return ((await store.tryGet("status.json", storeTimeoutMs)) as StoreStatus | undefined)?.runs;
}

async function waitForEnd(
    { launcher, page, route, build, log, signal, pollMs = 2000 }: RunOptions,
    runId: string,
    previousRuns: ReadonlySet<string>,
): Promise<Exclude<RunState, { kind: "running" }>> {
    const { jobId, buildName } = build;
    let lastText = "";
    let unrecordedSince: number | undefined;
    let isStopped = false;
    const observe = async (): Promise<RunState> => {
        if (signal?.aborted && !isStopped) {
            log(`stopping run ${runId}`);
            await launcher.stopRun(jobId, runId);
            isStopped = true;
        }
        const [runs, records] = await Promise.all([launcher.listRuns(jobId), readRecords(page, route)]);
        return runStateOf({ runId, buildName, run: runs.find(({ id }) => id === runId), records, previousRuns });
    };
    const readEnd = async (): Promise<Exclude<RunState, { kind: "running" }> | undefined> => {
        const state = await observe().catch((error: unknown): RunState => {
            if (!(error instanceof StoreSilent)) throw error;
            if (signal?.aborted && !isStopped)
                throw new BuildError(`${error.message}\n  fix: the run continues; stop it later with \`build --stop\``);
            return { kind: "running", text: "the store does not answer" };
        });
        if (state.kind === "running") {
            if (state.text !== lastText) log(state.text);
            lastText = state.text;
        } else if (state.kind === "unrecorded") {
            unrecordedSince ??= Date.now();
            if (Date.now() - unrecordedSince > unrecordedMs) return state;
        } else return state;
        return undefined;
    };
    return keepPolling(readEnd, { pauseMs: pollMs });
}

/**
 * @returns the store's record of the run; undefined without `wait`
 * @throws {BuildError}
 */
export async function runBuild(options: RunOptions): Promise<RunRecord | undefined> {
    const { launcher, build, page, route, log, wait = true, signal } = options;
    const { jobId } = build;
    const records = await readRecords(page, route);
    if (records === undefined) throw new BuildError(`the store at ${page} does not answer: nothing was started`);
    const previousRuns = new Set(records.map(({ run }) => run));
    for (let start = 1; ; start++) {
        const runId = await launcher.startRun(jobId);
        log(`${jobId}: run ${runId} started`);
        if (!wait) return undefined;
        const end = await waitForEnd(options, runId, previousRuns);
        if (end.kind !== "unreachable") {
            if (end.kind === "ended") return end.record;
            const reason = signal?.aborted
                ? "was stopped before it began"
                : `ended without a report to the store: \`pulumi-mesos logs ${jobId} --stderr\` shows its output`;
            throw new BuildError(`run ${runId} ${reason}`);
        }
        await launcher.stopRun(jobId, runId);
        if (start === maxStarts || signal?.aborted)
            throw new BuildError(`the host of run ${runId} is unreachable (attempt ${start}): the run was stopped`);
        log(`the host of run ${runId} is unreachable: starting another run`);
    }
}
