/** A cloud, its hosts and their servers as plain data, and the plugin's clients for them. */
import type { Agent } from "../../../clients/mesos/client";
import { CloudUnreachable } from "../../../clients/openstack/api";
import type { CloudResource, Flavor, OpenStack, Port, Server } from "../../../clients/openstack/client";
import { HostError, HostUnreachableError, UnreachableError, UserError } from "../../../common/errors";
import type { HostJob } from "../../../provider/host/change";
import type { HostConfigInputs } from "../../../provider/host/config";
import type { HostRequest, Observation } from "../../../provider/host/inspect";
import type { Clients } from "../../../provider/rollout/tiers";
import { agentService, hostConfig, observation } from "../../fakes/host";
import { marathonVolumeId, resourcesWithVolume } from "../../fakes/volumes";
import { type Fault, isSilent, type Requests } from "./requests";

const START_MS = 250;

interface Installed {
    readonly config: HostConfigInputs;
    readonly readyAt: number;
}

export interface World {
    flavors: Flavor[];
    ramQuotaMiB: number;
    /** Those of the current user. */
    keyPairs: string[];
    zones: string[];
    networks: CloudResource[];
    ports: Port[];
    servers: (Server & { readonly port?: string })[];
    /** By host and kind. */
    services: Record<string, Record<string, Installed | undefined>>;
    /** What the masters know, by host. */
    agents: Record<string, { id: string; state: "active" | "deactivated" | "drained" } | undefined>;
    /** Hosts with a persistent volume. */
    volumes: string[];
    /** Hosts that do not answer. */
    dead: string[];
    /** Hosts whose agent ended without a drain. */
    undrained: string[];
    lastId: number;
}

export const createWorld = (): World => ({
    flavors: [
        { id: "1", name: "small", vcpus: 1, ram: 1024 },
        { id: "2", name: "large", vcpus: 1, ram: 2048 },
    ],
    ramQuotaMiB: 65_536,
    keyPairs: ["admin"],
    zones: ["az1", "az2"],
    networks: [],
    ports: [],
    servers: [],
    services: {},
    agents: {},
    volumes: [],
    dead: [],
    undrained: [],
    lastId: 0,
});

/** The hosts on which a kind of service does its job now. */
export const listServing = (world: World, kind: string): string[] =>
    Object.keys(world.services)
        .filter(
            (host) => !world.dead.includes(host) && (world.services[host]?.[kind]?.readyAt ?? Infinity) <= Date.now(),
        )
        .filter((host) => kind !== "mesosAgent" || (world.agents[host]?.state ?? "drained") !== "drained")
        .sort();

/** None without a majority. The first one leads. */
function listQuorum(world: World, kind: "zookeeper" | "mesosMaster"): string[] {
    const serving = listServing(world, kind);
    const service = world.services[serving[0] ?? ""]?.[kind]?.config.service;
    return service?.kind === kind && serving.length > service.members.length / 2 ? serving : [];
}

export const usedRamMiB = ({ servers, flavors }: World): number =>
    servers.reduce((sum, { flavor }) => sum + (flavors.find(({ id }) => id === flavor?.id)?.ram ?? 1024), 0);

function endAgent(world: World, host: string): void {
    if (listServing(world, "mesosAgent").includes(host)) world.undrained.push(host);
    world.volumes = world.volumes.filter((name) => name !== host);
}

export function deleteServer(world: World, id: string): void {
    const host = world.servers.find((server) => server.id === id)?.name;
    if (host === undefined) return;
    endAgent(world, host);
    world.servers = world.servers.filter((server) => server.id !== id);
    world.services[host] = {};
    world.dead = world.dead.filter((name) => name !== host);
}

export function failCloud(fault: Fault): never {
    throw fault === "403" ? new UserError(fault) : new CloudUnreachable(fault);
}

