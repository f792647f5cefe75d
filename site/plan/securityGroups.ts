/**
 * Plans security groups for the declared hosts and services.
 *
 * Every machine of a project has one common group, and one more for each kind of service on it. Rules refer to machines of the
 * same project by their group, and to all others (bare metal, other projects) by the fewest networks that contain them.
 */
import { mergeRanges, type NumberRange, parseRange } from "../../common/ranges";
import type { PoolConfig, SiteConfig } from "../schema";
import { coveringNetworks } from "./addresses";
import type { SecurityGroupPlan, SecurityRulePlan } from "./types";

/** Kinds of services with a group of their own. */
export const tiers = [
    "zookeeper",
    "masters",
    "marathon",
    "metronome",
    "balancers",
    "names",
    "monitors",
    "workloads",
    "agents",
    "bastions",
    "autoscaler",
] as const;
export type Tier = (typeof tiers)[number];

/** The group that all machines have. */
const commonTier = "hosts";

/** What the rules depend on of a host. */
export interface GroupedHost {
    readonly name: string;
    readonly address: string;
    /** Undefined for a host that is not in OpenStack. */
    readonly project?: string;
    readonly tiers: readonly Tier[];
    /** Pools that it belongs to. */
    readonly pools: readonly string[];
}

type Remote = SecurityRulePlan["remote"];

/** Ports of a tier, and who may reach them. */
interface Opening {
    readonly tier: Tier | typeof commonTier;
    /** Undefined for a service that the site does not have. */
    readonly ports: number | NumberRange | undefined;
    readonly remotes: readonly Remote[];
    /** @default "tcp" */
    readonly protocol?: SecurityRulePlan["protocol"];
}

const groupName = (cluster: string, tier: string): string => `${cluster}-${tier}`;

export function securityGroupNames(site: SiteConfig, hostTiers: readonly Tier[]): string[] {
    if (site.openstack?.security.manage !== true) return [];
    return [commonTier, ...hostTiers].map((tier) => groupName(site.cluster, tier));
}

/** Plans the groups of every project that has machines. */
export function planSecurityGroups(site: SiteConfig, hosts: readonly GroupedHost[]): SecurityGroupPlan[] {
    if (site.openstack?.security.manage !== true) return [];
    const projects = [...new Set(hosts.flatMap(({ project }) => project ?? []))].sort();
    return projects.flatMap((project) => {
        const members = hosts.filter((host) => host.project === project);
        const used = new Set<string>([commonTier, ...members.flatMap((host) => host.tiers)]);
        const pools = Object.entries(site.pools).filter(([name]) => members.some((host) => host.pools.includes(name)));
        const poolConfigs = pools.map(([, pool]) => pool);
        const remotes = projectRemotes(site, hosts, project);
        const openings = [
            ...serviceOpenings(site, remotes),
            ...agentOpenings(poolConfigs, site.workloads, remotes),
            ...workloadOpenings(site, remotes),
        ];
        return [commonTier, ...tiers]
            .filter((tier) => used.has(tier))
            .map((tier) => ({
                name: groupName(site.cluster, tier),
                project,
                rules: openings.filter((opening) => opening.tier === tier).flatMap(makeRules),
            }));
    });
}

function makeRules({ ports, remotes, protocol = "tcp" }: Opening): SecurityRulePlan[] {
    if (ports === undefined) return [];
    const range = typeof ports === "number" ? ([ports, ports] as const) : ports;
    const unique = new Map(remotes.map((remote) => [JSON.stringify(remote), remote]));
    return [...unique.values()].map((remote) => ({ protocol, ports: range, remote }));
}

const networkRemotes = (addresses: readonly string[]): Remote[] =>
    coveringNetworks(addresses).map((cidr) => ({ cidr }));

/** Groups and networks that rules of a project refer to. */
function projectRemotes(
    { cluster, masters, openstack, metronome, workloads }: SiteConfig,
    hosts: readonly GroupedHost[],
    project: string,
) {
    /** The hosts of a tier, or all hosts of the site. */
    const hostsOf = (tier?: Tier): Remote[] => {
        const peers = hosts.filter((host) => tier === undefined || host.tiers.includes(tier));
        const outside = peers.filter((host) => host.project !== project).map(({ address }) => address);
        const group = { group: groupName(cluster, tier ?? commonTier) };
        return [...(outside.length < peers.length ? [group] : []), ...networkRemotes(outside)];
    };
    const admins = (openstack?.security.admins ?? []).map((cidr): Remote => ({ cidr }));
    const clients = (openstack?.security.clients ?? []).map((cidr): Remote => ({ cidr }));
    const siteHosts = hostsOf();
    const store = hosts.filter(({ name }) => name === workloads.builds?.store.host).map(({ address }) => address);
    return {
        admins,
        clients,
        siteHosts,
        everybody: [...siteHosts, ...admins, ...clients],
        operators: [...admins, ...hostsOf("bastions"), ...hostsOf("autoscaler")],
        // The firewall of the store's host keeps its other tasks away.
        metronomeClients: [
            ...(["metronome", "balancers", "monitors", "bastions", "autoscaler"] as const).flatMap((tier) =>
                hostsOf(tier),
            ),
            ...networkRemotes(store),
            ...admins,
            ...clients,
            ...(metronome?.access.networks ?? []).map((cidr): Remote => ({ cidr })),
        ],
        monitors: hostsOf("monitors"),
        zookeeper: hostsOf("zookeeper"),
        masters: masters.existing ? networkRemotes(Object.values(masters.existing.addresses)) : hostsOf("masters"),
    };
}

