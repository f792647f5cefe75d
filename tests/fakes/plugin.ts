/**
 * The plugin with the real protocol, resources and rollout, over hosts that are files in a folder: for the engine tier,
 * where no host is. `FAKE_HOSTS` names the folder; a JSON file for each host is what is on it, `log` what was done, in order.
 */
import { appendFileSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { HttpMesosClient } from "../../clients/mesos/client";
import type { Connection } from "../../clients/ssh/connection";
import { HostUnreachableError } from "../../common/errors";
import { contentDigest } from "../../common/programMark";
import { checkHosts, type MachineIdentity } from "../../provider/functions/checkHosts";
import { checkLostWork } from "../../provider/functions/checkLostWork";
import { checkRemovals } from "../../provider/functions/checkRemovals";
import { checkSecrets } from "../../provider/functions/checkSecrets";
import { checkVolumes } from "../../provider/functions/checkVolumes";
import { closeAgents } from "../../provider/functions/closeAgents";
import { listRefreshed } from "../../provider/functions/listRefreshed";
import { settleRemovals } from "../../provider/functions/settleRemovals";
import type { HostJob } from "../../provider/host/change";
import type { FileState, HostRequest, Observation } from "../../provider/host/inspect";
import { backupAccessType } from "../../provider/resources/backupAccess";
import { certificateType } from "../../provider/resources/certificate";
import { certificateAuthorityType } from "../../provider/resources/certificateAuthority";
import { withClaims } from "../../provider/resources/claims";
import { cloudProjectType } from "../../provider/resources/cloudProject";
import { ANY_BALANCER } from "../../definitions/balancer/addresses";
import type { AskBalancers } from "../../clients/marathon/serving";
import { Connections, readPluginConfig } from "../../provider/resources/connections";
import { generatedSecretType } from "../../provider/resources/generatedSecret";
import { hostConfigType } from "../../provider/resources/hostConfig";
import { lookupType } from "../../provider/resources/lookup";
import { machineType } from "../../provider/resources/machine";
import { PresentServers } from "../../provider/resources/presentServers";
import { createServiceTypes } from "../../provider/resources/serviceTypes";
import { workDataType } from "../../provider/resources/workData";
import { zookeeperOwnerType } from "../../provider/resources/zookeeperOwner";
import { zookeeperRootType } from "../../provider/resources/zookeeperRoot";
import { type Clients, hostDependencies } from "../../provider/rollout/tiers";
import { ProviderServer } from "../../provider/server";
import "../../workloads/traits";
import { readHostRequest } from "./host";
import { createAgent, FakeMesos, type MesosAgent } from "./mesos/mesos";
import { connectOpenStack, createProject } from "./openstack";

/** In one step, as on a real host: tests kill the plugin at any moment. */
function replaceFile(path: string, text: string): void {
    const draft = `${path}.${process.pid}`;
    writeFileSync(draft, text);
    renameSync(draft, path);
}

interface FakeHost {
    files: Record<string, { content: string; mode: string; owner: string; group: string }>;
    directories: Record<string, Omit<FileState, "sha256">>;
    units: Record<string, { enabled: boolean; active: boolean }>;
    packages: string[];
    users: string[];
}

const folder = process.env["FAKE_HOSTS"] ?? "";
const fileOf = (host: string): string => join(folder, `${host}.json`);

function load(host: string): FakeHost {
    const empty: FakeHost = { files: {}, directories: {}, units: {}, packages: [], users: [] };
    return existsSync(fileOf(host)) ? (JSON.parse(readFileSync(fileOf(host), "utf8")) as FakeHost) : empty;
}

function note(line: string): void {
    appendFileSync(join(folder, "log"), `${line}\n`);
}

/** A host has more on it than one service asks for. */
function only<T>(all: Record<string, T>, keys: readonly string[]): Record<string, T> {
    return Object.fromEntries(Object.entries(all).filter(([key]) => keys.includes(key)));
}

function look(there: FakeHost, request: HostRequest): Observation {
    const files = Object.keys(request.files).map((path) => {
        const file = there.files[path];
        return [
            path,
            file === undefined
                ? null
                : { sha256: contentDigest(file.content), mode: file.mode, owner: file.owner, group: file.group },
        ] as const;
    });
    const contents = Object.entries(there.files).filter(
        ([path, { content }]) => request.files[path]?.sha256 !== contentDigest(content),
    );
    return {
        os: "debian",
        osVersion: "12",
        osLike: [],
        packageManager: "apt",
        architecture: "x86_64",
        osName: "a host of the tests",
        uid: 0,
        systemd: true,
        time: Date.now() / 1000,
        cgroup: "v1",
        freeMiB: Object.fromEntries(Object.keys(request.freeMiB).map((path) => [path, 1e6])),
        packages: Object.fromEntries(there.packages.map((name) => [name, "1.0"])),
        files: Object.fromEntries(files),
        contents: Object.fromEntries(
            contents.map(([path, { content }]) => [path, Buffer.from(content).toString("base64")]),
        ),
        directories: only(there.directories, Object.keys(request.directories)),
        users: Object.fromEntries(there.users.map((name) => [name, 900])),
        units: Object.fromEntries(
            Object.entries(only(there.units, Object.keys(request.units))).map(([name, unit]) => [
                name,
                { ...unit, state: unit.active ? "active (running)" : "inactive (dead)", stale: false },
            ]),
        ),
        artifacts: request.artifacts.map(({ sha256 }) => sha256),
        present: request.probe.filter((path) => dirname(path) in there.directories),
        tcpExecutors: true,
        ...(request.volume === undefined ? {} : { volume: { state: "mounted", detail: "" } }),
    };
}

/** By host. A drain lasts until the agent gets another id, or the run ends. */
const agents = new Map<string, MesosAgent>();

/** The masters' registry keeps that an agent is deactivated. */
const closedFile = (agentId: string): string => join(folder, `${agentId}.closed`);

const without = <T>(record: Readonly<Record<string, T>>, names: readonly string[] = []): Record<string, T> =>
    Object.fromEntries(Object.entries(record).filter(([name]) => !names.includes(name)));

function converge({ config, remove, forget, left }: HostJob): void {
    if (forget !== undefined && forget.length > 0) {
        agents.delete(config.host);
        rmSync(closedFile(`S-${config.host}`), { force: true });
    }
    if (remove === true) {
        const { files, units, ...kept } = load(config.host);
        const left = {
            files: without(files, Object.keys(config.files)),
            units: without(units, Object.keys(config.units)),
        };
        replaceFile(fileOf(config.host), JSON.stringify({ ...kept, ...left }));
        note(`remove ${config.rollout.tier} ${config.host}`);
        return;
    }
    const there = load(config.host);
    const host: FakeHost = {
        files: { ...without(there.files, left?.files), ...config.files },
        directories: { ...there.directories, ...config.directories },
        units: {
            ...without(there.units, left?.units),
            ...Object.fromEntries(
                Object.entries(config.units).map(([name, { enabled, active }]) => [name, { enabled, active }]),
            ),
        },
        packages: [...new Set([...there.packages, ...config.packages.map(({ name }) => name)])],
        users: [...new Set([...there.users, ...config.users.map(({ name }) => name)])],
    };
    replaceFile(fileOf(config.host), JSON.stringify(host));
    replaceFile(noteOf(config.connection.address), config.host);
    note(`converge ${config.rollout.tier} ${config.host}`);
}

/** All members that have their unit, m2 of each three leads. */
const up = (host: string, unit: string): boolean =>
    load(host).units[unit]?.active === true && !existsSync(`${fileOf(host)}.dead`);

/** By kind of service. The only campaign is the production `mc`. */
const UNITS: Readonly<Record<string, string>> = {
    loadBalancer: "haproxy.service",
    workQueue: "mesos-workqueue.service",
    workQueueCatalog: "workqueue-catalog.service",
    campaign: "mesos-campaign-production-mc.service",
};

/** Each line of the file `machines` has all addresses of one machine. Any other address is the only one of its machine. */
function identify({ address, sshAddress = address }: Connection): MachineIdentity {
    const machines = (readIfThere(join(folder, "machines")) ?? "").split("\n").map((line) => line.split(" "));
    const all = machines.find((addresses) => addresses.includes(sshAddress)) ?? [address];
    const isSetUp = all.some((one) => hostAt(one) !== "");
    return { id: all.join(), isSetUp, addresses: { all, lacksOwn: !all.includes(address) } };
}

const clients: Clients = {
    ssh: {
        fetchHostKeys: () => Promise.resolve([]),
        runCommand(host, connection, command, { step, stdin }) {
            if (existsSync(`${fileOf(host)}.dead`)) {
                return Promise.reject(new HostUnreachableError(host, step, "cannot reach it"));
            }
            if (step.startsWith("data in "))
                return Promise.resolve(JSON.stringify({ exists: true, hasFiles: true, files: 3, bytes: 2 ** 21 }));
            if (step === "identify") return Promise.resolve(JSON.stringify(identify(connection)));
            if (step === "former service") return Promise.resolve('"running"');
            if (!command.startsWith("python3")) {
                return Promise.resolve("failed\nthe last line of its log");
            }
            const request = readHostRequest(stdin);
            if (request === undefined) throw new Error(`fake hosts lack the step "${step}"`);
            return Promise.resolve(JSON.stringify(look(load(host), request)));
        },
    },
    changer: {
        runJobs(jobs) {
            jobs.forEach(converge);
            // Holds the run at this point, for a test that kills it.
            if (jobs.some(({ config }) => existsSync(`${fileOf(config.host)}.hangs`)))
                return new Promise(() => undefined);
            return Promise.resolve(jobs.map(() => ({ changes: ["converged"] })));
        },
    },
    zookeeper: {
        getMode: (address) =>
            Promise.resolve(
                up(hostAt(address), "zookeeper.service") ? (isLeader(address) ? "leader" : "follower") : undefined,
            ),
        countSyncedFollowers: () => Promise.resolve(2),
        nodeExists: () => Promise.resolve(true),
        removeSubtree: (_, path) => Promise.resolve(note(`remove ${path}`)),
        shareOwnership: ({ path }) => Promise.resolve(note(`share ${path}`)).then(() => 1),
        takeOwnership: ({ path }) => Promise.resolve(note(`claim ${path}`)).then(() => 1),
        isSoleOwner: () => Promise.resolve(true),
    },
    // Each host sees only its own agent: the benchmarks have thousands.
    mesos: ({ host }) => connectMasters(() => [host]),
    access: {
        isHealthy: ({ kind }, address) => {
            const unit = UNITS[kind] ?? "pulumi-mesos-names.service";
            return Promise.resolve(up(hostAt(address), unit));
        },
    },
    serviceMover: { moveServices: () => Promise.resolve() },
    schedulers: {
        getHealth: ({ kind, url }) => {
            const host = hostAt(new URL(url).hostname);
            return Promise.resolve(
                up(host, UNITS[kind] ?? `${kind}.service`) ? { leader: "10.213.0.12:8080" } : undefined,
            );
        },
    },
};

const isLeader = (address: string): boolean => /2(\.invalid)?$/.test(address);

/** Where it is noted which host was changed by an address. */
const noteOf = (address: string): string => join(folder, `at-${address}`);

function hostAt(address: string): string {
    return readIfThere(noteOf(address)) ?? "";
}

/** As many days ahead as the file `days` says: certificates end in years. */
function clock(): number {
    return Date.now() + Number(readIfThere(join(folder, "days")) ?? 0) * 86_400_000;
}

let registrations = 0;
/** The masters still know an agent after its removal. */
const installed = new Set<string>();

const readIfThere = (file: string): string | undefined => (existsSync(file) ? readFileSync(file, "utf8") : undefined);

/** The name under which a host's agent registers. */
const readHostname = (host: string): string =>
    /^MESOS_HOSTNAME=(.+)$/m.exec(load(host).files["/etc/mesos/agent.env"]?.content ?? "")?.[1] ?? host;

/** Once installed, it registers again whenever somebody looks, unless it has a file `.ill`. The file `.resources` has its reservations and volumes. */
function reportAgent(host: string): MesosAgent | undefined {
    if (existsSync(`${fileOf(host)}.ill`)) return undefined;
    if ("mesos-agent.service" in load(host).units) installed.add(host);
    if (!installed.has(host)) return undefined;
    const agent = agents.get(host) ?? createAgent(`S-${host}`, { isDeactivated: existsSync(closedFile(`S-${host}`)) });
    agents.set(host, agent);
    agent.registeredAt = ++registrations;
    agent.resources = JSON.parse(readIfThere(`${fileOf(host)}.resources`) ?? "[]") as MesosAgent["resources"];
    return agent;
}

/** The file `frameworks` lists them as `PRINCIPAL[:NAME:TASKS]`; by default idle, and named like the principal. */
function reportFrameworks(mesos: FakeMesos): void {
    [mesos.frameworks, mesos.tasks] = [[], []];
    for (const entry of readIfThere(join(folder, "frameworks"))?.split(" ") ?? []) {
        const [principal = "", name = principal, tasks = "0"] = entry.split(":");
        const id = `F-${principal}`;
        mesos.frameworks.push({ id, name, principal });
        for (let task = 0; task < Number(tasks); task++)
            mesos.tasks.push({ id: `${name}.${task}`, frameworkId: id, agentId: "S-elsewhere" });
    }
}

function connectMasters(listHosts: () => readonly string[]): HttpMesosClient {
    const mesos = new FakeMesos();
    mesos.intercept = (type) => {
        if (type.includes("AGENT"))
            for (const host of listHosts()) mesos.agents[readHostname(host)] = reportAgent(host);
        else reportFrameworks(mesos);
    };
    mesos.onChange = (verb, id) => {
        if (verb === "deactivate") writeFileSync(closedFile(id), "");
        if (verb === "reactivate") rmSync(closedFile(id), { force: true });
        else note(`${verb} ${id}`);
    };
    const client = mesos.connect();
    const health = { recovered: true, activeAgents: 0 };
    client.getHealth = ({ name, address }) =>
        Promise.resolve(up(name, "mesos-master.service") ? { ...health, elected: isLeader(address) } : undefined);
    return client;
}

const listAgentHosts = (): string[] =>
    readdirSync(folder)
        .flatMap((name) => /^(.+)\.json$/.exec(name)?.[1] ?? [])
        .filter((host) => up(host, "mesos-agent.service"));

const openstack = () => connectOpenStack(createProject({ identity: { id: "0123", name: "tests" } }));

/** The load balancers of fake hosts serve whatever Marathon runs. */
const askFakeBalancers: AskBalancers = ({ urls }, app = "") => {
    const apps = [{ app, changedAt: "9999", obstacles: [] }];
    return Promise.resolve(urls.map((url) => ({ url, kind: "serving", facts: ANY_BALANCER, apps })));
};

const dependencies = hostDependencies(clients, { ordered: 10_000, unordered: 250 });
const connections = new Connections(
    {
        http: { answerMs: 30_000, failoverMs: 3000, retryMs: 300 },
        pollMs: 200,
        restMs: 20,
    },
    askFakeBalancers,
);
const presentServers = new PresentServers();
const readStatus = () => Promise.resolve({ tasks: { running: 2 }, running: [{}, {}] });
const server = new ProviderServer({
    version: "0.0.0",
    types: {
        HostConfig: hostConfigType(dependencies, readStatus),
        BackupAccess: backupAccessType(() => Promise.resolve({ isCurrent: true, hostKeys: ["ssh-ed25519 AAAA"] })),
        Certificate: certificateType(() => Promise.resolve("192.0.2.1"), clock),
        CertificateAuthority: certificateAuthorityType(clock),
        GeneratedSecret: generatedSecretType(clients.ssh),
        Lookup: lookupType(openstack),
        CloudProject: cloudProjectType(openstack),
        Machine: machineType({ ssh: clients.ssh, openstack }),
        WorkData: workDataType({ ssh: clients.ssh, connectMarathon: (one) => connections.connectMarathon(one) }),
        ZooKeeperOwner: zookeeperOwnerType(clients.zookeeper),
        ZooKeeperRoot: zookeeperRootType({
            claimRoot: () => Promise.resolve({ kind: "owned", sharedFor: [] }),
            isRootOwned: () => Promise.resolve(true),
            releaseRoot: () => Promise.resolve(),
        }),
        ...withClaims(createServiceTypes(connections, presentServers)),
    },
    functions: {
        checkCloud: () => Promise.resolve({ unreached: "it is a fake", problems: [], servers: [] }),
        checkHosts: checkHosts(clients.ssh),
        checkImages: () => Promise.resolve({}),
        checkLostWork: checkLostWork(readStatus),
        // Fake hosts can install every package.
        checkPackages: () => Promise.resolve({}),
        checkRemovals: checkRemovals(clients.ssh),
        checkSecrets: checkSecrets(clients.ssh),
        checkVolumes: checkVolumes({ ssh: clients.ssh, listAgents: () => connectMasters(listAgentHosts).listAgents() }),
        clearLeftovers: () => Promise.resolve({ removed: [] }),
        closeAgents: closeAgents(dependencies),
        listRefreshed,
        noteServer: presentServers.noteServer,
        settleRemovals: settleRemovals(clients.ssh),
    },
    onConfigure: (config) => connections.configure(readPluginConfig(config)),
    onCancel: () => dependencies.stop(),
});
void server.listen().then((port) => process.stdout.write(`${port}\n`));

// As the real plugin does: a test that kills its engine leaves nothing behind.
const parent = process.ppid;
setInterval(() => process.ppid !== parent && process.exit(1), 1000).unref();
