/** Fields whose default differs between released versions. Where one is not set, hosts keep the value that they have. */
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { formatPath } from "../fieldPath";
import { taskOutputOf } from "../plan/agentCleaner";
import { pullsImages, usesDocker } from "../plan/agentContainers";
import { overridesByHost } from "../plan/agents";
import { hasUnknownBinDir, prefixOf } from "../plan/distribution";
import type { Host } from "../plan/hosts";
import { agentPaths } from "../plan/paths";
import type { Distribution, PoolConfig, SiteConfig } from "../schema";
import { DEFAULT_IMAGE_HEADROOM } from "../schema/pools";
import { workloads } from "../workloads/workload";
import { chooseAvailabilityDefaults } from "./availability";
import { keepMasterDefaults } from "./masters";
import type { ReadResources } from "./state";

const DEFAULT_PORTS = "31000-32000";

/** A master or an agent as the state has it. */
interface DeployedServer {
    readonly host: string;
    /** Empty for a master. */
    readonly pool: string;
    readonly packages: readonly string[];
    /** Where its unit starts the program. */
    readonly binDir?: string;
    /** It was declared as Apache Mesos. */
    readonly isApache: boolean;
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
            isApache: asObject(preflight)["flavour"] === "apache" || asObject(preflight)["cgroup"] === "v1",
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

/** The warning for a field that keeps its deployed value. @param other its value on a new site */
export function describeKept(path: readonly string[], kept: string, other: string): Issue {
    const field = path.at(-1) ?? "";
    return makeIssue("DEFAULT_KEPT", formatPath(path), `is not set, so the deployed value ${kept} is kept`, {
        fix: `write \`${field}: ${kept}\`, or \`${field}: ${other}\` to change it`,
    });
}

class DefaultKeeper {
    public readonly warnings: Issue[] = [];
    private allServers: readonly DeployedServer[] | undefined;

    public constructor(
        private readonly site: SiteConfig,
        private readonly hosts: ReadonlyMap<string, Host>,
        private readonly readResources: ReadResources,
    ) {}

    private get servers(): readonly DeployedServer[] {
        this.allServers ??= (this.readResources() ?? []).flatMap(({ type, inputs = {} }) =>
            type === "mesos:index:HostConfig" ? readServer(inputs) : [],
        );
        return this.allServers;
    }

    /** The defaults of a pool's or a host's own distribution have never changed. */
    private get serversOfDistribution(): readonly DeployedServer[] {
        return this.servers.filter(({ host }) => this.hosts.has(host) && !this.hosts.get(host)?.distribution);
    }

    /** The defaults of clusterd are wanted then. */
    private get isLeavingApache(): boolean {
        return this.serversOfDistribution.some(({ isApache }) => isApache);
    }

    private warn(path: readonly string[], kept: string, other: string): void {
        this.warnings.push(describeKept(path, kept, other));
    }

    public keepDistribution(): Distribution {
        const { distribution } = this.site;
        return distribution.flavour === "clusterd" ? this.keepBinDir(this.keepPackage(distribution)) : distribution;
    }

    private keepPackage(distribution: Distribution): Distribution {
        if (distribution.kind !== "apt" || distribution.package !== undefined || this.isLeavingApache)
            return distribution;
        const isDeployed = (name: string): boolean =>
            this.serversOfDistribution.some(({ packages }) => packages.includes(name));
        if (!isDeployed("mesos") || isDeployed("aventer-mesos")) return distribution;
        this.warn(["distribution", "package"], "mesos", "aventer-mesos");
        return { ...distribution, package: "mesos" };
    }

    private keepBinDir(distribution: Distribution): Distribution {
        if (!hasUnknownBinDir(distribution)) return distribution;
        const [bin, sbin] = [`${prefixOf(distribution)}/bin`, `${prefixOf(distribution)}/sbin`];
        if (this.isLeavingApache) return { ...distribution, binDir: bin };
        const binDir = [bin, sbin].find((dir) => this.serversOfDistribution.some((server) => server.binDir === dir));
        if (binDir !== undefined) this.warn(["distribution", "binDir"], binDir, binDir === bin ? sbin : bin);
        else
            this.warnings.push(
                makeIssue(
                    "BIN_DIR_UNKNOWN",
                    "distribution.binDir",
                    `is not set: a deployed site keeps its directory, and a new one tries ${sbin}, then ${bin}`,
                    { fix: `write \`binDir: ${bin}\` for clusterd's own package, or \`binDir: ${sbin}\`` },
                ),
            );
        return { ...distribution, binDir };
    }

