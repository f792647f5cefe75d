/** Proposes the declaration under which a running cluster can be taken over without losing a task. */
import { posix } from "node:path";
import { UserError } from "../../common/errors";
import {
    dataDirOf,
    logDirOf,
    explainUndeclarable,
    isOn,
    peerPortsOf,
    portOf,
    recoverySettings,
    registeredService,
    type Registration,
    type RunningServer,
    zkPathOf,
} from "./runningServer";

export interface SurveyedHost {
    readonly address: string;
    /** The host's own name. */
    readonly name: string;
    readonly cgroup: "v1" | "v2";
    readonly servers: readonly RunningServer[];
}

type Section = Record<string, unknown>;

export interface Proposal {
    /** Without `cluster` and `ssh`. */
    readonly site: Section;
    /** What the administrator must decide; one line each. */
    readonly notes: readonly string[];
}

interface Member {
    readonly host: SurveyedHost;
    readonly server: RunningServer;
}

/** Their values come from the registration or from the addresses of the hosts. */
const impliedFlags = ["attributes", "default_role", "hostname_lookup", "ip", "resources"];

const findServer = ({ servers }: SurveyedHost, kind: RunningServer["kind"]): RunningServer | undefined =>
    servers.find((server) => server.kind === kind);

const listMembers = (hosts: readonly SurveyedHost[], kind: RunningServer["kind"]): Member[] =>
    hosts.flatMap((host) => {
        const server = findServer(host, kind);
        return server === undefined ? [] : [{ host, server }];
    });

/** Leaves out a value that is the stack file's default. */
const unless = <T>(value: T, defaultValue: T): T | undefined => (value === defaultValue ? undefined : value);

const toNumber = (text: string | undefined): number | undefined => (text === undefined ? undefined : Number(text));

/** Short names if they are unique, else names made from the addresses. */
function nameHosts(hosts: readonly SurveyedHost[]): SurveyedHost[] {
    const toName = (text: string): string => text.toLowerCase().replace(/[^a-z0-9]+/g, "-");
    const named = hosts.map((host) => ({ ...host, name: toName(host.name.split(".")[0] ?? "") }));
    if (new Set(named.map(({ name }) => name)).size === hosts.length) return named;
    return hosts.map((host) => ({ ...host, name: toName(`host-${host.address}`) }));
}

/** Mesos does not start with another form. */
interface DomainFlag {
    readonly fault_domain?: Readonly<Record<"region" | "zone", { readonly name: string }>>;
}

function domainOf({ flags, registration }: RunningServer): Registration["domain"] {
    if (flags["domain"] === undefined) return registration?.domain ?? null;
    const { region, zone } = (JSON.parse(flags["domain"]) as DomainFlag).fault_domain ?? {};
    return region === undefined || zone === undefined ? null : { region: region.name, zone: zone.name };
}

/** Only clusterd runs the cgroup isolators on cgroup v2. */
function proposeDistribution({ host, server: { program, flags } }: Member): Section {
    const isClusterd = host.cgroup === "v2" && /cgroups\//.test(flags["isolation"] ?? "");
    const binDir = posix.dirname(program);
    return {
        kind: "installed",
        flavour: isClusterd ? "clusterd" : undefined,
        binDir: isClusterd ? binDir : unless(binDir, "/usr/sbin"),
        launcherDir: unless(flags["launcher_dir"] ?? posix.join(binDir, "../libexec/mesos"), "/usr/libexec/mesos"),
    };
}

function proposeHost(host: SurveyedHost, master: Member): Section {
    const { name, address } = host;
    const server = findServer(host, "mesosAgent") ?? findServer(host, "mesosMaster");
    if (server === undefined) return { kind: "bareMetal", address };
    const distribution = proposeDistribution({ host, server });
    const isCommon = JSON.stringify(distribution) === JSON.stringify(proposeDistribution(master));
    const domain = domainOf(server);
    return {
        kind: "bareMetal",
        address,
        hostname: unless(server.registration?.hostname ?? server.flags["hostname"], name),
        zone: domain?.zone,
        region: unless(domain?.region, domainOf(master.server)?.region),
        distribution: isCommon ? undefined : distribution,
    };
}

function proposeZooKeeper(members: readonly Member[], master: RunningServer): Section {
    const server = members[0]?.server;
    if (server === undefined) {
        const servers = /^zk:\/\/([^/]+)/.exec(master.flags["zk"] ?? "")?.[1]?.split(",");
        return { existing: { servers, authenticated: Boolean(master.loginDigest) } };
    }
    const { flags, classPath } = server;
    const { peerPort, electionPort } = peerPortsOf(flags);
    return {
        members: Object.fromEntries(members.map((member) => [member.host.name, Number(member.server.flags["myid"])])),
        dataDir: dataDirOf(server),
        dataLogDir: unless(logDirOf(flags), dataDirOf(server)),
        clientPort: unless(portOf(server), 2181),
        peerPort: unless(peerPort, 2888),
        electionPort: unless(electionPort, 3888),
        tickTimeMs: toNumber(flags["tickTime"]),
        initLimit: toNumber(flags["initLimit"]),
        syncLimit: toNumber(flags["syncLimit"]),
        tls: false,
        packages: [],
        classPath,
    };
}

