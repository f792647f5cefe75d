/**
 * Decides which workers make room for which waiting tasks. Each plan starts from what the servers report, so a framework that has just
 * taken over comes to the same result as its predecessor.
 */
import type { Resources } from "../../definitions/marathon";
import type { AgentState, RoleState } from "../../clients/mesos/state";
import { EPSILON } from "../../definitions/placement/amounts";
import { type Budget, listBudgets } from "./budgets";
import { type Claim, type Occupant, type Policy, Room } from "./room";
import { type Holder, Shares } from "./shares";
import type { Waiting } from "./waiting";

/** A project may evict workers until it has this part of the site's CPUs. It gets the rest of its share as their jobs end. */
const HEAD_START = 0.1;
/** Beyond its head start, it evicts only jobs that are younger than this. */
const FRESH_SEC = 300;
/** Makes a worker the first choice. */
const DISCOUNT = 0.01;
/** Bounds the time for one plan on a large site: claims times workers and agents. */
const MAX_EFFORT = 500_000;
/** What the start of a worker is worth. */
const START_CORE_SEC = 60;

export interface Situation {
    readonly agents: readonly AgentState[];
    readonly roles: readonly RoleState[];
    readonly occupants: readonly Occupant[];
    /** The longest wait first. Those with a `project` are the framework's own. */
    readonly waiting: readonly Waiting[];
    /** In the order in which they give way. */
    readonly fillingRoles: readonly string[];
    /** Of the previous plan. */
    readonly holds: ReadonlyMap<string, string>;
    /** Free room that only other work may use, by host. */
    readonly withheld: ReadonlyMap<string, Resources>;
    /** Whether an earlier plan has chosen to evict it. */
    readonly isMarked: (occupant: Occupant) => boolean;
}

export interface Plan {
    /** Their occupants leave by a deadline. */
    readonly evictions: readonly Claim[];
    /** Their occupants leave when their jobs are done. */
    readonly turns: readonly Claim[];
    /** The name of the work for which a host is kept free, by host. */
    readonly holds: ReadonlyMap<string, string>;
    readonly budgets: readonly Budget[];
}

const holderOf = ({ demand: { role }, project = "" }: Waiting): Holder => ({ role, project });

/** Workers that leave anyway come first, and then those with old jobs, which end soonest. */
const costOfTurn = ({ size, coreSec, isLeaving }: Occupant): number =>
    size.cpus * ((isLeaving ? 1 : 2) + 1 / (1 + coreSec / size.cpus / 3600));

class Planner implements Plan {
    public readonly evictions: Claim[] = [];
    public readonly turns: Claim[] = [];
    public readonly holds = new Map<string, string>();
    public readonly budgets: readonly Budget[];
    private readonly room: Room;
    private readonly shares: Shares;
    private readonly counts = new Map<Waiting, number>();
    private claimsLeft: number;

    public constructor(private readonly situation: Situation) {
        const { agents, roles, occupants } = situation;
        this.budgets = listBudgets(agents, roles);
        this.room = new Room(agents, occupants, this.budgets);
        this.shares = new Shares(occupants, roles);
        this.claimsLeft = Math.ceil(MAX_EFFORT / (1 + agents.length + occupants.length));
    }

    private claim(work: Waiting, policy: Policy): Claim | undefined {
        const count = this.counts.get(work) ?? 0;
        if (count >= work.count || this.claimsLeft === 0) return undefined;
        const surchargeOn = (host: string): number => {
            if (work.project !== undefined && (this.holds.get(host) ?? work.name) !== work.name) return Infinity;
            return this.situation.holds.get(host) === work.name ? 0 : EPSILON;
        };
        const claim = this.room.claim(work, policy, surchargeOn);
        if (claim === undefined) return undefined;
        this.claimsLeft -= 1;
        this.counts.set(work, count + 1);
        if (!this.holds.has(claim.host)) this.holds.set(claim.host, work.name);
        for (const occupant of claim.occupants) this.shares.add(occupant, -occupant.size.cpus);
        if (work.project !== undefined) this.shares.add(holderOf(work), work.demand.cpus);
        return claim;
    }

