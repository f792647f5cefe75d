/**
 * When a deployment is late. A new leading master waits ten minutes for agents that were lost with the former one, and until then nobody
 * can end their tasks. That is as long as the default time limit, so an update that only waits for old instances gets more time.
 */
import { countOld, isNewestServing } from "./progress";
import type { AppStatus } from "./status";

export interface DeadlineTarget {
    readonly timeoutSec: number;
    readonly log: (line: string) => void;
    /** Names of the agents that have not registered with the leading master. @default - the time limit is never extended */
    readonly listAwaitedAgents?: (() => Promise<readonly string[]>) | undefined;
}

/** In intervals between two looks: the time that Marathon gets to finish after Mesos has given the agents up. */
const GRACE_LOOKS = 4;

export class Deadline {
    private endsAt: number;
    /** Masters that may not give so many agents up wait for ever. */
    private readonly latest: number;
    private lookedAt = Date.now();
    private awaited = "";

    public constructor(
        private readonly target: DeadlineTarget,
        private readonly intervalMs: number,
    ) {
        this.endsAt = Date.now() + target.timeoutSec * 1000;
        this.latest = this.endsAt + target.timeoutSec * 1000;
    }

    public get hasPassed(): boolean {
        return Date.now() > this.endsAt;
    }

    /** A further line for the reason of a delay, or nothing. */
    public get cause(): string {
        return this.awaited === "" ? "" : `\n  Mesos still waits for ${this.awaited}, whose tasks it cannot end`;
    }

    /** Asks the masters only towards the end, because their list of agents can be long. */
    public async observe(status: AppStatus): Promise<void> {
        const { listAwaitedAgents, log } = this.target;
        const graceEnd = Date.now() + GRACE_LOOKS * this.intervalMs;
        const isDue = graceEnd > this.endsAt && Date.now() - this.lookedAt >= this.intervalMs;
        if (listAwaitedAgents === undefined || !isDue || countOld(status) === 0 || !isNewestServing(status)) return;
        this.lookedAt = Date.now();
        const awaited = (await listAwaitedAgents().catch(() => [])).join(", ");
        if (awaited !== "") this.endsAt = Math.min(graceEnd, this.latest);
        if (awaited !== "" && awaited !== this.awaited)
            log(
                `the new instances are serving; the wait for the old ones to stop is extended until Mesos gives up on ${awaited}`,
            );
        this.awaited = awaited;
    }
}
