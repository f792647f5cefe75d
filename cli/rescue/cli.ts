/** `pulumi-mesos backup`, `restore` and `adopt`. */
import { resolve } from "node:path";
import type { BackupStore } from "../../clients/backups/backupStore";
import { parseExport } from "../../clients/pulumiState";
import { isUsageError, UsageError, UserError } from "../../common/errors";
import { adoptSites, checkAdoption } from "../../operations/rescue/adopt";
import { checkBackup, createBackup } from "../../operations/rescue/backup";
import { type DataRequest, selectDataSets } from "../../operations/rescue/data/choose";
import { listDataSnapshots, saveData } from "../../operations/rescue/data/dataBackups";
import { listFinalChanges } from "../../operations/rescue/finalChanges";
import {
    describeFacts,
    findFaults,
    findLatest,
    formatAge,
    hostParts,
    parseBackupName,
    type Part,
} from "../../operations/rescue/manifest";
import {
    findSources,
    openBackups,
    type OpenedBackup,
    type OpenParts,
    readEncrypted,
} from "../../operations/rescue/openBackup";
import { describeProgram, readEncryptedProgram, readProgram } from "../../operations/rescue/programs/store";
import { describeBareSite, ProgramSites } from "../../operations/rescue/programSites";
import { Progress } from "../../operations/rescue/progress";
import { beginRehearsal } from "../../operations/rescue/rehearsal/begin";
import { restoreSite } from "../../operations/rescue/restore";
import { RestoredStack } from "../../operations/rescue/restoredStack";
import type { RestoreOptions } from "../../operations/rescue/restorePlan";
import { warnOfRotatedSecrets } from "../../operations/rescue/rotatedSecrets";
import {
    readSite,
    requireBackup,
    requirementsFor,
    type RescueContext,
    type RescueSite,
} from "../../operations/rescue/site";
import { connectMachines, openSiteStore } from "../../operations/rescue/siteStore";
import { backUpDeployed } from "../../operations/rescue/stateBackup";
import { keepMembers } from "../../site/plan/elastic";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { checkCheckout, deploy, type Deployed } from "../../stack/deploy/deploy";
import type { RecordedSite, StackLocation } from "../../stack/location";
import { recoverMembers } from "../../stack/members";
import { PulumiStack } from "../../stack/pulumiStack";
import { locateSite, readRecordedSites } from "../../stack/recordedSite";
import type { StateEdit } from "../../stack/stateEdit";

const printLine = (text: string): boolean => process.stdout.write(`${text}\n`);

/** Each verb has some of these. */
export interface RescueOptions {
    readonly stack?: string;
    readonly cwd?: string;
    readonly cluster?: string;
    readonly identity?: string;
    readonly from?: string;
    readonly to?: string;
    readonly backup?: string;
    readonly survivor?: string;
    readonly replace?: string;
    readonly data?: string | false;
    readonly at?: string;
    readonly rehearse?: string;
    readonly asOn?: readonly string[];
    readonly acceptOld?: boolean;
    readonly discardState?: boolean;
    readonly check?: boolean;
}

/** One call of a command. */
interface Call extends RescueContext {
    readonly options: RescueOptions;
    readonly programSites: ProgramSites;
}

const openDeclaredStore = (call: Call): Promise<BackupStore> =>
    openSiteStore(
        { ...call, stack: call.stack.readOnly() },
        call.options.to ?? call.options.from ?? requireBackup(call.site).to,
    );

async function openParts(call: Call, parts: readonly Part[], asOf?: string): Promise<OpenedBackup> {
    const { site, options } = call;
    const store = await openDeclaredStore(call);
    const sources = await findSources(store, site.plan.cluster, options.backup, parts, asOf);
    if (options.identity === undefined)
        throw new UsageError("the backup is encrypted: give the file with its private key, -i KEYFILE");
    return openBackups(store, sources, resolve(options.identity), requirementsFor(site, options.acceptOld === true));
}

async function printBackups(call: Call): Promise<void> {
    const store = await openDeclaredStore(call);
    const names = (await store.listFolders()).filter((name) => parseBackupName(name) !== undefined).sort();
    printLine(names.length === 0 ? `${store.location} has no backups` : names.join("\n"));
    if (call.site.plan.dataBackups === undefined || call.options.from !== undefined) return;
    for (const [name, found] of await listDataSnapshots(await connectMachines(call).catch(() => call.site))) {
        if (found.kind === "unknown")
            call.progress.log(`warning: only its hosts can list the data ${name}: ${found.reason}`);
        else
            for (const { id, timeMs, host, source } of found.value)
                printLine(
                    `data ${name}  ${id.slice(0, 8)}  ${new Date(timeMs).toISOString().slice(0, 19)}Z  ${[...new Set([host, source])].join("  ")}`,
                );
    }
}

/** The parts of the site that the store has. Pulumi's state and the backups by hosts may be in different stores. */
async function findStoredParts({ members, plan }: RescueSite, store: BackupStore): Promise<Part[]> {
    const parts: Part[] = [...hostParts.filter((part) => members[part].length > 0), "pulumi"];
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
            : (Object.keys((await readEncrypted(store, options.backup)).manifest.parts) as Part[]);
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
        printLine("the state in this backup also needs the stack's own key; make a new backup while you have that");
    for (const fault of faults) printLine(`CANNOT BE USED: ${fault}`);
    return faults.length === 0;
}

