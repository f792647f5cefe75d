/** What quotas let Mesos offer, apart from the room on an agent (`__generateOffers` in its hierarchical.cpp). */
import type { Resources } from "../../definitions/marathon";
import { quotaRoleOf } from "../../definitions/mesos/roles";
import type { AgentState, RoleState } from "../../clients/mesos/state";
import {
    combine,
    fromQuantities,
    isNothing,
    NOTHING,
    shortfall,
    subtract,
    sum,
} from "../../definitions/placement/amounts";

/** A sum that tasks on all agents draw from. */
export interface Budget {
    /** What a new task of the role takes. */
    readonly chargeFor: (role: string, need: Resources) => Resources;
    readonly isRefundedBy: (role: string) => boolean;
    /** When all planned departures and starts have happened. */
    left: Resources;
    /** What other tasks may take meanwhile. */
    spare: Resources;
}

function createLimit({ name, limits, consumed }: RoleState): Budget {
    const left = subtract(fromQuantities(limits, Infinity), fromQuantities(consumed));
    return {
        chargeFor: (role, need) => (role === name ? need : NOTHING),
        isRefundedBy: (role) => quotaRoleOf(role) === name,
        left,
        spare: left,
    };
}

/** Mesos keeps the unused part of all guarantees free. */
function createHeadroom(agents: readonly AgentState[], roles: readonly RoleState[]): Budget[] {
    const unused = new Map(
        roles.map(({ name, guarantees, consumed }) => [
            name,
            shortfall(fromQuantities(guarantees), fromQuantities(consumed)),
        ]),
    );
    const heldBack = sum([...unused.values()]);
    if (isNothing(heldBack)) return [];
    const unreserved = sum(agents.map(({ free }) => subtract(free, sum(free.reserved ?? []))));
    const left = combine(unreserved, heldBack, (free, held) => (held === 0 ? Infinity : free - held));
    const chargeFor = (role: string, need: Resources): Resources => shortfall(need, unused.get(role) ?? NOTHING);
    return [{ chargeFor, isRefundedBy: () => true, left, spare: left }];
}

export const listBudgets = (agents: readonly AgentState[], roles: readonly RoleState[]): Budget[] => [
    ...roles.filter(({ limits }) => Object.keys(limits).length > 0).map(createLimit),
    ...createHeadroom(agents, roles),
];
