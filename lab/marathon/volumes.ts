/** Persistent volumes as in Marathon 1.11: an instance reserves its resources on one agent, and from then on runs only there. */
import { randomUUID } from "node:crypto";
import { asNumber, asObject, asString, objectsIn } from "../../common/json";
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
    type TakenResources,
    takeResources,
    unreserveResources,
    withReservation,
} from "../../clients/scheduler";
import type { Instance, Spec } from "./model";

const FRAMEWORK_LABEL = "marathon_framework_id";
const INSTANCE_LABEL = "marathon_task_id";

export interface Reserver {
    readonly frameworkId: string;
    readonly principal: string | undefined;
}

/** @returns `name`: the directory in the sandbox */
export function persistentVolumesOf({ kind, definition }: Spec): { name: string; sizeMiB: number }[] {
    const { volumes } = kind === "pod" ? definition : asObject(definition["container"]);
    return objectsIn(volumes)
        .filter(({ persistent }) => persistent !== undefined)
        .map(({ name, containerPath, persistent }) => ({
            name: asString(name ?? containerPath),
            sizeMiB: asNumber(asObject(persistent)["size"]),
        }));
}

export const isResident = (spec: Spec): boolean => persistentVolumesOf(spec).length > 0;
export const isVolume = ({ disk }: Resource): boolean => disk?.persistence !== undefined;

const labelOf = ({ reservations }: Resource, name: string): string | undefined =>
    reservations?.at(-1)?.labels?.labels.find(({ key }) => key === name)?.value;

/** Takes what a new instance will reserve, including the disk for its volumes. */
export function takeReservable(spec: Spec, offered: readonly Resource[], request: ResourceRequest): TakenResources {
    const disk = persistentVolumesOf(spec).reduce((sum, { sizeMiB }) => sum + sizeMiB, request.scalars["disk"] ?? 0);
    const isFree = (resource: Resource): boolean => isUnrestricted(resource) && reservedRole(resource) === undefined;
    return takeResources(offered, { ...request, scalars: { ...request.scalars, disk } }, isFree);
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
    const reservation = { role: asString(spec.definition["role"]), principal, labels: { labels } };
    const reserved = taken.map((resource) => withReservation(resource, reservation));
    const disk = reserved.find(({ name }) => name === "disk");
    if (disk === undefined) throw new Error(`${spec.id}: no disk was taken for its volumes`);
    const wanted = persistentVolumesOf(spec).map((volume) => ({
        ...volume,
        id: [spec.id.slice(1).replaceAll("/", "_"), volume.name, randomUUID()].join("#"),
    }));
    const volumes = wanted.map(({ id, name, sizeMiB }) =>
        asVolume({ ...disk, scalar: { value: sizeMiB } }, { id, containerPath: name, principal }),
    );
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
    const freed = normalizeResources(unknown.map((resource) => ({ ...resource, disk: undefined })));
    return [...(volumes.length > 0 ? [destroyVolumes(volumes)] : []), unreserveResources(freed)];
}
