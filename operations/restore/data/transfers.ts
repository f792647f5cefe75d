/** Brings snapshots to their hosts, and reports what that costs. */
import { confirms } from "../../../common/consent";
import { UserError } from "../../../common/errors";
import { groupBy } from "../../../common/groupBy";
import { formatCount, formatNames } from "../../../common/wording";
import { askLine, isInTerminal } from "../../../stack/passphrase";
import { leaveClaims } from "../claims";
import { runOnEach } from "../../rescue/hosts";
import { formatAge } from "../../rescue/manifest";
import type { RescueContext } from "../../rescue/site";
import { dateOf } from "../../rescue/data/dates";
import type { HostData, Snapshot, Transfer } from "../../rescue/data/hostData";

const describeSnapshot = (snapshot: Snapshot): string =>
    `snapshot ${snapshot.id.slice(0, 8)}, ${formatAge(new Date(dateOf(snapshot)), new Date())} old`;

export function logTransfers({ progress }: RescueContext, { set }: HostData, transfers: readonly Transfer[]): void {
    for (const { host, path, snapshot } of transfers)
        progress.log(`data ${set.name} on ${host}: ${path} would get ${describeSnapshot(snapshot)}`);
}

/**
 * Lists the newer data that would be lost, before any app is stopped.
 *
 * @returns the hosts that have some
 * @throws {UserError} if a host cannot take its snapshot
 */
export async function probeTransfers(
    { progress }: RescueContext,
    store: HostData,
    transfers: readonly Transfer[],
): Promise<string[]> {
    const hosts = await runOnEach(transfers, async (transfer) => {
        const { host, path, snapshot, existing } = transfer;
        const count = await store.probe(transfer);
        if (count === 0 || existing !== "replace") return [];
        const files = formatCount(count, "file");
        progress.log(
            `warning: data ${store.set.name} on ${host}: ${path} would lose the changes to ${files} since ${describeSnapshot(snapshot)}`,
        );
        return [host];
    });
    return [...new Set(hosts.flat())];
}

/** Often only one of several instances is damaged. A script is not asked: its `--replace` stands. */
export async function confirmRollback(
    { progress }: RescueContext,
    { set }: HostData,
    hosts: readonly string[],
): Promise<void> {
    progress.log(`to restore only one host: restore --data ${set.name} --replace ${set.name}@HOST`);
    if (isInTerminal() && !/^y(es)?$/i.test((await askLine(`Roll back ${formatNames(hosts)}? [y/N] `)).trim()))
        throw new UserError(`the data ${set.name} was not changed`);
}

/** For data that is in use from now on. */
export const claimSeries = (context: RescueContext, store: HostData, transfers: readonly Transfer[]): Promise<void> =>
    leaveClaims(
        context,
        Array.from(
            groupBy(transfers, ({ host }) => host),
            ([host, own]) =>
                () =>
                    store.claim(
                        host,
                        own.map(({ source }) => source),
                    ),
        ),
    );

export async function runTransfers(
    { site, progress }: RescueContext,
    store: HostData,
    transfers: readonly Transfer[],
): Promise<void> {
    const { name } = store.set;
    await runOnEach(transfers, async (transfer) => {
        const { host, path, snapshot } = transfer;
        const origin = describeSnapshot(snapshot);
        const title = `data ${name} on ${host}`;
        progress.log(`${title}: ${path} gets ${origin}`);
        const acceptsDamage = confirms(site.plan, "data", `${name}@${host}`);
        const { former, damage } = await progress.runStep(title, () => store.restore(transfer, acceptsDamage));
        if (damage !== undefined)
            progress.conclude(`data ${name}: NOT restored on ${host}, because of damage: ${damage}`);
        if (former === null)
            progress.conclude(`data ${name}: the files in ${path} on ${host} were still there, and are used`);
        else
            progress.conclude(
                `data ${name}: on ${host} from ${origin}${former && `; the former data is in ${former}`}`,
            );
    });
}
