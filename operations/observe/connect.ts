/** How a verb gets from its options to a running site: its plan, SSH to its hosts, and clients of its servers. */
import type { Connection } from "../../clients/ssh/connection";
import { openSsh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { keepMembers } from "../../site/plan/elastic";
import { expandHosts } from "../../site/plan/hosts";
import { schedulerServer } from "../../site/plan/schedulers";
import { listServices } from "../../site/plan/services";
import type { ServerPlan, SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { hasPlaceholder } from "../../site/unknownValues";
import { completeConnections, connectMachines } from "../../stack/connections";
import { planDeclaredWork } from "../../stack/declaredWork";
import { ExcerptStack } from "../../stack/excerptStack";
import type { HeadStart } from "../../stack/headStart";
import { planLocation, requireOutline, requirePlan, type StackLocation } from "../../stack/location";
import { readMembers } from "../../stack/members";
import { completeAddresses, locateDeployed } from "../../stack/placedSite";
import type { PulumiStack } from "../../stack/pulumiStack";
import { locateSite, readRecordedSites } from "../../stack/recordedSite";
import { listReportedWork } from "../../site/workloads/workload";
import { readStackSecrets } from "../../stack/stackSecrets";
import { findTarget, mayMeanHost, unknownTarget } from "./findTarget";
import { SiteServers } from "./servers";

export type SiteOptions = Parameters<typeof locateSite>[0] & HeadStart;

export interface SiteHost {
    readonly host: string;
    readonly connection: Connection;
}

export interface OpenSite {
    readonly location: StackLocation;
    readonly state: ExcerptStack;
    readonly site: SiteConfig;
    /** With every host that an elastic pool may have. */
    readonly declared: SitePlan;
    /** With the hosts that exist now. */
    readonly plan: SitePlan;
    /** The hosts that exist now, also those without a service, ready for SSH. Reads the state if some are virtual machines. */
    readonly listHosts: () => Promise<SiteHost[]>;
}

/** Like {@link locateSite}, with the state of the head start. */
export const locateQueriedSite = (options: SiteOptions): Promise<StackLocation> =>
    locateSite(options, (location) =>
        readRecordedSites(location, options.exported && ExcerptStack.open(location, options)),
    );

/**
 * Finds and plans the site. It needs none of the stack's secrets, unless a program declares the site.
 *
 * @param options `isForSsh`: no server is asked, so the settings in the state do not matter
 * @param query the name that a query is about, or ""; the plan is then an outline. @default - the whole site is checked and planned
 * @throws {UsageError} when there is no such project, stack or site
 */
export async function openSite(options: SiteOptions & { readonly isForSsh?: true }, query?: string): Promise<OpenSite> {
    const located = await locateQueriedSite(options);
    const state = ExcerptStack.open(located, options);
    const location =
        options.isForSsh && "plan" in planLocation(located) ? located : await locateDeployed(located, state);
    const planned = query === undefined ? requirePlan(location) : requireOutline(location, mayMeanHost(query));
    const { plan: declared, site } = await completeAddresses(planned, location, state);
    const present = keepMembers(declared, await readMembers(declared, state));
    const listHosts = async (): Promise<SiteHost[]> => {
        const absent = new Set(listServices(declared).map(({ host }) => host));
        for (const { host } of listServices(present)) absent.delete(host);
        const hosts = [...expandHosts(site).hosts.values()]
            .filter(({ name, address }) => !absent.has(name) && !hasPlaceholder(address))
            .map(({ name, connection }) => ({ host: name, connection }));
        if (present.instances.length === 0) return hosts;
        return completeConnections(hosts, (await state.exportState())?.resources ?? []);
    };
    return { location, state, site, declared, plan: await connectMachines(present, state), listHosts };
}

/**
 * @param query a host's name or address, or a part that only one name has
 * @throws {UsageError} when no host, or more than one, has it
 */
export async function findHost({ listHosts }: OpenSite, query: string): Promise<SiteHost> {
    const targets = (await listHosts()).map((one) => ({
        ...one,
        kind: "host",
        name: one.host,
        aliases: [one.connection.address],
    }));
    const found = query === "" ? undefined : findTarget(query, targets);
    if (found === undefined) throw unknownTarget(query, targets, ["host"]);
    return { host: found.host, connection: found.connection };
}

/** Passwords of Marathon's and Metronome's APIs, by the names of their secrets. Without them, these servers refuse to answer. */
export async function readPasswords(
    { recorded }: StackLocation,
    servers: readonly (ServerPlan | undefined)[],
    state: PulumiStack,
    tokens: readonly string[] = [],
): Promise<ReadonlyMap<string, string>> {
    const names = [...servers.flatMap((server) => server?.passwordSecret ?? []), ...tokens];
    if (names.length === 0) return new Map();
    if (recorded !== undefined) return new Map(Object.entries(recorded.secrets));
    try {
        return await state.readSecrets(names);
    } catch (error) {
        process.stderr.write(`continuing without the passwords of the servers: ${firstLine(error)}\n`);
        return new Map();
    }
}

/** Clients of the masters, the agents, Marathon and Metronome, with their routes, certificates and logins. */
export async function connectServers({ location, state, site, declared, ...open }: OpenSite): Promise<SiteServers> {
    // First, because the engine may still be decrypting.
    const work = planDeclaredWork(location, site, declared);
    const { plan, operator, agentsShareLogin, authorities } = await readStackSecrets(location, open.plan, state);
    const marathon = site.marathon && schedulerServer("marathon", site, plan);
    const metronome = site.metronome && schedulerServer("metronome", site, plan);
    // A private campaign shows the output of its failed tasks only with its token.
    const tokens = listReportedWork(site, plan).flatMap(({ tokenSecret }) => tokenSecret ?? []);
    const passwords = await readPasswords(location, [marathon, metronome], state, tokens);
    const pageAuthorities = plan.pages && authorities;
    const access = { plan, site, work, operator, agentsShareLogin, passwords, pageAuthorities, ssh: openSsh };
    return new SiteServers(access, { marathon, metronome });
}
