/** Decides which snapshot goes where. */
import { UsageError, UserError } from "../../../common/errors";
import { groupBy } from "../../../common/groupBy";
import { compareNames } from "../../../common/wording";
import { type DataSet, listDataSets } from "../../../site/plan/dataSets";
import type { RescueSite } from "../site";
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

const isSnapshotId = (text: string): boolean => /^[0-9a-f]{8,64}$/.test(text);

/** UTC, up to the end of the day, minute or second that it names. @returns NaN for any other text */
function parseTime(text: string): number {
    const start = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d)?)?(?=Z?$)/.exec(text)?.[0];
    return start === undefined ? NaN : Date.parse(start + "0000-00-00T23:59:59.999Z".slice(start.length));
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
            `with --data, --replace must repeat its name: ${consents.slice(0, 2).join(", or for one host ")}`,
        );
    return sets;
}

export const mayReplace = ({ name, replace }: DataRequest, host: string): boolean =>
    name !== undefined && (replace === name || replace === `${name}@${host}`);

/**
 * The newest snapshot of each directory or volume at that time. One that is apart counts only if the id names its run.
 *
 * @param snapshots the newest first, as is the result
 */
export function selectSnapshots(snapshots: readonly Snapshot[], at: string | undefined): Snapshot[] {
    const isId = at !== undefined && isSnapshotId(at);
    const named = isId ? snapshots.find(({ id }) => id.startsWith(at)) : undefined;
    let limitMs = at === undefined ? Infinity : parseTime(at);
    if (isId) limitMs = named?.timeMs ?? 0;
    const earlier = snapshots.filter(({ timeMs, host, isApart }) =>
        isApart === true ? timeMs === named?.timeMs && host === named.host : timeMs <= limitMs,
    );
    if (at !== undefined && earlier.length === 0)
        throw new UserError(`--at ${at}: there is no such snapshot\n  fix: choose one from pulumi-mesos backup list`);
    return Array.from(groupBy(earlier, ({ source }) => source).values(), ([newest]) => newest);
}

/**
 * A host gets its own snapshot. Hosts without one take the newest ones of hosts that are no longer declared, both in the order of their
 * names, so that a repeated run decides the same.
 *
 * @param latest as from {@link selectSnapshots}
 */
export function matchDirectories(
    hosts: readonly string[],
    latest: readonly Snapshot[],
): Map<string, Snapshot | undefined> {
    const matches = new Map(hosts.map((host) => [host, latest.find(({ source }) => source === host)]));
    const newcomers = hosts.filter((host) => matches.get(host) === undefined).sort(compareNames);
    const orphans = latest
        .filter(({ source }) => !hosts.includes(source))
        .slice(0, newcomers.length)
        .sort((a, b) => compareNames(a.source, b.source));
    for (const [index, host] of newcomers.entries()) matches.set(host, orphans[index]);
    return matches;
}

/**
 * The snapshots of instances whose volumes no longer exist, one list for each.
 *
 * @param existing ids of volumes
 * @param preferred ids of the volumes that were in use. Stopped instances keep theirs, which are saved too
 */
export function listOrphanedInstances(
    latest: readonly Snapshot[],
    existing: readonly string[],
    preferred: readonly string[],
): Snapshot[][] {
    const hasAny = (group: readonly Snapshot[], ids: readonly string[]): boolean =>
        group.some(({ source }) => ids.includes(source));
    return [...groupBy(latest, ({ tags }) => tags["instance"]).values()]
        .filter((group) => !hasAny(group, existing))
        .sort((a, b) => Number(hasAny(b, preferred)) - Number(hasAny(a, preferred)));
}
