/** Plans the Mesos agents of a pool. */
import { listControllers } from "../../clients/mesos/cgroups";
import { parseRange } from "../../common/ranges";
import { expandRanges } from "../hostRanges";
import { renderTemplate } from "../render/templates";
import type { Distribution, PoolConfig, ResourcesConfig, SiteConfig } from "../schema";
import { isDnsName } from "./addresses";
import { cleanerUnit, imageGcFlags } from "./agentCleaner";
import {
    cniDirectories,
    dockerWrapper,
    listPackages,
    planTestTasks,
    pullsImages,
    usesDocker,
    wrapsDocker,
} from "./agentContainers";
import { dockerAccess } from "./dockerAccess";
import { formatResources } from "./agentResources";
import type { PlanContext } from "./context";
import { distributionOf, mesosInstall, type MesosInstall } from "./distribution";
import {
    deferFile,
    enabledUnit,
    environmentFile,
    type Flags,
    jsonFile,
    managedDirectory,
    managedFile,
    mesosDuration,
    programFile,
} from "./files";
import { expandNames, faultDomain, type Host, resolveHosts } from "./hosts";
import { makeHostSpec } from "./makeHostSpec";
import { formatFaultDomain } from "./masters";
import { plainFlags, registryFiles } from "./mesosSecrets";
import { executorFlags, socketUnit, tlsEnvironment, tlsFiles } from "./mesosTls";
import { mesosUnitFiles } from "./mesosUnit";
import { agentPaths, agentPaths as paths } from "./paths";
import { agentAcls, agentHttpCredentials, agentPrincipal, executorKeySecret, mesosCredential } from "./principals";
import { secretMark } from "./secrets";
import { leftoversDropIn } from "./startDropIns";
import type { AgentService, HostSpec, ManagedFile, Preflight } from "./types";
import { agentZkUrl } from "./zookeeper";

/** The pool's isolators, and the one without which Mesos does not start with Docker images (provisioner/store.cpp). */
const isolationOf = (pool: PoolConfig): readonly string[] =>
    pullsImages(pool) && !pool.isolation.includes("docker/runtime")
        ? [...pool.isolation, "docker/runtime"]
        : pool.isolation;

/** The flag `attributes`; undefined for none. */
function formatAttributes(attributes: Readonly<Record<string, string>>): string | undefined {
    const pairs = Object.entries(attributes).map(([name, value]) => `${name}:${value}`);
    return pairs.length === 0 ? undefined : pairs.join(";");
}

/** All flags of an agent that the plan sets; `flags` in the stack file may add others. */
export function agentFlags(
    site: SiteConfig,
    pool: PoolConfig,
    host: Host,
    service: AgentService,
    install: MesosInstall,
): Flags {
    const { authentication, masters } = site;
    return {
        ...plainFlags(pool.flags),
        ...cniDirectories(pool, install.flavour),
        ...imageGcFlags(pool),
        ...(wrapsDocker(pool) && { docker: paths.dockerClient }),
        ...(Object.keys(pool.registries).length > 0 && { docker_config: `file://${paths.registries}` }),
        ip: host.address,
        port: pool.port,
        hostname: host.hostname,
        hostname_lookup: false,
        master: `file://${paths.master}`,
        zk_session_timeout: mesosDuration(masters.zkSessionTimeoutSec),
        work_dir: service.workDir,
        runtime_dir: pool.runtimeDir,
        launcher_dir: install.launcherDir,
        launcher: pool.launcher,
        containerizers: pool.containerizers.join(","),
        isolation: isolationOf(pool).join(","),
        resources: formatResources(service.resources),
        default_role: pool.defaultRole,
        attributes: formatAttributes(service.attributes),
        // The agent keeps its id if it restarts with more resources or a new attribute. site/change classifies other changes.
        reconfiguration_policy: "additive",
        recover: "reconnect",
        recovery_timeout: mesosDuration(pool.recoveryTimeoutSec),
        strict: true,
        switch_user: pool.switchUser,
        cgroups_root: pool.cgroupsRoot,
        cgroups_enable_cfs: pool.cgroupsEnableCfs,
        systemd_enable_support: pool.systemdSupport ?? install.flavour !== "clusterd",
        enforce_container_disk_quota: pool.enforceDiskQuota,
        fetcher_cache_dir: `${pool.dataDir}/fetcher`,
        fetcher_cache_size: `${pool.fetcherCacheMiB}MB`,
        docker_store_dir: `${pool.dataDir}/store/docker`,
        image_providers: pool.imageProviders.length === 0 ? undefined : pool.imageProviders.join(","),
        executor_registration_timeout: mesosDuration(pool.executorRegistrationTimeoutSec),
        gc_delay: mesosDuration(pool.gcDelayHours * 3600),
        gc_disk_headroom: pool.gcDiskHeadroom,
        acls: `file://${paths.acls}`,
        authenticate_http_readonly: authentication.http !== false,
        authenticate_http_readwrite: authentication.http !== false,
        credential: authentication.agents ? `file://${paths.credential}` : undefined,
        http_credentials: authentication.http ? `file://${paths.httpCredentials}` : undefined,
        ...executorFlags(site, pool),
        authenticate_http_executors: authentication.executors,
        jwt_secret_key: authentication.executors ? `file://${paths.executorKey}` : undefined,
        domain: formatFaultDomain(service.domain),
    };
}

