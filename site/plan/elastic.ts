/**
 * The current hosts of elastic pools.
 *
 * A site is planned with all declared hosts, and absent ones are removed afterwards. So no other host's files, and no security group,
 * depend on the size of a pool.
 */
import type { RunContext } from "../../common/runContext";
import type { AutoscaleLimits } from "../services/autoscaler/schema";
import type { InstancePlan, OpenStackPlan, PoolPlan, SitePlan } from "./types";

export type ElasticPool = PoolPlan & { readonly autoscale: AutoscaleLimits };

/** Hosts that one run adds and removes. */
export type Resize = NonNullable<RunContext["resize"]>;

export const listElasticPools = ({ pools }: Pick<SitePlan, "pools">): ElasticPool[] =>
    pools.filter((pool): pool is ElasticPool => pool.autoscale !== undefined);

export const listPoolHosts = ({ agents }: PoolPlan): string[] => agents.map(({ host }) => host);

/** Marks a member of an elastic pool whose port exists at all times, to hold its assigned address. */
export const MEMBER_TYPE = "pulumi-mesos:openstack:PoolMember";

/** Hosts that have a machine in a state, or a part of one: the port, or else the mark, is created first. */
export function findRecordedHosts(
    resources: readonly { readonly urn: string }[],
    { instances }: Pick<SitePlan, "instances">,
): Set<string> {
    const assigned = new Set(instances.filter(({ isAssigned }) => isAssigned).map(({ host }) => host));
    const pattern = /openstack:(?:networking\/port:Port|compute\/instance:Instance|PoolMember)::(.+)-(\w+)$/;
    return new Set(
        resources.flatMap(({ urn }) => {
            const [, host, part] = pattern.exec(urn) ?? [];
            return host === undefined || (part === "port" && assigned.has(host)) ? [] : host;
        }),
    );
}

/** A zone that has no room for one machine may still have some for smaller ones, or for another project. */
export const placeOf = ({ project, failureDomain, flavor }: InstancePlan): string =>
    `${project} ${failureDomain.zone} ${flavor}`;

/** The hosts that elastic pools have by the state: the recorded ones with exactly the requested change, or else within `min` and `max`. */
export function chooseMembers(plan: SitePlan, recorded: ReadonlySet<string>, resize?: Resize): Set<string> {
    const wanted = new Set([...recorded, ...(resize?.add ?? [])]);
    for (const host of resize?.remove ?? []) wanted.delete(host);
    return new Set(
        listElasticPools(plan).flatMap((pool) => {
            const hosts = listPoolHosts(pool);
            const present = hosts.filter((host) => wanted.has(host));
            if (resize !== undefined) return present;
            const size = Math.min(Math.max(present.length, pool.autoscale.min), pool.autoscale.max);
            return [...present, ...hosts.filter((host) => !wanted.has(host))].slice(0, size);
        }),
    );
}

/** Declared hosts of elastic pools that are not members. */
export const findAbsentHosts = (plan: SitePlan, members: ReadonlySet<string>): Set<string> =>
    new Set(listElasticPools(plan).flatMap((pool) => listPoolHosts(pool).filter((host) => !members.has(host))));

/** The hosts whose addresses OpenStack assigns, including the absent ones of elastic pools. */
export const listAssigned = (plan: OpenStackPlan | undefined): InstancePlan[] =>
    [...(plan?.instances ?? []), ...(plan?.reserved ?? [])].filter(({ isAssigned }) => isAssigned);

/** The hosts that elastic pools have in a run. */
export interface Membership {
    readonly hosts: ReadonlySet<string>;
    /** The members whose machines are not simply as declared. @default - none */
    readonly fates?: ReadonlyMap<string, InstancePlan["fate"]>;
}

export function withFates(plan: SitePlan, fates: Membership["fates"] = new Map()): SitePlan {
    if (fates.size === 0 || plan.openstack === undefined) return plan;
    const instances = plan.instances.map((one) => ({ ...one, fate: fates.get(one.host) }));
    return { ...plan, instances, openstack: { ...plan.openstack, instances } };
}

/** The plan without the machines and services of absent hosts. */
export function keepMembers(plan: SitePlan, members: ReadonlySet<string>): SitePlan {
    const absent = findAbsentHosts(plan, members);
    if (absent.size === 0) return plan;
    const exists = ({ host }: { readonly host: string }): boolean => !absent.has(host);
    const { openstack, services, endpoints } = plan;
    const instances = plan.instances.filter(exists);
    const reserved = plan.instances.filter((instance) => instance.isAssigned && !exists(instance));
    return {
        ...plan,
        instances,
        openstack: openstack && { ...openstack, instances, reserved },
        pools: plan.pools.map((pool) => ({ ...pool, agents: pool.agents.filter(exists) })),
        services: { ...services, nodeExporter: services.nodeExporter.filter(exists) },
        endpoints: { ...endpoints, agents: endpoints.agents.filter(({ name }) => !absent.has(name)) },
    };
}
