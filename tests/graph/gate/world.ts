/** A cloud, its hosts and their servers as plain data, and the plugin's clients for them. */
import type { MasterAddress, MesosClient } from "../../../clients/mesos/client";
import { CloudUnreachable } from "../../../clients/openstack/api";
import type { OpenStack } from "../../../clients/openstack/client";
import { HostError, HostUnreachableError, UnreachableError, UserError } from "../../../common/errors";
import type { HostJob } from "../../../provider/host/change";
import type { HostConfigInputs } from "../../../provider/host/config";
import type { HostRequest, Observation } from "../../../provider/host/inspect";
import type { Clients } from "../../../provider/rollout/tiers";
import { agentService, hostConfig, observation, readHostRequest } from "../../fakes/host";
import { createAgent, FakeMesos, type MesosAgent } from "../../fakes/mesos/mesos";
import { connectOpenStack, createProject, listLiveServers, type Project, removeServer } from "../../fakes/openstack";
import { marathonVolumeId, resourcesWithVolume } from "../../fakes/volumes";
import { type Fault, isSilent, type Requests } from "./requests";

const START_MS = 250;

interface Installed {
    readonly config: HostConfigInputs;
    readonly readyAt: number;
}

export interface World extends Project {
    /** Hosts that Nova's list leaves out. */
    unlisted?: string[];
    /** By host and kind. */
    services: Record<string, Record<string, Installed | undefined>>;
    /** What the masters know, by host. */
    agents: Record<string, MesosAgent | undefined>;
    /** Hosts with a persistent volume. */
    volumes: string[];
    /** Hosts that do not answer. */
    dead: string[];
    /** Hosts whose agent ended without a drain. */
    undrained: string[];
    lastId: number;
}

