/** What Marathon reserves for an instance with persistent volumes, and an agent that has room for it. */
import { type App, demandOfApp, demandOfPod } from "../../../definitions/marathon";
import { isPod } from "../../../definitions/marathon/change";
import { volumesOf } from "../../../definitions/marathon/defaults";
import type { Demand } from "../../../definitions/marathon/demand";
import {
    type Disk,
    type DiskDemand,
    formatDiskDemand,
    listDiskDemands,
    takeDisks,
} from "../../../definitions/marathon/disks";
import { parseApp } from "../../../definitions/marathon/parsed";
import { type Capacity, formatConstraint } from "../../../definitions/placement/agents";
import { findExclusion } from "../../../definitions/placement/rule";
import {
    isUnrestricted,
    reservedRole,
    type Resource,
    subtractResources,
    takeResources,
} from "../../../clients/scheduler";
import { UserError } from "../../../common/errors";

/** An active agent of the site. */
export interface Candidate {
    readonly host: string;
    readonly workDir: string;
    readonly capacity: Capacity;
    /** Neither reserved nor used. */
    readonly free: readonly Resource[];
}

export interface NewVolume {
    /** Its path in an app, or its name in a pod. */
    readonly name: string;
    readonly disk: Resource;
}

export interface Room {
    readonly agent: Candidate;
    /** Including the disks of the volumes. */
    readonly resources: readonly Resource[];
    readonly volumes: readonly NewVolume[];
}

export const demandOf = (definition: App): Demand => (isPod(definition) ? demandOfPod : demandOfApp)(definition);

/** @returns 0 for each port that Marathon chooses */
function listPorts(definition: App): number[] {
    const { containers = [], container, portDefinitions = [], requirePorts } = parseApp(definition);
    const mappings = [...containers.flatMap(({ endpoints = [] }) => endpoints), ...(container?.portMappings ?? [])];
    return [
        ...mappings.flatMap(({ hostPort }) => hostPort ?? []),
        ...portDefinitions.map(({ port = 0 }) => (requirePorts === true ? port : 0)),
    ];
}

/** @returns undefined for the disk of the work directory */
export function describeDisk({ disk, scalar }: Resource): Disk | undefined {
    const type = disk?.source?.type?.toLowerCase();
    if (type !== "mount" && type !== "path") return undefined;
    return { type, path: disk?.source?.[type]?.root ?? "", sizeMiB: scalar?.value ?? 0 };
}

function takeOwnDisk(free: readonly Resource[], demand: DiskDemand): Resource | undefined {
    const [smallest] = free
        .filter((resource) => takeDisks([describeDisk(resource) ?? []].flat(), [demand]) !== undefined)
        .sort((a, b) => (a.scalar?.value ?? 0) - (b.scalar?.value ?? 0));
    return demand.type === "mount" ? smallest : smallest && { ...smallest, scalar: { value: demand.sizeMiB } };
}

/** @returns the names of what the agent lacks, if it has no room */
function takeRoom(definition: App, agent: Candidate): Room | string {
    const { cpus, memMiB, diskMiB, gpus, disks = [] } = demandOf(definition);
    const scalars = { cpus, mem: memMiB, gpus, disk: disks.reduce((rest, { sizeMiB }) => rest - sizeMiB, diskMiB) };
    const unreserved = agent.free.filter((resource) => reservedRole(resource) === undefined);
    const found = takeResources(unreserved, { scalars, ports: listPorts(definition) }, isUnrestricted);
    if ("lacking" in found) return found.lacking.join(", ");
    const [resources, volumes] = [[...found.taken], [] as NewVolume[]];
    for (const volume of volumesOf(definition).filter(({ persistent }) => persistent !== undefined)) {
        const [demand] = listDiskDemands([volume]);
        const own = demand && takeOwnDisk(subtractResources(unreserved, resources), demand);
        if (demand !== undefined && own === undefined) return formatDiskDemand(demand);
        if (own !== undefined) resources.push(own);
        const scalar = { value: volume.persistent?.size ?? 0 };
        volumes.push({
            name: volume.name ?? volume.containerPath ?? "",
            disk: own ?? { name: "disk", type: "SCALAR", scalar },
        });
    }
    return { agent, resources, volumes };
}

/**
 * @param candidates the preferred one first
 * @param placed the agents of its other instances
 * @throws {UserError} with the reason for each agent
 */
export function findRoom(definition: App, candidates: readonly Candidate[], placed: readonly Capacity[]): Room {
    const demand = demandOf(definition);
    const reasons: string[] = [];
    for (const agent of candidates) {
        // `takeRoom` judges the roles, and Marathon starts an instance wherever its volumes are.
        const excluded = findExclusion(
            { ...demand, acceptedRoles: [agent.capacity.role], usesGpuAgents: true },
            agent.capacity,
            placed,
        );
        const room = excluded === undefined ? takeRoom(definition, agent) : "a containerizer for it";
        if (excluded?.kind === "constraint")
            reasons.push(`${agent.host} does not meet ${formatConstraint(excluded.constraint)}`);
        else if (excluded?.kind === "region") reasons.push(`${agent.host} is in another region than the masters`);
        else if (typeof room === "string") reasons.push(`${agent.host} lacks ${room}`);
        else return room;
    }
    throw new UserError(
        `no agent can take the volumes of ${definition.id}: ${reasons.slice(0, 5).join("; ") || "none is active"}\n  fix: make room, or add a host to its entry in backup.data`,
    );
}
