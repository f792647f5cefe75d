/** A model of the agents, in which room is found for one waiting task after the other. */
import type { Capacity, Resources } from "../../definitions/marathon";
import { listUsableRoles, quotaRoleOf } from "../../definitions/mesos/roles";
import type { AgentState } from "../../clients/mesos/state";
import {
    findBrokenConstraint,
    findExclusion,
    findLacking,
    findUsable,
    rolesOf,
} from "../../definitions/placement/rule";
import { groupBy } from "../../common/groupBy";
import {
    add,
    fitsInto,
    isNothing,
    NOTHING,
    RESOURCE_KEYS,
    shortfall,
    subtract,
    sum,
} from "../../definitions/placement/amounts";
import type { Budget } from "./budgets";
import type { Waiting } from "./waiting";

/** One of the framework's workers. */
export interface Occupant {
    readonly id: string;
    readonly agentId: string;
    readonly role: string;
    readonly project: string;
    readonly size: Resources;
    /** What its unfinished jobs have computed, and an eviction would lose. */
    readonly coreSec: number;
    /** False if it ends its jobs when it is asked to leave. */
    readonly canFinish: boolean;
    readonly isLeaving: boolean;
}

/** Decides who makes room. */
export interface Policy {
    /** @param chosen those that are already leaving for the same task */
    readonly mayGo: (occupant: Occupant, chosen: readonly Occupant[]) => boolean;
    readonly costOf: (occupant: Occupant) => number;
    /** Occupants of other agents may go too, if a budget needs more than those of any one agent can free. @default false */
    readonly spansAgents?: boolean;
}

/** Room for one task. */
export interface Claim {
    readonly work: Waiting;
    readonly host: string;
    /** Those in the way, there or in a budget. */
    readonly occupants: readonly Occupant[];
}

interface AgentRoom {
    readonly agent: AgentState;
    readonly occupants: readonly Occupant[];
    /** What earlier claims have freed, less what they take. */
    balance: Resources;
}

/** An agent as one kind of task sees it. */
interface Candidate {
    readonly place: AgentRoom;
    readonly free: Capacity;
    /** The part of a task that no reservation covers, and that quotas therefore apply to. */
    readonly unreserved: Resources;
    /** Whether the task could use what an occupant leaves behind. */
    readonly canInherit: (occupant: Occupant) => boolean;
    /** The occupants whose room it could use, sorted by each policy's cost. */
    readonly orders: Map<Policy["costOf"], readonly Occupant[]>;
}

interface Choice {
    readonly candidate: Candidate;
    readonly occupants: readonly Occupant[];
    readonly cost: number;
}

interface Gap {
    readonly missing: Resources;
    readonly isFilledBy: (role: string) => boolean;
}

const sumSizes = (occupants: readonly Occupant[], counts: (role: string) => boolean = () => true): Resources =>
    occupants.reduce((total, { role, size }) => (counts(role) ? add(total, size) : total), NOTHING);

const listOpenGaps = (gaps: readonly Gap[], leaving: readonly Occupant[]): Gap[] =>
    gaps
        .map(({ missing, isFilledBy }) => ({ isFilledBy, missing: shortfall(missing, sumSizes(leaving, isFilledBy)) }))
        .filter(({ missing }) => !isNothing(missing));

const narrowsGap = ({ role, size }: Occupant, { missing, isFilledBy }: Gap): boolean =>
    isFilledBy(role) && RESOURCE_KEYS.some((key) => missing[key] > 0 && size[key] > 0);

/** @returns undefined if the occupants cannot close the gaps */
function chooseInOrder(
    occupants: readonly Occupant[],
    gaps: readonly Gap[],
    mayGo: Policy["mayGo"],
): Occupant[] | undefined {
    let chosen: Occupant[] = [];
    let open = listOpenGaps(gaps, []);
    for (const occupant of occupants) {
        if (open.length === 0) break;
        if (!mayGo(occupant, chosen) || !open.some((gap) => narrowsGap(occupant, gap))) continue;
        chosen.push(occupant);
        open = listOpenGaps(open, [occupant]);
    }
    if (open.length > 0) return undefined;
    // A large worker may have made the departure of smaller ones unnecessary.
    for (const occupant of chosen.filter(({ size }) => size !== chosen.at(-1)?.size).reverse()) {
        const others = chosen.filter((other) => other !== occupant);
        if (listOpenGaps(gaps, others).length === 0) chosen = others;
    }
    return chosen;
}

