/** Finds the agents that several kinds of tasks would use together. */
import type { Demand } from "../marathon/demand";
import type { Capacity } from "./agents";
import { addTask, findBrokenConstraint, findExclusion, findLacking, findUsable, rolesOf } from "./rule";

/** Equal tasks that need agents. */
export interface Tasks {
    readonly name: string;
    readonly count: number;
    /** Of one task. */
    readonly demand: Demand;
    /** The hosts that they may use. @default all */
    readonly hosts?: readonly string[] | undefined;
}

/** An agent without tasks, or one that could be created. */
export interface EmptyAgent {
    readonly host: string;
    readonly capacity: Capacity;
}

interface Bin extends EmptyAgent {
    free: Capacity;
}

function hasRoom({ free, capacity }: Bin, demand: Demand, placed: readonly Capacity[]): boolean {
    // Most agents of a large site are full.
    if (free.cpus < demand.cpus || free.memMiB < demand.memMiB) return false;
    const usable = findUsable(demand, free);
    if (usable === undefined || findLacking(demand, usable).length > 0) return false;
    return findBrokenConstraint(demand, capacity, placed) === undefined;
}

/**
 * Fills the agents in their order. Tasks that can use the fewest agents come first, and among those the large ones.
 * @returns the hosts that get a task, and the tasks that find no room
 */
export function packTasks<T extends Tasks>(
    waiting: readonly T[],
    agents: readonly EmptyAgent[],
): { readonly hosts: string[]; readonly left: T[] } {
    const bins: Bin[] = agents.map((agent) => ({ ...agent, free: agent.capacity }));
    const known = new Map<string, readonly Bin[]>();
    const listAllowed = ({ demand, hosts }: T): readonly Bin[] => {
        const { constraints, container, gpus, usesGpuAgents } = demand;
        const key = JSON.stringify([
            [...rolesOf(demand)],
            constraints,
            { ...container, imageNames: [] },
            gpus > 0,
            usesGpuAgents,
        ]);
        const allowed = known.get(key) ?? bins.filter(({ capacity }) => findExclusion(demand, capacity) === undefined);
        known.set(key, allowed);
        return hosts === undefined ? allowed : allowed.filter(({ host }) => hosts.includes(host));
    };
    const ordered = waiting
        .map((work) => ({ work, allowed: listAllowed(work), ...work.demand }))
        .sort((a, b) => a.allowed.length - b.allowed.length || b.cpus - a.cpus || b.memMiB - a.memMiB);
    const left: T[] = [];
    for (const { work, allowed } of ordered) {
        const placed: Capacity[] = [];
        for (const bin of allowed) {
            while (placed.length < work.count && hasRoom(bin, work.demand, placed)) {
                placed.push(bin.capacity);
                bin.free = addTask(work.demand, bin.free);
            }
            if (placed.length === work.count) break;
        }
        if (placed.length < work.count) left.push({ ...work, count: work.count - placed.length });
    }
    return { hosts: bins.filter(({ free, capacity }) => free !== capacity).map(({ host }) => host), left };
}
