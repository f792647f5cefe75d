/** The part of a plan that a query needs. Its cost hardly grows with the number of agents. */
import type { RecordedResource } from "../clients/pulumiState";
import { checkBastions, checkHosts } from "./checks/hosts";
import { hostUses } from "./checks/hostUses";
import { checkReferences } from "./checks/references";
import { Report } from "./checks/report";
import { Choices } from "./deployed/choices";
import { choose } from "./deployed/chosenPorts";
import { readPlace } from "./deployed/place";
import { expandRanges } from "./hostRanges";
import { expandHosts, type Host } from "./plan/hosts";
import { makePlan } from "./plan/site";
import type { NamedAgent, SitePlan } from "./plan/types";
import type { SiteConfig } from "./schema";
import { parseSite } from "./validate";

type Hosts = ReadonlyMap<string, Host>;

type Outline = { readonly site: SiteConfig; readonly plan: SitePlan } | undefined;

/** @returns the pools with the hosts that are planned, and the other agents */
function dividePools(site: SiteConfig, hosts: Hosts, isWanted: (host: Host) => boolean) {
    const servers = new Set(hostUses({ ...site, pools: {} }).map(({ host }) => host));
    const otherAgents: NamedAgent[] = [];
    const pools = Object.entries(site.pools).map(([pool, config]) => {
        const planned: string[] = [];
        // One agent of each route stays: it may also lead to servers that the site does not run.
        const routes = new Set<string | undefined>();
        for (const name of expandRanges(config.hosts)) {
            const host = hosts.get(name);
            const route = host?.bastion ?? host?.connection.proxyJump;
            if (
                host === undefined ||
                host.vm !== undefined ||
                servers.has(name) ||
                !routes.has(route) ||
                isWanted(host)
            )
                planned.push(name);
            else
                otherAgents.push({
                    host: name,
                    hostname: host.hostname,
                    connection: host.connection,
                    port: config.port,
                    pool,
                });
            routes.add(route);
        }
        return [pool, { ...config, hosts: planned }] as const;
    });
    return { pools: Object.fromEntries(pools), otherAgents };
}

function planOutline(
    parsed: SiteConfig,
    isWanted: (host: Host) => boolean,
    resources: readonly RecordedResource[],
): Outline {
    const declared = { ...parsed, place: parsed.openstack && readPlace(resources) };
    const { hosts: all, issues } = expandHosts(declared);
    const { pools, otherAgents } = dividePools(declared, all, isWanted);
    const hosts = new Map(all);
    for (const { host } of otherAgents) hosts.delete(host);
    const divided = { ...declared, pools };
    const report = new Report();
    const input = { site: divided, hosts, uses: hostUses(divided) };
    for (const check of [checkHosts, checkBastions, checkReferences]) check(input, report);
    if (issues.length + report.errors.length > 0) return undefined;
    const site = choose(divided, new Choices(resources), resources);
    return { site: { ...site, pools: declared.pools }, plan: { ...makePlan(site, hosts, []), otherAgents } };
}

/**
 * Checks only the shape of a declaration and its hosts. Of the registered hosts that are nothing but agents, it plans only the wanted ones.
 * Such a plan must not be deployed.
 *
 * @param resources the site's part of the state
 * @returns undefined if it takes the whole check, to plan the site or to name its errors
 */
export function outlineSite(
    config: unknown,
    isWanted: (host: Host) => boolean,
    resources: readonly RecordedResource[] = [],
): Outline {
    const site = parseSite(config);
    if (site === undefined || site.rehearsal !== undefined) return undefined;
    try {
        return planOutline(site, isWanted, resources);
    } catch {
        // Planners rely on the checks that were left out.
        return undefined;
    }
}
