/** How Mesos is installed, and what agents offer and keep. */
import { formatNames } from "../../common/wording";
import { type DeployedService, listDeployedServices, readDeployedFile } from "../deployed/resources";
import { taskOutputOf } from "../plan/agentCleaner";
import { pullsImages, usesDocker } from "../plan/agentContainers";
import { overridesByHost } from "../plan/agents";
import { hasUnknownBinDir, prefixOf } from "../plan/distribution";
import { agentPaths } from "../plan/paths";
import type { PoolConfig } from "../schema";
import { DEFAULT_IMAGE_HEADROOM, DEFAULT_TASK_OUTPUT } from "../schema/pools";
import type { ChangedDefault, Upgrade } from "./changedDefault";

const DEFAULT_PORTS = "31000-32000";

const hostOf = ({ host }: DeployedService): string => host;

/** A site that moves from Apache Mesos gets clusterd's defaults. Those of a pool's or a host's own distribution have never changed. */
function staysWithClusterd({ site, hosts }: Upgrade, service: DeployedService): boolean {
    const { flavour, cgroup } = service.preflight ?? {};
    const host = hosts.get(service.host);
    const wasApache = flavour === "apache" || cgroup === "v1";
    return site.distribution.flavour === "clusterd" && !wasApache && host !== undefined && !host.distribution;
}

function findOfDistribution(upgrade: Upgrade): ChangedDefault[] {
    const { distribution } = upgrade.site;
    const servers = ["mesosMaster", "mesosAgent"]
        .flatMap((kind) => listDeployedServices(upgrade.resources, kind))
        .filter((service) => staysWithClusterd(upgrade, service));
    const changes: ChangedDefault[] = [];
    const hasOldPackage =
        distribution.kind === "apt" &&
        distribution.package === undefined &&
        servers.some(({ packages }) => packages?.some(({ name }) => name === "mesos"));
    if (hasOldPackage)
        changes.push({
            path: ["distribution", "package"],
            keep: "mesos",
            safe: "aventer-mesos",
            harm: "replace the package of Mesos",
        });
    const [bin, sbin] = [`${prefixOf(distribution)}/bin`, `${prefixOf(distribution)}/sbin`];
    const startsFromSbin = (service: DeployedService): boolean =>
        ["master", "agent"].some((kind) => {
            const unit = readDeployedFile(service, `/etc/systemd/system/mesos-${kind}.service`);
            return /^ExecStart=\S+ (\S+)\/mesos-\w+$/m.exec(unit)?.[1] === sbin;
        });
    if ((hasOldPackage || hasUnknownBinDir(distribution)) && servers.some(startsFromSbin))
        changes.push({
            path: ["distribution", "binDir"],
            keep: sbin,
            safe: bin,
            harm: `start a different Mesos if one is installed in ${bin}`,
        });
    return changes;
}

/** A refresh drops a file that is missing on the host, but not its name among those of the unit. */
const lacksCleaner = ({ units = {} }: DeployedService): boolean =>
    !JSON.stringify(units).includes(agentPaths.cleanerUnit);

const keepsAllOutput = (agent: DeployedService): boolean =>
    lacksCleaner(agent) || /--max-mib 0\b/.test(readDeployedFile(agent, agentPaths.cleanerUnit));

function keepsAllImages(agent: DeployedService): boolean {
    const flags = readDeployedFile(agent, agentPaths.env);
    if (agent.preflight?.docker !== undefined || /^MESOS_CONTAINERIZERS=.*docker/m.test(flags))
        return lacksCleaner(agent) || /--headroom 0$/m.test(readDeployedFile(agent, agentPaths.cleanerUnit));
    return /^MESOS_IMAGE_PROVIDERS=.*docker/m.test(flags) && !/^MESOS_IMAGE_GC_CONFIG=/m.test(flags);
}

/** An override of other resources once reset an agent's ports. */
function findPorts(name: string, pool: PoolConfig, agents: readonly DeployedService[]): ChangedDefault[] {
    const inherited = new Map<string, readonly string[]>();
    const withOwnPorts = new Set<string>();
    for (const [host, overrides] of overridesByHost(pool)) {
        const given = overrides.flatMap(({ resources }) => resources ?? []);
        const ports = given.reduce((earlier, resources) => resources.ports ?? earlier, pool.resources.ports);
        if (given.at(-1)?.ports !== undefined) withOwnPorts.add(host);
        else if (given.length > 0 && ports.join() !== DEFAULT_PORTS) inherited.set(host, ports);
    }
    const hosts = agents
        .filter(
            ({ service }) => "resources" in service && JSON.stringify(service.resources.ports) === "[[31000,32000]]",
        )
        .map(hostOf)
        .filter((host) => !withOwnPorts.has(host));
    const isPoolChanging = pool.resources.ports.join() !== DEFAULT_PORTS && hosts.some((host) => !inherited.has(host));
    return (isPoolChanging ? [] : hosts.filter((host) => inherited.has(host))).map((host) => ({
        path: ["pools", name, "overrides", host, "resources", "ports"],
        keep: [DEFAULT_PORTS],
        safe: [...(inherited.get(host) ?? [])],
        harm: `give ${host} other ports and a new id, which ends its tasks and volumes`,
    }));
}

function findOfPool(
    upgrade: Upgrade,
    name: string,
    pool: PoolConfig,
    agents: readonly DeployedService[],
): ChangedDefault[] {
    const changes = findPorts(name, pool, agents);
    const withAllOutput = agents.filter(keepsAllOutput).map(hostOf);
    if (taskOutputOf(pool) !== false && withAllOutput.length > 0)
        changes.push({
            path: ["pools", name, "taskOutput"],
            keep: false,
            safe: DEFAULT_TASK_OUTPUT,
            risk: "the output of tasks can fill the disk",
            harm: `delete the older output of the tasks on ${formatNames(withAllOutput)}`,
        });
    const withAllImages = agents.filter(keepsAllImages).map(hostOf);
    if ((pullsImages(pool) || usesDocker(pool)) && withAllImages.length > 0)
        changes.push({
            path: ["pools", name, "imageDiskHeadroom"],
            keep: 0,
            safe: DEFAULT_IMAGE_HEADROOM,
            risk: "images can fill the disk",
            harm: `delete unused images on ${formatNames(withAllImages)}`,
        });
    const hasSystemdSupport = (agent: DeployedService): boolean =>
        staysWithClusterd(upgrade, agent) &&
        /^MESOS_SYSTEMD_ENABLE_SUPPORT=true$/m.test(readDeployedFile(agent, agentPaths.env));
    if (agents.some(hasSystemdSupport))
        changes.push({
            path: ["pools", name, "systemdSupport"],
            keep: true,
            safe: false,
            risk: "clusterd does not start on cgroup v2",
        });
    return changes;
}

export function findMesosDefaults(upgrade: Upgrade): ChangedDefault[] {
    const agents = listDeployedServices(upgrade.resources, "mesosAgent");
    const ofPools = Object.entries(upgrade.site.pools).flatMap(([name, pool]) => {
        const own = agents.filter(({ service }) => "pool" in service && service.pool === name);
        return findOfPool(upgrade, name, pool, own);
    });
    return [...findOfDistribution(upgrade), ...ofPools];
}
