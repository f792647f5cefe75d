/** The state of single services, from their endpoints. Every request has a time limit, because a dead host does not answer at all. */
import type { Credential } from "../../../clients/credential";
import { type DiscoveryReport, readDiscoveryReport } from "../../../clients/discoveryReport";
import { readAgentList, type RegisteredAgent } from "../../../clients/mesos/agentList";
import { askForLeader, isOutsideQuorum } from "../../../clients/mesos/masterHealth";
import { type MesosResponse, requestMesos } from "../../../clients/mesos/request";
import { requestText } from "../../../clients/http/request";
import { probeClient } from "../../../clients/probe";
import { schedulerClient } from "../../../clients/schedulerHealth";
import { testReach } from "../../../clients/ssh/reach";
import type { MesosTls } from "../../../clients/tls";
import { zookeeperClient } from "../../../clients/zookeeper/client";
import { groupBy } from "../../../common/groupBy";
import type { HostSpec } from "../../../site/plan/types";
import { serviceKinds, servicePort, toProbed } from "../../../site/serviceKinds";
import { hasPlaceholder } from "../../../site/unknownValues";
import { formatDuration } from "../../../common/wording";
import { SAMPLE_SIZE, sweepHosts } from "../sweep";
import type { Load, ServiceStatus } from "./model";
import { readRecovery, type Recovery } from "./recovery";

const LOGIN_SILENCE_MS = 3000;

const timeoutMs = 3000;

export interface LeadingMaster {
    readonly agents: readonly RegisteredAgent[];
    /** @default - it waits for no agent */
    readonly recovery?: Recovery;
    /** From `/metrics/snapshot`. */
    readonly metrics: Readonly<Record<string, number>>;
}

const loadOf = ({ load: { used, total } }: RegisteredAgent): Load => ({
    cpus: { used: used.cpus, total: total.cpus },
    memMiB: { used: used.memMiB, total: total.memMiB },
});

const agentsByName = new WeakMap<LeadingMaster, ReadonlyMap<string, readonly RegisteredAgent[]>>();

function findRegistered(leader: LeadingMaster, hostname: string): readonly RegisteredAgent[] {
    const byName = agentsByName.get(leader) ?? groupBy(leader.agents, (agent) => agent.hostname);
    agentsByName.set(leader, byName);
    return byName.get(hostname) ?? [];
}

/** @param leader undefined when no leading master answered */
export function agentStatus({ host, service }: HostSpec, leader: LeadingMaster | undefined): ServiceStatus {
    if (service.kind !== "mesosAgent") throw new Error(`${host} is not an agent`);
    const { pool, hostname, port } = service;
    const agent = { what: serviceKinds().mesosAgent.title, pool };
    if (leader === undefined) return { ...agent, state: "unknown", trouble: "no leading master answers" };
    const matches = findRegistered(leader, hostname).filter((one) => one.port === port);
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
    readonly leader?: LeadingMaster;
    readonly knowsNoLeader?: boolean;
}

export const masterStatus = (reading: MasterReading, leader: LeadingMaster | undefined): ServiceStatus =>
    isOutsideQuorum(reading, leader !== undefined)
        ? { ...reading.status, state: "down", trouble: "it has not found the leader; check that it reaches ZooKeeper" }
        : reading.status;

export async function readMaster(
    spec: HostSpec,
    operator: Credential | undefined,
    tls: MesosTls | undefined,
): Promise<MasterReading> {
    const { host, service, connection } = spec;
    if (service.kind !== "mesosMaster") throw new Error(`${host} is not a master`);
    const ask = (path: string): Promise<MesosResponse> =>
        requestMesos(
            { address: connection.address, port: service.port },
            { path, credential: operator, mayTakeLong: path !== "/version" },
            { route: connection, tls, answerMs: timeoutMs },
        );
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
        const readPath = async (path: string): Promise<unknown> => {
            const { status, body } = await ask(path);
            if (status !== 200) throw new Error(`HTTP ${status} for ${path}`);
            return JSON.parse(body);
        };
        // A new leader answers 503 while it reads its registry.
        const list = await readAgentList({ readPath }).catch(() => undefined);
        if (list === undefined) return { status: { what, version, state: "leader" } };
        const { agents } = list;
        const recovery = await readRecovery(list, { readPath });
        return { status: { what, version, state: "leader" }, leader: { agents, metrics, recovery } };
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
export async function readService(spec: HostSpec, explain = explainSilence): Promise<ServiceStatus> {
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
export async function readServices(specs: readonly [HostSpec, ...HostSpec[]]): Promise<[HostSpec, ServiceStatus][]> {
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
    const trouble = `not asked, because a sample of ${found.size} could not be reached`;
    return specs.map((spec) => [spec, found.get(spec) ?? { what, state: "unknown", trouble, reach: "blocked" }]);
}