type Remotes = ReturnType<typeof projectRemotes>;

function serviceOpenings(site: SiteConfig, remotes: Remotes): Opening[] {
    const { ssh, zookeeper, masters, marathon, metronome, loadBalancer, discovery, monitoring } = site;
    const { admins, clients, everybody, operators, monitors } = remotes;
    // The masters connect back to schedulers, and agents forward the messages of executors.
    const mesos = [...remotes.siteHosts, ...remotes.masters];
    // The exporter reads the expiry of the certificates that members present to each other.
    const electionRemotes = [...remotes.zookeeper, ...(zookeeper.tls ? monitors : [])];
    const balancerPorts = [
        loadBalancer?.httpPort,
        loadBalancer?.healthPort,
        ...mergeRanges((loadBalancer?.servicePorts ?? []).map(parseRange)),
    ];
    return [
        { tier: commonTier, ports: ssh.port ?? 22, remotes: operators },
        { tier: commonTier, ports: monitoring?.nodeExporterPort, remotes: [...monitors, ...operators] },
        { tier: "zookeeper", ports: zookeeper.clientPort, remotes: everybody },
        { tier: "zookeeper", ports: zookeeper.peerPort, remotes: remotes.zookeeper },
        { tier: "zookeeper", ports: zookeeper.electionPort, remotes: electionRemotes },
        { tier: "masters", ports: masters.port, remotes: everybody },
        { tier: "marathon", ports: marathon?.port, remotes: everybody },
        { tier: "marathon", ports: marathon?.libprocessPort, remotes: mesos },
        {
            tier: "metronome",
            ports: metronome?.port,
            remotes: metronome?.access.restricted === true ? remotes.metronomeClients : everybody,
        },
        { tier: "metronome", ports: metronome?.libprocessPort, remotes: mesos },
        ...balancerPorts.map((ports): Opening => ({ tier: "balancers", ports, remotes: everybody })),
        { tier: "names", ports: discovery?.port, remotes: everybody, protocol: "udp" },
        { tier: "names", ports: discovery?.port, remotes: everybody },
        { tier: "autoscaler", ports: site.autoscaler?.port, remotes: everybody },
        { tier: "monitors", ports: monitoring?.port, remotes: [...admins, ...clients] },
    ];
}

function agentOpenings(pools: readonly PoolConfig[], { builds }: SiteConfig["workloads"], remotes: Remotes): Opening[] {
    // The store of release builds runs on an agent, but not on ports that the agent offers.
    const storePorts = [builds?.store.port, builds?.store.gitPort, builds?.store.statusPort];
    const agentPorts = [...new Set(pools.map(({ port }) => port))];
    const agentRemotes = [...remotes.masters, ...remotes.operators, ...remotes.monitors];
    const offered = pools.flatMap(({ resources, overrides }) =>
        [resources, ...Object.values(overrides).map((override) => override.resources)].flatMap(
            (offer) => offer?.ports?.map(parseRange) ?? [],
        ),
    );
    const taskRemotes = [...remotes.siteHosts, ...remotes.clients];
    return [
        ...storePorts.map((ports): Opening => ({ tier: "agents", ports, remotes: remotes.everybody })),
        ...agentPorts.map((ports): Opening => ({ tier: "agents", ports, remotes: agentRemotes })),
        ...mergeRanges(offered).map((ports): Opening => ({ tier: "agents", ports, remotes: taskRemotes })),
    ];
}

function workloadOpenings({ workloads }: SiteConfig, { everybody, siteHosts, clients }: Remotes): Opening[] {
    const { workQueue, dds, analysis, validations, productions } = workloads;
    const campaigns = workQueue ? [...Object.values(validations), ...Object.values(productions)] : [];
    const pages = new Set([workQueue?.port, workQueue?.catalog.port, ...campaigns.map(({ statusPort }) => statusPort)]);
    for (const { statusPort } of Object.values(workloads.builds?.deliveries ?? {})) pages.add(statusPort);
    const managers = new Set(campaigns.map(({ port }) => port));
    // Workers run on agents, or wherever somebody starts them by hand.
    const workers = [...siteHosts, ...clients];
    return [
        // Agents fetch their packages from the DDS framework.
        { tier: "workloads", ports: dds?.port, remotes: everybody },
        { tier: "workloads", ports: analysis?.port, remotes: everybody },
        ...[...pages].map((ports): Opening => ({ tier: "workloads", ports, remotes: everybody })),
        { tier: "workloads", ports: workQueue?.catalog.port, remotes: everybody, protocol: "udp" },
        ...[...managers].map((ports): Opening => ({ tier: "workloads", ports, remotes: workers })),
    ];
}