function sharedFiles(
    { site, servers }: PlanContext,
    pool: PoolConfig,
    distribution: Distribution,
    hasDnsName: boolean,
): Record<string, ManagedFile> {
    const registries = registryFiles(pool);
    const { authentication } = site;
    return {
        [paths.master]: managedFile(agentZkUrl(site, servers), "0600"),
        [paths.acls]: managedFile(agentAcls(site)),
        ...(authentication.agents && { [paths.credential]: jsonFile(mesosCredential(agentPrincipal)) }),
        ...(authentication.executors && { [paths.executorKey]: managedFile(secretMark(executorKeySecret), "0600") }),
        ...registries,
        ...mesosUnitFiles(site, {
            kind: "agent",
            distribution,
            flags: pool.flags,
            hasDnsName,
            loggedFiles: Object.values(registries),
            companions: { ...socketUnit(site, pool), ...cleanerUnit(pool, workDirOf(pool)) },
        }),
    };
}

/** The cgroup version that the pool's hosts must have: any, if neither the launcher nor an isolator uses cgroups. */
function requiredCgroup({ flavour }: MesosInstall, pool: PoolConfig): Preflight["cgroup"] {
    const usesCgroups = pool.launcher === "linux" || pool.isolation.some((name) => name.startsWith("cgroups/"));
    if (!usesCgroups) return "any";
    return flavour === "clusterd" ? "v2" : "v1";
}

type Override = PoolConfig["overrides"][string];

/** What an agent offers: the pool's settings with the overrides for its host. */
export interface AgentShape {
    readonly resources: ResourcesConfig;
    readonly attributes: Readonly<Record<string, string>>;
    readonly state: PoolConfig["state"];
}

/** Overrides by host. Entries for many hosts come before those for few, so that a host's own entry wins. */
export function overridesByHost(pool: PoolConfig): Map<string, Override[]> {
    const result = new Map<string, Override[]>();
    const listNames = (range: string, { hosts }: Override): string[] => {
        if (hosts === undefined) return expandRanges([range]);
        // A group, such as a rack, may also have hosts of other pools.
        const group = new Set(expandRanges(hosts));
        return expandRanges(pool.hosts).filter((name) => group.has(name));
    };
    const entries = Object.entries(pool.overrides)
        .map(([range, override]) => ({ names: listNames(range, override), override, isGroup: "hosts" in override }))
        .sort((a, b) => b.names.length - a.names.length || Number(b.isGroup) - Number(a.isGroup));
    for (const { names, override } of entries)
        for (const name of names) result.set(name, [...(result.get(name) ?? []), override]);
    return result;
}

function applyOverrides(pool: PoolConfig, overrides: readonly Override[] = []): AgentShape {
    let { resources, attributes, state } = pool;
    for (const override of overrides) {
        resources = { ...resources, ...override.resources };
        attributes = { ...attributes, ...override.attributes };
        state = override.state ?? state;
    }
    const texts = Object.entries(attributes).map(([name, value]) => [name, String(value)]);
    return { resources, attributes: Object.fromEntries(texts) as Record<string, string>, state };
}

export function agentShapes(pool: PoolConfig): AgentShape[] {
    const overrides = overridesByHost(pool);
    return expandNames(pool.hosts, "").map(({ name }) => applyOverrides(pool, overrides.get(name)));
}

export const workDirOf = (pool: PoolConfig): string => pool.workDir ?? `${pool.dataDir}/agent`;

// The drop-ins below make systemd prepare an agent's start. A running agent does not need them, so a change restarts none.

/**
 * With the launcher `linux`, clusterd always runs its cgroup isolator, which expects the root cgroup to exist and enables controllers
 * only below it (`Cgroups2IsolatorProcess::prepare`). Its `main` creates that cgroup only for the flag `agent_subsystems`, which also
 * moves the agent out of its unit.
 */
function rootCgroupDropIn(pool: PoolConfig, { flavour }: Distribution): Record<string, ManagedFile> {
    if (flavour !== "clusterd" || pool.launcher !== "linux" || !pool.containerizers.includes("mesos")) return {};
    const parts = ["/sys/fs/cgroup", ...pool.cgroupsRoot.split("/").filter((part) => part !== "")];
    const text = renderTemplate("root-cgroup.conf", {
        cgroups: parts.map((_, index) => parts.slice(0, index + 1).join("/")),
        controllers: listControllers("v2", pool.isolation)
            .map((name) => `+${name}`)
            .join(" "),
    });
    return { [`${agentPaths.unit}.d/root-cgroup.conf`]: managedFile(text) };
}

