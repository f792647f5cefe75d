import { kindsAfterWorkloads, kindsBeforeWorkloads } from "../../common/serviceKind";
import { listParts } from "../workloads/workload";
import type { HostSpec, NamedAgent, SitePlan } from "./types";

/** The parts of a plan that run on hosts. */
export type ServicesPlan = Pick<
    SitePlan,
    | "cluster"
    | "zookeeper"
    | "masters"
    | "pools"
    | "schedulers"
    | "workloads"
    | "services"
    | "firewalls"
    | "pages"
    | "endpoints"
>;

/** Every service of a site, in the order in which they are created. */
export function listServices(plan: ServicesPlan): HostSpec[] {
    const registered: Readonly<Record<string, readonly HostSpec[]>> = plan.services;
    const ofKinds = (kinds: object): HostSpec[] => Object.keys(kinds).flatMap((kind) => registered[kind] ?? []);
    return [
        ...plan.zookeeper.members,
        ...plan.masters.members,
        ...plan.pools.flatMap(({ agents }) => agents),
        ...(plan.firewalls ?? []),
        ...plan.schedulers.flatMap(({ members }) => members),
        ...ofKinds(kindsBeforeWorkloads),
        ...listParts(plan, "services"),
        ...ofKinds(kindsAfterWorkloads),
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
