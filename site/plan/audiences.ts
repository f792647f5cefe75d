/** The hosts and networks that each audience of a port consists of. Security groups and the hosts' own rules both follow from this. */
import { isIPv4 } from "node:net";
import { expandRanges } from "../hostRanges";
import type { Audience } from "../ports";
import type { SiteConfig } from "../schema";
import type { Tier } from "../../common/serviceKind";
import { listNeeds } from "../workloads/workload";
import { coveringNetworks, isDnsName } from "./addresses";
import { FRONT_PAGE_USER } from "../services/frontPage/schema";

/** The tier that all hosts are in. */
export const COMMON_TIER = "hosts";
export type GroupTier = Tier | typeof COMMON_TIER;

export const EVERYWHERE = "0.0.0.0/0";

export type Source =
    | { readonly tier: GroupTier }
    /** @param user who connects from there, for a port that excludes tasks */
    | { readonly hosts: readonly string[]; readonly user?: string }
    | { readonly cidr: string }
    /** A server outside the site. Security groups cannot admit it. */
    | { readonly dnsName: string };

export type Audiences = Readonly<Record<Audience | "operators", readonly Source[]>>;

const ofTiers = (...tiers: readonly GroupTier[]): Source[] => tiers.map((tier) => ({ tier }));
const ofNetworks = (cidrs: readonly string[] = []): Source[] => cidrs.map((cidr) => ({ cidr }));

/** The end of a tunnel on the administrator's machine, or a name that is none (RFC 6761). */
const isNowhere = (address: string): boolean => /^127\.|^localhost$|\.invalid$/.test(address);

function ofServers(addresses: readonly string[]): Source[] {
    const real = [...new Set(addresses)].filter((address) => !isNowhere(address));
    const names = real.filter(isDnsName).map((dnsName) => ({ dnsName }));
    return [...ofNetworks(coveringNetworks(real.filter((address) => isIPv4(address)))), ...names];
}

/** They register with the masters, check the health of tasks, and forward requests to them. */
function listExistingClients({ marathon, metronome }: SiteConfig): string[] {
    const lists = [marathon?.existing?.urls, marathon?.existing?.loadBalancers, metronome?.existing?.urls];
    return lists.flatMap((urls = []) => urls.filter((url) => URL.canParse(url)).map((url) => new URL(url).hostname));
}

/** An audience without members of its own shares the rules and the address group of the next narrower one. */
export function effectiveAudience({ firewall }: SiteConfig, audience: Audience): Audience {
    const hasWebClients = (firewall.webClients ?? []).length > 0;
    if (audience === "public" && (firewall.publicApps ?? !hasWebClients)) return audience;
    if (audience !== "public" && audience !== "web") return audience;
    return hasWebClients ? "web" : "everybody";
}

/** The audiences that a stack file can name. */
export const SOURCE_NAMES: readonly string[] = ["hosts", "admins", "clients", "webClients"];

/** @param source one of {@link SOURCE_NAMES}, or a network */
export function listSources({ firewall }: SiteConfig, source: string): Source[] {
    if (source === "hosts") return [...ofTiers(COMMON_TIER), ...ofNetworks(firewall.hostNetworks)];
    const isField = source === "admins" || source === "clients" || source === "webClients";
    return ofNetworks(isField ? firewall[source] : [source]);
}

/** @param gateways hosts through which administrators connect by SSH */
export function listAudiences(site: SiteConfig, gateways: readonly Source[] = []): Audiences {
    const { firewall, frontPage } = site;
    const admins = [...ofNetworks(firewall.admins), ...gateways];
    const clients = ofNetworks(firewall.clients);
    const existingMasters = Object.values(site.masters.existing?.addresses ?? {});
    const masters = site.masters.existing ? ofServers(existingMasters) : ofTiers("masters");
    const siteHosts = [...listSources(site, "hosts"), ...ofServers([...existingMasters, ...listExistingClients(site)])];
    const operators = [...admins, ...ofTiers("bastions", "autoscaler")];
    const everybody = [...siteHosts, ...admins, ...clients];
    return {
        operators,
        everybody,
        web: [...everybody, ...ofNetworks(firewall.webClients)],
        public: ofNetworks([EVERYWHERE]),
        frontPage: [
            ...ofNetworks(frontPage?.from),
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
            ...listNeeds(site, "metronomeClients").map(({ host, user }) => ({ hosts: [host], user })),
            { hosts: expandRanges(frontPage?.hosts ?? []), user: FRONT_PAGE_USER },
            ...admins,
            ...ofNetworks(site.metronome?.access.networks),
        ],
        ensemble: ofTiers("zookeeper"),
        ensembleAndMonitors: ofTiers("zookeeper", "monitors"),
        ownHost: [],
        loopback: [],
    };
}
