/** Persistent volumes as in Marathon 1.11: an instance reserves its resources on one agent, and from then on runs only there. */
import { randomUUID } from "node:crypto";
import {
    asVolume,
    createVolumes,
    destroyVolumes,
    isUnrestricted,
    normalizeResources,
    type Operation,
    reservedRole,
    reserveResources,
    type Resource,
    type ResourceRequest,
    subtractResources,
    type TakenResources,
    takeResources,
    unreserveResources,
    withReservation,
} from "../../clients/scheduler";
import type { Instance, Spec } from "./model";
import { parseApp, type Volume } from "../../definitions/marathon/parsed";

const FRAMEWORK_LABEL = "marathon_framework_id";
const INSTANCE_LABEL = "marathon_task_id";

export interface Reserver {
    readonly frameworkId: string;
    readonly principal: string | undefined;
}

/** @returns `name`: the directory in the sandbox */
export function persistentVolumesOf({ kind, definition }: Spec): { name: string; type: string; sizeMiB: number }[] {
    const parsed = parseApp(definition);
    const volumes: Volume[] = (kind === "pod" ? parsed : parsed.container)?.volumes ?? [];
    return volumes
        .filter(({ persistent }) => persistent !== undefined)
        .map(({ name, containerPath, persistent }) => ({
            name: name ?? containerPath ?? "",
            type: (persistent?.type ?? "root").toUpperCase(),
            sizeMiB: persistent?.size ?? 0,
        }));
}

export const isResident = (spec: Spec): boolean => persistentVolumesOf(spec).length > 0;
export const isVolume = ({ disk }: Resource): boolean => disk?.persistence !== undefined;

const labelOf = ({ reservations }: Resource, name: string): string | undefined =>
    reservations?.at(-1)?.labels?.labels.find(({ key }) => key === name)?.value;

const diskTypeOf = ({ disk }: Resource): string => disk?.source?.type ?? "ROOT";

/** Takes what a new instance will reserve, including the disk for its volumes. Disks of their own come last, in the order of the volumes. */
export function takeReservable(spec: Spec, offered: readonly Resource[], request: ResourceRequest): TakenResources {
    const volumes = persistentVolumesOf(spec);
    const disk = volumes.reduce(
        (sum, { type, sizeMiB }) => sum + (type === "ROOT" ? sizeMiB : 0),
        request.scalars["disk"] ?? 0,
    );
    const isFree = (resource: Resource): boolean => isUnrestricted(resource) && reservedRole(resource) === undefined;
    let found = takeResources(offered, { ...request, scalars: { ...request.scalars, disk } }, isFree);
    for (const { type, sizeMiB } of volumes.filter((volume) => volume.type !== "ROOT")) {
        if ("lacking" in found) break;
        const own = found.rest.find(
            (resource) =>
                diskTypeOf(resource) === type &&
                !isVolume(resource) &&
                reservedRole(resource) === undefined &&
                (resource.scalar?.value ?? 0) >= sizeMiB,
        );
        if (own === undefined) return { lacking: ["disk"] };
        const part = type === "MOUNT" ? own : { ...own, scalar: { value: sizeMiB } };
        found = { ...found, taken: [...found.taken, part], rest: subtractResources(found.rest, [part]) };
    }
    return found;
}

/** @param taken from {@link takeReservable} */
export function reserveInstance(
    spec: Spec,
    instanceId: string,
    taken: readonly Resource[],
    { frameworkId, principal }: Reserver,
): { operations: Operation[]; volumeIds: string[] } {
    const labels = [
        { key: FRAMEWORK_LABEL, value: frameworkId },
        { key: INSTANCE_LABEL, value: instanceId },
    ];
    const reservation = { role: parseApp(spec.definition).role ?? "", principal, labels: { labels } };
    const reserved = taken.map((resource) => withReservation(resource, reservation));
    const root = reserved.find((resource) => resource.name === "disk" && diskTypeOf(resource) === "ROOT");
    const others = reserved.filter((resource) => diskTypeOf(resource) !== "ROOT");
    const wanted = persistentVolumesOf(spec).map((volume) => ({
        ...volume,
        id: [spec.id.slice(1).replaceAll("/", "_"), volume.name, randomUUID()].join("#"),
    }));
    const volumes = wanted.map(({ id, name, type, sizeMiB }) => {
        const disk = type === "ROOT" ? root && { ...root, scalar: { value: sizeMiB } } : others.shift();
        if (disk === undefined) throw new Error(`${spec.id}: no disk was taken for its volumes`);
        return asVolume(disk, { id, containerPath: name, principal });
    });
    return { operations: [reserveResources(reserved), createVolumes(volumes)], volumeIds: wanted.map(({ id }) => id) };
}

/** Takes an instance's own resources and volumes. @returns undefined when the offer does not have its volumes */
export function takeReserved(
    { id, volumeIds = [] }: Instance,
    offered: readonly Resource[],
    request: ResourceRequest,
): TakenResources | undefined {
    const volumes = offered.filter(({ disk }) => volumeIds.includes(disk?.persistence?.id ?? ""));
    if (volumes.length < volumeIds.length) return undefined;
    const others = offered.filter((resource) => !volumes.includes(resource));
    const found = takeResources(others, request, (resource) => labelOf(resource, INSTANCE_LABEL) === id);
    return "lacking" in found ? found : { ...found, taken: [...found.taken, ...volumes] };
}

/** Destroys the volumes of instances that the framework does not know, with their data, and frees their reservations. */
export function releaseUnknown(
    offered: readonly Resource[],
    frameworkId: string,
    isKnown: (instanceId: string) => boolean,
): Operation[] {
    const unknown = offered.filter(
        (resource) =>
            labelOf(resource, FRAMEWORK_LABEL) === frameworkId && !isKnown(labelOf(resource, INSTANCE_LABEL) ?? ""),
    );
    if (unknown.length === 0) return [];
    const volumes = unknown.filter(isVolume);
    const freed = normalizeResources(
        unknown.map(({ disk, ...resource }) => ({
            ...resource,
            disk: disk?.source === undefined ? undefined : { source: disk.source },
        })),
    );
    return [...(volumes.length > 0 ? [destroyVolumes(volumes)] : []), unreserveResources(freed)];
}
