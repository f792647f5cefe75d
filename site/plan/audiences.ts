/** The hosts and networks that each audience of a port consists of. */
import { expandRanges } from "../hostRanges";
import type { Audience } from "../ports";
import type { SiteConfig } from "../schema";
import type { Tier } from "../serviceKind";
import { listNeeds } from "../workloads/workload";
import { coveringNetworks } from "./addresses";

/** The tier that all hosts are in. */
export const COMMON_TIER = "hosts";
export type GroupTier = Tier | typeof COMMON_TIER;

export type Source = { readonly tier: GroupTier } | { readonly hosts: readonly string[] } | { readonly cidr: string };

export type Audiences = Readonly<Record<Audience | "operators", readonly Source[]>>;

const ofTiers = (...tiers: readonly GroupTier[]): Source[] => tiers.map((tier) => ({ tier }));
const ofNetworks = (cidrs: readonly string[] = []): Source[] => cidrs.map((cidr) => ({ cidr }));

/** Without web clients, the pages share the rules and the address group of the other ports. */
export const effectiveAudience = ({ openstack }: SiteConfig, audience: Audience): Audience =>
    audience === "web" && (openstack?.security.webClients ?? []).length === 0 ? "everybody" : audience;

/** The audiences that a stack file can name. */
export const SOURCE_NAMES: readonly string[] = ["hosts", "admins", "clients", "webClients"];

/** @param source one of {@link SOURCE_NAMES}, or a network */
export function listSources({ openstack }: SiteConfig, source: string): Source[] {
    const security = openstack?.security;
    if (source === "hosts") return [...ofTiers(COMMON_TIER), ...ofNetworks(security?.hostNetworks)];
    const isField = source === "admins" || source === "clients" || source === "webClients";
    return ofNetworks(isField ? security?.[source] : [source]);
}

export function listAudiences(site: SiteConfig): Audiences {
    const security = site.openstack?.security;
    const admins = ofNetworks(security?.admins);
    const clients = ofNetworks(security?.clients);
    const siteHosts = listSources(site, "hosts");
    const { existing } = site.masters;
    const masters = existing ? ofNetworks(coveringNetworks(Object.values(existing.addresses))) : ofTiers("masters");
    const operators = [...admins, ...ofTiers("bastions", "autoscaler")];
    const everybody = [...siteHosts, ...admins, ...clients];
    return {
        operators,
        everybody,
        web: [...everybody, ...ofNetworks(security?.webClients)],
        frontPage: [
            ...ofNetworks(site.frontPage?.from),
            ...ofTiers("monitors"),
            ...(site.pages?.domain === undefined ? [] : ofTiers("balancers")),
            ...operators,
        ],
        hosts: [...siteHosts, ...masters],
        hostsAndClients: [...siteHosts, ...clients],
        people: [...admins, ...clients],
        monitors: [...ofTiers("monitors"), ...operators],
        agentClients: [...masters, ...operators, ...ofTiers("monitors")],
        metronomeClients: [
            ...ofTiers("metronome", "balancers", "monitors", "bastions", "autoscaler"),
            // The firewalls of these hosts keep their other tasks away.
            { hosts: listNeeds(site, "metronomeClients").map(({ host }) => host) },
            { hosts: expandRanges(site.frontPage?.hosts ?? []) },
            ...admins,
            ...ofNetworks(site.metronome?.access.networks),
        ],
        ensemble: ofTiers("zookeeper"),
        ensembleAndMonitors: ofTiers("zookeeper", "monitors"),
        ownHost: [],
        loopback: [],
    };
}