export const createWorld = (): World => ({
    ...createProject({ keyPairs: ["admin"], zones: ["az1", "az2"], ramQuotaMiB: 65_536 }),
    images: [{ id: "22222222-2222-4333-8444-555555555555", name: "debian" }],
    flavors: [
        { id: "1", name: "small", vcpus: 1, ram: 1024 },
        { id: "2", name: "large", vcpus: 1, ram: 2048 },
    ],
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
        .filter(
            (host) =>
                kind !== "mesosAgent" || (world.agents[host] !== undefined && world.agents[host].drain !== "DRAINED"),
        )
        .sort();

/** None without a majority. The first one leads: of the masters, the one that has been a candidate for longest. */
function listQuorum(world: World, kind: "zookeeper" | "mesosMaster"): string[] {
    const readyAt = (host: string): number => world.services[host]?.[kind]?.readyAt ?? 0;
    const serving = listServing(world, kind).sort((a, b) => (kind === "mesosMaster" ? readyAt(a) - readyAt(b) : 0));
    const service = world.services[serving[0] ?? ""]?.[kind]?.config.service;
    return service?.kind === kind && serving.length > service.members.length / 2 ? serving : [];
}

function endAgent(world: World, host: string): void {
    if (listServing(world, "mesosAgent").includes(host)) world.undrained.push(host);
    world.volumes = world.volumes.filter((name) => name !== host);
}

export function deleteServer(world: World, id: string): void {
    const host = world.servers.find((server) => server.id === id)?.name;
    if (host === undefined) return;
    endAgent(world, host);
    removeServer(world, id);
    world.services[host] = {};
    world.dead = world.dead.filter((name) => name !== host);
}

export function failCloud(fault: Fault): never {
    throw fault === "403" ? new UserError(fault) : new CloudUnreachable(fault);
}

export function connectCloud(world: World, requests: Requests): OpenStack {
    const cloud = connectOpenStack(world, {
        listServers: (part = "") =>
            Promise.resolve(
                listLiveServers(world).filter(
                    ({ name }) => name.includes(part) && world.unlisted?.includes(name) !== true,
                ),
            ),
        deleteServer: (id) => Promise.resolve(deleteServer(world, id)),
    });
    return requests.wrap("cloud", cloud, failCloud);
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

function answerCommand(world: World, host: string, command: string, stdin: string): string {
    const services = world.services[host] ?? {};
    for (const [kind, installed] of Object.entries(services))
        if (installed && command === `systemctl try-restart ${Object.keys(installed.config.units).join(" ")}`)
            services[kind] = { ...installed, readyAt: Date.now() + START_MS };
    const request = readHostRequest(stdin);
    if (request !== undefined) return JSON.stringify(inspect(world, host, request));
    return stdin.includes("/volumes/") && world.volumes.includes(host) ? `services/${marathonVolumeId("/db")}\n` : "";
}

function runJob(world: World, { config, remove, forget = [] }: HostJob): void {
    const { host, service } = config;
    const services = (world.services[host] ??= {});
    if (service.kind === "mesosAgent" && (forget.length > 0 || services[service.kind] === undefined)) {
        endAgent(world, host);
        if (remove !== true) world.agents[host] = createAgent(`S${++world.lastId}`);
    }
    services[service.kind] = remove === true ? undefined : { config, readyAt: Date.now() + START_MS };
}

/** Lets the masters see what has happened on the hosts. */
function reportAgents(world: World): void {
    for (const [host, agent] of Object.entries(world.agents)) {
        if (agent === undefined) continue;
        const readyAt = world.services[host]?.["mesosAgent"]?.readyAt;
        agent.isConnected = !world.dead.includes(host) && (readyAt ?? Infinity) <= Date.now();
        agent.registeredAt = readyAt ?? 0;
        agent.resources = world.volumes.includes(host) ? resourcesWithVolume("/db") : [];
    }
}

function failServer(fault: Fault): never {
    throw isSilent(fault) ? new UnreachableError(fault) : new UserError(fault);
}

const hostError = (host: string, step: string, fault: Fault): HostError =>
    isSilent(fault) ? new HostUnreachableError(host, step, fault) : new HostError(host, step, fault);

/** @param known the masters that the client asks. @default - all */
export function connectMesos(world: World, requests: Requests, known?: readonly MasterAddress[]): MesosClient {
    const findLeader = (): string | undefined =>
        listQuorum(world, "zookeeper").length > 0 ? listQuorum(world, "mesosMaster")[0] : undefined;
    const mesos = new FakeMesos(world.agents);
    mesos.intercept = () => {
        reportAgents(world);
        const leader = findLeader();
        return leader === undefined || known?.every(({ name }) => name !== leader) ? { status: 0 } : undefined;
    };
    const readHealth = (name: string) => {
        if (!listServing(world, "mesosMaster").includes(name)) return undefined;
        reportAgents(world);
        return { elected: findLeader() === name, recovered: true, activeAgents: mesos.countActiveAgents() };
    };
    const getHealth = ({ name }: MasterAddress) =>
        requests.send(
            `${name}: master's health`,
            () => readHealth(name),
            () => undefined,
        );
    return requests.wrap("masters", mesos.connect(), failServer, { getHealth });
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
            runCommand(host, _connection, command, { step, stdin }) {
                const fail = (fault: Fault): never => {
                    throw hostError(host, step, fault);
                };
                return requests.send(
                    `${host}: ${step}`,
                    () => (world.dead.includes(host) ? fail("time-out") : answerCommand(world, host, command, stdin)),
                    fail,
                );
            },
        },
        changer: { runJobs: (jobs) => Promise.all(jobs.map(change)) },
        zookeeper: zookeeper as Clients["zookeeper"],
        access: { isHealthy: () => Promise.resolve(true) },
        schedulers: { getHealth: ({ url }) => Promise.resolve({ leader: new URL(url).host }) },
        mesos: ({ service }) => connectMesos(world, requests, "masters" in service ? service.masters : undefined),
    };
    return clients as Clients;
}
