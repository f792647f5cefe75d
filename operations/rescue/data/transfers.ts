/** Brings snapshots to their hosts, and reports what that costs. */
import { runOnEach } from "../hosts";
import { formatAge } from "../manifest";
import type { RescueContext } from "../site";
import type { HostData, Snapshot, Transfer } from "./hostData";

const describeSnapshot = ({ id, timeMs }: Snapshot): string =>
    `snapshot ${id.slice(0, 8)}, ${formatAge(new Date(timeMs), new Date())} old`;

export function logTransfers({ progress }: RescueContext, { set }: HostData, transfers: readonly Transfer[]): void {
    for (const { host, path, snapshot } of transfers)
        progress.log(`data ${set.name} on ${host}: ${path} would get ${describeSnapshot(snapshot)}`);
}

export async function runTransfers(
    { progress }: RescueContext,
    store: HostData,
    transfers: readonly Transfer[],
): Promise<void> {
    const { name } = store.set;
    await runOnEach(transfers, async (transfer) => {
        const { host, path, snapshot } = transfer;
        const origin = describeSnapshot(snapshot);
        const title = `data ${name} on ${host}`;
        progress.log(`${title}: ${path} gets ${origin}`);
        const former = await progress.runStep(title, () => store.restore(transfer));
        if (former === null)
            progress.conclude(`data ${name}: the files in ${path} on ${host} were still there, and are used`);
        else
            progress.conclude(
                `data ${name}: on ${host} from ${origin}${former && `; the former data is in ${former}`}`,
            );
    });
}