    /** The discount keeps a choice from changing while its deadline runs. */
    private readonly costOfEviction = (occupant: Occupant): number =>
        (occupant.coreSec + START_CORE_SEC) * (this.situation.isMarked(occupant) ? DISCOUNT : 1);

    private listLowerRoles({ demand }: Waiting): readonly string[] {
        const { fillingRoles } = this.situation;
        const rank = fillingRoles.indexOf(demand.role);
        return rank < 0 ? fillingRoles : fillingRoles.slice(0, rank);
    }

    /** A role is touched only if the roles that give way before it are not enough. */
    private evictFor(work: Waiting, mayGo: Policy["mayGo"]): boolean {
        const lower = this.listLowerRoles(work);
        return lower.some((_, index) => {
            const roles = new Set(lower.slice(0, index + 1));
            const policy: Policy = {
                costOf: this.costOfEviction,
                spansAgents: true,
                mayGo: (occupant, chosen) => roles.has(occupant.role) && mayGo(occupant, chosen),
            };
            const claim = this.claim(work, policy);
            if (claim !== undefined) this.evictions.push(claim);
            return claim !== undefined;
        });
    }

    public planOtherWork(): void {
        const others = this.situation.waiting.filter(({ project }) => project === undefined);
        const countOf = (work: Waiting): number => this.counts.get(work) ?? 0;
        serveInOrder(
            others,
            (a, b) => countOf(a) - countOf(b),
            (work) => this.evictFor(work, () => true),
        );
    }

    public planProjects(): void {
        const { shares } = this;
        const { waiting, agents, occupants, withheld } = this.situation;
        for (const [host, amounts] of withheld) this.room.withhold(host, amounts);
        const own = waiting.filter(
            ({ project }) => project !== undefined && occupants.some((one) => one.project !== project),
        );
        const compare = (a: Waiting, b: Waiting): number => shares.compare(holderOf(a), holderOf(b));
        const headStart = HEAD_START * agents.reduce((cpus, { total }) => cpus + total.cpus, 0);
        serveInOrder(own, compare, (work) => {
            const cpus = shares.cpusOf(holderOf(work).project);
            return (
                cpus < headStart &&
                this.evictFor(work, (occupant, chosen) => cpus < EPSILON || this.isFair(work, occupant, chosen))
            );
        });
        const takers = new Map(own.map((work) => [work, this.prepareTurns(work)]));
        serveInOrder(own, compare, (work) => takers.get(work)?.() === true);
    }

    /** @returns a function that claims room for one more of the project's workers */
    private prepareTurns(work: Waiting): () => boolean {
        const lower = this.listLowerRoles(work);
        // Waiting for a job that has just begun would keep the cores beside it idle for its whole length.
        const isCheap = (occupant: Occupant): boolean =>
            lower.includes(occupant.role) &&
            (occupant.coreSec < FRESH_SEC * occupant.size.cpus || this.situation.isMarked(occupant));
        const policy: Policy = {
            mayGo: (occupant, chosen) => occupant.canFinish && this.isFair(work, occupant, chosen),
            costOf: (occupant) => costOfTurn(occupant) * (isCheap(occupant) ? DISCOUNT : 1),
        };
        return () => {
            const claim = this.claim(work, policy);
            if (claim === undefined) return false;
            const [cheap, others] = [claim.occupants.filter(isCheap), claim.occupants.filter((one) => !isCheap(one))];
            if (cheap.length > 0) this.evictions.push({ ...claim, occupants: cheap });
            this.turns.push({ ...claim, occupants: others });
            return true;
        };
    }

    private isFair(work: Waiting, occupant: Occupant, chosen: readonly Occupant[]): boolean {
        return this.shares.isFair(holderOf(work), work.demand.cpus, occupant, chosen);
    }
}

/** Serves the first one again and again, and drops it when it cannot be served. */
function serveInOrder(
    waiting: readonly Waiting[],
    compare: (a: Waiting, b: Waiting) => number,
    serve: (work: Waiting) => boolean,
): void {
    const open = [...waiting];
    for (let [next] = open.sort(compare); next !== undefined; [next] = open.sort(compare))
        if (!serve(next)) open.shift();
}

export function planRoom(situation: Situation): Plan {
    const planner = new Planner(situation);
    planner.planOtherWork();
    planner.planProjects();
    return planner;
}
