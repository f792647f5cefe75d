/** The backup of the state and the programs that follows each deployment, in a folder `CLUSTER-TIME-pulumi`. */
import { existsSync, readFileSync } from "node:fs";
import { isAbsolute } from "node:path/posix";
import type { BackupStore } from "../../clients/backups/backupStore";
import { manifestName, storeKindOf } from "../../clients/backups/location";
import type { RecordedResource } from "../../clients/pulumiState";
import { firstLine, UserError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { asObject } from "../../common/json";
import { keepMembers } from "../../site/plan/elastic";
import type { Deployed } from "../../stack/deploy/deploy";
import { loadSite, requirePlan, type StackLocation } from "../../stack/location";
import { recoverMembers } from "../../stack/members";
import { PulumiStack } from "../../stack/pulumiStack";
import { listSites } from "../../stack/recordedSite";
import { SiteStack } from "../../stack/siteStack";
import { backUpState, identifyState, storeParts } from "./create";
import { keepPrograms, removeUnusedPrograms } from "./keepPrograms";
import { backupName, findLatest, type KeptProgram, parseBackupName, parseManifest, sha256 } from "../rescue/manifest";
import { isCopyOf, surveyPrograms } from "../rescue/programs/hosts";
import { Progress } from "../rescue/progress";
import { addMembers, requireBackup, type RescueContext, type RescueSite } from "../rescue/site";
import { connectMachines, openSiteStore } from "../rescue/siteStore";

/** A store that is down must not hold a deployment up for long. */
const STORE_SEC = 120;
/** Besides the first one of each day. */
const KEPT_PER_DAY = 4;

const isRelative = (location: string): boolean => storeKindOf(location) === "folder" && !isAbsolute(location);

/**
 * A folder of the checkout is on one machine only, so the state then also goes to the store of the hosts' timer.
 * @param isPipeline its checkout is discarded
 */
export function listStores({ site: { backup, rehearsal } }: RescueSite, isPipeline: boolean): string[] {
    if (backup === undefined || rehearsal !== undefined) return [];
    const { to, timer } = backup;
    if (!isRelative(to)) return [to];
    const shared = timer === undefined || storeKindOf(timer.to) === "folder" ? [] : [timer.to];
    if (isPipeline && shared.length === 0)
        throw new UserError(
            `backup.to is ${to}, a folder that is lost when this CI job ends\n  fix: name a store with ssh:// or s3://, or a mounted folder by its absolute path`,
        );
    return isPipeline ? shared : [to, ...shared];
}

async function listSavedSites(location: StackLocation): Promise<RescueSite[]> {
    const { file } = location;
    // Large stack files take a while to load.
    const mayBeInFile = existsSync(file) && readFileSync(file, "utf8").includes("backup");
    return (await listSites(location, mayBeInFile))
        .filter((site) => Boolean(asObject(loadSite(site).config)["backup"]))
        .map((site) => addMembers(requirePlan(site)));
}

/** Each day is thinned out on its own, so many deployments push out no backup of an earlier day. @param days that have a backup */
export function findSpareStates(names: readonly string[], cluster: string, days: number): string[] {
    const own = names.filter((name) => parseBackupName(name)?.cluster === cluster && name.endsWith("-pulumi"));
    const byDay = groupBy(own.sort().reverse(), (name) => parseBackupName(name)?.time.slice(0, 8));
    return [...byDay.values()].flatMap((ofDay, index) => (index < days ? ofDay.slice(KEPT_PER_DAY, -1) : ofDay));
}

/** @returns undefined if the store has no state, or its manifest is damaged */
async function readNewest(store: BackupStore, cluster: string) {
    const name = findLatest(await store.listFolders(), cluster, "pulumi");
    if (name === undefined) return undefined;
    const text = (await store.readFile(name, manifestName)).toString();
    try {
        const { parts, time, recipients, programs } = parseManifest(text, name);
        return parts.pulumi?.facts.part === "pulumi"
            ? { ...parts.pulumi.facts, name, ms: Date.parse(time), recipients, programs }
            : undefined;
    } catch {
        return undefined;
    }
}

/**
 * The hosts are asked only if the declaration names a release that the last backup lacks. The state is saved even if that fails.
 *
 * @returns undefined if the earlier copies stand
 */
async function renewPrograms(
    context: RescueContext,
    earlier: readonly KeptProgram[],
): Promise<KeptProgram[] | undefined> {
    const declared = await surveyPrograms(context, () => false);
    if (declared.every(({ planned }) => earlier.some((kept) => isCopyOf(planned, kept)))) return undefined;
    const warn = (reason: string): boolean => process.stderr.write(`warning: the backup lacks a program: ${reason}\n`);
    try {
        const site = await connectMachines(context);
        const plan = keepMembers(site.plan, await recoverMembers(site.plan, context.stack));
        const store = await openSiteStore(context, requireBackup(site).to);
        const { programs, problems } = await keepPrograms({ ...context, site: { ...site, plan } }, store);
        problems.forEach(warn);
        return programs;
    } catch (error) {
        warn(firstLine(error));
        return undefined;
    }
}

async function backUpTo(location: string, site: RescueSite, { stack, state, hasSucceeded }: Deployed): Promise<void> {
    const { recipients, keep, to, programs: keepsPrograms } = requireBackup(site);
    const { cluster } = site.plan;
    const context = { site, stack: new SiteStack(site, stack.start), progress: new Progress() };
    const store = await openSiteStore(context, location, STORE_SEC);
    const newest = await readNewest(store, cluster);
    const { digest, origin } = identifyState(state.resources);
    const hasSameKeys = newest?.recipients.join() === recipients.join();
    if (newest?.digest === digest && hasSameKeys) return;
    // An `up` after the loss of the state is refused, but has generated other secrets by then.
    if (!hasSucceeded && newest !== undefined && newest.origin !== origin) return;
    const part = await backUpState(context, recipients, { state, isOfDeployment: true });
    const earlier = hasSameKeys ? newest.programs : undefined;
    const renewed =
        keepsPrograms && hasSucceeded && location === to ? await renewPrograms(context, earlier ?? []) : undefined;
    // It must be the newest, even beside one of the same second or of a clock that is ahead.
    const time = new Date(Math.max(Date.now(), (newest?.ms ?? 0) + 1000));
    const folder = `${backupName(cluster, time)}-pulumi`;
    const parts = { pulumi: { sha256: sha256(part.file), bytes: part.file.length, facts: part.facts } };
    await storeParts(
        store,
        folder,
        {
            format: 1,
            cluster,
            time: time.toISOString(),
            recipients: [...recipients],
            parts,
            programs: renewed ?? earlier,
        },
        [part],
    );
    process.stderr.write(`the state is backed up: ${store.location}/${folder}\n`);
    for (const name of findSpareStates(await store.listFolders(), cluster, keep)) await store.removeFolder(name);
    if (renewed !== undefined) await removeUnusedPrograms(context, store);
}

/** Backs up the state for each site that declares `backup`, unless the store has it already. */
export async function backUpDeployed(deployed: Deployed, isPipeline = false): Promise<void> {
    const sites = await listSavedSites(deployed.location).catch((error: unknown) => {
        // The run has reported the same faults, and changed nothing.
        if (deployed.hasSucceeded) throw error;
        return [];
    });
    const failures: string[] = [];
    for (const site of sites)
        for (const store of listStores(site, isPipeline))
            await backUpTo(store, site, deployed).catch((error: unknown) => failures.push((error as Error).message));
    if (failures.length > 0) throw new UserError(failures.join("\n"));
}

/** It misses deletions, but needs neither a digest nor the whole state. Backups record their time to the second. */
export const isModifiedAfter = (resources: readonly RecordedResource[], backupMs: number): boolean =>
    resources.some(({ modified = "" }) => Date.parse(modified) >= backupMs + 1000);

/** For a pipeline. @returns why the present state could not be restored */
export async function findStateBackupFaults(location: StackLocation): Promise<string[]> {
    const stack = new PulumiStack(location.folder, location.stack).readOnly();
    const faults: string[] = [];
    try {
        const sites = await listSavedSites(location);
        const state = sites.length === 0 ? undefined : await stack.exportState();
        if (state === undefined) return [];
        for (const site of sites)
            for (const store of listStores(site, true)) {
                const newest = await readNewest(
                    await openSiteStore({ site, stack: new SiteStack(site).readOnly() }, store, STORE_SEC),
                    site.plan.cluster,
                );
                if (newest === undefined) faults.push(`${store} has none`);
                else if (
                    newest.digest === undefined
                        ? isModifiedAfter(state.resources, newest.ms)
                        : newest.digest !== identifyState(state.resources).digest
                )
                    faults.push(`${newest.name} is older than the last deployment`);
            }
    } catch (error) {
        faults.push((error as Error).message);
    }
    return faults;
}
