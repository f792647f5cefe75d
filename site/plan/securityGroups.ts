/**
 * Plans security groups for the declared hosts and services.
 *
 * Every machine of a project has one common group, and one more for each kind of service on it. Rules refer to machines of the
 * same project by their group, and to all others (bare metal, other projects) by their addresses. With `hostNetworks` or
 * `addressGroups`, the rules are compact: as few as admit the same connections.
 *
 * Address groups are not the default, because some of Neutron's firewall drivers ignore them and admit everybody (Neutron bug 2058138).
 */
import { isIPv4 } from "node:net";
import type { SiteConfig } from "../schema";
import { type Tier, tiers } from "../../common/serviceKind";
import { serviceKinds } from "../serviceKinds";
import { hasPlaceholder } from "../unknownValues";
import { coveringNetworks, isWithin, mergeNetworks, parseCidr } from "./addresses";
import {
    type Audiences,
    COMMON_TIER,
    effectiveAudience,
    type GroupTier,
    listAudiences,
    listSources,
    type Source,
} from "./audiences";
import { type FurtherPorts, listFurtherPorts } from "./furtherPorts";
import { listPlacements, nodeExporterPort } from "./placements";
import { makeRules, mergeRules, openPorts, type Remote, removeRepeated } from "./securityRules";
import type { AddressGroupPlan, SecurityGroupPlan, SecurityRulePlan } from "./types";

/** Neutron's stock quota of ten includes the project's group `default`. */
const MAX_GROUPS = 9;

/** What the rules depend on of a host. */
export interface GroupedHost {
    readonly name: string;
    readonly address: string;
    /** OpenStack chooses the address. @default false */
    readonly isAssigned?: boolean;
    /** Undefined for a host that is not in OpenStack. */
    readonly project?: string;
    /** For each port of a machine, the smallest network that its address is declared to be in. */
    readonly ranges: readonly string[];
    readonly tiers: readonly Tier[];
    /** Pools that it belongs to. */
    readonly pools: readonly string[];
}

export const isInTier = (host: GroupedHost, tier: GroupTier): boolean =>
    tier === COMMON_TIER || host.tiers.includes(tier);

/** A cloud may assign an address from another subnet than the declared one. */
export const isCovered = ({ address, ranges }: GroupedHost, networks: readonly string[]): boolean =>
    (hasPlaceholder(address) ? ranges : [...ranges, `${address}/32`]).every((range) => isWithin(range, networks));

/** An assigned address gets a rule of its own, so that a preview knows the rules before it knows the addresses. */
const listAddresses = (hosts: readonly GroupedHost[]): string[] => [
    ...coveringNetworks(hosts.filter(({ isAssigned }) => isAssigned !== true).map(({ address }) => address)),
    ...hosts.filter(({ isAssigned }) => isAssigned === true).map(({ address }) => `${address}/32`),
];

/** The groups of one project. */
export class ProjectGroups {
    public readonly securityGroups: readonly SecurityGroupPlan[];
    public readonly addressGroups: AddressGroupPlan[] = [];

    private readonly members: readonly GroupedHost[];
    private readonly isCompact: boolean;
    /** The group of each tier that has machines in the project. */
    private readonly names: ReadonlyMap<GroupTier, string>;
    /** The further ports on machines of the project, with the group that has their rules. */
    private readonly further: readonly (FurtherPorts & { readonly group: string })[];
    private readonly audiences: Audiences;
    private readonly remotes = new Map<keyof Audiences, readonly Remote[]>();

    public constructor(
        private readonly site: SiteConfig,
        private readonly hosts: readonly GroupedHost[],
        private readonly project: string,
    ) {
        this.isCompact = site.firewall.hostNetworks !== undefined || site.openstack?.security.addressGroups === true;
        this.members = hosts.filter((host) => host.project === project);
        this.audiences = listAudiences(site);
        this.names = this.nameGroups();
        this.further = listFurtherPorts(site)
            .filter((entry) => this.members.some(({ name }) => entry.hosts.has(name)))
            .map((entry) => ({ ...entry, group: this.chooseGroup(entry) }));
        const groups = new Set([...this.names.values(), ...this.further.map(({ group }) => group)]);
        this.securityGroups = [...groups].map((name) => {
            const rules = [
                ...[...this.names].flatMap(([tier, group]) => (group === name ? this.planRules(tier) : [])),
                ...this.further.flatMap((entry) => (entry.group === name ? this.planFurtherRules(entry) : [])),
            ];
            return { name, project, rules: this.isCompact ? mergeRules(rules) : removeRepeated(rules) };
        });
    }

    /** Names of the groups of a machine. */
    public groupsOf(host: GroupedHost): string[] {
        const ofTiers = [...this.names].flatMap(([tier, name]) => (isInTier(host, tier) ? name : []));
        const ofPorts = this.further.filter(({ hosts }) => hosts.has(host.name)).map(({ group }) => group);
        return [...new Set([...ofTiers, ...ofPorts])];
    }

    /** Groups are scarce, so one with exactly these machines is used if there is one. */
    private chooseGroup({ name, hosts }: FurtherPorts): string {
        const same = [...this.names].findLast(([tier]) =>
            this.members.every((host) => isInTier(host, tier) === hosts.has(host.name)),
        );
        return same?.[1] ?? `${this.site.cluster}-ports-${name}`;
    }

