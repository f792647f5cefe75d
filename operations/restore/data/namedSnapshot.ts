/** A snapshot that `--at` names by its id is restored, or the restore is refused. This holds for directories and volumes alike. */
import { UserError } from "../../../common/errors";
import { runOnEach } from "../../rescue/hosts";
import type { RescueContext } from "../../rescue/site";
import { type DataRequest, findNamed, isSnapshotId, ownerOf } from "../../rescue/data/choose";
import type { DataPlace, HostData, Snapshot, Transfer } from "../../rescue/data/hostData";

/** @returns the declared host that has the snapshot's directory or volume */
function findHolder({ set }: HostData, named: Snapshot, places: readonly DataPlace[]): string | undefined {
    if (set.source.kind !== "volumes") return set.hosts.find((host) => host === ownerOf(named));
    const holds = ({ source, formerSource, isGivenUp }: DataPlace): boolean =>
        isGivenUp !== true && [source, formerSource].includes(named.source);
    return places.find(holds)?.host;
}

function formatFix({ set, hosts }: HostData, { name, replace }: DataRequest, holder: string | undefined): string {
    if (holder !== undefined && set.source.kind !== "volumes" && !hosts.includes(holder))
        return `bring ${holder} back, or replace it with another host in the entry ${set.key} of backup.data`;
    const consent = `--replace ${name ?? set.name}@${holder ?? "HOST"}`;
    if (name === undefined) return `run it without --at, and then with --data ${set.name} ${consent}`;
    if (holder === undefined && replace !== undefined && set.source.kind === "volumes")
        return "choose a snapshot of a volume that is being replaced, from pulumi-mesos backup list";
    const target = holder === undefined ? "the host that will receive the snapshot" : "the host that has this data";
    return `to move existing data aside on ${target}, ${replace === undefined ? "add" : "use"} ${consent}`;
}

/**
 * @param transfers all that are planned for the entry
 * @throws {UserError} if none of them brings the named snapshot
 */
export async function requireNamed(
    { progress }: RescueContext,
    store: HostData,
    request: DataRequest,
    transfers: readonly Transfer[],
): Promise<void> {
    const named = isSnapshotId(request.at) ? findNamed(await store.listSnapshots(), request.at) : undefined;
    if (named === undefined || transfers.some(({ snapshot }) => snapshot.id === named.id)) return;
    // The hosts only add detail, and an agent that is down cannot list its volumes.
    const places = (await runOnEach(store.hosts, (host) => store.inspect([host]).catch(() => []))).flat();
    const isInPlace = places.some((one) => one.restoredId === named.id && one.hasData && one.isKnown);
    // An interrupted run is being repeated.
    if (isInPlace && request.replace === undefined) return;
    const { name } = store.set;
    throw new UserError(
        [
            `--at ${request.at ?? ""}: this snapshot from ${named.host} would not be restored, so the data ${name} was not changed`,
            ...progress.results.filter((line) => line.startsWith(`data ${name}: `)),
            `fix: ${formatFix(store, request, findHolder(store, named, places))}`,
        ].join("\n  "),
    );
}