function toCandidate(place: AgentRoom, { demand }: Waiting): Candidate[] {
    const { total } = place.agent;
    const roles = rolesOf(demand);
    const free = findUsable(demand, place.agent.free);
    if (free === undefined || findExclusion(demand, total) !== undefined || !fitsInto(demand, total)) return [];
    // Workers hold no fixed ports.
    if (findLacking(demand, free).includes("ports")) return [];
    const reserved = free.reserved ?? [];
    const sourceOf = ({ role }: Occupant): string =>
        reserved.find((part) => listUsableRoles([role]).includes(part.role))?.role ?? "*";
    const unreserved = shortfall(demand, sum(reserved.filter(({ role }) => roles.has(role))));
    return [{ place, free, unreserved, orders: new Map(), canInherit: (occupant) => roles.has(sourceOf(occupant)) }];
}

const chargeOf = (budget: Budget, { demand, keepsParentQuota }: Waiting, { unreserved }: Candidate): Resources =>
    budget.chargeFor(keepsParentQuota === true ? quotaRoleOf(demand.role) : demand.role, unreserved);

const listBudgetGaps = (budgets: readonly Budget[], work: Waiting, candidate: Candidate): Gap[] =>
    budgets.map((budget) => ({
        missing: shortfall(chargeOf(budget, work, candidate), budget.left),
        isFilledBy: budget.isRefundedBy,
    }));

function sortByPrice(occupants: Occupant[], { demand }: Waiting, { costOf }: Policy): Occupant[] {
    const price = (occupant: Occupant): number => costOf(occupant) / Math.min(occupant.size.cpus, demand.cpus || 1);
    return occupants.sort((a, b) => price(a) - price(b));
}

/** Those whose room would count towards a budget: Mesos leaves out reservations and inactive agents. */
function listRefunding({ agent: { trouble, free }, occupants }: AgentRoom): Occupant[] {
    if (trouble !== undefined) return [];
    const reserved = free.reserved ?? [];
    return occupants.filter(({ role }) => !reserved.some((part) => listUsableRoles([role]).includes(part.role)));
}

export class Room {
    private readonly places: ReadonlyMap<string, AgentRoom>;
    private readonly placesById: ReadonlyMap<string, AgentRoom>;
    private readonly leaving = new Set<Occupant>();
    private readonly searches = new Map<Waiting, { readonly candidates: Candidate[]; readonly placed: Capacity[] }>();

    public constructor(
        agents: readonly AgentState[],
        occupants: readonly Occupant[],
        private readonly budgets: readonly Budget[],
    ) {
        const byAgent = groupBy(occupants, ({ agentId }) => agentId);
        // A host can be listed twice, with its old and its new agent.
        const ordered = [...agents].sort((a, b) => Number(a.trouble === undefined) - Number(b.trouble === undefined));
        this.places = new Map(
            ordered.map((agent) => [
                agent.hostname,
                { agent, occupants: byAgent.get(agent.id) ?? [], balance: NOTHING },
            ]),
        );
        this.placesById = new Map([...this.places.values()].map((place) => [place.agent.id, place]));
    }

    /** Takes free room away from all later claims. */
    public withhold(host: string, amounts: Resources): void {
        const place = this.places.get(host);
        if (place !== undefined) place.balance = subtract(place.balance, amounts);
    }

    private searchFor(work: Waiting): { readonly candidates: Candidate[]; readonly placed: Capacity[] } {
        const known = this.searches.get(work);
        if (known !== undefined) return known;
        const excluded = new Set(work.excludedHosts);
        const candidates = (work.hosts ?? [...this.places.keys()])
            .flatMap((host) => (excluded.has(host) ? [] : (this.places.get(host) ?? [])))
            .flatMap((place) => (place.agent.trouble === undefined ? toCandidate(place, work) : []));
        const placed = (work.placedOn ?? []).flatMap((host) => this.places.get(host)?.agent.total ?? []);
        this.searches.set(work, { candidates, placed });
        return { candidates, placed };
    }

