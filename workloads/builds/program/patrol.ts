/**
 * Replaces scheduled runs on lost hosts. The launcher considers such a run active for as long as the host is away, and does not start
 * the next ones.
 */
import { type ActiveRun, isUnreachable, type Launcher } from "./launcher/launcher";
import type { RunRecord } from "./runs";
import type { PatrolConfig } from "./settings";

/** A host may be unreachable only briefly. */
const PATIENCE_MS = 30_000;

/** What to do with a run that has been unreachable for some time. */
export type Decision = "leave" | "stop" | "replace";

/**
 * @param record the store's record of the run
 * @param firstMs when the run was started, or the one that it replaces; milliseconds since 1970
 */
export function decideOnRun(
    record: Pick<RunRecord, "state"> | undefined,
    firstMs: number,
    nowMs: number,
    startWithinSec: number,
): Decision {
    // Only Mesos cannot reach the host: the builder still reports to the store.
    if (record?.state === "running") return "leave";
    const hasEnded = record !== undefined && record.state !== "lost";
    return hasEnded || nowMs - firstMs > startWithinSec * 1000 ? "stop" : "replace";
}

export class Patrol {
    /** Since when runs have been unreachable, by their id. */
    private unreachableSince = new Map<string, number>();
    /** For each replacement, when the first run that it replaces was started. */
    private readonly firstStartMs = new Map<string, number>();

    /** @param findRecord the store's record of a run, by the launcher's id */
    public constructor(
        private readonly jobs: PatrolConfig["jobs"],
        private readonly launcher: Launcher,
        private readonly findRecord: (build: string, run: string) => Pick<RunRecord, "state"> | undefined,
        private readonly log: (line: string) => void,
    ) {}

    /** @throws {Error} when a replacement cannot be started */
    public async checkRuns(nowMs: number): Promise<void> {
        const unreachableSince = new Map<string, number>();
        for (const job of this.jobs) {
            const runs = (await this.launcher.listRuns(job.job)).filter(isUnreachable);
            for (const run of runs) {
                const sinceMs = this.unreachableSince.get(run.id) ?? nowMs;
                const isLeft = nowMs - sinceMs < PATIENCE_MS || !(await this.handleRun(job, run, nowMs));
                if (isLeft) unreachableSince.set(run.id, sinceMs);
            }
        }
        this.unreachableSince = unreachableSince;
    }

    /** @returns whether the run is stopped */
    private async handleRun(
        { job, build, startWithinSec }: PatrolConfig["jobs"][number],
        { id, createdAt }: ActiveRun,
        nowMs: number,
    ): Promise<boolean> {
        const firstMs = this.firstStartMs.get(id) ?? Date.parse(createdAt);
        const decision = decideOnRun(this.findRecord(build, id), firstMs, nowMs, startWithinSec);
        if (decision === "leave") return false;
        await this.launcher.stopRun(job, id);
        this.firstStartMs.delete(id);
        this.log(`run ${id} of ${job} stopped: its host is lost`);
        if (decision === "replace") {
            const replacement = await this.launcher.startRun(job);
            this.firstStartMs.set(replacement, firstMs);
            this.log(`run ${replacement} of ${job} started as a replacement`);
        }
        return true;
    }
}
