/** The state of single services, from their endpoints. Every request has a time limit, because a dead host does not answer at all. */
import { type DiscoveryReport, readDiscoveryReport } from "../../../clients/discoveryReport";
import type { RegisteredAgent } from "../../../clients/mesos/agentList";
import { askForLeader, isOutsideQuorum } from "../../../clients/mesos/masterHealth";
import { type MesosResponse, requestMesos } from "../../../clients/mesos/request";
import { requestText } from "../../../clients/http/request";
import { probeClient } from "../../../clients/probe";
import { schedulerClient } from "../../../clients/schedulerHealth";
import { testReach } from "../../../clients/ssh/reach";
import { zookeeperClient } from "../../../clients/zookeeper/client";
import { groupBy } from "../../../common/groupBy";
import type { HostSpec } from "../../../site/plan/types";
import { serviceKinds, servicePort, toProbed } from "../../../site/serviceKinds";
import { hasPlaceholder } from "../../../site/unknownValues";
import { formatDuration } from "../../../common/wording";
import type { SiteAccess, SiteServers } from "../servers";
import { SAMPLE_SIZE, sweepHosts } from "../sweep";
import type { Load, ServiceStatus } from "./model";
import { readRecovery, type Recovery } from "./recovery";

const LOGIN_SILENCE_MS = 3000;

const timeoutMs = 3000;

/** What the leading master knows of the agents. */
export interface Registrations {
    /** By their host names. */
    readonly agents: ReadonlyMap<string, readonly RegisteredAgent[]>;
    /** @default - it waits for no agent */
    readonly recovery?: Recovery | undefined;
}

async function readRegistrations({ snapshot, masters }: SiteServers): Promise<Registrations | undefined> {
    const list = await snapshot.readAgents().catch(() => undefined);
    return (
        list && {
            agents: groupBy(list.agents, ({ hostname }) => hostname),
            recovery: await readRecovery(list, masters),
        }
    );
}

const loadOf = ({ load: { used, total } }: RegisteredAgent): Load => ({
    cpus: { used: used.cpus, total: total.cpus },
    memMiB: { used: used.memMiB, total: total.memMiB },
});

/** @param leader undefined when no leading master answered */
export function agentStatus({ host, service }: HostSpec, leader: Registrations | undefined): ServiceStatus {
    if (service.kind !== "mesosAgent") throw new Error(`${host} is not an agent`);
    const { pool, hostname, port } = service;
    const agent = { what: serviceKinds().mesosAgent.title, pool };
    if (leader === undefined) return { ...agent, state: "unknown", trouble: "no leading master answers" };
    const matches = (leader.agents.get(hostname) ?? []).filter((one) => one.port === port);
    const registered = matches.find(({ isActive }) => isActive) ?? matches[0];
    if (registered === undefined)
        return leader.recovery?.hostnames.has(hostname)
            ? { ...agent, state: "down", isAwaited: true, trouble: leader.recovery.text }
            : { ...agent, state: "down", trouble: "not registered" };
    const details = { ...agent, version: registered.version, load: loadOf(registered) };
    if (registered.trouble !== undefined && registered.trouble !== "disconnected")
        return {
            ...details,
            state: "drained",
            trouble: service.drained === true ? undefined : "drained, but not declared as drained",
        };
    return registered.isActive
        ? { ...details, state: "active" }
        : { ...details, state: "inactive", trouble: "disconnected from the master" };
}

const describeUncreated = (what: string): ServiceStatus => ({
    what,
    state: "down",
    trouble: "its machine has not been created",
});

/** The status of a service that has not answered: it is down only if the way to it is clear. */
async function explainSilence({ service, connection }: HostSpec, trouble: string): Promise<ServiceStatus> {
    const what = serviceKinds()[service.kind].title;
    const reach = await testReach(connection, servicePort(service) ?? 0);
    if (reach.kind === "blocked") return { what, state: "unknown", trouble: reach.reason, reach: "blocked" };
    return reach.kind === "silent"
        ? { what, state: "down", trouble, reach: "silent" }
        : { what, state: "down", trouble };
}

