/** `pulumi-mesos backup`, `restore` and `adopt`. */
import { resolve } from "node:path";
import type { BackupStore } from "../../clients/backups/backupStore";
import { isUsageError, UserError } from "../../common/errors";
import { formatCount } from "../../common/wording";
import { adoptSites, checkAdoption } from "../../operations/adopt/adopt";
import { checkBackup, createBackup } from "../../operations/backup/create";
import { type Call, openDeclaredStore, type RescueOptions } from "../../operations/rescue/call";
import { listDataSnapshots, previewSaving, saveData } from "../../operations/backup/dataBackups";
import { dateOf } from "../../operations/rescue/data/dates";
import type { Snapshot } from "../../operations/rescue/data/hostData";
import {
    describeFacts,
    findFaults,
    findLatest,
    formatAge,
    hostParts,
    parseBackupName,
    type BackupPart,
} from "../../operations/rescue/manifest";
import { findSources, openBackups, readEncrypted } from "../../operations/rescue/openBackup";
import { describeProgram, readEncryptedProgram, readProgram } from "../../operations/rescue/programs/store";
import { describeBareSite, ProgramSites } from "../../operations/rescue/programSites";
import { Progress } from "../../operations/rescue/progress";
import { checkRestore, planStateRestore, runRestore } from "../../operations/restore/command";
import { keepForRestore } from "../../operations/restore/keptValues";
import { addMembers, requirementsFor, type RescueSite, requireBackup } from "../../operations/rescue/site";
import { connectMachines } from "../../operations/rescue/siteStore";
import { keepMembers } from "../../site/plan/elastic";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { deploy } from "../../stack/deploy/deploy";
import { ExcerptStack } from "../../stack/excerptStack";
import { keepDeployed, planLocation, type RecordedSite, requirePlan, type StackLocation } from "../../stack/location";
import { recoverMembers } from "../../stack/members";
import { locateSite, readRecordedSites } from "../../stack/recordedSite";
import { SiteStack } from "../../stack/siteStack";

const printLine = (text: string): boolean => process.stdout.write(`${text}\n`);

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

