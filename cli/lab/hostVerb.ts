/** `pulumi-mesos lab host`: single hosts of the lab. */
import { importModule } from "../../common/importModule";
import { exitStatuses, runIn, unbundledVerb } from "../unbundled";
import { Verb, type VerbDetails } from "../verb";

/** The verbs that take only the name of a host. */
const ACTIONS = {
    remove: "stop a host and delete its disk",
    "power-off": "shut a host down",
    "power-cut": "stop a host at once, as a power failure would",
    reboot: "restart a host",
    partition: "cut a host off from the network",
    heal: "connect a host to the network again",
    wait: "wait until a host is up",
    "fill-disk": "fill the disk of a host that was created with --disk",
    "free-disk": "free that disk again",
};

interface HostOptions {
    readonly disk?: string;
    readonly os?: string;
    readonly ownKernel?: boolean;
    readonly dataDisk?: string;
    readonly withoutDataDisk?: boolean;
}

interface Hosts {
    readonly useHybrid: () => void;
    readonly up: (count: number) => Promise<void>;
    readonly down: (options: { readonly purge?: boolean; readonly all?: boolean }) => Promise<void>;
    readonly list: (options: { readonly json?: boolean }) => Promise<void>;
    readonly ssh: (name: string, command: readonly string[]) => Promise<number>;
    readonly change: (action: string, name: string, options?: HostOptions) => Promise<void>;
}

function runOnHosts(
    options: { readonly cwd?: string; readonly hybrid?: boolean },
    work: (hosts: Hosts) => Promise<unknown>,
): Promise<void> {
    return runIn(options, async () => {
        const { verbs } = await importModule<{ verbs: Hosts }>("lab/hosts.mjs");
        if (options.hybrid === true) verbs.useHybrid();
        return work(verbs);
    });
}

const declareVerb = (name: string, summary: string, details: Partial<VerbDetails> = {}) =>
    unbundledVerb(name, { summary, ...details }).option("--hybrid", "work on the hosts beside the lab's OpenStack");

const upVerb = () =>
    declareVerb("up", "create and start hosts")
        .argument("[N]", "how many", Number, 6)
        .action((count, options) => runOnHosts(options, (hosts) => hosts.up(count)));

const downVerb = () =>
    declareVerb("down", "stop all hosts")
        .option("--purge", "also delete their disks")
        .option("--all", "also delete their disks, the base tree and the packages")
        .action((options) => runOnHosts(options, (hosts) => hosts.down(options)));

const listVerb = () =>
    declareVerb("list", "list the hosts")
        .option("--json", "print JSON")
        .action((options) => runOnHosts(options, (hosts) => hosts.list(options)));

const addVerb = () =>
    declareVerb("add", "create and start a host")
        .argument("<NAME>", "the host, for example bm7")
        .option("--disk <SIZE>", "give it a disk of its own, for example 300M")
        .option("--os <SYSTEM>", "its operating system, for example debian13, ubuntu22 or el9; lab/README.md lists all")
        .option(
            "--own-kernel",
            "run it on a kernel of its own, so that a power cut loses data that was not yet written to disk",
        )
        .option("--data-disk <SIZE>", "with --own-kernel: give it a second disk, mounted on /data")
        .action((name, options) => runOnHosts(options, (hosts) => hosts.change("add", name, options)));

const powerOnVerb = () =>
    declareVerb("power-on", "start a host")
        .argument("<NAME>", "the host")
        .option("--without-data-disk", "boot without the data disk, which stays detached until the host is powered off")
        .action((name, options) => runOnHosts(options, (hosts) => hosts.change("power-on", name, options)));

const sshVerb = () =>
    declareVerb("ssh", "log in to a host, or run a command there", {
        description: "Logs in to a host, or runs a command there. The exit status of that command is passed on.",
        exitStatuses: { 0: "success", 1: "there is no such host", 255: "SSH could not connect" },
        hasTrailingCommand: true,
    })
        .argument("<NAME>", "the host")
        .argument("[COMMAND...]", "a command with its own options")
        .action((name, command, options) => runOnHosts(options, (hosts) => hosts.ssh(name, command)));

const actionVerb = (action: string, summary: string) =>
    declareVerb(action, summary)
        .argument("<NAME>", "the host")
        .action((name, options) => runOnHosts(options, (hosts) => hosts.change(action, name)));

export function hostVerb() {
    const host = new Verb("host", { summary: "work with single hosts", exitStatuses });
    const actions = Object.entries(ACTIONS).map(([action, summary]) => actionVerb(action, summary));
    for (const verb of [upVerb(), downVerb(), listVerb(), sshVerb(), addVerb(), powerOnVerb(), ...actions])
        host.addCommand(verb);
    return host;
}
