/** Running agents as the masters report them: a preview checks apps against them where the stack declares no agents. */
import type { Capacity, Demand } from "../../definitions/marathon";
import { sumResources } from "../../clients/mesos/agentList";
import { roleOf } from "../../clients/mesos/messages";
import { type Agent, getAgents, type OperatorApi } from "../../clients/mesos/operator";
import { allowsAgent, allowsAnother } from "../../definitions/placement/agents";
import { rolesOf } from "../../definitions/placement/rule";

/** What an agent offers to a framework with these roles. */
const capacityOf = (
    { hostname, attributes = {}, region, zone, resources = [] }: Agent,
    roles: ReadonlySet<string>,
): Capacity => ({
    pool: "running agents",
    hostname,
    attributes,
    ...sumResources(resources.filter((resource) => roles.has(roleOf(resource)))),
    role: [...roles][0] ?? "*",
    region,
    zone,
});

/** The agents in the form that `checkFit` takes. */
export const capacitiesFor = (agents: readonly Agent[], demand: Demand): Capacity[] =>
    agents.map((agent) => capacityOf(agent, rolesOf(demand)));

/** Whether the constraints allow one more instance on one of the other agents, while one runs on this agent. */
export function allowsElsewhere({ constraints }: Demand, own: Agent, others: readonly Agent[]): boolean {
    const describe = (agent: Agent): Capacity => capacityOf(agent, new Set());
    const placed = [describe(own)];
    return others.map(describe).some((other) =>
        // The room in a group depends on all instances.
        constraints.every((one) =>
            one.operator === "GROUP_BY" ? allowsAgent(one, other) : allowsAnother(one, other, placed, 1),
        ),
    );
}

/** Agents that accept tasks now; undefined when no master answers in time. */
export async function readLiveAgents(api: OperatorApi, timeoutMs: number): Promise<readonly Agent[] | undefined> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<undefined>((resolve) => (timer = setTimeout(() => resolve(undefined), timeoutMs)));
    try {
        const answer = await Promise.race([getAgents(api), late]);
        return answer?.agents.filter(({ active, deactivated, drain }) => active && !deactivated && drain === undefined);
    } catch {
        return undefined;
    } finally {
        clearTimeout(timer);
    }
}