/** For when the rest of the site does not answer either: the fault may just as well be in the network. */
export const doubtSilence = (status: ServiceStatus): ServiceStatus =>
    status.reach === "silent" ? { ...status, state: "unknown", trouble: "no answer from its host" } : status;

interface MasterReading {
    readonly status: ServiceStatus;
    /** From `/metrics/snapshot` of the leader. */
    readonly metrics?: Readonly<Record<string, number>>;
    readonly knowsNoLeader?: boolean;
}

const masterStatus = (reading: MasterReading, hasLeader: boolean): ServiceStatus =>
    isOutsideQuorum(reading, hasLeader)
        ? { ...reading.status, state: "down", trouble: "it has not found the leader; check that it reaches ZooKeeper" }
        : reading.status;

async function readMaster(spec: HostSpec, { plan, operator, previousOperator }: SiteAccess): Promise<MasterReading> {
    const { host, service, connection } = spec;
    if (service.kind !== "mesosMaster") throw new Error(`${host} is not a master`);
    const ask = async (path: string, credential = operator): Promise<MesosResponse> => {
        const response = await requestMesos(
            { address: connection.address, port: service.port },
            { path, credential, mayTakeLong: path !== "/version" },
            { route: connection, tls: plan.masters.tls, answerMs: timeoutMs },
        );
        const mayBeBehind = response.status === 401 && previousOperator !== undefined && credential === operator;
        return mayBeBehind ? ask(path, previousOperator) : response;
    };
    const what = serviceKinds().mesosMaster.title;
    if (hasPlaceholder(connection.address)) return { status: describeUncreated(what) };
    try {
        const [snapshot, about] = await Promise.all([ask("/metrics/snapshot"), ask("/version")]);
        const version = about.status === 200 ? (JSON.parse(about.body) as { version: string }).version : undefined;
        if (snapshot.status !== 200) {
            const fault = operator === undefined ? "could not be read from the stack" : "is refused";
            const reason = snapshot.status === 401 ? `: the operator's credential ${fault}` : "";
            return { status: { what, version, state: "unknown", trouble: `HTTP ${snapshot.status}${reason}` } };
        }
        const metrics = JSON.parse(snapshot.body) as Record<string, number>;
        if (metrics["master/elected"] !== 1)
            return {
                status: { what, version, state: "follower" },
                knowsNoLeader: (await askForLeader(ask)) === undefined,
            };
        return { status: { what, version, state: "leader" }, metrics };
    } catch (error) {
        return { status: await explainSilence(spec, (error as Error).message) };
    }
}

const describeAge = ({ ageSec }: DiscoveryReport): string =>
    ageSec === undefined
        ? "it gets no apps from Marathon"
        : `its list of Marathon's apps is ${formatDuration(ageSec)} old`;

/** It may be healthy while nobody can log in, because its issuer is down. */
async function readLoginProxy(spec: HostSpec, port: number, explain: typeof explainSilence): Promise<ServiceStatus> {
    const { connection } = spec;
    const request = { headers: {}, route: connection };
    const answer = await requestText(`http://${connection.address}:${port}/health`, request, LOGIN_SILENCE_MS).catch(
        () => undefined,
    );
    if (answer === undefined) return explain(spec, "does not answer");
    const text = answer.text.trim();
    const state = answer.response.statusCode === 200 ? "serving" : "down";
    return { what: serviceKinds().login.title, state, trouble: text === "ok" ? undefined : text };
}