    private planFurtherRules({ name, ports, from }: FurtherPorts): SecurityRulePlan[] {
        const remotes = this.planRemotes(
            `ports-${name}`,
            from.flatMap((source) => listSources(this.site, source)),
        );
        return ports.flatMap(({ protocol, range }) => makeRules(protocol, range, remotes));
    }

    /**
     * Where there would be too many groups, tiers with the same machines share one. A group that exists stays: its ports would leave it
     * before the other group has its rules.
     */
    private nameGroups(): Map<GroupTier, string> {
        const { site, project, members } = this;
        const nameOf = (tier: GroupTier): string => `${site.cluster}-${tier}`;
        const used = ([COMMON_TIER, ...tiers] as const).filter((tier) => members.some((host) => isInTier(host, tier)));
        const kept = new Set(used);
        const findTwin = (tier: GroupTier): GroupTier | undefined =>
            [...kept].find(
                (other) => other !== tier && members.every((host) => isInTier(host, other) === isInTier(host, tier)),
            );
        for (const tier of this.isCompact ? used.slice(1).reverse() : []) {
            const exists = site.place?.securityGroups.includes(`${project}-${nameOf(tier)}`) === true;
            if (kept.size > MAX_GROUPS && !exists && findTwin(tier) !== undefined) kept.delete(tier);
        }
        return new Map(used.map((tier) => [tier, nameOf(kept.has(tier) ? tier : (findTwin(tier) ?? tier))]));
    }

    private planRules(tier: GroupTier): SecurityRulePlan[] {
        const { site, remotesOf } = this;
        if (tier === COMMON_TIER)
            return [
                ...makeRules("tcp", site.ssh.port ?? 22, remotesOf("operators")),
                ...openPorts([nodeExporterPort(site)], remotesOf),
            ];
        const pools = new Set(this.members.flatMap((host) => host.pools));
        const ports = listPlacements(site)
            .filter(({ role, section }) => role !== "mesosAgent" || pools.has(section[1] ?? ""))
            .filter(({ role }) => serviceKinds()[role === "task" ? "mesosAgent" : role].securityGroup === tier)
            .flatMap((placement) => placement.ports);
        const sharesAddress = tier === "balancers" && site.loadBalancer?.sharedAddress !== undefined;
        return [
            ...openPorts(ports, (audience) => remotesOf(effectiveAudience(site, audience))),
            ...makeRules("vrrp", 0, sharesAddress ? this.plainRemotes({ tier }) : []),
        ];
    }

    private readonly remotesOf = (audience: keyof Audiences): readonly Remote[] => {
        const remotes = this.remotes.get(audience) ?? this.planRemotes(audience, this.audiences[audience]);
        this.remotes.set(audience, remotes);
        return remotes;
    };

    /** @param audience names the address group, if one is needed */
    private planRemotes(audience: string, sources: readonly Source[]): Remote[] {
        // An address group cannot hold the whole world.
        return this.isCompact && audience !== "public"
            ? this.compactRemotes(audience, sources)
            : sources.flatMap((source) => this.plainRemotes(source));
    }

    /** The hosts of a source that no group of the project stands for. */
    private listUngrouped(source: Source): GroupedHost[] {
        if ("cidr" in source || "dnsName" in source) return [];
        return this.hosts.filter((host) =>
            "hosts" in source
                ? source.hosts.includes(host.name)
                : host.project !== this.project && isInTier(host, source.tier),
        );
    }

    private plainRemotes(source: Source): Remote[] {
        if ("cidr" in source) return [source];
        const group = "tier" in source ? this.names.get(source.tier) : undefined;
        const others = listAddresses(this.listUngrouped(source)).map((cidr) => ({ cidr }));
        return group === undefined ? others : [{ group }, ...others];
    }

    private compactRemotes(audience: string, sources: readonly Source[]): Remote[] {
        const { site, project } = this;
        const declared = sources.flatMap((source) => ("cidr" in source ? source.cidr : []));
        const networks = [...mergeNetworks(declared), ...declared.filter((cidr) => parseCidr(cidr) === undefined)];
        const sourceTiers = sources.flatMap((source) => ("tier" in source ? source.tier : []));
        const groups = (sourceTiers.includes(COMMON_TIER) ? ([COMMON_TIER] as const) : sourceTiers)
            .filter((tier) => this.members.some((host) => isInTier(host, tier) && !isCovered(host, networks)))
            .map((tier) => ({ group: this.names.get(tier) ?? "" }));
        const others = [...new Set(sources.flatMap((source) => this.listUngrouped(source)))].filter(
            (host) => isIPv4(host.address) && !isCovered({ ...host, ranges: host.ranges.slice(0, 1) }, networks),
        );
        if (site.openstack?.security.addressGroups !== true || declared.length + others.length === 0)
            return [...groups, ...[...networks, ...listAddresses(others)].map((cidr) => ({ cidr }))];
        const name = `${site.cluster}-${audience.replace(/[A-Z]/g, "-$&").toLowerCase()}-addresses`;
        // Nothing is merged here: the OpenStack plugin removes the old entries before it adds the new ones.
        const entries = new Set([...declared, ...others.map(({ address }) => `${address}/32`)]);
        this.addressGroups.push({ name, project, networks: [...entries] });
        return [...groups, { group: name }];
    }
}
