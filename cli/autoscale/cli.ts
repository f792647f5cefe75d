/** `pulumi-mesos autoscale`: decides the size of elastic pools, and with `--serve` changes it. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { findStateFolder } from "../../clients/pulumiProject";
import { failureReason, runProcess } from "../../common/process";
import { startHttpServer } from "../../programs/service/httpServer";
import { answerStatus } from "../../programs/service/statusServer";
import { prepareCloudVariables } from "../cloudVariables";
import { UsageError } from "../commandLine";
import { locateStack, planStack, type StackLocation } from "../stack";
import { Autoscaler } from "./autoscaler";
import { PoolCloud } from "./cloud";
import { ResizeEngine } from "./engine";
import { readJournal, writeJournal } from "./journal";
import { connectToSite } from "./observe";
import { createPages, formatStatus } from "./pages";
import type { AutoscaleOptions } from "./verb";

const UPDATE_TIMEOUT_SEC = 600;

const log = (line: string): void => void process.stderr.write(`${line}\n`);

function readSettings({ stack, folder, file }: StackLocation) {
    const { site, plan } = planStack(stack, folder);
    if (site.autoscaler === undefined) throw new UsageError(`${file} declares no autoscaler; see docs/autoscaling.md`);
    return { ...site.autoscaler, cluster: site.cluster, address: plan.autoscaler?.connection.address };
}

/** A failure is only logged: the checkout may well be current, and if not, its plans are refused. */
async function updateCheckout(command: string | undefined, folder: string): Promise<void> {
    if (command === undefined) return;
    const result = await runProcess("sh", ["-c", command], {
        title: "autoscaler.update",
        cwd: folder,
        timeoutSec: UPDATE_TIMEOUT_SEC,
    });
    if (result.code !== 0) log(`autoscaler.update failed: ${failureReason(result)}`);
}

function createAutoscaler(location: StackLocation): Autoscaler {
    const { cluster, update } = readSettings(location);
    const file = join(findStateFolder(), "autoscaler", `${cluster}.json`);
    const journal = readJournal(file);
    return new Autoscaler({
        connect: () => connectToSite(location),
        readCloud: (plan, pool) => PoolCloud.read(plan, pool),
        engine: new ResizeEngine(location, log),
        updateCheckout: () => updateCheckout(update, location.folder),
        journal,
        saveJournal: () => writeJournal(file, journal),
        log,
        now: Date.now,
    });
}

async function serve(location: StackLocation): Promise<never> {
    await updateCheckout(readSettings(location).update, location.folder);
    const { host, address, port, pollSec } = readSettings(location);
    const autoscaler = createAutoscaler(location);
    // Address and port also keep a second autoscaler from starting, on this host or on another.
    await startHttpServer({ host: address, port }, ({ path }) =>
        answerStatus(path, createPages(autoscaler.status)),
    ).catch((error: unknown) => {
        throw new Error(`only one autoscaler can run, and only on ${host}: ${(error as Error).message}`);
    });
    for (;;) {
        await autoscaler.runRound();
        await sleep(pollSec * 1000);
    }
}

/** @returns the exit status */
export async function runAutoscale(options: AutoscaleOptions): Promise<number> {
    if (options.serve && options.json) throw new UsageError("--serve excludes --json");
    const location = locateStack(options);
    Object.assign(process.env, prepareCloudVariables(location, "change"));
    if (options.serve) return serve(location);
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
