/**
 * Plans security groups for the declared hosts and services.
 *
 * Every machine of a project has one common group, and one more for each kind of service on it. Rules refer to machines of the
 * same project by their group, and to all others (bare metal, other projects) by the fewest networks that contain them.
 */
import { groupBy } from "../../common/groupBy";
import { mergeRanges, type NumberRange, parseRange } from "../../common/ranges";
import { type Audience, type Port, valueOf } from "../ports";
import type { SiteConfig } from "../schema";
import { type Tier, tiers } from "../serviceKind";
import { serviceKinds } from "../serviceKinds";
import { listNeeds } from "../workloads/workload";
import { coveringNetworks } from "./addresses";
import { listPlacements, nodeExporterPort } from "./placements";
import type { SecurityGroupPlan, SecurityRulePlan } from "./types";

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

type Remotes = Readonly<Record<Audience | "operators", readonly Remote[]>>;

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
        const pools = new Set(members.flatMap((host) => host.pools));
        const placements = listPlacements(site).filter(
            ({ role, section }) => role !== "mesosAgent" || pools.has(section[1] ?? ""),
        );
        const portsOf = (tier: string): Port[] =>
            placements
                .filter(({ role }) => serviceKinds()[role === "task" ? "mesosAgent" : role].securityGroup === tier)
                .flatMap(({ ports }) => ports);
        const remotes = projectRemotes(site, hosts, project);
        const common = [
            ...makeRules("tcp", site.ssh.port ?? 22, remotes.operators),
            ...openPorts([nodeExporterPort(site)], remotes),
        ];
        return [commonTier, ...tiers]
            .filter((tier) => used.has(tier))
            .map((tier) => ({
                name: groupName(site.cluster, tier),
                project,
                rules: removeRepeated(tier === commonTier ? common : openPorts(portsOf(tier), remotes)),
            }));
    });
}

const removeRepeated = (rules: readonly SecurityRulePlan[]): SecurityRulePlan[] => [
    ...new Map(rules.map((rule) => [JSON.stringify(rule), rule])).values(),
];

function makeRules(
    protocol: SecurityRulePlan["protocol"],
    ports: number | NumberRange,
    remotes: readonly Remote[],
): SecurityRulePlan[] {
    const range = typeof ports === "number" ? ([ports, ports] as const) : ports;
    return remotes.map((remote) => ({ protocol, ports: range, remote }));
}

/** Ranges are merged. Single ports are not: a rule that changes is replaced, which closes its ports for a moment. */
function openPorts(ports: readonly Port[], remotes: Remotes): SecurityRulePlan[] {
    const singles = ports.flatMap((port) => {
        const value = valueOf(port);
        if (typeof value !== "number") return [];
        const protocols = port.hasUdp ? (["udp", "tcp"] as const) : (["tcp"] as const);
        return protocols.flatMap((protocol) => makeRules(protocol, value, remotes[port.audience]));
    });
    const ranges = [...groupBy(ports, ({ audience }) => audience)].flatMap(([audience, group]) =>
        mergeRanges(group.flatMap(({ value }) => (typeof value === "string" ? [parseRange(value)] : []))).flatMap(
            (range) => makeRules("tcp", range, remotes[audience]),
        ),
    );
    return [...singles, ...ranges];
}

const networkRemotes = (addresses: readonly string[]): Remote[] =>
    coveringNetworks(addresses).map((cidr) => ({ cidr }));

/** Groups and networks that rules of a project refer to. */
function projectRemotes(site: SiteConfig, hosts: readonly GroupedHost[], project: string): Remotes {
    const { cluster, openstack, metronome } = site;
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
    const { existing } = site.masters;
    const masters = existing ? networkRemotes(Object.values(existing.addresses)) : hostsOf("masters");
    const operators = [...admins, ...hostsOf("bastions"), ...hostsOf("autoscaler")];
    const taskHosts = listNeeds(site, "metronomeClients").map(({ host }) => host);
    return {
        operators,
        everybody: [...siteHosts, ...admins, ...clients],
        hosts: [...siteHosts, ...masters],
        hostsAndClients: [...siteHosts, ...clients],
        people: [...admins, ...clients],
        monitors: [...hostsOf("monitors"), ...operators],
        agentClients: [...masters, ...operators, ...hostsOf("monitors")],
        metronomeClients: [
            ...(["metronome", "balancers", "monitors", "bastions", "autoscaler"] as const).flatMap((tier) =>
                hostsOf(tier),
            ),
            // The firewalls of these hosts keep their other tasks away.
            ...networkRemotes(hosts.filter(({ name }) => taskHosts.includes(name)).map(({ address }) => address)),
            ...admins,
            ...clients,
            ...(metronome?.access.networks ?? []).map((cidr): Remote => ({ cidr })),
        ],
        ensemble: hostsOf("zookeeper"),
        ensembleAndMonitors: [...hostsOf("zookeeper"), ...hostsOf("monitors")],
        ownHost: [],
        loopback: [],
    };
}
