/** `pulumi-mesos backup`, `restore` and `rescue`. Exit status 0: success; 1: refused, or problems remain; 2: wrong usage. */
import { resolve } from "node:path";
import type { BackupStore } from "../../clients/backups/store";
import { UserError } from "../../clients/errors";
import { prepareCloudVariables } from "../cloudVariables";
import { type OptionValues, runCommand, UsageError, warnOfUnusedOptions } from "../commandLine";
import { keepMembers } from "../../site/plan/elastic";
import { recoverMembers } from "../autoscale/members";
import { locateStack, stackOptions } from "../stack";
import { adoptSite, checkAdoption } from "./adopt";
import { checkBackup, createBackup } from "./backup";
import { describeFacts, findFaults, findLatest, formatAge, hostParts, parseBackupName, type Part } from "./manifest";
import { findSources, openBackups, type OpenedBackup, readEncrypted } from "./openBackup";
import { Progress } from "./progress";
import { PulumiStack } from "./pulumiStack";
import { restoreSite } from "./restore";
import { readSite, requireBackup, requirementsFor, type RescueContext, type RescueSite } from "./site";
import { connectMachines, openSiteStore } from "./siteStore";

const usage = `usage: pulumi-mesos backup [--to LOCATION]            create a backup and verify it
       pulumi-mesos backup list                       list the backups
       pulumi-mesos backup inspect [-i KEY]           check the latest backup of each part, and decrypt it if KEY is given
       pulumi-mesos restore -i KEY                    restore what is lost
       pulumi-mesos restore --survivor HOST           restore from the data of the only host that still has it
       pulumi-mesos restore state -i KEY              restore Pulumi's state and nothing else
       pulumi-mesos adopt [--as-on HOST …]            create a new stack for a running site whose Pulumi state is lost

  -s, --stack NAME       the stack; default: the selected one
  -C, --cwd DIR          a folder of the project
  -i, --identity KEY     file with a private key of age or SSH
  --check                only reports what would be done, and changes nothing
  --from LOCATION        folder, ssh://user@host/folder or s3://bucket/folder; default: backup.to in the stack file
  --to LOCATION          the same, for a new backup
  --backup NAME          the backup to use; default: the latest
  --accept-old           accepts a backup that is older than backup.maxAgeHours
  --as-on HOST           where hosts have different secrets, uses those of HOST; may be repeated for secrets that it lacks
  --replace CLUSTER      renames existing data that is in the way
`;

const printLine = (text: string): boolean => process.stdout.write(`${text}\n`);

const options = {
    ...stackOptions,
    identity: { type: "string", short: "i" },
    from: { type: "string" },
    to: { type: "string" },
    backup: { type: "string" },
    survivor: { type: "string" },
    replace: { type: "string" },
    "as-on": { type: "string", multiple: true, default: [] as string[] },
    "accept-old": { type: "boolean", default: false },
    check: { type: "boolean", default: false },
} as const;

/** One call of a command. */
interface Call extends RescueContext {
    readonly options: OptionValues<typeof options>;
}

const openDeclaredStore = (call: Call): Promise<BackupStore> =>
    openSiteStore(call, call.options.to ?? call.options.from ?? requireBackup(call.site).to);

async function openParts(call: Call, parts: readonly Part[]): Promise<OpenedBackup> {
    const { site, options } = call;
    const store = await openDeclaredStore(call);
    const sources = await findSources(store, site.plan.cluster, options.backup, parts);
    if (options.identity === undefined)
        throw new UsageError("the backup is encrypted: give the file with its private key, -i KEYFILE");
    return openBackups(store, sources, resolve(options.identity), requirementsFor(site, options["accept-old"]));
}

async function printBackups(call: Call): Promise<void> {
    const store = await openDeclaredStore(call);
    const names = (await store.listFolders()).filter((name) => parseBackupName(name) !== undefined).sort();
    printLine(names.length === 0 ? `${store.location} has no backups` : names.join("\n"));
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
    const requirements = requirementsFor(site, options["accept-old"]);
    if (options.identity !== undefined)
        await openBackups(store, sources, resolve(options.identity), { ...requirements, acceptOld: true });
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
        faults.push(...findFaults(manifest, wanted, requirements).map((fault) => `${name}: ${fault}`));
    }
    if (options.identity !== undefined) printLine("decrypted with the key; the contents match the manifest");
    for (const fault of faults) printLine(`CANNOT BE USED: ${fault}`);
    return faults.length === 0;
}

