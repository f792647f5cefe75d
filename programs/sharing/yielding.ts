/**
 * Decides when a framework's workers yield: take no new job, finish what they have, and leave. They do so on agents that are being
 * drained, for fair turns, and by a deadline for urgent work. It has no side effects.
 */
import type { Resources } from "../../definitions/marathon";
import { groupBy } from "../../common/groupBy";
import { fitsInto, subtract } from "../../definitions/placement/amounts";
import { type KeptRoom, KeptRooms } from "./keptRooms";
import { type Plan, planRoom } from "./plan";
import type { Claim, Occupant } from "./room";
import { DEFAULT_GRACE_SEC, type SharingConfig } from "./settings";
import type { Survey } from "./survey";
import type { Waiting } from "./waiting";
import { Waits } from "./waits";

/** Without news from the masters, room is kept free for this long. */
const PLAN_LIFE_MS = 180_000;
/** An occupant keeps its deadline if it is not in the way for this long: the servers' answers are not from the same moment. */
const MARK_LIFE_MS = 30_000;
const NO_PLAN: Plan = { evictions: [], turns: [], holds: new Map(), budgets: [] };

/** `finish`: leave after the running jobs. `evict`: leave now. */
type Order = {
    /** Completes a log line: "for job nightly". */
    readonly reason: string;
} & (
    | { readonly kind: "finish" }
    | {
          readonly kind: "evict";
          /** For the owners of the worker's jobs: "it was evicted for the app /web". */
          readonly cause: string;
      }
);

export type Notice = Order & { readonly occupant: Occupant };

export interface YieldingConfig extends Pick<SharingConfig, "filling" | "closures"> {
    readonly takesTurns: boolean;
}

export interface Clearance {
    readonly host: string;
    readonly work: string;
    /** Workers that have yet to leave. */
    readonly workers: number;
}

export class Yielding {
    /** Whether offers that were refused may be usable after the last review. */
    public hasOpened = false;
    private plan = NO_PLAN;
    private plannedMs = 0;
    /** An earlier leader may have cleared a host, which this one must not fill again. */
    private needsFirstReview: boolean;
    private closedHosts: ReadonlySet<string> = new Set();
    private readonly waits = new Waits();
    private readonly keptRooms = new KeptRooms();
    /** The ids of the occupants that the last review has evicted. */
    private evicted: ReadonlySet<string> = new Set();
    /** When a plan first and last chose to evict an occupant, by its id. */
    private readonly marks = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();

    public constructor(private readonly config: YieldingConfig) {
        this.needsFirstReview = config.filling !== undefined || config.closures.length > 0;
    }

    /** Whether the framework may start a worker for this work on a host. */
    public admits(name: string, role: string, size: Resources, host: string): boolean {
        if (this.needsFirstReview || this.closedHosts.has(host) || !this.keptRooms.admits(host, size)) return false;
        const { holds, budgets } = this.plan;
        if (holds.has(host)) return holds.get(host) === name;
        return holds.size === 0 || budgets.every((budget) => fitsInto(budget.chargeFor(role, size), budget.spare));
    }

    public noteStart(name: string, role: string, size: Resources, host: string): void {
        this.waits.noteStart(name);
        this.keptRooms.noteStart(host, size);
        if (this.plan.holds.has(host)) return;
        for (const budget of this.plan.budgets) budget.spare = subtract(budget.spare, budget.chargeFor(role, size));
    }

    /** Keeps a host for this work until the next review, unless it is being cleared for urgent work. */
    public keepFree(name: string, host: string): void {
        const { evictions, turns, holds, budgets } = this.plan;
        if (this.plan !== NO_PLAN && !evictions.some((claim) => claim.host === host))
            this.plan = { evictions, turns, budgets, holds: new Map(holds).set(host, name) };
    }

    public get keepsHostsFree(): boolean {
        return this.plan.holds.size > 0;
    }

    /**
     * @param survey undefined if the masters have not answered
     * @param wanted the framework's own missing workers
     */
    public review(
        survey: Survey | undefined,
        occupants: readonly Occupant[],
        wanted: readonly Waiting[],
        nowMs: number,
    ): Notice[] {
        const { plan: before, closedHosts } = this;
        const closures = this.config.closures.filter(
            ({ fromMs, untilMs = Infinity }) => fromMs <= nowMs && nowMs < untilMs,
        );
        this.closedHosts = new Set(closures.flatMap(({ hosts }) => hosts));
        if (nowMs - this.plannedMs > PLAN_LIFE_MS) this.plan = NO_PLAN;
        const notices =
            survey === undefined
                ? []
                : [...this.clearClosed(survey, occupants), ...this.makeRoom(survey, occupants, wanted, nowMs)];
        this.hasOpened =
            this.needsFirstReview ||
            (survey !== undefined && this.keptRooms.hasOpened) ||
            this.closedHosts.size < closedHosts.size ||
            [...before.holds].some(([host, name]) => this.plan.holds.get(host) !== name) ||
            [...this.plan.turns, ...this.plan.evictions].some(
                (claim) => claim.work.project !== undefined && claim.occupants.length === 0,
            );
        this.needsFirstReview = false;
        return notices.filter(({ kind, occupant }) => kind === "evict" || (occupant.canFinish && !occupant.isLeaving));
    }