function formatBytes(bytes: number): string {
    const power = Math.max(
        0,
        UNITS.findLastIndex((_, index) => bytes >= 1024 ** index),
    );
    return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 1)} ${UNITS[power] ?? ""}`;
}

/** A snapshot's line in `backup list`. Scripts read its first columns, so new ones go at the end. */
export function formatSnapshot(name: string, snapshot: Snapshot): string {
    const { id, host, source, isApart } = snapshot;
    const { bytes, files } = snapshot.tags;
    const time = `${new Date(dateOf(snapshot)).toISOString().slice(0, 19)}Z`;
    const size = bytes === undefined ? "size unknown" : formatBytes(Number(bytes));
    const cells = [`data ${name}`, id.slice(0, 8), time, ...new Set([host, source]), size];
    if (files !== undefined) cells.push(formatCount(Number(files), "file"));
    if (isApart === true) cells.push("(apart)");
    return cells.join("  ");
}

async function printBackups(call: Call): Promise<void> {
    const store = await openDeclaredStore(call);
    const names = (await store.listFolders()).filter((name) => parseBackupName(name) !== undefined).sort();
    printLine(names.length === 0 ? `${store.location} has no backups` : names.join("\n"));
    if (call.site.plan.services.dataBackup.length === 0 || call.options.from !== undefined) return;
    for (const [name, found] of await listDataSnapshots(await connectMachines(call).catch(() => call.site))) {
        if (found.kind === "unknown")
            call.progress.log(`warning: the snapshots of ${name} can be listed only by its hosts: ${found.reason}`);
        else for (const snapshot of found.value) printLine(formatSnapshot(name, snapshot));
    }
}

/** The parts of the site that the store has. Pulumi's state and the backups by hosts may be in different stores. */
async function findStoredParts({ members, plan }: RescueSite, store: BackupStore): Promise<BackupPart[]> {
    const parts: BackupPart[] = [...hostParts.filter((part) => members[part].length > 0), "pulumi"];
    const names = await store.listFolders();
    const missing = parts.filter((part) => findLatest(names, plan.cluster, part) === undefined);
    if (missing.length === parts.length) return parts;
    for (const part of missing) printLine(`${store.location} has no ${part} part of this site`);
    return parts.filter((part) => !missing.includes(part));
}

async function inspectBackups(call: Call): Promise<boolean> {
    const { site, options } = call;
    const store = await openDeclaredStore(call);
    const parts =
        options.backup === undefined
            ? await findStoredParts(site, store)
            : (Object.keys((await readEncrypted(store, options.backup)).manifest.parts) as BackupPart[]);
    const sources = await findSources(store, site.plan.cluster, options.backup, parts);
    const requirements = requirementsFor(site, options.acceptOld === true);
    const opened =
        options.identity === undefined
            ? undefined
            : await openBackups(store, sources, resolve(options.identity), { ...requirements, acceptOld: true });
    const faults: string[] = [];
    for (const name of new Set(sources.values())) {
        const { manifest } = await readEncrypted(store, name);
        const age = formatAge(new Date(manifest.time), requirements.now);
        printLine(`${store.location}/${name}: ${age} old, the checksums are correct`);
        const wanted = parts.filter((part) => sources.get(part) === name);
        for (const part of wanted) {
            const facts = manifest.parts[part]?.facts;
            if (facts !== undefined) printLine(`  ${part.padEnd(9)}  ${describeFacts(facts)}`);
        }
        for (const kept of manifest.programs ?? []) {
            if (options.identity === undefined) await readEncryptedProgram(store, kept.folder);
            else await readProgram(store, kept, resolve(options.identity));
            printLine(`  program    ${describeProgram(kept)}`);
        }
        faults.push(...findFaults(manifest, wanted, requirements).map((fault) => `${name}: ${fault}`));
    }
    if (options.identity !== undefined) printLine("decrypted with the key; the contents match the manifest");
    if (opened?.pulumi !== undefined && opened.pulumi.revealed === undefined)
        printLine(
            "the state in this backup also needs the stack's own key; make a new backup while you still have that key",
        );
    for (const fault of faults) printLine(`CANNOT BE USED: ${fault}`);
    return faults.length === 0;
}

function printResults({ progress }: Call): void {
    printLine([...progress.results, progress.formatTimes()].join("\n"));
}

/** For a verb that replaces the state, which must not become the newest backup. */
async function replaceState({ site }: Call, verb: "state" | "adopt", work: () => Promise<unknown>): Promise<boolean> {
    const backUp = () => Promise.resolve();
    const run = () => work().then(() => ({ hasSucceeded: true }));
    return (await deploy({ location: site, verb, staleCheckout: "ignore", backUp }, run)).hasSucceeded;
}

async function restoreState(call: Call): Promise<void> {
    const { summary, apply } = await planStateRestore(call);
    await apply();
    printLine(summary);
}

async function checkState(call: Call): Promise<void> {
    printLine((await planStateRestore(call)).summary);
    call.progress.log("nothing was changed because of --check. A restore would import this state");
}

async function openForBackup(call: Call): Promise<{ context: Call; store: BackupStore }> {
    if (call.site.site.rehearsal !== undefined)
        throw new UserError("this stack is a rehearsal, which makes no backups");
    // Its advice is for a first backup; that of the store is for reading one.
    requireBackup(call.site);
    const store = await openDeclaredStore(call);
    return { context: { ...call, site: await connectMachines(call) }, store };
}

async function runBackup(call: Call): Promise<void> {
    const { context, store } = await openForBackup(call);
    printLine(await createBackup(context, store));
    await saveData(context);
}

async function previewBackup(call: Call): Promise<void> {
    const { context, store } = await openForBackup(call);
    await checkBackup(context, store);
    await previewSaving(context);
    call.progress.log("nothing was changed: --check");
}

/** All sites of a stack have lost their state together. */
async function runAdopt(call: Call, adopt: typeof adoptSites): Promise<void> {
    const { asOn = [], discardState } = call.options;
    const { site, programSites, progress } = call;
    const declared = await programSites.list(site, { resources: [] }).catch((error: unknown) => {
        if (site.recorded !== undefined) throw error;
        progress.log(
            "warning: only the stack file's site is adopted, because the program does not run without the engine",
        );
        return [];
    });
    const others = declared.filter(({ cluster }) => cluster !== site.plan.cluster);
    const calls = await Promise.all(others.map((recorded) => openCall(commands.adopt, { ...site, recorded }, call)));
    await adopt([call, ...calls], asOn, discardState);
}

export type RescueCommand = "backup" | "list" | "inspect" | "restore" | "state" | "adopt";

interface Command {
    /** The result is false when problems remain. */
    readonly run: (call: Call) => Promise<unknown>;
    /** Takes its place under `--check`. @default - `run`, which changes nothing */
    readonly check?: (call: Call) => Promise<unknown>;
    readonly needsHosts?: true;
    readonly changesStack?: true;
}

const commands: Readonly<Record<RescueCommand, Command>> = {
    backup: { run: runBackup, check: previewBackup, needsHosts: true },
    list: { run: printBackups },
    inspect: { run: inspectBackups },
    restore: {
        run: (call) => runRestore(call, () => printResults(call)),
        check: (call) => checkRestore(call).then(() => printResults(call)),
        needsHosts: true,
        changesStack: true,
    },
    state: {
        run: (call) => replaceState(call, "state", () => restoreState(call)),
        check: checkState,
        changesStack: true,
    },
    adopt: {
        run: (call) => replaceState(call, "adopt", () => runAdopt(call, adoptSites)),
        check: (call) => runAdopt(call, checkAdoption),
        needsHosts: true,
        changesStack: true,
    },
};

type Session = Pick<Call, "options" | "progress" | "programSites">;

async function openCall(
    { needsHosts, changesStack }: Command,
    location: StackLocation,
    { options, progress, programSites }: Session,
): Promise<Call> {
    const declared = addMembers(requirePlan(location));
    const writable = new SiteStack(location);
    const stack = changesStack && !options.check ? writable : writable.readOnly();
    const plan = needsHosts ? keepMembers(declared.plan, await recoverMembers(declared.plan, stack)) : declared.plan;
    const readAgain = location.recorded && (() => programSites.readAgain(declared));
    return { site: { ...declared, plan }, stack, options, progress, programSites, readAgain };
}

/** The program's sites among which `--cluster` chooses. */
async function listSites(
    name: RescueCommand,
    location: StackLocation,
    { options, programSites }: Session,
): Promise<readonly RecordedSite[]> {
    // These two replace the state, which may not even open.
    if (name === "adopt") return (await programSites.list(location, { resources: [] })).slice(0, 1);
    if (name === "state")
        return programSites.list(location, { resources: [] }).catch((error: unknown) => {
            if (options.cluster === undefined || options.from === undefined) throw error;
            return [describeBareSite(options.cluster)];
        });
    const recorded = name === "restore" ? [] : await readRecordedSites(location);
    return recorded.length > 0 || name === "backup" ? recorded : programSites.list(location);
}

/** None of these verbs waits for the choice between a deployed setting and its new default. */
async function keepSettings(name: RescueCommand, location: StackLocation, session: Session): Promise<StackLocation> {
    if (name === "restore") return keepForRestore(location, session);
    if (name !== "backup" && "plan" in planLocation(location)) return location;
    // Whatever needs the state reports why it cannot be read.
    const state = await new ExcerptStack(location).exportState().catch(() => undefined);
    return keepDeployed(location, state?.resources ?? []);
}

async function prepareCall(name: RescueCommand, options: RescueOptions): Promise<Call> {
    const progress = new Progress();
    const session = { options, progress, programSites: new ProgramSites((line) => progress.log(line)) };
    const location = await locateSite(options, (stack) => listSites(name, stack, session));
    Object.assign(process.env, prepareCloudVariables(location, "change"));
    const apps = options.rehearse === "none" ? [] : options.rehearse?.split(",").map((id) => id.replace(/^\/?/, "/"));
    const declared = { ...location, rehearsal: apps && { apps } };
    return openCall(commands[name], await keepSettings(name, declared, session), session);
}

/** @returns the exit status */
export async function runRescue(name: RescueCommand, options: RescueOptions): Promise<number> {
    try {
        const { run, check = run } = commands[name];
        const result = await (options.check ? check : run)(await prepareCall(name, options));
        return result === false ? 1 : 0;
    } catch (error) {
        if (isUsageError(error)) throw error;
        // Errors that are not the user's come with their stack trace.
        process.stderr.write(`${error instanceof UserError ? error.message : String((error as Error).stack)}\n`);
        return 1;
    }
}
