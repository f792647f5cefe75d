/** Which releases of CCTools work together. */

export type System = "Work Queue" | "TaskVine";

/** What a manager's record says about its software. */
export interface Software {
    readonly system: System;
    /** `7.16`, or {@link DEBIAN}; undefined for other builds of the development branch. */
    readonly release: string | undefined;
    /** As reported: `7.16.4 FINAL`. */
    readonly version: string;
    /** Reported since 7.12. */
    readonly protocol: number | undefined;
    readonly tls: boolean;
}

/** Debian's package 9.9. Like every build of the development branch, it reports the version 8.0.0. */
export const DEBIAN = "debian";

interface Generation {
    readonly protocol: number;
    readonly releases: readonly string[];
}

function createGeneration(protocol: number, firstMinor: number, lastMinor = firstMinor): Generation {
    const releases = Array.from({ length: lastMinor - firstMinor + 1 }, (_, index) => `7.${firstMinor + index}`);
    return { protocol, releases };
}

/**
 * From `work_queue_protocol.h` and `vine_protocol.h` at CCTools' release tags, newest first. 7.1 is left out because its protocol changed in
 * 7.1.6.
 */
const GENERATIONS: Readonly<Record<System, readonly Generation[]>> = {
    "Work Queue": [
        createGeneration(11, 5, 17),
        { protocol: 9, releases: ["7.2", "7.3", "7.4", DEBIAN] },
        createGeneration(8, 0),
    ],
    TaskVine: [
        createGeneration(13, 17),
        createGeneration(12, 14, 16),
        createGeneration(10, 12, 13),
        createGeneration(9, 10, 11),
        createGeneration(8, 9),
        createGeneration(7, 8),
        createGeneration(3, 7),
        createGeneration(1, 5, 6),
    ],
};

const findGeneration = ({ system, release = "", protocol }: Software): Generation | undefined =>
    GENERATIONS[system].find((generation) =>
        protocol === undefined ? generation.releases.includes(release) : generation.protocol === protocol,
    );

export const protocolOf = (manager: Software): number | undefined =>
    manager.protocol ?? findGeneration(manager)?.protocol;

/** Whether Work Queue's managers and workers of two releases are known not to work together. */
export function areIncompatible(first: string, second: string): boolean {
    const [a, b] = [first, second].map((release) =>
        GENERATIONS["Work Queue"].find(({ releases }) => releases.includes(release)),
    );
    return a !== undefined && b !== undefined && a !== b;
}

/** Releases whose workers are known not to work with this manager. All others are worth a try. */
export function incompatibleReleases(manager: Software): string[] {
    const protocol = protocolOf(manager);
    if (protocol === undefined) return [];
    const releases = GENERATIONS[manager.system]
        .filter((other) => other.protocol !== protocol)
        .flatMap((other) => other.releases)
        .filter((release) => release !== manager.release);
    // Debian's worker has no TLS.
    return manager.tls ? [...new Set([...releases, DEBIAN])] : releases;
}

/** `CCTools 7.16.4 FINAL, Work Queue protocol 11` */
export const describeSoftware = (manager: Software): string =>
    `CCTools ${manager.version || "of an unknown version"}, ${manager.system} protocol ${protocolOf(manager) ?? "unknown"}`;

/** `CCTools 7.9 to 7.17` */
export function describeCompatible(manager: Software): string {
    const releases = findGeneration(manager)?.releases;
    if (releases === undefined) return "the manager's own version";
    const numbered = releases.filter((release) => release !== DEBIAN);
    const range = [...new Set([numbered[0], numbered.at(-1)])].join(" to ");
    return `CCTools ${range}${releases.includes(DEBIAN) && !manager.tls ? " or Debian's 9.9" : ""}`;
}
