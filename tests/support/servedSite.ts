/** A Marathon with tasks that really listen, behind the real HAProxy, and stacks that deploy to it as the engine would. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, get, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { askBalancers } from "../../clients/marathon/serving";
import { MarathonClient } from "../../clients/marathon/client";
import { HttpMesosClient } from "../../clients/mesos/client";
import { asObject, asString, type JsonObject, omitUndefined } from "../../common/json";
import { Snapshot } from "../../operations/observe/snapshot";
import { listRivals } from "../../operations/observe/work/definitions";
import { readMarathonWork } from "../../operations/observe/work/states";
import { type LoadBalancerFile, reportSocketOf } from "../../programs/discovery/settings";
import { Connections } from "../../provider/resources/connections";
import { marathonDefinitionType } from "../../provider/resources/marathonDefinition";
import { type CheckResult, type Context, InitError } from "../../provider/resources/resource";
import type { Properties } from "../../provider/wire";
import { findAddressPeers } from "../../site/services/discovery/balancerAccess";
import { FakeMarathon } from "../fakes/marathon";
import { program, spawnHaproxy } from "../processes/programs/discovery/realHaproxy";
import { isListening, reservePort } from "./ports";
import { until } from "./until";

const ADDRESS = "127.0.0.1";
/** The tasks of an app with this label are healthy for Mesos, but others cannot connect to them. */
export const LOOPBACK = "TEST_LOOPBACK";
const TASK_PORTS = 60;

/** A Marathon whose apps with the command `serve` answer with their id and their label `version`. */
export interface Scheduler {
    /** @default - those of the plugin */
    readonly times?: { readonly pollMs: number; readonly restMs: number };
    /** @returns its URL */
    start(): Promise<string>;
    stop(): Promise<void>;
}

export class StandInScheduler implements Scheduler {
    public readonly times = { pollMs: 100, restMs: 10 };
    private readonly fake = new FakeMarathon();
    private readonly tasks = new Map<string, { readonly port: number; readonly server: Server }>();
    private readonly freePorts: number[] = [];

    public async start(): Promise<string> {
        while (this.freePorts.length < TASK_PORTS) this.freePorts.push(await reservePort());
        this.runTasks();
        return this.fake.start();
    }

    public async stop(): Promise<void> {
        [...this.tasks.keys()].forEach((task) => this.endTask(task));
        await this.fake.stop();
    }

    private runTasks(): void {
        const { cluster } = this.fake;
        cluster.agents = [ADDRESS];
        cluster.openPort = (task, { id, definition }) => {
            const labels = asObject(definition["labels"]);
            const port = this.freePorts.shift() ?? 0;
            const server = createServer((_, response) => response.end(`${id} ${asString(labels["version"])}`));
            this.tasks.set(task, { port, server: LOOPBACK in labels ? server : server.listen(port, ADDRESS) });
            return port;
        };
        const killTask = cluster.killTask.bind(cluster);
        cluster.killTask = (task) => {
            killTask(task);
            this.endTask(task);
        };
    }

    private endTask(id: string): void {
        const task = this.tasks.get(id);
        if (task === undefined) return;
        this.tasks.delete(id);
        task.server.close().closeAllConnections();
        this.freePorts.push(task.port);
    }
}

export class ServedSite {
    public marathonUrl = "";
    public balancerUrls: string[] = [];
    public httpPort = 0;
    private readonly folder = mkdtempSync(join(tmpdir(), "served-"));
    private readonly place = {
        file: join(this.folder, "haproxy.cfg"),
        socket: join(this.folder, "master.sock"),
        program,
    };
    private haproxy: ChildProcess | undefined;
    private follower: ChildProcess | undefined;

    public constructor(public readonly scheduler: Scheduler) {}

    /** The second load balancer is dead. */
    public async start(): Promise<void> {
        const [httpPort, healthPort, deadPort] = [await reservePort(), await reservePort(), await reservePort()];
        this.httpPort = httpPort;
        this.balancerUrls = [healthPort, deadPort].map((port) => `http://${ADDRESS}:${port}`);
        this.marathonUrl = await this.scheduler.start();
        const limits = { connectTimeoutSec: 1, idleTimeoutSec: 5, drainSec: 1, maxConnections: 100 };
        const settings: LoadBalancerFile = {
            marathon: { urls: [this.marathonUrl] },
            everyMs: 500,
            gatherMs: 20,
            balancer: { address: ADDRESS, group: "external", httpPort, healthPort, ...limits },
            place: this.place,
        };
        writeFileSync(join(this.folder, "settings.json"), JSON.stringify(settings));
        await once(this.runProgram("--ensure"), "exit");
        this.haproxy = spawnHaproxy(this.place);
        await until(() => isListening(healthPort));
        await this.startFollower();
    }

    private runProgram(...options: string[]): ChildProcess {
        const line = [join(__dirname, "../../bin/host/discovery.js"), "balance", join(this.folder, "settings.json")];
        return spawn(process.execPath, [...line, ...options], { stdio: ["ignore", "ignore", "inherit"] });
    }

