/** Keeps as many runs of a job as it has pull requests or tags for. Runs take no arguments: each asks the store what to build. */
import { isUnreachable, type Launcher } from "../launcher/launcher";

/** `unknown`: the store has no record of the run yet. `obsolete`: no check waits for its result. */
export type RunUse = "unknown" | "checking" | "ended" | "obsolete";

/** After this many runs that ended without asking for work, runs are started only now and then. */
const MAX_SILENT_RUNS = 3;
const PAUSE_MS = 300_000;

export class Runners {
    private startsSinceClaim = 0;
    private lastStartMs = 0;

    public constructor(
        private readonly job: string,
        private readonly useOf: (id: string) => RunUse,
    ) {}

    public noteClaim(): void {
        this.startsSinceClaim = 0;
    }

    /**
     * @param tasks ids of those that are at work. They count even if the launcher has not started them.
     * @throws {Error} when runs do not get as far as asking for work
     */
    public async scaleTo(
        count: number,
        launcher: Launcher,
        nowMs: number,
        tasks: readonly string[] = [],
    ): Promise<void> {
        const runs = await launcher.listRuns(this.job);
        let active = tasks.filter((task) => !runs.some(({ id }) => task.includes(id))).length;
        for (const run of runs) {
            const use = this.useOf(run.id);
            if (use === "obsolete" || (use !== "checking" && isUnreachable(run)))
                await launcher.stopRun(this.job, run.id);
            else active++;
        }
        if (active >= count) return;
        if (this.startsSinceClaim - active >= MAX_SILENT_RUNS && nowMs - this.lastStartMs < PAUSE_MS)
            throw new Error(`runs of the job ${this.job} end before they ask for work: see their sandboxes`);
        for (; active < count; active++) {
            await launcher.startRun(this.job);
            this.startsSinceClaim++;
            this.lastStartMs = nowMs;
        }
    }
}
