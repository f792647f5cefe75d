/** Persistent volumes, as the masters report them and as they lie on an agent's disk. */
import { parseVolumeId } from "../marathon/storage/ids";
import { type Resource, roleOf } from "./messages";

export interface PersistentVolume {
    readonly id: string;
    /** Of its agent. @default - unknown: the volume is only declared */
    readonly hostname?: string;
    readonly role: string;
    /** The principal that reserved its disk. @default - unknown */
    readonly principal?: string;
    /** Id of the app or pod. @default - Marathon did not create the volume */
    readonly app?: string;
    /** In the container; for a pod, the volume's name. @default - unknown */
    readonly path?: string;
    /** @default - unknown */
    readonly sizeMiB?: number;
}

function readId(id: string): Pick<PersistentVolume, "id" | "app" | "path"> {
    const { owner, name, uuid } = parseVolumeId(id);
    return uuid === "" ? { id } : { id, app: owner, path: name };
}

/** @param resources all resources of an agent, which include the volumes that no task uses */
export function volumesIn(resources: readonly Resource[], hostname: string): PersistentVolume[] {
    return resources.flatMap((resource) => {
        const { disk, scalar, reservations } = resource;
        if (disk?.persistence === undefined) return [];
        return {
            path: disk.volume?.container_path,
            ...readId(disk.persistence.id),
            hostname,
            role: roleOf(resource),
            principal: reservations?.at(-1)?.principal ?? disk.persistence.principal,
            sizeMiB: scalar?.value,
        };
    });
}

/** Each volume is a directory `ROLE/ID` in this one (getPersistentVolumePath in src/slave/paths.cpp of Mesos). */
export const volumesDirectory = (workDir: string): string => `${workDir}/volumes/roles`;

/** @param listing a line `ROLE/ID` for each volume; on disk, the slashes of a role are spaces */
export function parseVolumeListing(listing: string, hostname: string): PersistentVolume[] {
    return Array.from(listing.matchAll(/^([^/\n]+)\/([^/\n]+)$/gm), ([, role = "", id = ""]) => ({
        ...readId(id),
        hostname,
        role: role.replaceAll(" ", "/"),
    }));
}

/** E.g. "/shop/db: data, 100 MiB, on bm4". */
export function formatVolume({ id, app, role, path, sizeMiB, hostname }: PersistentVolume): string {
    const details = [path, sizeMiB && `${sizeMiB} MiB`, hostname && `on ${hostname}`];
    return `${app ?? `volume ${id} of role ${role}`}: ${details.filter(Boolean).join(", ")}`;
}
