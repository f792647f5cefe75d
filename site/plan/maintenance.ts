/** Plans the maintenance windows of the site's agents. */
import { type Issue, makeIssue } from "../../common/issue";
import { HostSuggestions } from "../checks/hostSuggestions";
import type { SiteConfig } from "../schema";
import type { SitePlan } from "./types";

export interface WindowPlan {
    readonly name: string;
    /** As the agents are registered. */
    readonly machines: readonly { readonly hostname: string; readonly ip: string }[];
    readonly start: string;
    readonly durationSec?: number;
}

export function planWindows(
    site: SiteConfig,
    plan: SitePlan,
    expand: (names: readonly string[]) => readonly string[],
): { readonly windows: readonly WindowPlan[]; readonly issues: readonly Issue[] } {
    const agents = new Map(plan.pools.flatMap((pool) => pool.agents.map((agent) => [agent.host, agent])));
    const suggestions = HostSuggestions.fromNames(agents.keys());
    const issues: Issue[] = [];
    const windows = Object.entries(site.maintenance).map(([name, { hosts, start, durationSec }]) => {
        const path = `maintenance.${name}.hosts`;
        for (const range of hosts) {
            const unknown = expand([range]).filter((host) => !agents.has(host));
            const fix = unknown.length === 0 ? undefined : suggestions.suggest(range);
            for (const host of unknown)
                issues.push(
                    makeIssue("MAINTENANCE_HOST", path, `${host} is not an agent of this site`, { value: host, fix }),
                );
        }
        const machines = expand(hosts).flatMap((host) => {
            const agent = agents.get(host);
            if (agent?.service.kind !== "mesosAgent") return [];
            const { address } = agent.connection;
            if (!/^[\d.]+$|:/.test(address))
                issues.push(
                    makeIssue(
                        "MAINTENANCE_ADDRESS",
                        path,
                        `the address of ${host} is a name, but Mesos identifies machines by their IP addresses`,
                        { value: address, fix: "give the host its IP address" },
                    ),
                );
            return [{ hostname: agent.service.hostname, ip: address }];
        });
        return { name, machines, start, durationSec };
    });
    return { windows, issues };
}