    public async startFollower(): Promise<void> {
        this.follower = this.runProgram();
        await until(async () => {
            try {
                // On a host, HAProxy and the program run as the same user.
                for (const path of [this.folder, reportSocketOf(this.place)]) chmodSync(path, 0o777);
            } catch {
                return false;
            }
            return (await askBalancers({ urls: this.balancerUrls }))[0]?.kind === "serving";
        });
    }

    public async stopFollower(): Promise<void> {
        if (this.follower?.kill() === true) await once(this.follower, "exit");
    }

    public async stop(): Promise<void> {
        await this.stopFollower();
        if (this.haproxy?.kill() === true) await once(this.haproxy, "exit");
        await this.scheduler.stop();
        rmSync(this.folder, { recursive: true });
    }

    /** @param address a port or a host name. @returns the different answers to some requests, such as "/web v1" */
    public async request(address: number | string): Promise<string> {
        const target =
            typeof address === "number" ? { port: address } : { port: this.httpPort, headers: { host: address } };
        const ask = (): Promise<string> =>
            new Promise((resolve) =>
                get({ host: ADDRESS, agent: false, ...target }, (response) => {
                    let text = "";
                    response.setEncoding("utf8").on("data", (part: string) => (text += part));
                    response.on("end", () =>
                        resolve(response.statusCode === 200 ? text : `HTTP ${response.statusCode}`),
                    );
                }).on("error", () => resolve("refused")),
            );
        return [...new Set(await Promise.all([ask(), ask(), ask(), ask()]))].sort().join(", ");
    }
}

interface Recorded {
    readonly inputs: Properties;
    readonly outputs: Properties;
    readonly isIncomplete?: boolean;
}

export class AppStack {
    public readonly state = new Map<string, Recorded>();
    public readonly warnings: string[] = [];

    public constructor(private readonly site: ServedSite) {}

    private contextOf(id: string): Context {
        const log: Context["log"] = (severity, line) => severity === "warning" && void this.warnings.push(line);
        return { urn: id, name: id, log, ...this.state.get(id) };
    }

    /** Checks all apps, changes them side by side, and then deletes the others. @returns the errors */
    public async up(apps: readonly JsonObject[], timeoutSec = 30): Promise<string> {
        const { marathonUrl, balancerUrls } = this.site;
        const type = marathonDefinitionType("app", new Connections(this.site.scheduler.times));
        const resources = Array.from(this.state.values(), ({ inputs }) => ({
            urn: "",
            type: "mesos:index:MarathonApp",
            inputs,
        }));
        const peers = findAddressPeers(apps, { resources: () => resources });
        const checkApp = async (definition: JsonObject) => {
            const id = asString(definition["id"]);
            const balancers = omitUndefined({ urls: balancerUrls, sharesWith: peers.get(id) });
            const wanted = {
                server: { urls: [marathonUrl] },
                definition,
                balancers,
                timeoutSec,
                onFailure: "rollBack",
            };
            const checked = (await type.check(wanted, this.state.get(id)?.inputs, this.contextOf(id))) as CheckResult;
            return { id, inputs: checked.inputs ?? wanted, refusals: checked.failures.map(({ reason }) => reason) };
        };
        const checked = await Promise.all(apps.map(checkApp));
        const refusals = checked.flatMap((one) => one.refusals);
        if (refusals.length > 0) return `refused: ${refusals.join("\n")}`;
        const apply = async ({ id, inputs }: (typeof checked)[number]): Promise<string[]> => {
            const [old, context] = [this.state.get(id), this.contextOf(id)];
            if (old && !old.isIncomplete && type.diff(old.inputs, inputs, context).changes.length === 0) return [];
            try {
                const step = old
                    ? type.update(id, old.inputs, inputs, false, context)
                    : type.create(inputs, false, context);
                this.state.set(id, { inputs, outputs: (await step).outputs });
                return [];
            } catch (error) {
                if (error instanceof InitError) {
                    const found = await type.read(id, inputs, error.state.outputs, context);
                    this.state.set(id, {
                        inputs: found?.inputs ?? inputs,
                        outputs: found?.outputs ?? {},
                        isIncomplete: true,
                    });
                }
                return [(error as Error).message];
            }
        };
        const errors = (await Promise.all(checked.map(apply))).flat();
        if (errors.length > 0) return errors.join("\n");
        for (const [id, { inputs, outputs }] of this.state) {
            if (checked.some((one) => one.id === id)) continue;
            await type.delete(id, inputs, outputs, this.contextOf(id));
            this.state.delete(id);
        }
        return "";
    }

    /** @returns what `status` says about each app */
    public async status(): Promise<Record<string, { readonly state: string; readonly text: string }>> {
        const snapshot = new Snapshot({
            masters: new HttpMesosClient([], undefined, {}),
            marathon: new MarathonClient({ urls: [this.site.marathonUrl] }),
            balancers: { urls: this.site.balancerUrls },
        });
        const own = (await readMarathonWork(snapshot)).filter(({ name }) => this.state.has(name));
        const items = [...own, ...listRivals(own, await snapshot.readBalancers())];
        return Object.fromEntries(items.map(({ name, state, text }) => [name, { state, text }]));
    }
}