/** Where a flag is not set, the agent runs with Mesos' default, which is not always the stack file's. */
function proposePool(server: RunningServer, registration: Registration, isClusterd: boolean): Section {
    const { flags } = server;
    const { attributes, resources } = registeredService(registration);
    const { role, ports, ...amounts } = resources;
    const { runtimeDir, launcher, cgroupsRoot } = recoverySettings(flags);
    return {
        resources: { ...amounts, ports: ports.map(([low, high]) => `${low}-${high}`) },
        attributes: Object.keys(attributes).length === 0 ? undefined : attributes,
        defaultRole: role,
        port: unless(portOf(server), 5051),
        workDir: dataDirOf(server),
        runtimeDir: unless(runtimeDir, "/run/mesos"),
        launcher: unless(launcher, "linux"),
        cgroupsRoot: unless(cgroupsRoot, "mesos"),
        containerizers: unless(flags["containerizers"], "mesos")?.split(","),
        isolation: (flags["isolation"] ?? "posix/cpu,posix/mem").split(","),
        imageProviders: flags["image_providers"]?.toLowerCase().split(","),
        cgroupsEnableCfs: unless(isOn(flags["cgroups_enable_cfs"]), true),
        enforceDiskQuota: unless(isOn(flags["enforce_container_disk_quota"]), true),
        systemdSupport: unless(isOn(flags["systemd_enable_support"] ?? "true"), !isClusterd),
        switchUser: unless(isOn(flags["switch_user"] ?? "true"), true),
    };
}

/** Agents with the same settings share a pool. */
function proposePools(agents: readonly Member[]): Section {
    const pools = new Map<string, Section & { hosts: string[] }>();
    for (const { host, server } of agents) {
        if (!server.registration) continue;
        const settings = proposePool(
            server,
            server.registration,
            proposeDistribution({ host, server })["flavour"] === "clusterd",
        );
        const key = JSON.stringify(settings);
        const pool = pools.get(key) ?? { hosts: [] as string[], ...settings };
        pool.hosts.push(host.name);
        pools.set(key, pool);
    }
    return Object.fromEntries([...pools.values()].map((pool, index) => [`pool${index + 1}`, pool]));
}

function describeGaps({ servers }: SurveyedHost): string[] {
    if (servers.length === 0) return ["neither ZooKeeper nor Mesos runs"];
    const gaps: string[] = [];
    for (const { kind, registration, otherFlags, loginDigest } of servers) {
        const title = { zookeeper: "ZooKeeper", mesosMaster: "the master", mesosAgent: "the agent" }[kind];
        const lost = otherFlags.filter((name) => !impliedFlags.includes(name));
        if (lost.length > 0) gaps.push(`these settings of ${title} were not copied: ${lost.join(", ")}`);
        if (loginDigest) gaps.push("set the secret zookeeper-digest to the password of the masters in ZooKeeper");
        const obstacle = registration ? explainUndeclarable(registration) : "it has never registered";
        if (kind === "mesosAgent" && obstacle !== undefined)
            gaps.push(`the agent cannot be taken over, because ${obstacle}`);
    }
    return gaps;
}

function collectNotes(hosts: readonly SurveyedHost[]): string[] {
    const names = new Map<string, string[]>();
    for (const host of hosts)
        for (const gap of describeGaps(host)) names.set(gap, [...(names.get(gap) ?? []), host.name]);
    return [...names].map(([gap, affected]) => `${affected.join(", ")}: ${gap}`);
}

/** @throws {UserError} when there is no master to take over */
export function proposeSite(surveyed: readonly SurveyedHost[]): Proposal {
    const hosts = nameHosts(surveyed);
    const masters = listMembers(hosts, "mesosMaster");
    const [master] = masters;
    const zkPath = zkPathOf(master?.server.flags["zk"]);
    if (master === undefined || zkPath === undefined)
        throw new UserError(
            "none of the hosts runs a Mesos master that uses ZooKeeper\n  fix: list the masters' addresses in --masters",
        );
    const agents = listMembers(hosts, "mesosAgent");
    const domain = domainOf(master.server);
    const site = {
        distribution: proposeDistribution(master),
        authentication: { agents: "offered", frameworks: "offered", http: "offered", executors: false },
        domain: domain ? { region: domain.region } : undefined,
        hosts: Object.fromEntries(hosts.map((host) => [host.name, proposeHost(host, master)])),
        zookeeper: proposeZooKeeper(listMembers(hosts, "zookeeper"), master.server),
        masters: {
            members: masters.map(({ host }) => host.name),
            workDir: dataDirOf(master.server),
            port: unless(portOf(master.server), 5050),
            zkPath: unless(zkPath, "/mesos"),
            zkUser: unless(master.server.loginUser ?? undefined, "mesos"),
            tls: false,
        },
        pools: proposePools(agents),
    };
    return { site, notes: collectNotes(hosts) };
}
