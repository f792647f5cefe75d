/** `restore` and `restore state` from their options: what comes before the phases, and the deployment around them. */
import { resolve } from "node:path";
import { parseExport } from "../../clients/pulumiState";
import { UsageError, UserError } from "../../common/errors";
import { checkCheckout, deploy, type Deployed } from "../../stack/deploy/deploy";
import { PulumiStack } from "../../stack/pulumiStack";
import type { StateEdit } from "../../stack/stateEdit";
import { type Call, openDeclaredStore, openParts } from "../rescue/call";
import { type DataRequest, selectDataSets } from "../rescue/data/choose";
import { listFinalChanges } from "./finalChanges";
import { describeFacts } from "../rescue/manifest";
import type { OpenedBackup, OpenParts } from "../rescue/openBackup";
import { admitRehearsal, markAsRehearsal } from "./rehearsal/begin";
import { RestoredStack } from "./restoredStack";
import type { RestoreOptions } from "./restorePlan";
import { warnOfRotatedSecrets } from "./rotatedSecrets";
import type { RescueContext, RescueSite } from "../rescue/site";
import { backUpDeployed } from "../backup/stateBackup";
import { previewRestore, restoreSite } from "./phases/phases";

const restoreInto = ({ site, options, progress }: Call, open: () => Promise<OpenedBackup>): RestoredStack =>
    new RestoredStack(
        site,
        async () => (await open()).pulumi?.revealed,
        (line) => progress.log(line),
        options.check === true,
    );

/** When the state is lost, only the backup knows the addresses and ids that a program takes from its resources. */
async function completeFromBackup(
    { site, stack, programSites }: Call,
    open: () => Promise<OpenedBackup>,
): Promise<RescueSite> {
    if (site.recorded === undefined || (await stack.exportState()) !== undefined) return site;
    const { state = "{}", revealed } = (await open()).pulumi ?? {};
    return programSites.readAgain(site, {
        resources: parseExport(revealed?.state ?? state),
        settings: revealed?.settings,
    });
}

/** A program's site as it will be after the edit of its state. */
async function readEditedSite(
    { site, stack, programSites }: Call,
    open: () => Promise<OpenedBackup>,
    edit: StateEdit,
): Promise<RescueSite> {
    const saved = (await stack.exportState()) === undefined ? (await open()).pulumi : undefined;
    const text =
        saved?.revealed?.state ??
        saved?.state ??
        JSON.stringify({ deployment: { resources: await new PulumiStack(site.folder, site.stack).revealResources() } });
    return programSites.readAgain(site, { resources: parseExport(edit(text)), settings: saved?.revealed?.settings });
}

/** @throws {UsageError} */
function readDataRequest({ site, options: { data, at, replace, survivor, backup, from } }: Call): DataRequest {
    const { cluster } = site.plan;
    const request = typeof data === "string" ? { name: data, at, replace } : { isSkipped: data === false, at };
    selectDataSets(site, request);
    if (typeof data === "string" && (survivor ?? backup ?? from) !== undefined)
        throw new UsageError(
            "--data reads backup.timer.to, so --survivor, --backup and --from do not apply; --at chooses a snapshot",
        );
    if (typeof data !== "string" && replace !== undefined && replace !== cluster)
        throw new UsageError(`--replace must repeat the name of the cluster, which is ${cluster}`);
    return request;
}

async function prepareRestore(call: Call): Promise<[RescueContext, RestoreOptions]> {
    const { site, options } = call;
    const { cluster } = site.plan;
    const data = readDataRequest(call);
    // A backup that is checked before machines are created is used again afterwards: it is transferred once.
    const opened = new Map<string, Promise<OpenedBackup>>();
    const programs = {
        openStore: () => openDeclaredStore(call),
        identityFile: options.identity && resolve(options.identity),
        backup: options.backup,
    };
    const openOnce: OpenParts = (parts, asOf) => {
        const key = asOf ?? parts.join();
        const backup = opened.get(key) ?? openParts(call, parts, asOf);
        opened.set(key, backup);
        backup.catch(() => opened.delete(key));
        return backup;
    };
    const openState = () => [...opened].find(([key]) => key.split(",").includes("pulumi"))?.[1] ?? openOnce(["pulumi"]);
    const completed = { ...call, site: await completeFromBackup(call, openState) };
    return [
        { ...completed, stack: restoreInto(completed, openState) },
        {
            programs: site.site.backup?.programs === true ? programs : undefined,
            survivor: options.survivor,
            replace: options.replace === cluster,
            openParts: openOnce,
            data,
            readEdited: site.recorded && ((edit) => readEditedSite(call, openState, edit)),
        },
    ];
}

export async function checkRestore(call: Call): Promise<void> {
    const { site, stack, options, progress } = call;
    if (site.site.rehearsal !== undefined) await admitRehearsal(...(await prepareRestore(call)));
    if (typeof options.data !== "string") for (const line of await listFinalChanges(call)) progress.log(line);
    await checkCheckout(site, stack, "refuse");
    await previewRestore(...(await prepareRestore(call)));
}

/**
 * @param onRestored called after the last phase, before the state is backed up
 * @returns false when problems remain
 */
export async function runRestore(call: Call, onRestored: () => void): Promise<boolean> {
    const { site, progress } = call;
    const isRehearsal = site.site.rehearsal !== undefined;
    // Before the site's lock, which connects to hosts.
    if (isRehearsal) {
        const [context, options] = await prepareRestore(call);
        await admitRehearsal(context, options);
        markAsRehearsal(context.site);
    }
    const work = async () => {
        const hasSucceeded = await restoreSite(...(await prepareRestore(call)));
        if (isRehearsal) progress.conclude(`this is a rehearsal; remove it with pulumi-mesos destroy -s ${site.stack}`);
        onRestored();
        return { hasSucceeded };
    };
    // Until a restore has succeeded, the state may be an old one or half of one, which must not become the newest backup.
    const backUp = (deployed: Deployed) => (deployed.hasSucceeded ? backUpDeployed(deployed) : Promise.resolve());
    return (await deploy({ location: site, verb: "restore", staleCheckout: "refuse", backUp }, work)).hasSucceeded;
}

/** Opens the backup of Pulumi's state, which `apply` imports. */
export async function planStateRestore(call: Call): Promise<{ summary: string; apply: () => Promise<void> }> {
    const { site, stack } = call;
    if (!call.options.discardState && (await stack.exportState()) !== undefined)
        throw new UserError(
            `the stack ${site.stack} has a state: nothing was changed\n  fix: to replace it with the older one of the backup, add --discard-state`,
        );
    const opened = openParts(call, ["pulumi"]);
    const { pulumi, sources } = await opened;
    if (pulumi === undefined) throw new UserError("the backup has no pulumi part");
    return {
        summary: `${sources.get("pulumi") ?? ""}: ${describeFacts(pulumi.facts)}`,
        async apply() {
            await restoreInto(call, () => opened).importState(pulumi.state);
            await warnOfRotatedSecrets(call);
        },
    };
}