/** The agent's environment file, and with it the pool's `flags`, takes precedence over this. */
const reconnectDropIn: Readonly<Record<string, ManagedFile>> = {
    [`${agentPaths.unit}.d/reconnect.conf`]: managedFile(
        [
            "# Written by pulumi-mesos: a restarted agent kills executors that reconnect late, and 2 s are too few under load.",
            "[Service]",
            "Environment=MESOS_EXECUTOR_REREGISTRATION_TIMEOUT=10secs\n",
        ].join("\n"),
    ),
};

/** What the agents of a pool have in common, if they have the same distribution. */
function planShared(context: PlanContext, name: string, pool: PoolConfig, distribution: Distribution) {
    const install = mesosInstall(distribution);
    const workDir = workDirOf(pool);
    const common = {
        rollout: {
            tier: `pool/${name}`,
            maxUnavailable: pool.maxUnavailable,
            maxUnreachable: pool.maxUnreachable ?? Math.ceil(expandNames(pool.hosts, "").length / 10),
            healthTimeoutSec: pool.healthTimeoutSec,
            testTasks: planTestTasks(context.site, pool),
        },
        preflight: {
            ...install.preflight,
            freeMiB: { [workDir]: 1024 },
            cgroup: requiredCgroup(install, pool),
            docker: usesDocker(pool) ? dockerAccess(pool.flags).program : undefined,
        },
        packages: [...install.packages, ...listPackages(pool, distribution)],
        artifacts: install.artifacts,
        repositoryKey: install.repositoryKey,
        users: pool.users,
        directories: {
            "/etc/mesos": managedDirectory(),
            "/usr/local/lib/pulumi-mesos": managedDirectory(),
            [pool.dataDir]: managedDirectory(),
            [workDir]: managedDirectory(),
            ...Object.fromEntries(
                Object.values(cniDirectories(pool, install.flavour)).map((path) => [path, managedDirectory()]),
            ),
        },
    };
    const withAddress = sharedFiles(context, pool, distribution, false);
    return {
        install,
        common,
        withAddress,
        withName: sharedFiles(context, pool, distribution, true),
        // A change of these restarts no agent.
        forNextStart: {
            ...rootCgroupDropIn(pool, distribution),
            ...reconnectDropIn,
            ...dockerWrapper(pool),
            ...leftoversDropIn(paths.unit, "agent", workDir),
            ...(paths.cleanerUnit in withAddress && {
                [paths.cleaner]: programFile("programs/cleaner/mesos_cleaner.py"),
            }),
        },
    };
}

/** Plans the agents in the order of the stack file. */
export function planAgents(context: PlanContext, name: string, pool: PoolConfig): HostSpec[] {
    const { site, hosts, masters } = context;
    const overrides = overridesByHost(pool);
    const workDir = workDirOf(pool);
    const plans = new Map<Distribution, ReturnType<typeof planShared>>();
    return resolveHosts(pool.hosts, hosts).map((host) => {
        const distribution = distributionOf(site, host);
        const plan = plans.get(distribution) ?? planShared(context, name, pool, distribution);
        plans.set(distribution, plan);
        const { install, common, withAddress, withName, forNextStart } = plan;
        const { resources, attributes, state } = applyOverrides(pool, overrides.get(host.name));
        const { cpus, memMiB, diskMiB, gpus, ports } = resources;
        const disks = resources.disks?.length === 0 ? undefined : resources.disks;
        const role = pool.defaultRole === "*" ? undefined : pool.defaultRole;
        const service: AgentService = {
            kind: "mesosAgent",
            pool: name,
            port: pool.port,
            hostname: host.hostname,
            workDir,
            attributes,
            resources: { cpus, memMiB, diskMiB, disks, gpus, ports: ports.map(parseRange), role },
            domain: faultDomain(host, site),
            tlsMode: site.masters.tls?.mode,
            masters,
            drainGraceSec: pool.drainGraceSec,
            drained: state === "drained" ? true : undefined,
        };
        const files = {
            [paths.env]: deferFile(() => {
                const flags = agentFlags(site, pool, host, service, install);
                return environmentFile("mesos-agent", "mesos", flags, tlsEnvironment(site, paths.tls));
            }),
            ...(site.authentication.http && {
                [paths.httpCredentials]: deferFile(() => jsonFile({ credentials: agentHttpCredentials(site, host) })),
            }),
            ...tlsFiles(site, host.name, paths.tls),
            ...(isDnsName(host.address) ? withName : withAddress),
        };
        return makeHostSpec(host, {
            ...common,
            files: { ...files, ...install.files, ...forNextStart },
            units: { "mesos-agent.service": enabledUnit(Object.keys(files)) },
            service,
        });
    });
}
