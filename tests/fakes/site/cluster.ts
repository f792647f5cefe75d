/**
 * A site of simulated hosts, for the unchanged command, engine and plugin. They reach it through an `ssh` on their PATH and through its
 * servers' own protocols. Each server works with the files that it found at its start, so old passwords and old members have their effects.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { createApiServer, sendResponse } from "../../../lab/marathon/http";
import { readMarathonLogin, SimulatedApps } from "./apps";
import { type Process, SimulatedHost } from "./host";
import { SimulatedMasters } from "./masters";
import { type Listener, serveHttp, SimulatedPorts } from "./ports";
import { SimulatedSsh } from "./ssh";
import { PRODUCTION_UNIT, SimulatedWork } from "./work";
import { SimulatedZooKeeper } from "./zookeeper";

const TICK_MS = 200;
const JOB_MS = 400;

const readLogin = ({ headers }: IncomingMessage): string => atob(headers.authorization?.replace("Basic ", "") ?? "");

export class SimulatedCluster {
    public readonly hosts = new Map<string, SimulatedHost>();
    public readonly zookeeper = new SimulatedZooKeeper();
    public readonly masters = new SimulatedMasters(this.zookeeper);
    public readonly apps = new SimulatedApps(this.zookeeper, this.masters);
    public readonly work = new SimulatedWork(this.masters, this.apps);
    public readonly ssh: SimulatedSsh;
    public readonly ports: SimulatedPorts;
    private timers: NodeJS.Timeout[] = [];

    /** @param tools the folder that gets its `ssh` */
    public constructor(tools: string) {
        const findHost = (address: string) => this.listHosts().find((host) => host.address === address);
        this.ssh = new SimulatedSsh(tools, findHost, () => this.advance());
        this.ports = new SimulatedPorts(join(tools, "..", "ports"));
        this.masters.mesos.intercept = (type) => {
            if (type === "GET_TASKS") this.work.noteLook();
            return undefined;
        };
    }

    public listHosts(): SimulatedHost[] {
        return [...this.hosts.values()];
    }

    public addHost(name: string, address: string): void {
        this.hosts.set(name, new SimulatedHost(name, address));
    }

    public async start(): Promise<void> {
        await this.ssh.start();
        this.timers = [
            setInterval(() => this.advance(), TICK_MS),
            setInterval(() => this.work.advanceProduction(this.listHosts()), JOB_MS),
        ];
    }

    public stop(): void {
        this.timers.forEach(clearInterval);
        this.hosts.clear();
        this.ssh.stop();
        this.ports.update([]);
        this.apps.marathon.close();
    }

    private advance(): void {
        const { masters, apps, work } = this;
        const { mesos } = masters;
        const hosts = this.listHosts();
        this.zookeeper.elect(hosts);
        masters.elect(hosts);
        masters.registerAgents(hosts);
        apps.elect(hosts);
        apps.advance(hosts);
        work.advanceBuilds();
        mesos.frameworks = [
            { id: "marathon", name: "marathon", principal: "marathon", isConnected: apps.isSubscribed },
            { id: "builds", name: "builds", principal: "builds", isConnected: work.storeHost !== undefined },
        ].filter(() => apps.marathon.specs.size > 0);
        const held = [
            ...apps.tasks.map(({ id, agentId }) => ({ id, agentId, frameworkId: "marathon" })),
            ...work.listTasks(),
        ];
        mesos.endTasks(({ id }) => !held.some((task) => task.id === id));
        mesos.tasks = held;
        this.ports.update(hosts.flatMap((host) => this.listListeners(host)));
    }

    private async answerAsMaster(
        host: SimulatedHost,
        request: IncomingMessage,
        response: ServerResponse,
    ): Promise<void> {
        const sent = await text(request);
        const [principal = "", secret = ""] = readLogin(request).split(":");
        const { status, body, location } = this.masters.answer(host, {
            path: request.url ?? "",
            body: sent === "" ? undefined : JSON.parse(sent),
            credential: { principal, secret },
        });
        sendResponse(response, { status, body, headers: { Location: location } });
    }

    /** A server checks the password, and forwards the request to the leader, which checks it again. */
    private createMarathon(process: Process): Server {
        const { apps } = this;
        const api = createApiServer(async (question, request, response) => {
            if (apps.leader === undefined) return { status: 503, body: "Could not determine the current leader" };
            if (readMarathonLogin(apps.leader.process) !== readLogin(request))
                return { status: 401, body: { message: "Unauthorized" } };
            return apps.api.handleRequest(question, request, response);
        }, readMarathonLogin(process));
        return serveHttp(process, "/etc/marathon/", (request, response) => api.emit("request", request, response));
    }

    private listListeners(host: SimulatedHost): Listener[] {
        const answerWith = (body: object) => (process: Process) =>
            serveHttp(process, "", (_, response) => sendResponse(response, { status: 200, body }));
        const services: readonly [unit: string, port: number, create: (process: Process) => Server][] = [
            ["zookeeper", 2181, () => createServer((socket) => this.zookeeper.serve(host, socket))],
            [
                "mesos-master",
                5050,
                (process) =>
                    serveHttp(process, "/etc/mesos/master-", (request, response) => {
                        this.answerAsMaster(host, request, response).catch(() => response.destroy());
                    }),
            ],
            ["marathon", 8080, (process) => this.createMarathon(process)],
            ["mesos-workqueue", 9099, answerWith({ leader: `${host.address}:9099` })],
            ["workqueue-catalog", 9097, answerWith({})],
            [PRODUCTION_UNIT, 9180, answerWith({ tasks: { running: 1 }, running: [{}] })],
        ];
        return services.flatMap(([unit, port, create]) => {
            const process = host.findProcess(unit);
            return process ? { name: `${host.address}:${port}`, process, createServer: () => create(process) } : [];
        });
    }
}