    private chooseOccupants(
        work: Waiting,
        candidate: Candidate,
        policy: Policy,
        budgets: readonly Budget[],
    ): Occupant[] | undefined {
        const { place, free, canInherit, orders } = candidate;
        const gaps: Gap[] = [
            { missing: shortfall(work.demand, add(free, place.balance)), isFilledBy: () => true },
            ...listBudgetGaps(budgets, work, candidate),
        ];
        const order = orders.get(policy.costOf) ?? sortByPrice(place.occupants.filter(canInherit), work, policy);
        orders.set(policy.costOf, order);
        return chooseInOrder(
            order,
            gaps,
            (occupant, chosen) => !this.leaving.has(occupant) && policy.mayGo(occupant, chosen),
        );
    }

    /**
     * Takes the cheapest room for one more task.
     * @param surchargeOn added to the cost of a host; Infinity rules it out
     */
    public claim(work: Waiting, policy: Policy, surchargeOn: (host: string) => number): Claim | undefined {
        let choice = this.chooseAgent(work, policy, surchargeOn, this.budgets);
        if (choice === undefined && policy.spansAgents === true && this.budgets.length > 0) {
            const local = this.chooseAgent(work, policy, surchargeOn, []);
            choice = local && this.coverBudgets(work, policy, local);
        }
        if (choice === undefined) return undefined;
        const { candidate, occupants } = choice;
        this.searchFor(work).placed.push(candidate.place.agent.total);
        this.take(work, candidate, occupants);
        return { work, host: candidate.place.agent.hostname, occupants };
    }

    /** The room that Mesos holds back for a guarantee may be on the very agent that the task needs. It must then be freed elsewhere. */
    private coverBudgets(work: Waiting, policy: Policy, local: Choice): Choice | undefined {
        const { candidate, occupants } = local;
        const others = [...this.places.values()]
            .flatMap(listRefunding)
            .filter((occupant) => !this.leaving.has(occupant) && !occupants.includes(occupant));
        const further = chooseInOrder(
            sortByPrice(others, work, policy),
            listOpenGaps(listBudgetGaps(this.budgets, work, candidate), occupants),
            (occupant, chosen) => policy.mayGo(occupant, [...occupants, ...chosen]),
        );
        return further && { ...local, occupants: [...occupants, ...further] };
    }

    private chooseAgent(
        work: Waiting,
        policy: Policy,
        surchargeOn: (host: string) => number,
        budgets: readonly Budget[],
    ): Choice | undefined {
        const { hostPorts } = work.demand;
        const { candidates, placed } = this.searchFor(work);
        let best: Choice | undefined;
        for (const candidate of candidates) {
            const { total, hostname } = candidate.place.agent;
            const surcharge = surchargeOn(hostname);
            if (surcharge >= (best?.cost ?? Infinity) || (hostPorts.length > 0 && placed.includes(total))) continue;
            if (findBrokenConstraint(work.demand, total, placed) !== undefined) continue;
            const occupants = this.chooseOccupants(work, candidate, policy, budgets);
            if (occupants === undefined) continue;
            const cost = occupants.reduce((costs, occupant) => costs + policy.costOf(occupant), surcharge);
            if (best === undefined || cost < best.cost) best = { candidate, occupants, cost };
        }
        return best;
    }

    private take(work: Waiting, candidate: Candidate, leaving: readonly Occupant[]): void {
        const { place } = candidate;
        for (const occupant of leaving) {
            this.leaving.add(occupant);
            const own = this.placesById.get(occupant.agentId) ?? place;
            own.balance = add(own.balance, occupant.size);
        }
        place.balance = subtract(place.balance, work.demand);
        for (const budget of this.budgets) {
            const [charge, refund] = [chargeOf(budget, work, candidate), sumSizes(leaving, budget.isRefundedBy)];
            budget.left = subtract(add(budget.left, refund), charge);
            budget.spare = subtract(budget.spare, shortfall(charge, refund));
        }
    }
}
