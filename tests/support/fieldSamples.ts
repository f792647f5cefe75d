/** A change for each field of hosts, pools, masters and ZooKeeper. */
import { join } from "node:path";
import { changed, type Tree } from "../unit/site/sites";

/** Paths are as for `changed`. They begin in the sample's section or, with a slash, at the top of the site. */
export interface Sample {
    readonly field: string;
    readonly value: unknown;
    /** Settings of the deployed site. */
    readonly given?: Tree;
    /** What must change with the field. */
    readonly also?: Tree;
    /** The code with which the preview refuses the change. */
    readonly refusal?: string;
}

const sample = (field: string, value: unknown, more: Partial<Sample> = {}): Sample => ({ field, value, ...more });

const each = (values: Tree, more: Partial<Sample> = {}, prefix = ""): Sample[] =>
    Object.entries(values).map(([field, value]) => sample(`${prefix}${field}`, value, more));

/** Adds an object, or a list with one; changes each of the given fields in it; and removes it. */
const within = (field: string, start: object, values: Tree, given: Tree = {}): Sample[] => [
    sample(field, start, { given }),
    ...each(values, { given: { ...given, [field]: start } }, Array.isArray(start) ? `${field} 0 ` : `${field} `),
    sample(field, undefined, { given: { ...given, [field]: start } }),
];

/** The site before and after the change. */
export function applySample(site: Tree, section: string, { field, value, given = {}, also }: Sample): [Tree, Tree] {
    const copy = <T>(item: T): T => (item === undefined ? item : (JSON.parse(JSON.stringify(item)) as T));
    const apply = (changes: Tree, base: Tree): Tree => {
        const entries = Object.entries(changes).map(
            ([path, item]) => [path.startsWith("/") ? path.slice(1) : `${section} ${path}`, copy(item)] as const,
        );
        return changed(Object.fromEntries(entries), copy(base));
    };
    const before = apply(given, site);
    return [before, apply({ [field]: value, ...also }, before)];
}

export function describeSample({ field, value, given, also }: Sample): string {
    const change = value === undefined ? `no ${field}` : `${field}: ${JSON.stringify(value)}`;
    return `${change}${also ? ` with ${Object.keys(also).join(", ")}` : ""}${given ? `, given ${JSON.stringify(given)}` : ""}`;
}

const archive = { source: "https://files.example.org/a.tar.gz", sha256: "a".repeat(64) };
const otherArchive = { source: "https://files.example.org/b.tar.gz", sha256: "b".repeat(64) };
const script = join(__dirname, "../../lab/base.sh");

const setup = [
    ...within("setup", [{ name: "a", script: "true" }], {
        name: "b",
        script: ":",
        "environment A": 1,
        version: 2,
        undo: ":",
        undoFile: script,
        timeoutSec: 5,
    }),
    sample("setup", [{ name: "a", scriptFile: script }]),
];

const distribution = [
    ...within(
        "distribution",
        { kind: "apt", repository: "deb https://a.example.org ./" },
        {
            repository: "deb https://b.example.org ./",
            key: "https://a.example.org/key",
            package: "other",
            version: "1.11.0-2",
            launcherDir: "/opt/libexec",
            binDir: "/opt/bin",
            flavour: "clusterd",
        },
    ),
    ...within("distribution", { kind: "tarball", ...archive }, { ...otherArchive, prefix: "/opt/other" }),
    sample("distribution kind", "installed"),
];

const withDomain = { given: { "/domain region": "north" } };

const ofEveryHost = [
    ...each({ protect: true, offline: true, hostname: "other.example.org" }),
    ...each(
        {
            user: "admin",
            port: 2222,
            privateKeyFile: "/key",
            knownHostsFile: "/known",
            proxyJump: "gate.example.org",
            bastion: "m3",
        },
        {},
        "ssh ",
    ),
    ...distribution,
    ...setup,
];

const ofRegisteredHost = [
    ...ofEveryHost,
    sample("ssh address", "10.9.0.99"),
    sample("zone", "b"),
    sample("zone", "b", withDomain),
];

export const agentHostSamples = [
    ...ofRegisteredHost,
    sample("address", "10.0.0.99"),
    sample("address", "other.example.org"),
    sample("region", "south", withDomain),
    sample("kind", "openstack", { also: { address: "10.0.0.99", flavor: "small" } }),
];

export const serverHostSamples = [...ofRegisteredHost, sample("address", "10.0.0.99", { refusal: "MOVE_OUTAGE" })];

const volume = { sizeGiB: 20 };
const usedVolume = { ...volume, mount: "/var/lib/mesos" };
const uuid = "7c3e8d2b-1a45-4d71-9a3c-8b2f4e6d0c12";
const twoNetworks = {
    "/openstack networks storage": { id: uuid },
    ...Object.fromEntries(["a", "b", "c"].map((zone) => [`/openstack failureDomains ${zone} network`, "n"])),
};

