/** ZooKeeper and the lab's Mesos as processes of this machine, on its loopback interface. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "../e2e/support/steps";

/** What `globalSetup.ts` has built. */
export const BUILD_DIR = process.env["PULUMI_MESOS_DRIVER_BUILD"] ?? "";
export const MESOS_DIR = join(BUILD_DIR, "mesos");
export const SMALL_JVM = ["-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"];
/** The options of a short-lived JVM with Marathon's libraries and the tests' classes. Another JDK ignores the archive. */
export const JVM = [
    ...SMALL_JVM,
    "-XX:CompileThresholdScaling=10",
    `-XX:SharedArchiveFile=${BUILD_DIR}/classes.jsa`,
    "-Xlog:disable",
    "-cp",
    `${BUILD_DIR}/dependency/*:${BUILD_DIR}/test-classes`,
];
export const CREDENTIAL = { principal: "tester", secret: "sécret/of the=tests" };

/** The real Marathon, as the lab takes it. Only a release archive will do. */
const MARATHON_ARCHIVE = process.env["PULUMI_MESOS_LAB_MARATHON"] ?? "";
export const describeWithMarathon = /\.(tgz|tar\.gz)$/.test(MARATHON_ARCHIVE) ? describe : describe.skip;

const KNOWS_LEADER = /Elected as the leading master|newly elected leader is master/;

export interface Server {
    readonly port: number;
    readonly address: string;
    readonly process: ChildProcess;
}

interface FrameworkState {
    readonly id: string;
    readonly active: boolean;
    readonly tasks: readonly unknown[];
    readonly offers: readonly unknown[];
}

const PORTS_OF_PROCESS = 100;
let portCount = 0;

/**
 * A server binds its port a while after this, and ZooKeeper returns to its own. So each process has a range, below those from which Linux
 * takes ports for outgoing connections.
 */
async function findFreePort(): Promise<number> {
    for (let attempt = 0; attempt < PORTS_OF_PROCESS; attempt++) {
        const port = 12_000 + (process.pid % 190) * PORTS_OF_PROCESS + (portCount++ % PORTS_OF_PROCESS);
        const server = createServer().listen(port, "127.0.0.1");
        try {
            await once(server, "listening");
        } catch {
            continue;
        }
        await once(server.close(), "close");
        return port;
    }
    throw new Error("all ports of this process are in use");
}

export async function kill(child: ChildProcess, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    if (child.kill(signal)) await once(child, "exit");
}

/** @returns undefined for a framework that was removed */
export async function frameworkState({ address }: Server, id: string): Promise<FrameworkState | undefined> {
    const { frameworks } = (await (await fetch(`http://${address}/frameworks`)).json()) as {
        frameworks: FrameworkState[];
    };
    return frameworks.find((framework) => framework.id === id);
}

export class Cluster {
    private readonly dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-driver-"));
    private readonly stops: (() => Promise<void>)[] = [];

    public writeFile(name: string, content: string): string {
        writeFileSync(join(this.dir, name), content, { mode: 0o600 });
        return join(this.dir, name);
    }

    /** Without data, also when it takes the port of an earlier one. */
    public async startZooKeeper(givenPort?: number): Promise<Server> {
        const port = givenPort ?? (await findFreePort());
        const data = mkdtempSync(join(this.dir, "zookeeper-"));
        const config = this.writeFile(
            "zoo.cfg",
            `dataDir=${data}\nclientPortAddress=127.0.0.1\nclientPort=${port}\ntickTime=500\nforceSync=no\n`,
        );
        const main = "org.apache.zookeeper.server.ZooKeeperServerMain";
        const args = [...JVM, "-Dzookeeper.jmx.log4j.disable=true", main, config];
        return this.watch(spawn("java", args), port, /binding to port/);
    }

    /** Frameworks must authenticate, and may have every role except `forbidden`. */
    public async startMaster(env: NodeJS.ProcessEnv = {}, ready = KNOWS_LEADER): Promise<Server> {
        const acls = { register_frameworks: [{ principals: { type: "NONE" }, roles: { values: ["forbidden"] } }] };
        return this.startMesos("master", ready, {
            MESOS_REGISTRY: "in_memory",
            MESOS_ZK_SESSION_TIMEOUT: "4secs",
            MESOS_ALLOCATION_INTERVAL: "100ms",
            MESOS_AUTHENTICATE_HTTP_FRAMEWORKS: "true",
            MESOS_HTTP_FRAMEWORK_AUTHENTICATORS: "basic",
            MESOS_CREDENTIALS: this.writeFile("credentials.json", JSON.stringify({ credentials: [CREDENTIAL] })),
            MESOS_ACLS: JSON.stringify(acls),
            ...env,
        });
    }

