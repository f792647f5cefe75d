/** The verbs for backups and for recovery. */
import { Option } from "@commander-js/extra-typings";
import type { RescueOptions } from "../../operations/rescue/call";
import { changesStack, type FindChange } from "../siteChange";
import { clusterOption, collect, type ExitStatuses, stackVerb } from "../verb";
import type { RescueCommand } from "./command";

const LOCATION = "a folder, ssh://user@host/folder or s3://bucket/folder; default: backup.to in the stack file";

const identityOption = () => new Option("-i, --identity <KEY>", "a file with a private key of age or SSH");
const fromOption = () => new Option("--from <LOCATION>", LOCATION);
const backupOption = () => new Option("--backup <NAME>", "the backup to use; default: the latest");
const acceptOldOption = () => new Option("--accept-old", "accept a backup that is older than backup.maxAgeHours");
const checkOption = () => new Option("--check", "only report what would be done, and change nothing");
const survivorOption = () =>
    new Option("--survivor <HOST>", "restore from the data of the only host that still has it");
const replaceOption = () =>
    new Option(
        "--replace <CLUSTER>",
        "rename existing data that is in the way; give the name of the cluster, or with --data, the entry's NAME or NAME@HOST",
    );
const discardOption = () =>
    new Option("--discard-state", "replace the stack's existing state; the stack keeps its key");
const asOnOption = () =>
    new Option(
        "--as-on <HOST>",
        "where hosts have different secrets, use those of HOST; repeat it to take secrets that HOST lacks from other hosts",
    ).argParser(collect);

const readOptions = () => [identityOption(), fromOption(), backupOption(), acceptOldOption()];

const CHANGES: Readonly<Record<RescueCommand, FindChange | false>> = {
    // It must not copy half a change, nor remove programs that another backup has just stored.
    backup: changesStack({ unless: "check", isRoutine: true }),
    list: false,
    inspect: false,
    // A rehearsal takes the lock later, once it knows that its hosts are not the original's.
    restore: (options, args) =>
        options["rehearse"] === undefined ? changesStack({ unless: "check" })(options, args) : undefined,
    state: changesStack({ unless: "check" }),
    adopt: changesStack({ unless: "check" }),
};

interface Declaration {
    readonly summary: string;
    readonly description?: string;
    readonly options: readonly Option<string, unknown, unknown, unknown>[];
    readonly exitStatuses: ExitStatuses;
}

function declareVerb(command: RescueCommand, { summary, description, options, exitStatuses }: Declaration) {
    const verb = stackVerb(command, {
        summary,
        description,
        changesSite: CHANGES[command],
        exitStatuses,
        errorStatus: 1,
    });
    for (const option of options) verb.addOption(option);
    return verb.action(async (values: RescueOptions) => {
        const { runRescue } = await import("./command");
        process.exitCode = await runRescue(command, values);
    });
}

const createVerb = () =>
    declareVerb("backup", {
        summary: "back up the site; also: backup list, backup inspect",
        description: "Creates a backup and verifies it.",
        options: [new Option("--to <LOCATION>", LOCATION), clusterOption(), checkOption()],
        exitStatuses: { 0: "the backup is stored, and all checks passed", 1: "it was refused, or has failed" },
    });

const listVerb = () =>
    declareVerb("list", {
        summary: "list the backups",
        options: [fromOption(), clusterOption()],
        exitStatuses: { 0: "success, even if there are no backups", 1: "the backups cannot be listed" },
    });

const inspectVerb = () =>
    declareVerb("inspect", {
        summary: "check the latest backup of each part, and decrypt it if a key is given",
        options: [...readOptions(), clusterOption()],
        exitStatuses: { 0: "the backup can be used", 1: "it cannot be used, or cannot be read" },
    });

const restoreSiteVerb = () =>
    declareVerb("restore", {
        summary: "restore what is lost; also: restore state, restore discard",
        description: `Finds out what the site has lost, and restores that from the latest backup. KEY is a private key for one of backup.recipients.

    pulumi-mesos restore -s prod -i KEY --check
    pulumi-mesos restore -s prod -i KEY
    pulumi-mesos restore -s prod --data db --replace db

The first command only shows what the second would do. The third rolls one app's data back.`,
        options: [
            ...readOptions(),
            survivorOption(),
            replaceOption(),
            new Option("--data <NAME>", "restore only this entry of backup.data, on a running site"),
            new Option("--no-data", "start the apps without restoring backup.data"),
            new Option(
                "--at <WHEN>",
                "restore the data as of this time in UTC, or from the snapshot with this id; default: the latest",
            ),
            new Option(
                "--rehearse <APPS>",
                "restore a copy of the site on this stack's spare hosts, and start only these apps: comma-separated ids, or none",
            ).conflicts("survivor"),
            clusterOption(),
            checkOption(),
        ],
        exitStatuses: {
            0: "success",
            1: "it was refused or has failed, or problems remain",
            2: "wrong usage, or a backup is needed and its key is not given",
        },
    });

const stateVerb = () =>
    declareVerb("state", {
        summary: "restore Pulumi's state and nothing else",
        options: [...readOptions(), discardOption(), clusterOption(), checkOption()],
        exitStatuses: {
            0: "success",
            1: "the stack already has a state, or the restore has failed",
            2: "wrong usage, or the backup's key is not given",
        },
    });

const discardVerb = () =>
    stackVerb("discard", {
        summary: "remove the tasks and volumes that a lost framework has left",
        changesSite: changesStack({}),
        errorStatus: 1,
        exitStatuses: {
            0: "the tasks and volumes were removed",
            1: "the required consent was not given, or the removal has failed",
            2: "wrong usage, or there is no such orphan",
        },
    })
        .argument("<FRAMEWORK>", "the id of an orphaned framework, as status lists it")
        .addOption(clusterOption())
        .action(async (id, options) => {
            const { runDiscard } = await import("./discard");
            await runDiscard(id, options);
        });

export const adoptVerb = () =>
    declareVerb("adopt", {
        summary: "create a stack for a running site whose state is lost",
        options: [asOnOption(), discardOption(), checkOption()],
        exitStatuses: { 0: "success", 1: "it was refused, or has failed" },
    });

export const backupVerb = () => createVerb().addCommand(listVerb()).addCommand(inspectVerb());

export const restoreVerb = () => restoreSiteVerb().addCommand(stateVerb()).addCommand(discardVerb());