export function connectCloud(world: World, requests: Requests): OpenStack {
    const ask = <T>(title: string, answer: () => T): Promise<T> => requests.send(`cloud: ${title}`, answer, failCloud);
    const keys = `-----BEGIN SSH HOST KEY KEYS-----\nssh-ed25519 ${"A".repeat(43)}\n-----END SSH HOST KEY KEYS-----`;
    const api: Partial<OpenStack> = {
        getProject: () => ask("project", () => ({ id: "p1", name: "one" })),
        listFlavors: () => ask("flavors", () => world.flavors),
        listServers: () => ask("servers", () => world.servers),
        listPorts: () => ask("ports", () => world.ports),
        listKeyPairs: () => ask("key pairs", () => world.keyPairs),
        listZones: () => ask("zones", () => world.zones),
        listResources: (kind) => ask("resources", () => (kind === "network" ? world.networks : [])),
        listSecurityGroupRules: () => ask("rules", () => []),
        updateMetadata: () => ask("properties", () => undefined),
        listVolumes: () => ask("volumes", () => []),
        hasImage: () => ask("image", () => true),
        getUsage: () => ask("quotas", () => ({ ramMiB: { limit: world.ramQuotaMiB, used: usedRamMiB(world) } })),
        getServer: (id) => ask("server", () => world.servers.find((server) => server.id === id)),
        getConsoleOutput: () => ask("console", () => keys),
        getPort: (id) =>
            ask("port", () => ({
                id,
                name: "",
                description: "",
                device_id: world.servers.find(({ port }) => port === id)?.id ?? "",
            })),
        deleteServer: (id) => requests.send("cloud: delete", () => deleteServer(world, id), failCloud, true),
    };
    return api as OpenStack;
}

function inspect(world: World, host: string, request: HostRequest): Observation {
    const [unit = ""] = Object.keys(request.units);
    const config = Object.values(world.services[host] ?? {}).find((one) => one && unit in one.config.units)?.config;
    const blank = hostConfig(host, agentService, { packages: [], users: [], directories: {}, files: {}, units: {} });
    const seen = observation(config ?? blank);
    return {
        ...seen,
        files: Object.fromEntries(Object.keys(request.files).map((path) => [path, seen.files[path] ?? null])),
        contents: Object.fromEntries(
            Object.entries(config?.files ?? {}).map(([path, { content }]) => [
                path,
                Buffer.from(content).toString("base64"),
            ]),
        ),
        freeMiB: Object.fromEntries(Object.keys(request.freeMiB).map((path) => [path, 1e6])),
        present: config === undefined ? [] : request.probe,
        volume: request.volume && { state: "mounted", detail: "" },
    };
}

function answerCommand(world: World, host: string, stdin: string): string {
    const request = /inspect\(json\.loads\((".*")\)\)/.exec(stdin)?.[1];
    if (request !== undefined)
        return JSON.stringify(inspect(world, host, JSON.parse(JSON.parse(request) as string) as HostRequest));
    return stdin.includes("/volumes/") && world.volumes.includes(host) ? `services/${marathonVolumeId("/db")}\n` : "";
}

function runJob(world: World, { config, remove, forget = [] }: HostJob): void {
    const { host, service } = config;
    const services = (world.services[host] ??= {});
    if (service.kind === "mesosAgent" && (forget.length > 0 || services[service.kind] === undefined)) {
        endAgent(world, host);
        if (remove !== true) world.agents[host] = { id: `S${++world.lastId}`, state: "active" };
    }
    services[service.kind] = remove === true ? undefined : { config, readyAt: Date.now() + START_MS };
}

function listAgents(world: World): Agent[] {
    const serving = listServing(world, "mesosAgent");
    return Object.entries(world.agents).flatMap(([hostname, agent]): Agent[] => {
        if (agent === undefined) return [];
        const { id, state } = agent;
        return [
            {
                id,
                hostname,
                active: state === "active" && serving.includes(hostname),
                deactivated: state !== "active",
                drain: state === "drained" ? "DRAINED" : undefined,
                registration: `${id} ${world.services[hostname]?.["mesosAgent"]?.readyAt}`,
                resources: world.volumes.includes(hostname) ? resourcesWithVolume("/db") : [],
            },
        ];
    });
}