    public startAgent(master: string, env: NodeJS.ProcessEnv = {}): Promise<Server> {
        return this.startMesos("agent", /Registered with master/, {
            MESOS_MASTER: master,
            MESOS_LAUNCHER: "posix",
            MESOS_LAUNCHER_DIR: join(MESOS_DIR, "usr/libexec/mesos"),
            MESOS_RUNTIME_DIR: mkdtempSync(join(this.dir, "run-")),
            MESOS_SYSTEMD_ENABLE_SUPPORT: "false",
            MESOS_SWITCH_USER: "false",
            MESOS_REGISTRATION_BACKOFF_FACTOR: "100ms",
            MESOS_RESOURCES: "cpus:8;mem:4096;disk:1024",
            MESOS_EXECUTOR_ENVIRONMENT_VARIABLES: JSON.stringify({ PATH: process.env["PATH"] }),
            ...env,
        });
    }

    /** With the HTTP driver, and with short pauses between offers. @returns its URL */
    public async startMarathon(master: Server, flags: readonly string[] = []): Promise<string> {
        const folder = mkdtempSync(join(this.dir, "marathon-"));
        execFileSync("tar", ["-xzf", MARATHON_ARCHIVE, "-C", folder]);
        const [zookeeper, port] = [await this.startZooKeeper(), await findFreePort()];
        const args = [
            ...["--master", master.address, "--zk", `zk://${zookeeper.address}/marathon`, "--hostname", "127.0.0.1"],
            ...["--http_address", "127.0.0.1", "--http_port", `${port}`, "--mesos_authentication"],
            ...["--mesos_authentication_principal", CREDENTIAL.principal],
            ...["--mesos_authentication_secret_file", this.writeFile("secret", CREDENTIAL.secret)],
            ...["--decline_offer_duration", "200", "--min_revive_offers_interval", "100"],
            ...flags,
        ];
        const env = {
            ...process.env,
            LC_ALL: "C.UTF-8",
            JAVA_OPTS: "-Xmx512m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
            JAVA_TOOL_OPTIONS: `-javaagent:${join(__dirname, "../../programs/driver/mesos-http-driver.jar")}`,
        };
        const child = spawn(join(folder, readdirSync(folder)[0] ?? "", "bin/marathon"), args, { env });
        const url = `http://${(await this.watch(child, port, /Subscribed to the master/)).address}`;
        const isServing = async () => (await fetch(`${url}/v2/apps`).catch(() => undefined))?.ok || undefined;
        await eventually("Marathon serves", isServing);
        return url;
    }

    public async remove(): Promise<void> {
        for (const stop of this.stops.toReversed()) await stop();
        rmSync(this.dir, { recursive: true, force: true, maxRetries: 5 });
    }

    private async startMesos(kind: "master" | "agent", ready: RegExp, env: NodeJS.ProcessEnv): Promise<Server> {
        const port = await findFreePort();
        const { MESOS_IP: ip = "127.0.0.1", MESOS_HOSTNAME: hostname = ip } = env;
        const args = [`--ip=${ip}`, `--hostname=${hostname}`, `--port=${port}`, `--work_dir=${this.dir}/${port}`];
        const program = join(MESOS_DIR, `usr/sbin/mesos-${kind}`);
        const options = { env: { ...process.env, ...env }, cwd: this.dir };
        // The mounts of containers end with their agent. Users of tasks may not be able to read the checkout, so they get `dist`.
        const isolate = 'mkdir dist && mount --bind "$0" dist && mount --make-rshared / && exec "$@"';
        const child =
            env["MESOS_LAUNCHER"] === "linux"
                ? spawn("unshare", ["--mount", "sh", "-c", isolate, MESOS_DIR, program, ...args], options)
                : spawn(program, args, options);
        // On this signal an agent ends its tasks first.
        return this.watch(child, port, ready, kind === "agent" ? "SIGUSR1" : "SIGKILL");
    }

    private async watch(child: ChildProcess, port: number, ready: RegExp, signal?: NodeJS.Signals): Promise<Server> {
        this.stops.push(() => kill(child, signal));
        let log = "";
        const note = (data: Buffer): void => void (log += data.toString());
        const streams = [child.stdout, child.stderr];
        for (const stream of streams) stream?.on("data", note);
        await eventually(
            `${child.spawnfile} starts`,
            () => ready.exec(log)?.[0],
            { everyMs: 50 },
            () => log,
        );
        for (const stream of streams) stream?.off("data", note).resume();
        return { port, address: `127.0.0.1:${port}`, process: child };
    }
}