    /** A drain deactivates its agent first. At its deadline, it has Mesos kill the tasks, which only asks a worker to finish. */
    private clearClosed({ agents }: Survey, occupants: readonly Occupant[]): Notice[] {
        const notices = new Map<string, Order>();
        for (const { id, hostname, trouble } of agents)
            if (trouble === "draining")
                notices.set(id, {
                    kind: "evict",
                    reason: `to end the drain of ${hostname}`,
                    cause: "its host was drained",
                });
            else if (trouble === "deactivated")
                notices.set(id, { kind: "finish", reason: `because ${hostname} is being drained` });
            else if (this.closedHosts.has(hostname))
                notices.set(id, { kind: "finish", reason: `for the maintenance of ${hostname}` });
        return occupants.flatMap((occupant) => {
            const notice = notices.get(occupant.agentId);
            return notice === undefined ? [] : { ...notice, occupant };
        });
    }

    private makeRoom(
        { agents, roles, waiting }: Survey,
        occupants: readonly Occupant[],
        wanted: readonly Waiting[],
        nowMs: number,
    ): Notice[] {
        const { filling, takesTurns } = this.config;
        if (roles === undefined || !takesTurns) return [];
        for (const [id, { lastMs }] of this.marks) if (this.plannedMs - lastMs > MARK_LIFE_MS) this.marks.delete(id);
        this.keptRooms.update(agents, occupants, waiting, nowMs);
        this.plan = planRoom({
            agents: agents.map((agent) =>
                this.closedHosts.has(agent.hostname) ? { ...agent, trouble: "deactivated" } : agent,
            ),
            roles,
            occupants,
            waiting: this.waits.update([...waiting, ...wanted], nowMs),
            fillingRoles: filling?.roles ?? [],
            holds: this.plan.holds,
            withheld: this.keptRooms.listWithheld(),
            isMarked: ({ id }) => this.marks.has(id),
        });
        this.plannedMs = nowMs;
        const { evictions, turns } = this.plan;
        this.waits.noteClaims([...evictions, ...turns], nowMs);
        const notices = evictions.flatMap((claim) => this.applyDeadline(claim, nowMs));
        this.noteEvictions(notices, nowMs);
        return [...notices, ...turns.flatMap(askToFinish)];
    }

    /** A notice is repeated until its worker has ended, and counts once. */
    private noteEvictions(notices: readonly Notice[], nowMs: number): void {
        const before = this.evicted;
        this.evicted = new Set(notices.flatMap(({ kind, occupant }) => (kind === "evict" ? occupant.id : [])));
        const others = this.plan.evictions.filter(({ work }) => work.project === undefined);
        for (const [name, claims] of groupBy(others, ({ work }) => work.name)) {
            const fresh = claims
                .flatMap(({ occupants }) => occupants)
                .filter(({ id }) => this.evicted.has(id) && !before.has(id));
            if (fresh.length > 0) this.keptRooms.noteEviction(name, claims, fresh, nowMs);
        }
    }

    /** Even without a grace period, a second survey must confirm the first. */
    private applyDeadline(claim: Claim, nowMs: number): Notice[] {
        if (claim.work.isUnconfirmed === true) return [];
        const graceMs = Math.max(1, (this.config.filling?.graceSec ?? DEFAULT_GRACE_SEC) * 1000);
        return askToFinish(claim).map((notice) => {
            const { firstMs = nowMs } = this.marks.get(notice.occupant.id) ?? {};
            this.marks.set(notice.occupant.id, { firstMs, lastMs: nowMs });
            return nowMs - firstMs >= graceMs
                ? { ...notice, kind: "evict", cause: describeEviction(claim.work) }
                : notice;
        });
    }

    public listClearances(): Clearance[] {
        const { holds, evictions, turns } = this.plan;
        const counts = new Map<string, number>();
        for (const { host, occupants } of [...evictions, ...turns])
            counts.set(host, (counts.get(host) ?? 0) + occupants.length);
        return [...holds].map(([host, work]) => ({ host, work, workers: counts.get(host) ?? 0 }));
    }

    public listKeptRooms(): KeptRoom[] {
        return this.keptRooms.list();
    }

    public listTroubles(nowMs: number): string[] {
        return this.waits
            .listPaused(nowMs)
            .map((name) => `${name} has not started although it had room, so for now no more workers give way to it`);
    }
}

/** Projects evict only those of other roles. */
const describeEviction = ({ name, project, demand }: Waiting): string =>
    project === undefined ? `it was evicted for the ${name}` : `it gave way to the role ${demand.role}`;

const askToFinish = ({ work, host, occupants }: Claim): Notice[] =>
    occupants.map((occupant) => ({ occupant, kind: "finish", reason: `to make room on ${host} for ${work.name}` }));
