/** `pulumi-mesos autoscale`: decides the size of elastic pools, and with `--serve` changes it. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { findStateFolder } from "../../clients/pulumiProject";
import { UsageError } from "../../common/errors";
import { Autoscaler } from "../../operations/autoscale/autoscaler";
import { updateCheckout } from "../../operations/autoscale/checkout";
import { ResizeEngine } from "../../operations/autoscale/engine";
import { readJournal, writeJournal } from "../../operations/autoscale/journal";
import { connectToSite } from "../../operations/autoscale/observe";
import { createPages, formatStatus } from "../../operations/autoscale/pages";
import { openSite } from "../../operations/observe/connect";
import { readPoolCloud } from "../../operations/observe/pools/cloud";
import { backUpDeployed } from "../../operations/backup/stateBackup";
import { startPage } from "../../programs/pages/server";
import { statusRoutes } from "../../programs/service/statusServer";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { deploy } from "../../stack/deploy/deploy";
import { requirePlan, type StackLocation, type ValidSite } from "../../stack/location";
import { PulumiStack } from "../../stack/pulumiStack";
import { locateSite, readRecordedSites } from "../../stack/recordedSite";
import type { AutoscaleOptions } from "./verb";

const log = (line: string): void => void process.stderr.write(`${line}\n`);

function readSettings({ file, site, plan }: ValidSite) {
    if (site.autoscaler === undefined) throw new UsageError(`${file} declares no autoscaler; see docs/autoscaling.md`);
    return { ...site.autoscaler, cluster: site.cluster, address: plan.services.autoscaler[0]?.connection.address };
}

function createAutoscaler(location: StackLocation, bundle?: string): Autoscaler {
    const { cluster } = readSettings(requirePlan(location));
    const file = join(findStateFolder(), "autoscaler", `${cluster}.json`);
    const journal = readJournal(file);
    return new Autoscaler({
        connect: () => connectToSite(location),
        readCloud: readPoolCloud,
        engine: new ResizeEngine(new PulumiStack(location.folder, location.stack)),
        updateCheckout: () => updateCheckout(location, log, bundle),
        async holdLock(work) {
            const request = { location, verb: "autoscale", isRoutine: true, consents: [], backUp: backUpDeployed };
            await deploy({ ...request, staleCheckout: "ignore" }, () => work().then(() => ({ hasSucceeded: true })));
        },
        journal,
        saveJournal: () => writeJournal(file, journal),
        log,
        now: Date.now,
    });
}

/** @param bundle the copy of the autoscaler that runs. @default - it runs from the checkout's own package */
export async function serve(location: StackLocation, bundle?: string): Promise<never> {
    await updateCheckout(location, log, bundle);
    Object.assign(process.env, prepareCloudVariables(location, "change"));
    const open = await openSite({ stack: location.stack, cwd: location.folder });
    const { host, address, port, pollSec } = readSettings(open);
    const autoscaler = createAutoscaler(location, bundle);
    // Address and port also keep a second autoscaler from starting, on this host or on another.
    await startPage({ host: address, port }, statusRoutes(createPages(() => autoscaler.status))).catch(
        (error: unknown) => {
            throw new Error(`only one autoscaler can run, and only on ${host}: ${(error as Error).message}`);
        },
    );
    for (;;) {
        await autoscaler.runRound();
        await sleep(pollSec * 1000);
    }
}

/** @returns the exit status */
export async function runAutoscale(options: AutoscaleOptions): Promise<number> {
    if (options.serve && options.json) throw new UsageError("--serve excludes --json");
    const location = await locateSite(options, async (stack) => (await readRecordedSites(stack)).slice(0, 1));
    if (location.recorded !== undefined)
        throw new UsageError("only the site of a stack file can have an autoscaler; see docs/autoscaling.md");
    if (options.serve) return serve(location);
    Object.assign(process.env, prepareCloudVariables(location, "change"));
    const autoscaler = createAutoscaler(location);
    await autoscaler.assess();
    // Only the service has the history.
    const status = {
        ...autoscaler.status,
        pools: autoscaler.status.pools.map((pool) => ({ ...pool, coreDays: undefined })),
    };
    process.stdout.write(`${options.json ? JSON.stringify(status, undefined, 2) : formatStatus(status)}\n`);
    return status.troubles.length === 0 ? 0 : 1;
}
