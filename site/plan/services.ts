import { listParts } from "../workloads/workload";
import type { HostSpec, NamedAgent, SitePlan } from "./types";

/** The parts of a plan that run on hosts. */
export type ServicesPlan = Pick<
    SitePlan,
    | ("cluster" | "zookeeper" | "masters" | "pools" | "schedulers" | "loadBalancers" | "nameServers" | "frontPages")
    | (
          | "workloads"
          | "backups"
          | "dataBackups"
          | "storeAccess"
          | "endpoints"
          | "monitoring"
          | "autoscaler"
          | "firewalls"
          | "relays"
      )
    | ("pages" | "logins")
>;

/** Every service of a site, in the order in which they are created. */
export function listServices(plan: ServicesPlan): HostSpec[] {
    return [
        ...plan.zookeeper.members,
        ...plan.masters.members,
        ...plan.pools.flatMap(({ agents }) => agents),
        ...(plan.firewalls ?? []),
        ...plan.schedulers.flatMap(({ members }) => members),
        ...plan.loadBalancers,
        ...plan.nameServers,
        ...listParts(plan, "services"),
        ...(plan.relays ?? []),
        ...(plan.autoscaler === undefined ? [] : [plan.autoscaler]),
        ...(plan.frontPages ?? []),
        ...(plan.logins ?? []),
        ...plan.backups,
        ...(plan.dataBackups ?? []),
        ...(plan.monitoring?.nodes ?? []),
        ...(plan.monitoring?.monitors ?? []),
    ];
}

/** All agents, also of an outline. */
export function listAgents({ pools, otherAgents = [] }: Pick<SitePlan, "pools" | "otherAgents">): NamedAgent[] {
    const planned = pools.flatMap(({ name: pool, agents }) =>
        agents.flatMap(({ host, connection, service }) =>
            service.kind === "mesosAgent"
                ? { host, connection, hostname: service.hostname, port: service.port, pool }
                : [],
        ),
    );
    return [...planned, ...otherAgents];
}