    public keepSystemdSupport(name: string, pool: PoolConfig): PoolConfig {
        if (this.site.distribution.flavour !== "clusterd" || pool.systemdSupport !== undefined) return pool;
        const agents = this.serversOfDistribution.filter((server) => server.pool === name);
        if (this.isLeavingApache || agents.length === 0 || !agents.every((agent) => agent.hasSystemdSupport))
            return pool;
        this.warn(["pools", name, "systemdSupport"], "true", "false");
        return { ...pool, systemdSupport: true };
    }

    /** Output and images that a pool has always kept are not deleted until its administrator says so. */
    public keepData(name: string, pool: PoolConfig): PoolConfig {
        const isDeployedWith = (setting: "keepsAllOutput" | "keepsAllImages"): boolean => {
            const agents = this.servers.filter((server) => server.pool === name);
            return agents.length > 0 && agents.every((agent) => agent[setting]);
        };
        const kept = { ...pool };
        if (pool.taskOutput === undefined && taskOutputOf(pool) !== false && isDeployedWith("keepsAllOutput")) {
            kept.taskOutput = false;
            this.warn(["pools", name, "taskOutput"], "false", "{maxMiB: 2}");
        }
        const hasImages = pullsImages(pool) || usesDocker(pool);
        if (pool.imageDiskHeadroom === undefined && hasImages && isDeployedWith("keepsAllImages")) {
            kept.imageDiskHeadroom = 0;
            this.warn(["pools", name, "imageDiskHeadroom"], "0", String(DEFAULT_IMAGE_HEADROOM));
        }
        return kept;
    }

    /** An override of other resources once reset the ports. With different ones, the agent would lose its tasks and volumes. */
    public keepPorts(name: string, pool: PoolConfig): PoolConfig {
        const inherited = new Map<string, readonly string[]>();
        const withOwnPorts = new Set<string>();
        for (const [host, overrides] of overridesByHost(pool)) {
            const given = overrides.flatMap(({ resources }) => resources ?? []);
            const ports = given.reduce((earlier, resources) => resources.ports ?? earlier, pool.resources.ports);
            if (given.at(-1)?.ports !== undefined) withOwnPorts.add(host);
            else if (given.length > 0 && ports.join() !== DEFAULT_PORTS) inherited.set(host, ports);
        }
        if (inherited.size === 0) return pool;
        const hosts = this.servers
            .filter((server) => server.pool === name && server.hasDefaultPorts && !withOwnPorts.has(server.host))
            .map(({ host }) => host);
        const isPoolChanging =
            pool.resources.ports.join() !== DEFAULT_PORTS && hosts.some((host) => !inherited.has(host));
        if (isPoolChanging) return pool;
        const overrides = { ...pool.overrides };
        for (const [host, ports] of inherited) {
            if (!hosts.includes(host)) continue;
            overrides[host] = {
                ...overrides[host],
                resources: { ...overrides[host]?.resources, ports: [DEFAULT_PORTS] },
            };
            this.warn(
                ["pools", name, "overrides", host, "resources", "ports"],
                `[${DEFAULT_PORTS}]`,
                `[${ports.join(", ")}]`,
            );
        }
        return { ...pool, overrides };
    }
}

/** @returns the site with the deployed values written out, and a warning for each */
export function keepDeployedDefaults(
    site: SiteConfig,
    hosts: ReadonlyMap<string, Host>,
    readResources: ReadResources,
): { readonly site: SiteConfig; readonly warnings: readonly Issue[] } {
    const keeper = new DefaultKeeper(site, hosts, readResources);
    const distribution = keeper.keepDistribution();
    const pools = Object.entries(site.pools).map(
        ([name, pool]) =>
            [name, keeper.keepPorts(name, keeper.keepSystemdSupport(name, keeper.keepData(name, pool)))] as const,
    );
    const { warnings } = keeper;
    const masters = keepMasterDefaults(site.masters, readResources, warnings);
    let kept: SiteConfig = { ...site, distribution, masters, pools: Object.fromEntries(pools) };
    kept = chooseAvailabilityDefaults(kept, readResources, warnings);
    for (const { chooseDefaults } of workloads.list()) kept = chooseDefaults?.(kept, readResources, warnings) ?? kept;
    return { site: kept, warnings };
}
