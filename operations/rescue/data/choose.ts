/** Decides which snapshot goes where. */
import { UsageError, UserError } from "../../../common/errors";
import { groupBy } from "../../../common/groupBy";
import { compareNames } from "../../../common/wording";
import { type DataSet, listDataSets } from "../../../site/services/backup/dataSets";
import type { RescueSite } from "../site";
import { dateOf, findMisdated } from "./dates";
import type { Snapshot } from "./hostData";

export interface DataRequest {
    /** Restores only this entry of `backup.data`, or this part of one. @default - the whole site */
    readonly name?: string;
    /** @default false */
    readonly isSkipped?: boolean;
    /** The id of a snapshot, or a time. @default - now */
    readonly at?: string;
    /** `NAME` or `NAME@HOST`: the data that may give way. @default - none */
    readonly replace?: string;
}

export const isSnapshotId = (text: string | undefined): boolean => /^[0-9a-f]{8,64}$/.test(text ?? "");

/** UTC, up to the end of the day, minute or second that it names. @returns NaN for any other text */
function parseTime(text: string): number {
    const start = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d)?)?(?=Z?$)/.exec(text)?.[0];
    if (start === undefined) return NaN;
    const timeMs = Date.parse(start + "0000-00-00T23:59:59.999Z".slice(start.length));
    // Date.parse takes 31 February for a day in March.
    return !Number.isNaN(timeMs) && new Date(timeMs).toISOString().startsWith(start) ? timeMs : NaN;
}

/** @throws {UsageError} if the request does not fit the site */
export function selectDataSets(
    { site }: Pick<RescueSite, "site">,
    { name, isSkipped, at, replace }: DataRequest = {},
): DataSet[] {
    const all = isSkipped === true ? [] : listDataSets(site);
    const sets = all.filter((set) => name === undefined || set.name === name || set.key === name);
    if (name !== undefined && sets.length === 0)
        throw new UsageError(
            `--data ${name}: backup.data has ${all.map((set) => set.name).join(", ") || "no entries"}`,
        );
    if (at !== undefined && sets.length === 0)
        throw new UsageError("--at chooses snapshots of backup.data, but none is restored");
    if (at !== undefined && Number.isNaN(parseTime(at)) && !(isSnapshotId(at) && sets.length === 1))
        throw new UsageError(
            `--at ${at}: give a time in UTC such as 2027-01-31T02:30, or --data NAME and the id of a snapshot`,
        );
    const consents = [name, ...sets.flatMap(({ hosts }) => hosts.map((host) => `${name ?? ""}@${host}`))];
    if (replace !== undefined && !consents.includes(replace))
        throw new UsageError(
            `with --data, --replace must repeat the name of the data: ${consents.slice(0, 2).join(", or for one host ")}`,
        );
    return sets;
}

export const mayReplace = ({ name, replace }: DataRequest, host: string): boolean =>
    name !== undefined && (replace === name || replace === `${name}@${host}`);

/** The volume, or the host with the directory, whose history a snapshot is part of. */
export const ownerOf = ({ owner, source }: Snapshot): string => owner ?? source;

const noSuchSnapshot = (at: string): UserError =>
    new UserError(`--at ${at}: there is no such snapshot\n  fix: choose one from pulumi-mesos backup list`);

/**
 * @returns undefined unless `at` is an id
 * @throws {UserError} unless exactly one snapshot has that id
 */
export function findNamed(snapshots: readonly Snapshot[], at: string | undefined): Snapshot | undefined {
    if (at === undefined || !isSnapshotId(at)) return undefined;
    const found = snapshots.filter(({ id }) => id.startsWith(at));
    const ids = new Set(found.map(({ id }) => id));
    if (ids.size === 0) throw noSuchSnapshot(at);
    if (ids.size > 1)
        throw new UserError(`--at ${at}: several snapshots have such an id\n  fix: give one of ${[...ids].join(", ")}`);
    return found[0];
}

/**
 * The newest snapshot of each directory or volume at that time. An id stands for its snapshot, and for the others at its time. One that
 * is apart counts only if the id names its run, and one from a wrong clock not for a time in the past.
 *
 * @param snapshots the newest first, as is the result
 */
