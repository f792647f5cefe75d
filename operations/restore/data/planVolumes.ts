/** Decides what a restore does about the persistent volumes of one app or pod. */
import { randomUUID } from "node:crypto";
import type { App } from "../../../definitions/marathon";
import { parseVolumeId, toSafePath } from "../../../clients/marathon/storage/ids";
import type { InstanceRecord } from "../../../clients/marathon/storage/instances";
import { subtractResources } from "../../../clients/scheduler";
import { UserError } from "../../../common/errors";
import { volumePath } from "../../../site/services/backup/dataSets";
import type { FoundInstance } from "../catchUp/instances";
import { type DataRequest, findNamed, listOrphanedInstances, mayReplace } from "../../rescue/data/choose";
import type { DataPlace, Snapshot, Transfer } from "../../rescue/data/hostData";
import { type Candidate, demandOf, describeDisk, findRoom, type Room } from "./placeInstance";
import type { VolumeSurvey } from "./volumeKeeper";

export interface NewInstance {
    readonly room: Room;
    readonly volumeIds: readonly string[];
    readonly transfers: readonly Transfer[];
}

export interface VolumeQuestion extends Pick<VolumeSurvey, "agents" | "found"> {
    readonly definition: App;
    readonly request: DataRequest;
    /** Those that can read the snapshots. */
    readonly hosts: readonly string[];
    /** The volumes of the found instances. */
    readonly places: readonly DataPlace[];
    /** Instances whose volumes are still on an agent, but no longer in use. They are not among `found`. */
    readonly givenUp: readonly FoundInstance[];
    /** Instances whose agent may come back. */
    readonly waiting: readonly InstanceRecord[];
    /** For each instance that was running, the ids of its volumes. */
    readonly used: readonly (readonly string[])[];
}

const listVolumeIds = ({ reservation }: Pick<InstanceRecord, "reservation">): readonly string[] =>
    reservation?.volumeIds ?? [];

const listSources = (places: readonly DataPlace[]): string[] =>
    places.flatMap(({ source, formerSource = source }) => [source, formerSource]);

/** Whether a restore has moved the instance's data elsewhere. */
export const isOutdated = (instance: FoundInstance, places: readonly DataPlace[]): boolean =>
    places.some(({ source, isGivenUp }) => isGivenUp === true && listVolumeIds(instance).includes(source));

export const sharesVolumes = (
    a: Pick<InstanceRecord, "reservation">,
    b: Pick<InstanceRecord, "reservation">,
): boolean => a !== b && listVolumeIds(a).some((id) => listVolumeIds(b).includes(id));

export const countMissing = ({ definition, found, waiting, used }: VolumeQuestion): number =>
    Math.max(0, Math.max(1, demandOf(definition).instances, used.length) - found.length - waiting.length);

const findByName = (snapshots: readonly Snapshot[], name: string): Snapshot | undefined =>
    snapshots.find(({ source }) => parseVolumeId(source).name === name);

function planInstance(
    { definition, request, givenUp }: VolumeQuestion,
    room: Room,
    saved: readonly Snapshot[],
): NewInstance {
    const { host, workDir } = room.agent;
    const transfers: Transfer[] = [];
    const taken = givenUp.filter(({ agent }) => agent.hostname === room.agent.capacity.hostname).flatMap(listVolumeIds);
    const volumeIds = room.volumes.map(({ name, disk }) => {
        const snapshot = findByName(saved, name);
        // With its old id, the volume continues its series of snapshots. But an agent cannot have an id twice.
        const formerId = snapshot === undefined || taken.includes(snapshot.source) ? "" : snapshot.source;
        const uuid = /#([\w-]+)$/.exec(formerId)?.[1] ?? randomUUID();
        const id = [toSafePath(definition.id), name, uuid].join("#");
        const own = describeDisk(disk);
        const path = own?.type === "mount" ? own.path : volumePath(own?.path ?? workDir, demandOf(definition).role, id);
        // Files under the volume's id are its own: from an interrupted restore, or from a disk that has survived.
        const unasked = own?.type === "mount" || request.at !== undefined ? "refuse" : "keep";
        if (snapshot)
            transfers.push({
                host,
                path,
                source: id,
                snapshot,
                existing: mayReplace(request, host) ? "replace" : unasked,
            });
        return id;
    });
    if (transfers.length === 0)
        throw new UserError(
            `the snapshots of ${definition.id} are of volumes with other names: ${saved.map(({ source }) => parseVolumeId(source).name).join(", ")}\n  fix: declare the volumes with these names`,
        );
    return { room, volumeIds, transfers };
}

/** @returns none unless the data is named, and all of the instance's volumes are empty or may be replaced */
export function listFillable({ places, request }: VolumeQuestion, { volumes }: FoundInstance): DataPlace[] {
    if (request.name === undefined) return [];
    const own = places.filter(({ source }) => volumes.some(({ id }) => id === source));
    return own.every(({ host, hasData }) => !hasData || mayReplace(request, host)) ? own : [];
}

/** No snapshot is used twice, and none of a volume that still exists goes into another. @param latest as from `selectSnapshots` */
export function planVolumes(
    question: VolumeQuestion,
    latest: readonly Snapshot[],
): { created: NewInstance[]; filled: Transfer[] } {
    const { definition, request, found, waiting, hosts, used } = question;
    const existing = [...[...found, ...waiting].flatMap(listVolumeIds), ...listSources(question.places)];
    const orphans = listOrphanedInstances(latest, existing, used.flat(), findNamed(latest, request.at));
    const placed = found.flatMap(
        ({ agent }) => question.agents.find(({ description }) => description.id === agent.id)?.capacity ?? [],
    );
    let candidates: Candidate[] = question.agents.filter(({ host }) => hosts.includes(host));
    const created = orphans.splice(0, countMissing(question)).map((saved) => {
        const wasThere = ({ host }: Candidate): number => Number(host === saved[0]?.host);
        const room = findRoom(
            definition,
            candidates.toSorted((a, b) => wasThere(b) - wasThere(a)),
            placed,
        );
        placed.push(room.agent.capacity);
        candidates = candidates.map((one) =>
            one === room.agent ? { ...one, free: subtractResources(one.free, room.resources) } : one,
        );
        return planInstance(question, room, saved);
    });
    const filled = found.flatMap((instance) => {
        const places = listFillable(question, instance);
        const labels = latest.flatMap((one) =>
            listSources(places).includes(one.source) ? [one.tags["instance"]] : [],
        );
        // Some of its volumes may have been saved last under other ids.
        const own = latest.filter(({ tags }) => labels.includes(tags["instance"]));
        const saved = places.length === 0 || own.length > 0 ? own : (orphans.shift() ?? []);
        return places.flatMap(({ host, path, source }): Transfer[] => {
            const snapshot = findByName(saved, parseVolumeId(source).name);
            return snapshot
                ? [{ host, path, source, snapshot, existing: mayReplace(request, host) ? "replace" : "refuse" }]
                : [];
        });
    });
    return { created, filled };
}