function failServer(fault: Fault): never {
    throw isSilent(fault) ? new UnreachableError(fault) : new UserError(fault);
}

const hostError = (host: string, step: string, fault: Fault): HostError =>
    isSilent(fault) ? new HostUnreachableError(host, step, fault) : new HostError(host, step, fault);

export function connectMesos(world: World, requests: Requests): ReturnType<Clients["mesos"]> {
    const findLeader = (): string | undefined =>
        listQuorum(world, "zookeeper").length > 0 ? listQuorum(world, "mesosMaster")[0] : undefined;
    const call = <T>(title: string, effect: () => T, isChange = false): Promise<T> =>
        requests.send(
            `masters: ${title}`,
            () => (findLeader() ? effect() : failServer("time-out")),
            failServer,
            isChange,
        );
    const mark = (state: "active" | "deactivated" | "drained" | "gone") => (id: string) =>
        call(
            `${id} ${state}`,
            () => {
                for (const [host, agent] of Object.entries(world.agents))
                    if (agent?.id === id) world.agents[host] = state === "gone" ? undefined : { id, state };
            },
            true,
        );
    const readHealth = (name: string) =>
        listServing(world, "mesosMaster").includes(name)
            ? {
                  elected: findLeader() === name,
                  recovered: true,
                  activeAgents: listAgents(world).filter(({ active }) => active).length,
              }
            : undefined;
    return {
        getHealth: ({ name }) =>
            requests.send(
                `${name}: master's health`,
                () => readHealth(name),
                () => undefined,
            ),
        readVersion: () => call("version", () => "1.11.0"),
        listAgents: () => call("agents", () => listAgents(world)),
        listFrameworks: () => call("frameworks", () => []),
        listTasks: () => call("tasks", () => []),
        tearDownFramework: () => call("teardown", () => undefined, true),
        deactivateAgent: mark("deactivated"),
        drainAgent: mark("drained"),
        reactivateAgent: mark("active"),
        markGone: mark("gone"),
    };
}

export function connectSite(world: World, requests: Requests): Clients {
    const readMode = (address: string) => {
        const index = listQuorum(world, "zookeeper").findIndex(
            (host) => world.services[host]?.["zookeeper"]?.config.connection.address === address,
        );
        if (index < 0) return undefined;
        return index === 0 ? "leader" : "follower";
    };
    const change = (job: HostJob) =>
        requests.send<{ changes: string[] } | { error: HostError }>(
            `${job.config.host}: change ${job.config.service.kind}`,
            () => {
                runJob(world, job);
                return { changes: [] };
            },
            (fault) => ({ error: hostError(job.config.host, "change", fault) }),
            true,
        );
    const zookeeper: Partial<Clients["zookeeper"]> = {
        getMode: (address) =>
            requests.send(
                `${address}: ZooKeeper's mode`,
                () => readMode(address),
                () => undefined,
            ),
        countSyncedFollowers: () =>
            requests.send<number | undefined>(
                "ZooKeeper's followers",
                () => listQuorum(world, "zookeeper").length - 1,
                () => undefined,
            ),
    };
    const clients: Partial<Clients> = {
        ssh: {
            fetchHostKeys: () => Promise.resolve([]),
            runCommand(host, _connection, _command, { step, stdin }) {
                const fail = (fault: Fault): never => {
                    throw hostError(host, step, fault);
                };
                return requests.send(
                    `${host}: ${step}`,
                    () => (world.dead.includes(host) ? fail("time-out") : answerCommand(world, host, stdin)),
                    fail,
                );
            },
        },
        changer: { runJobs: (jobs) => Promise.all(jobs.map(change)) },
        zookeeper: zookeeper as Clients["zookeeper"],
        mesos: () => connectMesos(world, requests),
    };
    return clients as Clients;
}
