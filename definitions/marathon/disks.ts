/** Disks besides that of an agent's work directory, and the persistent volumes that ask for them. */
import { type Constraint, constraintsOf, allowsText } from "./constraints";
import type { Volume } from "./parsed";

export interface Disk {
    readonly type: "mount" | "path";
    readonly path: string;
    readonly sizeMiB: number;
}

export interface DiskDemand {
    readonly type: Disk["type"];
    readonly sizeMiB: number;
    /** Of a mount disk, which the volume takes as a whole. */
    readonly maxSizeMiB: number | undefined;
    /** On the disk's `path`. */
    readonly constraints: readonly Constraint[];
}

/** Volumes with a profile are left out: their disks are made on demand. */
export function listDiskDemands(volumes: readonly Volume[]): DiskDemand[] {
    return volumes.flatMap(({ persistent }): DiskDemand[] => {
        const { type, size, maxSize, profileName, constraints } = persistent ?? {};
        if ((type !== "mount" && type !== "path") || profileName !== undefined) return [];
        return [
            { type, sizeMiB: size || 0, maxSizeMiB: maxSize || undefined, constraints: constraintsOf(constraints) },
        ];
    });
}

const isSuitable = (disk: Disk, { type, sizeMiB, maxSizeMiB = Infinity, constraints }: DiskDemand): boolean =>
    disk.type === type &&
    disk.sizeMiB >= sizeMiB &&
    disk.sizeMiB <= maxSizeMiB &&
    constraints.every(
        ({ operator, value = "" }) =>
            (operator !== "LIKE" && operator !== "UNLIKE") || allowsText(operator, value, disk.path),
    );

/**
 * Gives each volume the smallest suitable disk, the volumes with the fewest such disks first.
 * @returns what is left of the disks, or undefined if the volumes do not all fit
 */
export function takeDisks(disks: readonly Disk[], demands: readonly DiskDemand[]): readonly Disk[] | undefined {
    const countSuitable = (demand: DiskDemand): number => disks.filter((disk) => isSuitable(disk, demand)).length;
    let left = disks;
    for (const demand of [...demands].sort((a, b) => countSuitable(a) - countSuitable(b) || b.sizeMiB - a.sizeMiB)) {
        const taken = [...left].sort((a, b) => a.sizeMiB - b.sizeMiB).find((disk) => isSuitable(disk, demand));
        if (taken === undefined) return undefined;
        const rest = taken.type === "mount" ? [] : [{ ...taken, sizeMiB: taken.sizeMiB - demand.sizeMiB }];
        left = [...left.filter((disk) => disk !== taken), ...rest];
    }
    return left;
}

/** E.g. "a mount disk of 1000 to 2000 MiB". */
export function formatDiskDemand({ type, sizeMiB, maxSizeMiB, constraints }: DiskDemand): string {
    const size = maxSizeMiB === undefined ? `at least ${sizeMiB}` : `${sizeMiB} to ${maxSizeMiB}`;
    const paths = constraints.map(({ operator, value = "" }) => ` with a path ${operator} ${value}`);
    return `a ${type} disk of ${size} MiB${paths.join(" and")}`;
}
