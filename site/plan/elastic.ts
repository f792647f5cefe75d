/**
 * The current hosts of elastic pools.
 *
 * A site is planned with all declared hosts, and absent ones are removed afterwards. So no other host's files, and no security group,
 * depend on the size of a pool.
 */
import type { AutoscaleLimits } from "../schema/autoscale";
import type { PoolPlan, SitePlan } from "./types";

export type ElasticPool = PoolPlan & { readonly autoscale: AutoscaleLimits };

/** Hosts that one run adds and removes. */
export interface Resize {
    readonly add: readonly string[];
    readonly remove: readonly string[];
}

/** The variable in which commands pass a {@link Resize} to the program, as JSON. */
export const RESIZE_VARIABLE = "PULUMI_MESOS_RESIZE";

export const listElasticPools = ({ pools }: Pick<SitePlan, "pools">): ElasticPool[] =>
    pools.filter((pool): pool is ElasticPool => pool.autoscale !== undefined);

export const listPoolHosts = ({ agents }: PoolPlan): string[] => agents.map(({ host }) => host);

/** Hosts that have a machine in a state, or a part of one: the port is created first and deleted last. */
export function findRecordedHosts(resources: readonly { readonly urn: string }[]): Set<string> {
    const pattern = /openstack:(?:networking\/port:Port::(.+)-port|compute\/instance:Instance::(.+)-instance)$/;
    return new Set(
        resources.flatMap(({ urn }) => {
            const match = pattern.exec(urn);
            return match?.[1] ?? match?.[2] ?? [];
        }),
    );
}

/** The hosts that elastic pools have after a run: the recorded ones with the requested change, within `min` and `max`. */
export function chooseMembers(plan: SitePlan, recorded: ReadonlySet<string>, resize?: Resize): Set<string> {
    const wanted = new Set([...recorded, ...(resize?.add ?? [])]);
    for (const host of resize?.remove ?? []) wanted.delete(host);
    return new Set(
        listElasticPools(plan).flatMap((pool) => {
            const hosts = listPoolHosts(pool);
            const present = hosts.filter((host) => wanted.has(host));
            const size = Math.min(Math.max(present.length, pool.autoscale.min), pool.autoscale.max);
            return [...present, ...hosts.filter((host) => !wanted.has(host))].slice(0, size);
        }),
    );
}

/** Declared hosts of elastic pools that are not members. */
export const findAbsentHosts = (plan: SitePlan, members: ReadonlySet<string>): Set<string> =>
    new Set(listElasticPools(plan).flatMap((pool) => listPoolHosts(pool).filter((host) => !members.has(host))));

/** The plan without the machines and services of absent hosts. */
export function keepMembers(plan: SitePlan, members: ReadonlySet<string>): SitePlan {
    const absent = findAbsentHosts(plan, members);
    if (absent.size === 0) return plan;
    const exists = ({ host }: { readonly host: string }): boolean => !absent.has(host);
    const { openstack, monitoring, endpoints } = plan;
    const instances = plan.instances.filter(exists);
    return {
        ...plan,
        instances,
        openstack: openstack && { ...openstack, instances },
        pools: plan.pools.map((pool) => ({ ...pool, agents: pool.agents.filter(exists) })),
        monitoring: monitoring && { ...monitoring, nodes: monitoring.nodes.filter(exists) },
        endpoints: { ...endpoints, agents: endpoints.agents.filter(({ name }) => !absent.has(name)) },
    };
}
