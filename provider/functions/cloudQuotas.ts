/** What a plan needs of an OpenStack project's quotas. */
import type { CloudResourceKind, Flavor, FloatingIp, OpenStack, Port, Usage } from "../../clients/openstack/client";
import { DEFAULT_GROUP_RULES } from "../../site/plan/securityRules";

export interface RequiredMachine {
    readonly name: string;
    readonly flavor: string;
    readonly bootVolumeGiB?: number;
    readonly dataVolumeGiB?: number;
    readonly ports: readonly string[];
    /** For the first port. */
    readonly floatingIp: boolean;
}

/** Names of what is created in the project around the machines. */
export interface RequiredNetworking {
    readonly networks: readonly string[];
    readonly subnets: readonly string[];
    readonly routers: readonly string[];
    readonly securityGroups: readonly { readonly name: string; readonly rules: number;
        /** Those that an existing group gains. The rules that it loses are deleted later, so they free nothing. @default 0 */
        readonly newRules?: number }[];
}

const QUOTA_TITLES: Readonly<Record<string, string>> = {
    ramMiB: "MiB of RAM",
    gigabytes: "GiB of volumes",
    floatingIps: "floating IPs",
    securityGroups: "security groups",
    securityGroupRules: "security group rules",
};

export const namesOf = (items: readonly { readonly name: string }[]): ReadonlySet<string> =>
    new Set(items.map(({ name }) => name));

export const countMissing = (names: readonly string[], present: ReadonlySet<string>): number =>
    names.filter((name) => !present.has(name)).length;

/** What must be created for the machines, by quota. */
export function countMachineNeeds(
    machines: readonly RequiredMachine[],
    flavors: ReadonlyMap<string, Flavor>,
    present: {
        readonly servers: ReadonlySet<string>;
        readonly volumes: ReadonlySet<string>;
        readonly ports: ReadonlySet<string>;
    },
): Record<string, number> {
    const needs = { instances: 0, cores: 0, ramMiB: 0, volumes: 0, gigabytes: 0, ports: 0 };
    for (const { name, flavor, bootVolumeGiB, dataVolumeGiB, ports } of machines) {
        const size = flavors.get(flavor);
        if (!present.servers.has(name)) {
            needs.instances += 1;
            needs.cores += size?.vcpus ?? 0;
            needs.ramMiB += size?.ram ?? 0;
            needs.volumes += bootVolumeGiB === undefined ? 0 : 1;
            needs.gigabytes += bootVolumeGiB ?? 0;
        }
        if (dataVolumeGiB !== undefined && !present.volumes.has(`${name}-data`)) {
            needs.volumes += 1;
            needs.gigabytes += dataVolumeGiB;
        }
        needs.ports += countMissing(ports, present.ports);
    }
    return needs;
}

/** What must be created around the machines, by quota. */
export function countNetworkNeeds(
    { networks, subnets, routers, securityGroups }: RequiredNetworking,
    present: Readonly<Record<keyof RequiredNetworking, ReadonlySet<string>>>,
): Record<string, number> {
    const newGroups = securityGroups.filter(({ name }) => !present.securityGroups.has(name));
    return {
        networks: countMissing(networks, present.networks),
        subnets: countMissing(subnets, present.subnets),
        routers: countMissing(routers, present.routers),
        securityGroups: newGroups.length,
        securityGroupRules: securityGroups.reduce((sum, { name, rules, newRules = 0 }) => sum + (present.securityGroups.has(name) ? newRules : rules + DEFAULT_GROUP_RULES), 0),
    };
}

/**
 * How many floating IPs must be created. An idle one may be ours, with its port deleted outside Pulumi: it counts as available, so that
 * no run is refused that would succeed.
 */
export function countFloatingIps(
    machines: readonly RequiredMachine[],
    ports: readonly Port[],
    floatingIps: readonly FloatingIp[],
): number {
    const portIds = new Set(floatingIps.map(({ port_id: port }) => port));
    const reachable = namesOf(ports.filter(({ id }) => portIds.has(id)));
    const missing = machines.filter(({ name, floatingIp }) => floatingIp && !reachable.has(name)).length;
    const idle = floatingIps.filter(({ port_id: port }) => port === null).length;
    return Math.max(0, missing - idle);
}

/** One line for each quota that is too small. A negative limit means that there is none. */
export function findShortfalls(
    needs: Readonly<Record<string, number>>,
    usage: Readonly<Record<string, Usage>>,
): string[] {
    return Object.entries(needs).flatMap(([name, count]) => {
        const { limit, used } = usage[name] ?? { limit: -1, used: 0 };
        if (count <= 0 || limit < 0 || used + count <= limit) return [];
        const left = Math.max(0, limit - used);
        return [`${count} more ${QUOTA_TITLES[name] ?? name} are needed, ${left} are left of the quota of ${limit}`];
    });
}

export async function readNetworkNeeds(api: OpenStack, required: RequiredNetworking): Promise<Record<string, number>> {
    const readNames = async (kind: CloudResourceKind, wanted: readonly unknown[]): Promise<ReadonlySet<string>> =>
        namesOf(wanted.length === 0 ? [] : await api.listResources(kind));
    const [networks, subnets, routers, securityGroups] = await Promise.all([
        readNames("network", required.networks),
        readNames("subnet", required.subnets),
        readNames("router", required.routers),
        readNames("securityGroup", required.securityGroups),
    ]);
    return countNetworkNeeds(required, { networks, subnets, routers, securityGroups });
}
