/**
 * Versions up to 1.2 did not record their defaults, so the first run of a later one infers them from the texts in the state. No default
 * that changes after 1.3 belongs here: see `keptDefaults.ts`.
 */
import type { RecordedResource } from "../../clients/pulumiState";
import { asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { formatPath } from "../fieldPath";
import { followerPaths } from "../plan/discovery";
import { launcherPath } from "../plan/launchers";
import { mesosDnsConfigPath } from "../plan/mesosDns";
import { agentPaths, masterPaths } from "../plan/paths";
import { schedulerPaths } from "../plan/schedulers";
import type { PoolConfig, SiteConfig } from "../schema";
import { workloads } from "../workloads/workload";
import { DEFAULT_PORTS, findOverriddenPorts, portsPath } from "./overriddenPorts";
import { ownSourceName } from "./repositories";

type Resources = readonly RecordedResource[];

/** A master or an agent as the state has it. */
interface DeployedServer {
    readonly host: string;
    /** Empty for a master. */
    readonly pool: string;
    readonly packages: readonly string[];
    /** Where its unit starts the program. */
    readonly binDir?: string;
    readonly hasSystemdSupport: boolean;
    readonly hasDefaultPorts: boolean;
    readonly keepsAllOutput: boolean;
    /** It has images, and removes none. */
    readonly keepsAllImages: boolean;
}

function readServer({ host, service, packages, files, preflight, units }: JsonObject): DeployedServer[] {
    const { kind, pool, resources } = asObject(service);
    if (kind !== "mesosMaster" && kind !== "mesosAgent") return [];
    const texts = Object.values(asObject(files))
        .map((file) => asString(asObject(file)["content"]))
        .join("\n");
    return [
        {
            host: asString(host),
            pool: asString(pool),
            packages: objectsIn(packages).map(({ name }) => asString(name)),
            binDir: /^ExecStart=\S+ (\S+)\/mesos-(?:master|agent)$/m.exec(texts)?.[1],
            hasSystemdSupport: /^MESOS_SYSTEMD_ENABLE_SUPPORT=true$/m.test(texts),
            hasDefaultPorts: JSON.stringify(asObject(resources)["ports"]) === "[[31000,32000]]",
            // A refresh drops a file that is missing on the host, but not its name among those of the unit.
            keepsAllOutput:
                !JSON.stringify(units ?? {}).includes(agentPaths.cleanerUnit) || /--max-mib 0\b/.test(texts),
            keepsAllImages:
                asObject(preflight)["docker"] !== undefined || /^MESOS_CONTAINERIZERS=.*docker/m.test(texts)
                    ? !/--headroom (?!0$)/m.test(texts)
                    : /^MESOS_IMAGE_PROVIDERS=.*docker/m.test(texts) && !/^MESOS_IMAGE_GC_CONFIG=/m.test(texts),
        },
    ];
}

const listTrue = (found: Readonly<Record<string, boolean>>): string[] =>
    Object.keys(found).filter((name) => found[name]);

function inferFromFiles(resources: Resources): string[] {
    const readFiles = (path: string): string[] =>
        resources
            .map(({ inputs = {} }) => asString(asObject(asObject(inputs["files"])[path])["content"]))
            .filter((text) => text !== "");
    // After a refresh, another host's file may be missing or edited.
    const has = (path: string, pattern: RegExp): boolean => readFiles(path).some((text) => pattern.test(text));
    const lacks = (path: string, pattern: RegExp): boolean => readFiles(path).length > 0 && !has(path, pattern);
    const { env } = schedulerPaths("marathon");
    return listTrue({
        "masters.recoveryAgentRemovalLimitPercent": has(masterPaths.env, /^MESOS_RECOVERY_AGENT_REMOVAL_LIMIT=\W?20%/m),
        "masters.registryFetchTimeoutSec": has(masterPaths.env, /^MESOS_REGISTRY_FETCH_TIMEOUT=5mins$/m),
        "marathon.logDefinitions": lacks(launcherPath("marathon"), /AppDefinition/),
        "metronome.logDefinitions": lacks(launcherPath("metronome"), /AppDefinition/),
        "marathon.taskKilling": lacks(env, /task_killing/),
        "marathon.settings.scale_apps_interval": lacks(env, /SCALE_APPS_INTERVAL/),
        "marathon.settings.launch_queue_request_timeout": lacks(env, /LAUNCH_QUEUE_REQUEST_TIMEOUT/),
        "marathon.settings.leader_proxy_read_timeout": lacks(env, /LEADER_PROXY_READ_TIMEOUT/),
        "monitoring.maxDiskPercent": lacks("/etc/systemd/system/prometheus.service", /retention\.size/),
        "loadBalancer.drainSec": has(followerPaths("balance").settings, /"drainSec": 600\b/),
        "discovery.mesosDns.settings.zkDetectionTimeout": lacks(mesosDnsConfigPath, /zkDetectionTimeout/i),
    });
}

function inferFromApps(resources: Resources): string[] {
    // A program's own apps have their own settings.
    const apps = resources
        .filter(
            ({ type, urn }) => /^mesos:index:Marathon(App|Pod)$/.test(type) && /pulumi-mesos:\w+:\w+\$mesos:/.test(urn),
        )
        .map(({ inputs = {} }) => inputs);
    return listTrue({
        "marathon.onFailure": apps.some((app) => app["onFailure"] === "keep"),
        "marathon.crashLoopSec": apps.some((app) => app["onFailure"] === "rollBack" && !app["crashLoopSec"]),
    });
}

function inferDistribution(servers: readonly DeployedServer[]): string[] {
    const isDeployed = (name: string): boolean => servers.some(({ packages }) => packages.includes(name));
    return [
        ...listTrue({ "distribution.package": isDeployed("mesos") && !isDeployed("aventer-mesos") }),
        ...servers.flatMap(({ binDir }) => (binDir === undefined ? [] : `distribution.binDir=${binDir}`)),
    ];
}

function inferPorts(name: string, pool: PoolConfig, servers: readonly DeployedServer[]): string[] {
    const { inherited, withOwnPorts } = findOverriddenPorts(pool);
    const hosts = servers
        .filter((server) => server.pool === name && server.hasDefaultPorts && !withOwnPorts.has(server.host))
        .map(({ host }) => host);
    const isPoolChanging = pool.resources.ports.join() !== DEFAULT_PORTS && hosts.some((host) => !inherited.has(host));
    return isPoolChanging ? [] : hosts.map((host) => portsPath(name, host));
}

/**
 * @param keepsDistribution whether a host has the site's distribution, and stays with its flavour
 * @returns the names of the earlier defaults whose values are deployed
 */
export function inferDefaults(
    site: SiteConfig,
    resources: Resources,
    keepsDistribution: (host: string) => boolean,
): Set<string> {
    const services = resources.flatMap(({ type, inputs = {} }) => (type === "mesos:index:HostConfig" ? [inputs] : []));
    const servers = services.flatMap(readServer);
    const ofDistribution = servers.filter(({ host }) => keepsDistribution(host));
    const ofPools = Object.entries(site.pools).flatMap(([name, pool]) => {
        const isCommon = (among: readonly DeployedServer[], setting: keyof DeployedServer): boolean => {
            const agents = among.filter((server) => server.pool === name);
            return agents.length > 0 && agents.every((agent) => agent[setting]);
        };
        const fields = listTrue({
            taskOutput: isCommon(servers, "keepsAllOutput"),
            imageDiskHeadroom: isCommon(servers, "keepsAllImages"),
            systemdSupport: isCommon(ofDistribution, "hasSystemdSupport"),
        });
        return [...fields.map((field) => formatPath(["pools", name, field])), ...inferPorts(name, pool, servers)];
    });
    return new Set([
        ...inferFromFiles(resources),
        ...inferFromApps(resources),
        ...inferDistribution(ofDistribution),
        ...ofPools,
        ...services.map(({ host }) => ownSourceName(asString(host))),
        ...workloads.list().flatMap((workload) => workload.inferDefaults?.(resources) ?? []),
    ]);
}