export function selectSnapshots(
    snapshots: readonly Snapshot[],
    at: string | undefined,
    nowMs = Date.now(),
): Snapshot[] {
    const named = findNamed(snapshots, at);
    const limitMs = at === undefined || named !== undefined ? Infinity : parseTime(at);
    const series = groupBy(
        snapshots.filter(({ isApart }) => isApart !== true),
        ownerOf,
    ).values();
    const misdated = new Set(limitMs < nowMs ? [...series].flatMap((own) => findMisdated(own, nowMs)) : []);
    const isInTime = (one: Snapshot): boolean => limitMs >= nowMs || (dateOf(one) <= limitMs && !misdated.has(one));
    const earlier = snapshots.filter((one) =>
        one.isApart === true
            ? one.timeMs === named?.timeMs && one.host === named.host
            : one.timeMs <= (named?.timeMs ?? Infinity) && isInTime(one),
    );
    if (at !== undefined && earlier.length === 0) throw noSuchSnapshot(at);
    const ordered = named === undefined ? earlier : [named, ...earlier];
    return Array.from(groupBy(ordered, ownerOf).values(), ([newest]) => newest);
}

/**
 * A host gets the snapshot of the directory that it has. Hosts without one take those of hosts that are no longer declared: a directory
 * that they have had before, or else the newest ones, both in the order of their names, so that a repeated run decides the same.
 *
 * @param latest as from {@link selectSnapshots}
 * @param all the newest first
 */
export function matchDirectories(
    hosts: readonly string[],
    latest: readonly Snapshot[],
    all: readonly Snapshot[] = latest,
): Map<string, Snapshot | undefined> {
    const matches = new Map(hosts.map((host) => [host, latest.find((one) => ownerOf(one) === host)]));
    const listNewcomers = (): string[] => hosts.filter((host) => matches.get(host) === undefined).sort(compareNames);
    const listOrphans = (): Snapshot[] => latest.filter((one) => ![...matches.values()].includes(one));
    for (const host of listNewcomers()) {
        const last = all.find(({ source, isApart }) => source === host && isApart !== true);
        matches.set(host, last && listOrphans().find((one) => ownerOf(one) === ownerOf(last)));
    }
    const newcomers = listNewcomers();
    const orphans = listOrphans()
        .slice(0, newcomers.length)
        .sort((a, b) => compareNames(ownerOf(a), ownerOf(b)));
    for (const [index, host] of newcomers.entries()) matches.set(host, orphans[index]);
    return matches;
}

/**
 * The named snapshot of a former host also goes where it would not go by itself, if only one host is being restored.
 *
 * @param matches as from {@link matchDirectories}
 * @param open the hosts whose directories are empty, or may be replaced
 */
export function placeNamed(
    matches: ReadonlyMap<string, Snapshot | undefined>,
    named: Snapshot | undefined,
    open: readonly string[],
): ReadonlyMap<string, Snapshot | undefined> {
    const [only, ...others] = open;
    if (named === undefined || matches.has(ownerOf(named)) || only === undefined || others.length > 0) return matches;
    return new Map([[only, named]]);
}

/**
 * The snapshots of instances whose volumes no longer exist, one list for each.
 *
 * @param existing ids of volumes
 * @param preferred ids of the volumes that were in use. Stopped instances keep theirs, which are saved too
 * @param named its instance comes first
 */
export function listOrphanedInstances(
    latest: readonly Snapshot[],
    existing: readonly string[],
    preferred: readonly string[],
    named?: Snapshot,
): Snapshot[][] {
    const hasAny = (group: readonly Snapshot[], ids: readonly string[]): boolean =>
        group.some(({ source }) => ids.includes(source));
    const rank = (group: readonly Snapshot[]): number =>
        named !== undefined && group.includes(named) ? 2 : Number(hasAny(group, preferred));
    return [...groupBy(latest, ({ tags }) => tags["instance"]).values()]
        .filter((group) => !hasAny(group, existing))
        .sort((a, b) => rank(b) - rank(a));
}
