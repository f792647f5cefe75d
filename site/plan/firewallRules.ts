/** Renders the table of ports and audiences for nftables, as securityGroups.ts does for OpenStack. */
import { isIPv4 } from "node:net";
import { groupBy } from "../../common/groupBy";
import { mergeRanges, type NumberRange } from "../../common/ranges";
import { renderTemplate } from "../render/templates";
import { coveringNetworks, mergeNetworks } from "./addresses";
import { COMMON_TIER, EVERYWHERE, type Source } from "./audiences";
import { type GroupedHost, isCovered, isInTier } from "./securityGroups";

/** Ports of one host, and who may reach them. */
export interface Row {
    readonly protocol: "tcp" | "udp";
    readonly range: NumberRange;
    /** A name that nftables accepts. */
    readonly audience: string;
    readonly excludesTasks: boolean;
    /** It may be forwarded to a container. */
    readonly isPublished: boolean;
}

/** For an agent that serves a port which excludes tasks, or is admitted to one. */
export interface Guard {
    readonly ranges: readonly NumberRange[];
    /** Who may connect. The host need not know them all. */
    readonly users: readonly string[];
}

/** Hosts that are equal in this get the same text. */
export interface HostRules {
    readonly sshPort: number;
    readonly rows: readonly Row[];
    readonly guard: Guard | undefined;
    /** Otherwise only the ports that exclude tasks are filtered. */
    readonly filtersAll: boolean;
}

export interface SiteRules {
    readonly table: string;
    readonly hosts: readonly GroupedHost[];
    readonly audiences: Readonly<Record<string, readonly Source[]>>;
    /** The hosts with ports that exclude tasks. */
    readonly guardedHosts: readonly string[];
}

/** A set of nftables. programs/firewall adds the addresses of its names, and of its former hosts. */
interface HostSet {
    readonly name: string;
    readonly elements: readonly string[];
    readonly names: readonly string[];
    /** Otherwise it is for ports that exclude tasks, and has no IPv6 addresses either: the guards would not know them all. */
    readonly keepsFormer: boolean;
}

export const isSourceOf = (host: GroupedHost, source: Source): boolean =>
    ("tier" in source && isInTier(host, source.tier)) || ("hosts" in source && source.hosts.includes(host.name));

/** With those of a virtual machine's other ports, if they are declared. */
const listAddresses = ({ address, ranges }: GroupedHost): string[] => [
    address,
    ...ranges.slice(1).flatMap((range) => (range.endsWith("/32") ? range.slice(0, -3) : [])),
];

const makeSet = (name: string, addresses: readonly string[], keepsFormer: boolean): HostSet => ({
    name,
    elements: coveringNetworks(addresses.filter((address) => isIPv4(address))),
    names: [...new Set(addresses.filter((address) => !isIPv4(address)))],
    keepsFormer,
});

function planAudience({ hosts, audiences }: SiteRules, name: string, excludesTasks: boolean) {
    const sources = audiences[name] ?? [];
    const networks = mergeNetworks(sources.flatMap((source) => ("cidr" in source ? source.cidr : [])));
    if (networks.includes(EVERYWHERE) && !excludesTasks) return { name, sets: [], networks, isEverybody: true };
    const names = sources.flatMap((source) => ("dnsName" in source ? source.dnsName : []));
    const members = hosts.filter((host) => sources.some((source) => isSourceOf(host, source)));
    if (excludesTasks) {
        const agents = hosts.filter((host) => isInTier(host, "agents")).flatMap(listAddresses);
        const sets = [makeSet(name, members.flatMap(listAddresses), false)];
        return { name, sets, networks, agents: networks.length === 0 ? undefined : makeSet("agents", agents, false) };
    }
    if (!sources.some((source) => "tier" in source && source.tier === COMMON_TIER))
        return { name, sets: [makeSet(name, [...members.flatMap(listAddresses), ...names], true)], networks };
    // A host has one copy of the longest list. It leaves out `hostNetworks`, so a new host in them changes no other's rules.
    const hostNetworks = (audiences["hostNetworks"] ?? []).flatMap((source) => ("cidr" in source ? source.cidr : []));
    const listed = hosts.filter((host) => !isCovered(host, hostNetworks)).flatMap(listAddresses);
    const others = names.length === 0 ? [] : [makeSet(name, names, true)];
    return { name, sets: [makeSet("site", listed, true), ...others], networks };
}

function formatRanges(ranges: readonly NumberRange[]): string {
    const texts = mergeRanges(ranges).map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`));
    return texts.length === 1 ? texts.join() : `{ ${texts.join(", ")} }`;
}

/** The refusals come last: where ports overlap, both audiences are admitted, as by security groups. */
function listDecisions(rows: readonly Row[], isNobody: (audience: string) => boolean) {
    const decide = (some: readonly Row[], verdict: string) =>
        Array.from(
            groupBy(some, ({ protocol }) => protocol),
            ([protocol, same]) => ({ protocol, ports: formatRanges(same.map(({ range }) => range)), verdict }),
        );
    const admissions = [...groupBy(rows, ({ audience }) => audience)].flatMap(([audience, same]) =>
        isNobody(audience) ? [] : decide(same, `jump from_${audience}`),
    );
    return [...admissions, ...decide(rows, "goto refuse")];
}

export function renderRules(site: SiteRules, { sshPort, rows, guard, filtersAll }: HostRules): string {
    const isNobody = (audience: string): boolean => (site.audiences[audience] ?? []).length === 0;
    const audiences = [...groupBy(rows, ({ audience }) => audience)].flatMap(([name, [{ excludesTasks }]]) =>
        isNobody(name) ? [] : [planAudience(site, name, excludesTasks)],
    );
    // programs/firewall admits the site's hosts to the ports of a service that is being removed.
    if (filtersAll && !audiences.some(({ name }) => name === "hosts"))
        audiences.push(planAudience(site, "hosts", false));
    const servers = site.hosts.filter(({ name }) => site.guardedHosts.includes(name)).flatMap(listAddresses);
    const guardValues = guard && {
        ports: formatRanges(guard.ranges),
        servers: makeSet("servers", servers, false),
        users: { elements: [], names: guard.users },
    };
    const sets = [...audiences.flatMap((one) => [...one.sets, one.agents ?? []]), guardValues?.servers ?? []].flat();
    const decide = (isChosen: (row: Row) => boolean) => listDecisions(rows.filter(isChosen), isNobody);
    return renderTemplate("firewall.nft", {
        table: site.table,
        sshPort,
        sets: [...new Map(sets.map((set) => [set.name, set])).values()],
        audiences,
        guarded: decide(({ excludesTasks }) => excludesTasks),
        others: decide(({ excludesTasks }) => !excludesTasks),
        published: decide(({ isPublished }) => isPublished),
        guard: guardValues,
    });
}