export const machineSamples = [
    ...ofEveryHost,
    sample("kind", "bareMetal", { also: { address: "10.0.0.99", flavor: undefined } }),
    sample("address", "10.0.0.99", { refusal: "ADDRESS_MOVES" }),
    sample("zone", "b", { refusal: "ZONE_MOVES" }),
    sample("region", "south", withDomain),
    sample("flavor", "large"),
    sample("project", "q", { also: { "/openstack projects": { q: { cloud: "c" } } } }),
    sample("image", "j", { also: { "/openstack images j id": uuid } }),
    sample("keyPair", "l", { also: { "/openstack keyPairs l": {} } }),
    ...within("metadata", { alias: "web" }, { alias: "shop" }),
    ...each({ configDrive: true, userData: "#cloud-config\ntimezone: UTC\n" }),
    ...within("bootVolume", volume, { sizeGiB: 30, type: "fast" }),
    ...within("dataVolume", volume, { sizeGiB: 30, type: "fast", mount: "/srv", filesystem: "xfs" }),
    sample("dataVolume", usedVolume, { refusal: "DATA_LEFT_BEHIND" }),
    sample("dataVolume", volume, { also: { "/pools cloud dataDir": "/data/mesos" } }),
    ...each(
        { dataVolume: undefined, "dataVolume mount": "/srv" },
        { given: { dataVolume: usedVolume }, refusal: "DATA_LEFT_BEHIND" },
    ),
    ...within("extraNetworks", [{ network: "storage" }], { address: "10.1.0.9" }, twoNetworks),
    ...within("floatingIp", { pool: "public" }, { pool: "other" }),
];

/** The pool that the samples change. */
export const samplePool = {
    containerizers: ["mesos", "docker"],
    packages: ["docker.io"],
    attributes: { rack: "r1", slots: "[1-5]" },
    resources: { cpus: 2, memMiB: 1024, diskMiB: 1024, ports: ["31000-31100"] },
};

const isolation = ["cgroups/cpu", "cgroups/mem", "filesystem/linux", "namespaces/pid", "disk/du"];
const posix = ["posix/cpu", "posix/mem", "disk/du"];
const gpuIsolation = [...isolation, "cgroups/devices", "gpu/nvidia"];
const disk = { path: "/srv", sizeMiB: 100, type: "path" };
const moreResources = { cpus: 3, memMiB: 1100, diskMiB: 1100, ports: ["31000-31200"] };

/** Changes that restart an agent and keep its tasks. They add up in this order, and need no special hardware. */
export const inPlaceSamples = [
    ...each({ ...moreResources, disks: [disk], gpus: 0 }, {}, "resources "),
    sample("resources disks", [{ ...disk, sizeMiB: 200 }]),
    ...each({
        "attributes room": "b2",
        "attributes slots": "[1-9]",
        packages: ["docker.io", "less"],
        containerizers: ["docker", "mesos"],
        isolation: [...isolation, "cgroups/devices", "posix/rlimits"],
        imageProviders: ["docker"],
        registries: { "registry.example.org": { loginSecret: "login" } },
        cgroupsEnableCfs: false,
        enforceDiskQuota: false,
        switchUser: false,
        executorRegistrationTimeoutSec: 200,
        recoveryTimeoutSec: 800,
        gcDelayHours: 24,
        gcDiskHeadroom: 0.05,
        "taskOutput maxMiB": 3,
        "taskOutput files": 3,
        taskOutput: false,
        imageDiskHeadroom: 0,
        fetcherCacheMiB: 512,
        "/masters zkSessionTimeoutSec": 9,
        "flags docker_stop_timeout": "1secs",
        "flags docker": "/usr/bin/docker",
        "flags sandbox_directory": "/mnt/sandbox",
        "flags http_command_executor": true,
    }),
    sample("isolation", ["cgroups/cpu", "filesystem/linux", "disk/du"]),
    sample("dataDir", "/var/lib/mesos/other", { also: { workDir: "/var/lib/mesos/agent" } }),
];

const resources = (prefix: string): Sample[] => [
    ...each({ cpus: 1, memMiB: 512, diskMiB: 512, ports: ["31000-31050"] }, {}, prefix),
    sample(`${prefix}gpus`, 1, {
        given: { isolation: gpuIsolation, hosts: ["w1"] },
        also: { "flags nvidia_gpu_devices": "0" },
    }),
    ...within(`${prefix}disks`, [disk], { path: "/mnt", sizeMiB: 200, type: "mount" }),
    sample(`${prefix}disks 0 sizeMiB`, 200, { given: { [`${prefix}disks`]: [{ ...disk, type: "mount" }] } }),
];