const restoreInto = ({ site, options, progress }: Call, open: () => Promise<OpenedBackup>): PulumiStack =>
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
            check: options.check === true,
            openParts: openOnce,
            data,
            readEdited: site.recorded && ((edit) => readEditedSite(call, openState, edit)),
        },
    ];
}

async function runRestore(call: Call): Promise<boolean> {
    const { site, options, progress } = call;
    const isHealthy = await restoreSite(...(await prepareRestore(call)));
    if (site.site.rehearsal !== undefined && !options.check)
        progress.conclude(`this is a rehearsal; remove it with pulumi-mesos destroy -s ${site.stack}`);
    printLine([...progress.results, progress.formatTimes()].join("\n"));
    return isHealthy;
}

async function restoreState(call: Call): Promise<void> {
    const { site, stack } = call;
    if (!call.options.discardState && (await stack.exportState()) !== undefined)
        throw new UserError(
            `the stack ${site.stack} has a state: nothing was changed\n  fix: to replace it with the older one of the backup, add --discard-state`,
        );
    const opened = openParts(call, ["pulumi"]);
    const { pulumi, sources } = await opened;
    if (pulumi === undefined) throw new UserError("the backup has no pulumi part");
    if (!call.options.check) await restoreInto(call, () => opened).importState(pulumi.state);
    printLine(`${sources.get("pulumi") ?? ""}: ${describeFacts(pulumi.facts)}`);
    if (call.options.check) call.progress.log("nothing was changed: --check. A restore imports this state");
    else await warnOfRotatedSecrets(call);
}

async function runBackup(call: Call): Promise<void> {
    if (call.site.site.rehearsal !== undefined)
        throw new UserError("this stack is a rehearsal, which makes no backups");
    const store = await openDeclaredStore(call);
    const context = { ...call, site: await connectMachines(call) };
    if (call.options.check) await checkBackup(context, store);
    else printLine(await createBackup(context, store));
    await saveData(context, call.options.check === true);
}

/** All sites of a stack have lost their state together. */
async function runAdopt(call: Call): Promise<void> {
    const { check, asOn = [], discardState } = call.options;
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
    await (check ? checkAdoption : adoptSites)([call, ...calls], asOn, discardState);
}

export type RescueCommand = "backup" | "list" | "inspect" | "restore" | "state" | "adopt";

interface Command {
    /** The result is false when problems remain. */
    readonly run: (call: Call) => Promise<unknown>;
    readonly needsHosts?: true;
    readonly changesStack?: true;
}

const commands: Readonly<Record<RescueCommand, Command>> = {
    backup: { run: runBackup, needsHosts: true },
    list: { run: printBackups },
    inspect: { run: inspectBackups },
    restore: { run: runRestore, needsHosts: true, changesStack: true },
    state: { run: restoreState, changesStack: true },
    adopt: { run: runAdopt, needsHosts: true, changesStack: true },
};

type Session = Pick<Call, "options" | "progress" | "programSites">;

async function openCall(
    { needsHosts, changesStack }: Command,
    location: StackLocation,
    { options, progress, programSites }: Session,
): Promise<Call> {
    const declared = readSite(location);
    const writable = new PulumiStack(declared.folder, declared.stack);
    if (changesStack) writable.narrowTo(location);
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

async function prepareCall(name: RescueCommand, options: RescueOptions): Promise<Call> {
    const progress = new Progress();
    const session = { options, progress, programSites: new ProgramSites((line) => progress.log(line)) };
    const location = await locateSite(options, (stack) => listSites(name, stack, session));
    Object.assign(process.env, prepareCloudVariables(location, "change"));
    const apps = options.rehearse === "none" ? [] : options.rehearse?.split(",").map((id) => id.replace(/^\/?/, "/"));
    return openCall(commands[name], { ...location, rehearsal: apps && { apps } }, session);
}

/** @returns false when problems remain */
async function runCall(name: RescueCommand, call: Call): Promise<boolean> {
    const { run, changesStack } = commands[name];
    const { site, stack, options, progress } = call;
    const work = async () => ({ hasSucceeded: (await run(call)) !== false });
    if (name === "restore" && site.site.rehearsal !== undefined) await beginRehearsal(...(await prepareRestore(call)));
    if (name === "restore" && options.check) {
        if (typeof options.data !== "string") for (const line of await listFinalChanges(call)) progress.log(line);
        await checkCheckout(site, stack, "refuse");
    }
    if (!changesStack || options.check) return (await work()).hasSucceeded;
    // Until a restore has succeeded, the state may be an old one or half of one, which must not become the newest backup.
    const backUp = (deployed: Deployed) =>
        name === "restore" && deployed.hasSucceeded ? backUpDeployed(deployed) : Promise.resolve();
    const staleCheckout = name === "restore" ? "refuse" : "ignore";
    return (await deploy({ location: site, verb: name, staleCheckout, backUp }, work)).hasSucceeded;
}

/** @returns the exit status */
export async function runRescue(name: RescueCommand, options: RescueOptions): Promise<number> {
    try {
        return (await runCall(name, await prepareCall(name, options))) ? 0 : 1;
    } catch (error) {
        if (isUsageError(error)) throw error;
        // Errors that are not the user's come with their stack trace.
        process.stderr.write(`${error instanceof UserError ? error.message : String((error as Error).stack)}\n`);
        return 1;
    }
}
