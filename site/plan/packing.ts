/** Finds the empty agents that waiting tasks would use. */
import {
    allowsAnother,
    canStart,
    type Capacity,
    type Demand,
    hasPorts,
    takeDisks,
    withoutOwnDisks,
} from "../../clients/marathon/definitions";
import { resources } from "../../clients/marathon/definitions/placement";
import { roundAmount } from "../../clients/mesos/amounts";
import { subtractRanges } from "../../common/ranges";

/** Equal tasks that need agents. */
export interface Tasks {
    readonly name: string;
    readonly count: number;
    /** Of one task. */
    readonly demand: Demand;
    /** The hosts that they may use. @default all */
    readonly hosts?: readonly string[] | undefined;
    /** @default false */
    readonly avoidsGpus?: boolean;
}

/** An agent without tasks, or one that could be created. */
export interface EmptyAgent {
    readonly host: string;
    readonly capacity: Capacity;
}

function hasRoom(free: Capacity, demand: Demand, placed: readonly Capacity[]): boolean {
    return (
        // A role may also use what is reserved for the roles above it.
        (demand.acceptedRoles?.includes(free.role) ??
            (free.role === "*" || `${demand.role}/`.startsWith(`${free.role}/`))) &&
        resources.every(([key]) => withoutOwnDisks(demand, free)[key] <= free[key]) &&
        (free.disks === undefined || takeDisks(free.disks, demand.disks ?? []) !== undefined) &&
        hasPorts(free, demand.hostPorts) &&
        canStart(free, demand.container) &&
        demand.constraints.every((constraint) => allowsAnother(constraint, free, placed, demand.instances))
    );
}

const subtractTask = (free: Capacity, { cpus, memMiB, diskMiB, disks = [], gpus, hostPorts }: Demand): Capacity => ({
    ...free,
    cpus: roundAmount(free.cpus - cpus),
    memMiB: free.memMiB - memMiB,
    diskMiB: free.diskMiB - diskMiB,
    disks: free.disks && takeDisks(free.disks, disks),
    gpus: free.gpus - gpus,
    ports: subtractRanges(
        free.ports,
        hostPorts.map((port) => [port, port] as const),
    ),
});

/**
 * Fills the agents in their order, large tasks first.
 * @returns the hosts that get a task, and the tasks that find no room
 */
export function packTasks<T extends Tasks>(
    waiting: readonly T[],
    agents: readonly EmptyAgent[],
): { readonly hosts: string[]; readonly left: T[] } {
    const bins = agents.map((agent) => ({ ...agent, free: agent.capacity }));
    const left: T[] = [];
    for (const work of [...waiting].sort(
        (a, b) => b.demand.cpus - a.demand.cpus || b.demand.memMiB - a.demand.memMiB,
    )) {
        const placed: Capacity[] = [];
        const allowed = bins.filter(({ host }) => work.hosts?.includes(host) ?? true);
        for (const bin of allowed.filter(({ capacity }) => work.avoidsGpus !== true || capacity.gpus === 0))
            while (placed.length < work.count && hasRoom(bin.free, work.demand, placed)) {
                placed.push(bin.capacity);
                bin.free = subtractTask(bin.free, withoutOwnDisks(work.demand, bin.free));
            }
        if (placed.length < work.count) left.push({ ...work, count: work.count - placed.length });
    }
    return { hosts: bins.filter(({ free, capacity }) => free !== capacity).map(({ host }) => host), left };
}