export const poolSamples = [
    ...inPlaceSamples,
    ...resources("resources "),
    ...resources("overrides w1 resources "),
    sample("overrides @rack", { hosts: ["w1"], attributes: { rack: "r2" } }),
    ...each(moreResources, {}, "overrides w1 resources "),
    ...each({
        hosts: ["w1"],
        "attributes rack": "r2",
        "attributes slots": undefined,
        "overrides w1 attributes rack": "r2",
        "overrides w1 state": "drained",
        state: "drained",
        packages: [],
        maxUnavailable: 2,
        maxUnreachable: 0,
        drainGraceSec: 5,
        port: 5052,
        dataDir: "/srv/mesos",
        workDir: "/srv/agent",
        runtimeDir: "/run/other",
        containerizers: ["mesos"],
        isolation: gpuIsolation,
        defaultRole: "batch",
        cgroupsRoot: "other",
        systemdSupport: false,
        testTasks: false,
        healthTimeoutSec: 100,
        "flags docker_socket": "/run/other.sock",
        "flags cgroups_hierarchy": "/cgroup",
    }),
    ...each({ hosts: ["w1", "w2", "spare"], containerizers: ["docker"], isolation: posix }),
    sample("containerizers", ["mesos", "docker"], { given: { containerizers: ["mesos"] } }),
    sample("launcher", "posix", { given: { isolation: posix } }),
    sample("launcher", "linux", { given: { isolation: posix, launcher: "posix" } }),
    ...within("users", [{ name: "alice" }], { name: "bob", uid: 2000 }),
    ...distribution,
    ...setup,
];

export const elasticPoolSamples = each(
    { min: 2, max: 1, idleSec: 60, waitSec: 5, cooldownSec: 60, keepOldImages: true },
    {
        given: {
            autoscale: { min: 1, max: 2 },
            hosts: ["v1", "v2"],
            "/hosts v2": { kind: "openstack", flavor: "small", address: "10.0.0.22", zone: "b" },
            "/autoscaler": { host: "m3", directory: "/srv/site" },
        },
    },
    "autoscale ",
);

const offered = { tls: { mode: "offered" }, "/pools work containerizers": ["mesos"] };

export const masterSamples = [
    ...each({
        members: ["m1", "m2", "spare"],
        quorum: 3,
        port: 5055,
        workDir: "/srv/master",
        zkSessionTimeoutSec: 20,
        registryFetchTimeoutSec: 60,
        registryStoreTimeoutSec: 30,
        logAutoInitialize: true,
        agentPingTimeoutSec: 20,
        maxAgentPingTimeouts: 6,
        agentReregisterTimeoutSec: 700,
        recoveryAgentRemovalLimitPercent: 90,
        maxCompletedFrameworks: 5,
        maxCompletedTasksPerFramework: 5,
        filterGpuResources: false,
        "flags offer_timeout": "1mins",
        healthTimeoutSec: 100,
    }),
    sample("zkUser", "other", { refusal: "ZOOKEEPER_USER" }),
    sample("zkPath", "/other", { refusal: "MOVE_OUTAGE" }),
    sample("workDir", "/srv/master", { given: { members: ["m1"] }, refusal: "DATA_LEFT_BEHIND" }),
    sample("tls mode", "offered"),
    ...each({ tls: undefined, "tls mode": "required", "tls names": ["mesos.example.org"] }, { given: offered }),
    sample("tls mode", "offered", { given: { ...offered, "tls mode": "required" } }),
    sample("existing addresses m2", "10.0.0.2", { given: { members: undefined, "existing addresses m1": "10.0.0.1" } }),
    ...setup,
];

export const zookeeperSamples = [
    ...each({
        root: "shared",
        retiredIds: [9],
        allowEven: true,
        adminPort: 8081,
        tickTimeMs: 1000,
        initLimit: 20,
        syncLimit: 10,
        maxClientConnections: 100,
        listenOnAllAddresses: true,
        heapMiB: 256,
        javaOptions: ["-Djute.maxbuffer=6291456"],
        settings: { snapCount: 50_000 },
        dataDir: "/srv/zookeeper",
        packages: ["zookeeper"],
        version: "3.9.4-1",
        classPath: "/opt/zookeeper.jar",
        healthTimeoutSec: 100,
    }),
    ...each({ clientPort: 2182, peerPort: 2889, electionPort: 3889 }, { refusal: "MOVE_OUTAGE" }),
    sample("members spare", 4, { also: { allowEven: true } }),
    sample("members", { m1: 1, m2: 2, spare: 4 }, { refusal: "ZK_OUTAGE" }),
    sample("members m3", 4, { refusal: "ZK_ID_CHANGED" }),
    sample("dataDir", "/srv/zookeeper", { given: { members: { m1: 1 } }, refusal: "DATA_LEFT_BEHIND" }),
    sample("dataLogDir", "/srv/zookeeper-log", { also: { dataDir: "/srv/zookeeper" } }),
    sample("dataLogDir", "/srv/zookeeper-log", { refusal: "DATA_LEFT_BEHIND" }),
    sample("snapshots", true, { given: { adminPort: 8081, version: "3.9.4-1" } }),
    sample("tls mode", "required", { refusal: "TLS_STEP" }),
    ...within("tls", { mode: "accepted" }, { mode: "offered" }),
    ...within("tarball", archive, otherArchive),
    ...each(
        { servers: ["10.0.0.1:2181", "10.0.0.2:2181"], authenticated: false },
        { given: { members: undefined, "existing servers": ["10.0.0.1:2181"] } },
        "existing ",
    ),
    ...setup,
];
