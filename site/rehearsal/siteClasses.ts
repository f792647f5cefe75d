/**
 * The class of every field of the stack file in a rehearsal. A copy has the original's name and secrets, and often its subnet. Keep a
 * field only if the copy cannot use it to answer, write or report in the original's place. Reading, such as a download, is harmless.
 */
import { coreServices } from "../services/service";
import { workloads } from "../workloads/workload";
import { dropped, each, type FieldClass, type FieldClasses, keep, refused, settingsWithout } from "./fieldClass";

const download = keep("source sha256");
const systemPackage = keep("name version");
const distribution = keep("kind repository key package version source sha256 prefix launcherDir binDir flavour");
const SSH = "user port privateKeyFile knownHostsFile proxyJump bastion";
const AMOUNTS = "cpus memMiB diskMiB gpus";

/** The hosts do not work without these scripts, and nothing tells what they connect to. The runbook says so. */
const setup = each(keep("name script scriptFile environment version undo undoFile timeoutSec"));

const existing = refused({
    reason: "a rehearsal cannot use servers that others run",
    fix: "declare `members` on spare hosts instead",
});

/** `restore` refuses the original's projects. */
const openstack = keep("serverGroups", {
    projects: each(keep("cloud authUrl tenant region")),
    networks: each(keep("project id name subnet cidr gateway dns", { router: keep("external") })),
    failureDomains: each(keep("zone volumeZone network subnet")),
    images: each(keep("project id name generation")),
    keyPairs: each(keep("publicKey publicKeyFile")),
    security: keep("manage addressGroups groups"),
});

/** `restore` refuses addresses and host names that lead to the original, and hosts that already have services. */
const host = keep("kind address hostname zone region offline project flavor image keyPair configDrive userData", {
    // Clouds such as CERN's make DNS aliases of them.
    metadata: dropped(),
    protect: dropped(false),
    ssh: keep(`${SSH} address`),
    distribution,
    setup,
    bootVolume: keep("sizeGiB type"),
    dataVolume: keep("sizeGiB type mount filesystem"),
    extraNetworks: each(keep("network address")),
    floatingIp: keep("pool"),
});

const hostFile = keep("kind path group playbookDir groups", {
    variables: keep("address sshAddress zone region hostname protect offline"),
});

const zookeeper = keep(
    `members root retiredIds allowEven clientPort peerPort electionPort adminPort snapshots tickTimeMs initLimit syncLimit
    maxClientConnections listenOnAllAddresses heapMiB dataDir dataLogDir packages version classPath javaOptions healthTimeoutSec`,
    { existing, tls: keep("mode"), tarball: download, setup, settings: settingsWithout(/^metricsProvider\./) },
);

/** No site's `flags` may name other masters, another ensemble or another address. */
const masters = keep(
    `members quorum port workDir zkPath zkUser zkSessionTimeoutSec registryFetchTimeoutSec registryStoreTimeoutSec
    logAutoInitialize agentPingTimeoutSec maxAgentPingTimeouts agentReregisterTimeoutSec recoveryAgentRemovalLimitPercent
    maxCompletedFrameworks maxCompletedTasksPerFramework filterGpuResources flags healthTimeoutSec`,
    { existing, tls: keep("mode names"), setup },
);

const resources = keep(`${AMOUNTS} ports`, { disks: each(keep("path sizeMiB type")) });

const pool = keep(
    `hosts attributes state packages maxUnavailable maxUnreachable drainGraceSec port dataDir workDir runtimeDir
    containerizers isolation launcher imageProviders defaultRole cgroupsRoot cgroupsEnableCfs systemdSupport
    enforceDiskQuota switchUser executorRegistrationTimeoutSec recoveryTimeoutSec gcDelayHours gcDiskHeadroom
    imageDiskHeadroom testTasks fetcherCacheMiB flags healthTimeoutSec`,
    {
        // Without the autoscaler, the pool stays at `min`.
        autoscale: keep("min max idleSec waitSec cooldownSec keepOldImages"),
        distribution,
        resources,
        overrides: each(keep("hosts attributes state", { resources })),
        users: each(keep("name uid")),
        registries: each(keep("loginSecret")),
        taskOutput: keep("maxMiB files"),
        setup,
    },
);

const SCHEDULER = `members systemUser principal user role frameworkName zkPath mesosDriver mesosLibrary heapMiB
    logDefinitions port libprocessPort healthTimeoutSec program`;

const scheduler: FieldClasses = {
    existing,
    package: systemPackage,
    tarball: download,
    packageFile: download,
    image: keep("source sha256 folder loginSecret"),
    tls: keep("issuer certificate keySecret ca names"),
    javaOptions: each(
        refused({
            pattern: /zk:\/\//,
            reason: "this option could connect the rehearsal to the original's ZooKeeper",
            fix: "remove it from the rehearsal's declaration",
        }),
    ),
    // Destinations of backups, logs, metrics and events, and links to the original's pages.
    settings: settingsWithout(
        /statsd|datadog|graphite|^(backup_location|logstash|sentry|http_endpoints|event_subscriber)|ui_url$/,
    ),
};

const marathon = keep(
    `${SCHEDULER} failoverTimeoutSec authentication features taskKilling defaultNetworkName timeoutSec onFailure crashLoopSec handOver`,
    { ...scheduler, groups: each(keep("enforceRole dependencies")) },
);

/** Of `apps`, only the named ones start: see `rehearseWork`. */
export const siteClasses = (): FieldClass =>
    keep("cluster taskUsers apps weights", {
        confirm: dropped(),
        ssh: keep(`${SSH} authorizedKeys revokedKeys`),
        distribution,
        nodejs: download,
        python: keep("index wheels"),
        domain: keep("region"),
        authentication: keep("frameworks agents http executors"),
        certificates: keep("days", { authority: keep("days overlapHours generation", { protect: dropped(false) }) }),
        secrets: keep("generation generations"),
        firewall: keep("admins clients webClients publicApps hostNetworks bareMetal", {
            ports: each(keep("tcp udp hosts pools from")),
        }),
        openstack,
        hosts: each(host),
        hostFiles: each(hostFile),
        zookeeper,
        masters,
        pools: each(pool),
        frameworks: each(
            keep("roles users reserve viewTasks", { relay: keep("hosts users port schedulerPorts healthTimeoutSec") }),
        ),
        readers: each(keep("agents sandboxes")),
        marathon,
        metronome: keep(SCHEDULER, { ...scheduler, access: keep("restricted networks users") }),
        workloads: keep("", Object.fromEntries(workloads.list().flatMap(({ rehearsal }) => Object.entries(rehearsal)))),
        jobs: dropped([]),
        quotas: each(keep("force", { limits: keep(AMOUNTS), guarantees: keep(AMOUNTS) })),
        reservations: each(
            keep("pool hosts role labels", {
                resources: keep(`${AMOUNTS} ports`),
                volumes: each(keep("sizeMiB containerPath")),
            }),
        ),
        maintenance: dropped({}),
        rehearsal: keep("apps"),
        // The domain and the issuer's client lead to the original.
        pages: keep("", { tls: keep("mode"), domain: dropped(), login: dropped() }),
        ...Object.fromEntries(coreServices.list().flatMap(({ rehearsal = {} }) => Object.entries(rehearsal))),
    });
