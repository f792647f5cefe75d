/** Agents that differ only in their host names. Checks look at each group once, so they take no longer for large pools. */
import type { Constraint } from "./constraints";
import { allowsAgent, allowsValue, type Capacity, valueOn } from "../placement/agents";

/** The first agent of a group, with the names of all. */
export interface AgentGroup extends Capacity {
    readonly hostnames: readonly string[];
}

/** Every app of a site is checked against the same list. */
const grouped = new WeakMap<readonly Capacity[], AgentGroup[]>();

export function groupAgents(agents: readonly Capacity[]): readonly AgentGroup[] {
    const known = grouped.get(agents);
    if (known !== undefined) return known;
    const groups = new Map<string, Capacity & { hostnames: string[] }>();
    for (const agent of agents) {
        const key = JSON.stringify({ ...agent, hostname: "" });
        const group = groups.get(key) ?? { ...agent, hostnames: [] };
        group.hostnames.push(agent.hostname);
        groups.set(key, group);
    }
    const result = [...groups.values()];
    grouped.set(agents, result);
    return result;
}

export const isHostnameField = (field: string): boolean => /^@?hostname$/.test(field);

export const countAgents = (groups: readonly AgentGroup[]): number =>
    groups.reduce((sum, { hostnames }) => sum + hostnames.length, 0);

/** The distinct values of a constraint's field, up to `limit` of them. */
export function listValues(groups: readonly AgentGroup[], field: string, limit = Infinity): (string | undefined)[] {
    const values = new Set<string | undefined>();
    for (const group of groups)
        for (const value of isHostnameField(field) ? group.hostnames : [valueOn(group, field)])
            if (values.add(value).size >= limit) return [...values];
    return [...values];
}

/** The part of the group that the constraint allows. Empty if it allows none. */
export function restrictToConstraint(group: AgentGroup, constraint: Constraint): AgentGroup[] {
    const selectsNames = isHostnameField(constraint.field) && !/^(UNIQUE|MAX_PER|GROUP_BY)$/.test(constraint.operator);
    if (!selectsNames) return allowsAgent(constraint, group) ? [group] : [];
    const hostnames = group.hostnames.filter((hostname) => allowsValue(constraint, hostname));
    const [hostname] = hostnames;
    return hostname === undefined ? [] : [{ ...group, hostname, hostnames }];
}
