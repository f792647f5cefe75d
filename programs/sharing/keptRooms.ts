/**
 * Keeps room for work that returns sooner than jobs can finish there, such as a job that runs every minute, or an app that keeps crashing.
 * Such work shows only by its evictions: once it has room, it may start between two surveys. So the room is kept for growing periods.
 */
import type { Resources } from "../../definitions/marathon";
import type { AgentState } from "../../clients/mesos/state";
import { groupBy } from "../../common/groupBy";
import { add, combine, fitsInto, NOTHING, subtract, sum } from "../../definitions/placement/amounts";
import type { Claim, Occupant } from "./room";
import type { Waiting } from "./waiting";

/** Work that returns later than this is forgotten. */
const SOON_MS = 2 * 3_600_000;
/** Refilling is worth it if an eviction loses less than this part of the time since the last one. */
const TOLERATED_LOSS = 0.25;
const MIN_KEEP_MS = 600_000;
const MAX_KEEP_MS = 6 * 3_600_000;
const GROWTH = 4;

export interface KeptRoom {
    readonly host: string;
    readonly work: string;
    readonly cpus: number;
    readonly untilMs: number;
}

interface Reserve {
    readonly need: Resources;
    /** What workers could hold on the host beside the work, when it last evicted there. */
    readonly allowance: Resources;
}

interface History {
    /** Since when workers have had the room again; in the future while it is kept. */
    refilledMs: number;
    /** 0 until room has been kept. */
    keepMs: number;
    isWaiting: boolean;
    /** Whether it has stopped waiting since its last eviction. Work that cannot use its room gets none kept. */
    hasStarted: boolean;
    /** By host. */
    readonly reserves: Map<string, Reserve>;
}

interface HostUse {
    readonly held: Resources;
    readonly free: Resources;
}

const UNLIMITED = combine(NOTHING, NOTHING, () => Infinity);

/** Resources that the work does not need are not limited. */
const leaveRoom = ({ held, free }: HostUse, need: Resources): Resources =>
    combine(add(held, free), need, (there, needed) => (needed > 0 ? there - needed : Infinity));

export class KeptRooms {
    /** Whether workers may use more of a host than before the last update. */
    public hasOpened = false;
    /** By the name of the work. */
    private readonly histories = new Map<string, History>();
    private uses: ReadonlyMap<string, HostUse> = new Map();
    /** What further workers may take, by host. */
    private spare = new Map<string, Resources>();

    public update(
        agents: readonly AgentState[],
        occupants: readonly Occupant[],
        waiting: readonly Waiting[],
        nowMs: number,
    ): void {
        const byAgent = groupBy(occupants, ({ agentId }) => agentId);
        const useOf = ({ id, free }: AgentState): HostUse => ({
            free,
            held: sum((byAgent.get(id) ?? []).map(({ size }) => size)),
        });
        this.uses = new Map(
            agents.flatMap((agent) => (agent.trouble === undefined ? [[agent.hostname, useOf(agent)]] : [])),
        );
        const names = new Set(waiting.map(({ name }) => name));
        for (const [name, history] of this.histories) {
            const hasReturned = names.has(name) && !history.isWaiting;
            history.isWaiting = names.has(name);
            history.hasStarted ||= !history.isWaiting;
            if (nowMs >= history.refilledMs) history.reserves.clear();
            else if (hasReturned) history.refilledMs = nowMs + history.keepMs;
            if (nowMs - history.refilledMs > SOON_MS) this.histories.delete(name);
        }
        const before = this.spare;
        this.spare = this.computeSpare();
        this.hasOpened = [...before].some(([host, spare]) => {
            const grown = combine(this.spare.get(host) ?? UNLIMITED, spare, (now, then) => Number(now > then));
            return !fitsInto(grown, NOTHING);
        });
    }

    /** Whether the work is running now is not known. The allowance covers that case, and the free room covers other work that has ended. */
    private computeSpare(): Map<string, Resources> {
        const spare = new Map<string, Resources>();
        for (const { reserves } of this.histories.values())
            for (const [host, { need, allowance }] of reserves) {
                const use = this.uses.get(host);
                if (use === undefined) continue;
                const left = subtract(combine(allowance, leaveRoom(use, need), Math.max), use.held);
                spare.set(host, combine(spare.get(host) ?? UNLIMITED, left, Math.min));
            }
        return spare;
    }

    /**
     * @param claims all of one work's in the current plan
     * @param evicted those of their occupants that are evicted now, for the first time
     */
    public noteEviction(name: string, claims: readonly Claim[], evicted: readonly Occupant[], nowMs: number): void {
        const history = this.histories.get(name) ?? {
            refilledMs: -Infinity,
            keepMs: 0,
            isWaiting: true,
            hasStarted: false,
            reserves: new Map(),
        };
        this.histories.set(name, history);
        const gapMs = nowMs - history.refilledMs;
        // Older jobs have not refilled the room: the work just needs more of it.
        const isWasted =
            history.hasStarted &&
            evicted
                .map(({ coreSec, size }) => (1000 * coreSec) / size.cpus)
                .some((lostMs) => lostMs <= gapMs && lostMs >= TOLERATED_LOSS * gapMs);
        if (isWasted)
            history.keepMs = Math.min(MAX_KEEP_MS, Math.max(MIN_KEEP_MS, GROWTH * Math.max(gapMs, history.keepMs)));
        history.hasStarted = false;
        const isKept = isWasted || gapMs < 0;
        history.refilledMs = isKept ? nowMs + history.keepMs : nowMs;
        if (!isKept) return;
        history.reserves.clear();
        for (const [host, here] of groupBy(claims, (claim) => claim.host)) {
            const [use, need] = [this.uses.get(host), sum(here.map(({ work }) => work.demand))];
            if (use !== undefined) history.reserves.set(host, { need, allowance: leaveRoom(use, need) });
        }
        this.spare = this.computeSpare();
    }

    public admits(host: string, size: Resources): boolean {
        return fitsInto(size, this.spare.get(host) ?? UNLIMITED);
    }

    public noteStart(host: string, size: Resources): void {
        const spare = this.spare.get(host);
        if (spare !== undefined) this.spare.set(host, subtract(spare, size));
    }

    /** The free room that workers must not take, by host. */
    public listWithheld(): Map<string, Resources> {
        const withhold = (host: string, spare: Resources): Resources =>
            combine(this.uses.get(host)?.free ?? NOTHING, spare, (free, allowed) => Math.max(0, free - allowed));
        return new Map(Array.from(this.spare, ([host, spare]) => [host, withhold(host, spare)]));
    }

    public list(): KeptRoom[] {
        return [...this.histories].flatMap(([work, { reserves, refilledMs: untilMs }]) =>
            Array.from(reserves, ([host, { need }]) => ({ host, work, cpus: need.cpus, untilMs })),
        );
    }
}