/** The state of a service that reports it itself: any but masters and agents. */
async function readService(spec: HostSpec, explain: typeof explainSilence): Promise<ServiceStatus> {
    const { host, service, connection } = spec;
    const { address } = connection;
    const what = serviceKinds()[service.kind].title;
    if (hasPlaceholder(address)) return describeUncreated(what);
    if (service.kind === "zookeeper") {
        const mode = await zookeeperClient.getMode(address, service.clientPort, connection);
        if (mode === undefined) return explain(spec, "does not serve");
        return { what, state: mode === "leader" || mode === "standalone" ? "leader" : "follower" };
    }
    if ("frameworkName" in service) {
        const { kind, port, tls } = service;
        const url = `${tls ? "https" : "http"}://${address}:${port}`;
        const health = await schedulerClient.getHealth({ kind, url, ca: tls?.ca, route: connection });
        if (health === undefined) return explain(spec, "does not answer");
        // A server that requires a password does not report its leader.
        if (health.leader === undefined) return { what, state: "serving" };
        const isLeader = [`${address}:${port}`, `${host}:${port}`].includes(health.leader);
        return { what, state: isLeader ? "leader" : "follower" };
    }
    if (
        service.kind === "mesosMaster" ||
        service.kind === "mesosAgent" ||
        service.kind === "backup" ||
        service.kind === "dataBackup" ||
        service.kind === "firewall"
    )
        throw new Error(`the ${what} on ${host} does not report its state`);
    if (service.kind === "login") return readLoginProxy(spec, service.port, explain);
    const [isHealthy, report] = await Promise.all([
        probeClient.isHealthy(toProbed(service), address, connection),
        readDiscoveryReport(toProbed(service), address, connection),
    ]);
    const trouble = report?.isOutdated ? describeAge(report) : undefined;
    if (isHealthy) return { what, state: "serving", report, trouble };
    return report === undefined
        ? explain(spec, "does not answer")
        : { what, state: "down", trouble: trouble ?? "it is stopping" };
}

/** Like {@link readService}, for all services of one kind. Every host may have one. */
async function readKind(specs: readonly [HostSpec, ...HostSpec[]]): Promise<[HostSpec, ServiceStatus][]> {
    const what = serviceKinds()[specs[0].service.kind].title;
    let failures = 0;
    // Behind a bastion, each explanation takes two logins.
    const explain: typeof explainSilence = async (spec, trouble) =>
        ++failures <= SAMPLE_SIZE ? explainSilence(spec, trouble) : { what, state: "down", trouble };
    const found = await sweepHosts(
        `${what}s`,
        specs,
        (spec) => readService(spec, explain),
        ({ reach }) => reach === undefined,
    );
    const trouble = `not checked, because none of the ${found.size} sampled hosts could be reached`;
    return specs.map((spec) => [spec, found.get(spec) ?? { what, state: "unknown", trouble, reach: "blocked" }]);
}

export interface ReportedService {
    readonly spec: HostSpec;
    readonly service: ServiceStatus;
}

/** Asks all kinds of services side by side. `metrics` are those of the leading master, if it is among them. */
export async function readServices(
    servers: SiteServers,
    specs: readonly HostSpec[],
): Promise<{ readonly services: ReportedService[] } & Pick<MasterReading, "metrics">> {
    const kinds = new Map(groupBy(specs, ({ service }) => service.kind));
    const masterSpecs = kinds.get("mesosMaster") ?? [];
    const needsLeader = [kinds.delete("mesosMaster"), kinds.delete("mesosAgent")].includes(true);
    const [masters, leader, ...others] = await Promise.all([
        Promise.all(masterSpecs.map(async (spec) => ({ spec, ...(await readMaster(spec, servers.access)) }))),
        needsLeader ? readRegistrations(servers) : undefined,
        ...Array.from(kinds.values(), readKind),
    ]);
    const found = new Map(others.flat());
    for (const master of masters) found.set(master.spec, masterStatus(master, leader !== undefined));
    return {
        services: specs.map((spec) => ({ spec, service: found.get(spec) ?? agentStatus(spec, leader) })),
        metrics: leader && masters.find(({ metrics }) => metrics !== undefined)?.metrics,
    };
}
