/** The lab's hosts: shell, power, cable, and how their services are. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LAB, ROOT } from "./places";
import { must, type Result, run } from "./processes";

/** As in lab/settings.mjs. */
export const PREFIX = process.env["PULUMI_MESOS_LAB_PREFIX"] ?? "bm";
type Hosts<N extends readonly string[]> = { readonly [K in keyof N]: string };
const hosts = <N extends readonly string[]>(...numbers: N): Hosts<N> =>
    numbers.map((number) => `${PREFIX}${number}`) as Hosts<N>;

export const HOSTS = hosts("1", "2", "3", "4", "5", "6");
export const QUORUM = hosts("1", "2", "3");
export const AGENTS = hosts("4", "5", "6");

const NET = process.env["PULUMI_MESOS_LAB_NET"] ?? "10.213.0";

/** As in lab/settings.mjs. */
export function addressOf(host: string): string {
    return `${NET}.${10 + Number(host.replace(/\D/g, ""))}`;
}

/** The lab's hosts other than the usual six. */
export const listExtraHosts = (): string[] =>
    readdirSync(join(LAB, "hosts")).filter((name) => !name.startsWith(".") && !HOSTS.includes(name));

type Verb =
    | "add"
    | "remove"
    | "power-on"
    | "power-off"
    | "power-cut"
    | "partition"
    | "heal"
    | "wait"
    | "fill-disk"
    | "free-disk"
    | "reboot"
    | "up"
    | "down";

/** The folder with the sockets of shared connections; undefined while each command logs in by itself. */
let sockets: string | undefined;

/** Closes the shared connections to these hosts. */
async function disconnect(hosts: readonly string[]): Promise<void> {
    const paths = hosts.flatMap((host) => (sockets === undefined ? [] : [join(sockets, host)]));
    await Promise.all(paths.filter(existsSync).map((path) => run("ssh", ["-S", path, "-O", "exit", "host"])));
}

/**
 * Lets the suite's commands share one login for each host, which costs far less. Only for suites that take hosts away by no other means
 * than {@link lab}: a command on a dead connection would hang.
 */
export function shareConnections(): void {
    const folder = mkdtempSync(join(tmpdir(), "e2e-ssh-"));
    sockets = folder;
    afterAll(async () => {
        await disconnect(readdirSync(folder));
        rmSync(folder, { recursive: true, force: true });
    });
}

/** `pulumi-mesos lab host VERB …` */
export async function lab(verb: Verb, ...args: string[]): Promise<void> {
    await disconnect(verb === "down" ? HOSTS : args.filter((name) => HOSTS.includes(name)));
    await must(process.execPath, [join(ROOT, "cli", "pulumi-mesos.mjs"), "lab", "host", verb, ...args], {
        timeoutSec: 900,
    });
}

/** Switches a host on and waits until it answers. */
export async function powerOn(host: string): Promise<void> {
    await lab("power-on", host);
    await lab("wait", host);
}

export function tryOn(host: string, command: string, input?: string): Promise<Result> {
    const sharing =
        sockets === undefined
            ? []
            : ["-S", join(sockets, host), "-o", "ControlMaster=auto", "-o", "ControlPersist=600"];
    const args = ["-F", join(LAB, "ssh_config"), "-o", "ConnectTimeout=3", ...sharing, host, command];
    return run("ssh", args, { timeoutSec: 60, ...(input !== undefined && { input }) });
}

/** A shell command as root on a host, that must succeed. @returns its standard output */
export async function on(host: string, command: string, input?: string): Promise<string> {
    const { code, text, stdout } = await tryOn(host, command, input);
    if (code !== 0) {
        throw new Error(`${host}: ${command.slice(0, 200)}: exit status ${code}\n${text}`);
    }
    return stdout;
}

export type Unit = "zookeeper" | "mesos-master" | "mesos-agent";

/** The services of each host, as the lab's stack file has them. */
export function unitsOf(host: string): Unit[] {
    return (QUORUM as readonly string[]).includes(host) ? ["zookeeper", "mesos-master"] : ["mesos-agent"];
}

/** What tells one life of a service from the next: systemd gives every start an id. "" when it does not run. */
export async function invocation(host: string, unit: Unit): Promise<string> {
    return (await on(host, `systemctl show -P InvocationID ${unit}.service`)).trim();
}

/** The life of every service of the site, by `host/unit`. */
export async function invocations(hosts: readonly string[] = HOSTS): Promise<Record<string, string>> {
    const lives = await Promise.all(
        hosts.map(async (host) => {
            const units = unitsOf(host);
            // A blank line stands between two units.
            const ids = await on(
                host,
                `systemctl show -P InvocationID ${units.map((unit) => `${unit}.service`).join(" ")}`,
            );
            return units.map((unit, index) => [`${host}/${unit}`, ids.split("\n\n")[index]?.trim() ?? ""] as const);
        }),
    );
    return Object.fromEntries(lives.flat());
}

/** Everything that configuring a host would alter, in one text. */
export async function fingerprint(host: string): Promise<string> {
    return on(
        host,
        "dpkg-query -W; cd /; find etc usr/local var/lib/pulumi-mesos var/lib/zookeeper/myid -type f -printf '%p %m %T@\\n' 2>/dev/null" +
            " | grep -v -e '^etc/.pwd.lock' | sort; systemctl list-units --all --plain --no-legend 'mesos*' 'zookeeper*'",
    );
}
