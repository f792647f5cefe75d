/**
 * Whether a task fits on an agent. Checks, reports, policies, the autoscaler, evictions, restores and `why` all ask here. The rule is
 * that of Marathon's ResourceMatcher.scala, which Metronome shares and the site's own frameworks follow.
 */
import { countNumbers, type NumberRange, subtractRanges } from "../../common/ranges";
import type { Constraint } from "../marathon/constraints";
import type { Demand } from "../marathon/demand";
import { takeDisks } from "../marathon/disks";
import { roundAmount } from "../mesos/amounts";
import { listUsableRoles } from "../mesos/roles";
import { allowsAgent, allowsAnother, canStart, type Capacity, hasPorts, isInReach, restrictToRoles } from "./agents";
import { combine, EPSILON, RESOURCE_KEYS, type Resources, shortfall, subtract } from "./amounts";

/** What a scheduler does with agents that have GPUs, for tasks without: it gets no offers of them, or it has this default. */
export type GpuPolicy = "filtered" | "restricted" | "unrestricted";

export const withGpuPolicy = (demand: Demand, policy: GpuPolicy = "restricted"): Demand => ({
    ...demand,
    usesGpuAgents: policy !== "filtered" && (demand.usesGpuAgents ?? policy === "unrestricted"),
});

/** The roles whose resources it may use. */
export const rolesOf = ({ acceptedRoles, role }: Demand): ReadonlySet<string> =>
    new Set(acceptedRoles ?? listUsableRoles([role]));

/** The part of an agent that it may use; undefined if there is none. */
export const findUsable = <Agent extends Capacity>(demand: Demand, agent: Agent): Agent | undefined =>
    restrictToRoles(agent, rolesOf(demand))[0];

export type Exclusion =
    | { readonly kind: "role" | "region" | "gpuAgent" | "container" }
    | { readonly kind: "constraint"; readonly constraint: Constraint };

/** @param placed the agents of the instances that have the newest configuration, one entry for each instance */
export const findBrokenConstraint = (
    { constraints, instances }: Demand,
    agent: Capacity,
    placed: readonly Capacity[],
): Constraint | undefined => constraints.find((one) => !allowsAnother(one, agent, placed, Math.max(1, instances)));

/**
 * Why an agent is ruled out, however much room it has.
 *
 * @param placed see {@link findBrokenConstraint}. @default - only what no other instance changes counts
 */
export function findExclusion(demand: Demand, agent: Capacity, placed?: readonly Capacity[]): Exclusion | undefined {
    if (findUsable(demand, agent) === undefined) return { kind: "role" };
    const constraint =
        placed === undefined
            ? demand.constraints.find((one) => !allowsAgent(one, agent))
            : findBrokenConstraint(demand, agent, placed);
    if (constraint !== undefined) return { kind: "constraint", constraint };
    if (!isInReach(demand.constraints, agent)) return { kind: "region" };
    if (agent.gpus > 0 && demand.gpus === 0 && demand.usesGpuAgents !== true) return { kind: "gpuAgent" };
    return canStart(agent, demand.container) ? undefined : { kind: "container" };
}

/** The demand with only that part of its disk space that must fit into the agent's `diskMiB`. */
export function withoutOwnDisks(demand: Demand, agent: Capacity): Demand {
    const { disks = [] } = demand;
    if (agent.disks === undefined || disks.length === 0) return demand;
    return { ...demand, diskMiB: disks.reduce((rest, { sizeMiB }) => rest - sizeMiB, demand.diskMiB) };
}

export type Lacking = keyof Resources | "ports";

/** For how many tasks the agent's ports are enough. */
function countOnPorts({ hostPorts, chosenPorts = 0 }: Demand, usable: Capacity): number {
    const each = hostPorts.length + chosenPorts;
    if (each === 0) return Infinity;
    const count = Math.floor(countNumbers(usable.ports) / each);
    return hostPorts.length === 0 ? count : Math.min(count, Number(hasPorts(usable, hostPorts)));
}

/** Marathon chooses at random. The highest ports are the least likely to be fixed by another task. */
function takePorts(demand: Demand, agent: Capacity): NumberRange[] {
    const taken = demand.hostPorts.map((port): NumberRange => [port, port]);
    let missing = demand.chosenPorts ?? 0;
    if (missing === 0) return taken;
    for (const [low, high] of subtractRanges(findUsable(demand, agent)?.ports ?? [], taken).reverse()) {
        const count = Math.min(missing, high - low + 1);
        if (count > 0) taken.push([high - count + 1, high]);
        missing -= count;
    }
    return taken;
}

/** What is missing for one more task. @param usable see {@link findUsable} */
export function findLacking(demand: Demand, usable: Capacity): Lacking[] {
    const missing = shortfall(withoutOwnDisks(demand, usable), usable);
    const hasDisks = usable.disks === undefined || takeDisks(usable.disks, demand.disks ?? []) !== undefined;
    const lacking = RESOURCE_KEYS.filter((key) => missing[key] > 0 || (key === "diskMiB" && !hasDisks));
    return countOnPorts(demand, usable) > 0 ? lacking : [...lacking, "ports"];
}

/** For how many instances, up to the declared number, the agent's disks are enough. */
function countOnDisks({ disks: wanted = [], instances }: Demand, { disks }: Capacity): number {
    if (disks === undefined || wanted.length === 0) return Infinity;
    let count = 0;
    for (let left = takeDisks(disks, wanted); left !== undefined && count < instances; left = takeDisks(left, wanted))
        count++;
    return count;
}

/** How many tasks have room. @param usable see {@link findUsable} */
export function countRoom(whole: Demand, usable: Capacity): number {
    if (findLacking(whole, usable).length > 0) return 0;
    const demand = withoutOwnDisks(whole, usable);
    const counts = RESOURCE_KEYS.map((key) =>
        demand[key] === 0 ? Infinity : Math.floor((usable[key] + EPSILON) / demand[key]),
    );
    return Math.min(countOnPorts(demand, usable), countOnDisks(demand, usable), ...counts);
}

/** The agent with one more task. A task takes what is reserved for it first. */
export function addTask(whole: Demand, agent: Capacity): Capacity {
    const demand = withoutOwnDisks(whole, agent);
    const roles = rolesOf(demand);
    const ports = takePorts(demand, agent);
    let rest: Resources = demand;
    const reserved = agent.reserved?.map((part) => {
        if (!roles.has(part.role)) return part;
        const taken = combine(part, rest, Math.min);
        rest = subtract(rest, taken);
        return { ...part, ...subtract(part, taken), ports: part.ports && subtractRanges(part.ports, ports) };
    });
    return {
        ...agent,
        ...combine(agent, demand, (there, needed) => roundAmount(there - needed)),
        reserved,
        disks: agent.disks && takeDisks(agent.disks, demand.disks ?? []),
        ports: subtractRanges(agent.ports, ports),
    };
}
