/** How the administrator's machine reaches the servers of a site. */
import { hasBastion, type Route, routeOf } from "../../clients/ssh/connection";
import { omitUndefined } from "../../common/json";
import type { SiteConfig } from "../schema";
import { listServices } from "./services";
import type { HostSpec, SchedulerPlan, SitePlan } from "./types";

interface PlannedSite {
    readonly site: Pick<SiteConfig, "ssh">;
    readonly plan: SitePlan;
}

/** The route to all servers of a group: if one of them is behind a bastion, it leads to the others too. */
export function routeToMembers(members: readonly Pick<HostSpec, "host" | "connection">[]): Route {
    const routes = members.map(({ host, connection }) => routeOf(connection, host)).filter(hasBastion);
    const route = routes.find(({ tryDirect }) => tryDirect !== true) ?? routes[0];
    const gateways = members.find(({ connection }) => connection.gateways)?.connection.gateways;
    return omitUndefined({ ...route, gateways });
}

/** The route to servers that the site uses, but does not run. They may be on either side of its bastion. */
export function routeToOthers({ site, plan }: PlannedSite): Route {
    const { proxyJump, privateKeyFile, knownHostsFile } = site.ssh;
    const route =
        proxyJump === undefined
            ? routeToMembers(listServices(plan))
            : routeOf({ address: "", proxyJump, privateKeyFile, knownHostsFile });
    return hasBastion(route) ? { ...route, tryDirect: true } : route;
}

/** @param members none for `existing` servers */
export function routeTo(site: PlannedSite, members: Parameters<typeof routeToMembers>[0]): Route {
    if (members.length === 0) return routeToOthers(site);
    const route = routeToMembers(members);
    if (route.tryDirect !== true) return route;
    // Behind a floating IP, the private addresses are not those of this machine's network.
    const bastion = site.plan.openstack?.instances.find(({ host }) => host === route.jump?.host);
    return bastion?.floatingIpPool === undefined ? route : { jump: route.jump };
}

export const routeToScheduler = (site: PlannedSite, kind: SchedulerPlan["kind"]): Route =>
    routeTo(site, site.plan.schedulers.find((scheduler) => scheduler.kind === kind)?.members ?? []);
