/**
 * The master resets its count of missed pings when an agent answers one, not when it registers again (`SlaveObserver` in Mesos'
 * src/master/master.cpp). An agent that returns just after the last ping is therefore active for a moment, and then unreachable.
 */
import type { Agent, MesosClient, Pings } from "../../clients/mesos/client";
import type { Clock } from "../../common/clock";

/** Those of Mesos, for masters that do not show their flags. */
const DEFAULT_PINGS: Pings = { timeoutSec: 15, maxTimeouts: 5 };
/** The master writes to its registry before it drops an agent from its list. */
const MARGIN_MS = 1000;

interface Absence {
    readonly agentId: string;
    /** -Infinity if it had begun before this run. */
    readonly sinceMs: number;
}

export class MissedPings {
    private readonly absences = new Map<string, Absence>();
    private pings: Promise<Pings> | undefined;

    public constructor(private readonly clock: Clock) {}

    /** @param isAway the agent may have missed pings already */
    public noteRestart(host: string, agent: Agent | undefined, isAway: boolean): void {
        if (agent === undefined) this.absences.delete(host);
        else this.absences.set(host, { agentId: agent.id, sinceMs: isAway ? -Infinity : this.clock.now() });
    }

    /**
     * For an agent that has just registered.
     * @returns milliseconds until the master has either pinged it again or given it up; 0 if it cannot have missed enough pings
     */
    public async findWaitMs(client: MesosClient, host: string, agent: Agent): Promise<number> {
        const absence = this.absences.get(host);
        this.absences.delete(host);
        if (absence?.agentId !== agent.id) return 0;
        const awayMs = this.clock.now() - absence.sinceMs;
        const { timeoutSec, maxTimeouts } = await (this.pings ??= client.readPings().catch(() => DEFAULT_PINGS));
        return awayMs < (maxTimeouts - 1) * timeoutSec * 1000 ? 0 : timeoutSec * 1000 + MARGIN_MS;
    }
}