async function runRestore(call: Call): Promise<boolean> {
    const { site, options, progress } = call;
    const { cluster } = site.plan;
    if (options.replace !== undefined && options.replace !== cluster)
        throw new UsageError(`--replace must repeat the name of the cluster, which is ${cluster}`);
    // A backup that is checked before machines are created is used again afterwards: it is transferred once.
    const opened = new Map<string, Promise<OpenedBackup>>();
    const isHealthy = await restoreSite(call, {
        survivor: options.survivor,
        replace: options.replace === cluster,
        check: options.check,
        openParts: (parts) => {
            const key = parts.join();
            const backup = opened.get(key) ?? openParts(call, parts);
            opened.set(key, backup);
            return backup;
        },
    });
    printLine(progress.formatTimes());
    return isHealthy;
}

async function restoreState(call: Call): Promise<void> {
    const { site, stack } = call;
    if ((await stack.exportState()) !== undefined)
        throw new UserError(`the stack ${site.stack} has a state: nothing was changed`);
    const { pulumi, sources } = await openParts(call, ["pulumi"]);
    if (pulumi === undefined) throw new UserError("the backup has no pulumi part");
    if (!call.options.check) await stack.importState(pulumi.state);
    printLine(`${sources.get("pulumi") ?? ""}: ${describeFacts(pulumi.facts)}`);
    if (call.options.check) call.progress.log("nothing was changed: --check. A restore imports this state");
}

async function runBackup(call: Call): Promise<void> {
    const store = await openDeclaredStore(call);
    const context = { ...call, site: await connectMachines(call) };
    if (call.options.check) await checkBackup(context, store);
    else printLine(await createBackup(context, store));
}

const runAdopt = (call: Call): Promise<void> =>
    call.options.check ? checkAdoption(call, call.options["as-on"]) : adoptSite(call, call.options["as-on"]);

type OptionName = keyof typeof options;

interface Command {
    /** As the user types it. */
    readonly title: string;
    /** The result is false when problems remain. */
    readonly run: (call: Call) => Promise<unknown>;
    /** Its options, besides the common ones. */
    readonly uses: readonly OptionName[];
    readonly changesStack?: true;
}

const commonOptions: readonly OptionName[] = ["stack", "cwd", "check"];
const readOptions: readonly OptionName[] = ["identity", "from", "backup", "accept-old"];

const commands = new Map<string, Command>([
    ["backup", { title: "backup", run: runBackup, uses: ["to", "from"] }],
    ["list", { title: "backup list", run: printBackups, uses: ["from"] }],
    ["inspect", { title: "backup inspect", run: inspectBackups, uses: readOptions }],
    [
        "restore",
        { title: "restore", run: runRestore, uses: [...readOptions, "survivor", "replace"], changesStack: true },
    ],
    ["state", { title: "restore state", run: restoreState, uses: readOptions, changesStack: true }],
    ["adopt", { title: "adopt", run: runAdopt, uses: ["as-on"], changesStack: true }],
]);

function checkOptions({ title, uses }: Command, values: Call["options"]): void {
    if (values.to !== undefined && !uses.includes("to"))
        throw new UsageError(`--to is the destination of a new backup, which ${title} does not make`);
    if (values.to !== undefined && values.from !== undefined) throw new UsageError("--to excludes --from");
    const unused = (Object.keys(options) as OptionName[]).filter((name) => ![...commonOptions, ...uses].includes(name));
    warnOfUnusedOptions(Object.fromEntries(unused.map((name) => [name, values[name]])), `on ${title}`);
}

/** Errors that are not the user's come with their stack trace. */
const formatError = (error: unknown): string =>
    error instanceof UserError ? error.message : String((error as Error).stack);

void runCommand({
    usage,
    options,
    allowPositionals: true,
    errorStatus: 1,
    formatError,
    async run(values, [verb = "", ...rest]) {
        const command = commands.get(verb);
        if (command === undefined || rest.length > 0)
            throw new UsageError(`give one of these commands: ${[...commands.keys()].join(", ")}`);
        checkOptions(command, values);
        const location = locateStack(values);
        Object.assign(process.env, prepareCloudVariables(location, "change"));
        const declared = readSite(location);
        const writable = new PulumiStack(declared.folder, declared.stack);
        const stack = command.changesStack && !values.check ? writable : writable.readOnly();
        const needsHosts = ["backup", "restore", "adopt"].includes(verb);
        const plan = needsHosts
            ? keepMembers(declared.plan, await recoverMembers(declared.plan, stack))
            : declared.plan;
        const site = { ...declared, plan };
        const isHealthy = (await command.run({ site, stack, options: values, progress: new Progress() })) !== false;
        return isHealthy ? 0 : 1;
    },
});
