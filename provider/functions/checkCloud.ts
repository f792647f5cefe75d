/** Compares an OpenStack project with what the plan needs of it: quotas, flavors, and servers that exist already. */
import { CloudUnreachable } from "../../clients/openstack/api";
import type {
    CloudResourceKind,
    Flavor,
    FloatingIp,
    OpenStack,
    Port,
    Server,
    Usage,
} from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { UserError } from "../../common/errors";
import { suggestName } from "../../common/nearest";
import { listNames } from "../resources/lookup";
import type { PluginFunction } from "../resources/resource";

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
    readonly securityGroups: readonly { readonly name: string; readonly rules: number }[];
}

export interface CheckCloudArgs {
    /** The stack file's name for the project. */
    readonly project: string;
    readonly cloud: CloudRef;
    readonly machines: readonly RequiredMachine[];
    readonly surroundings: RequiredNetworking;
}

export interface ServerSummary {
    readonly name: string;
    readonly id: string;
    readonly status: string;
    readonly shape: string;
    readonly image: string;
    /** Id of the failed server that it replaces. */
    readonly instead: string;
}

export interface CheckCloudResult {
    /** Why the cloud could not be checked; undefined when it was. */
    readonly unreached?: string;
    readonly problems: readonly string[];
    /** Existing servers with names of the plan. */
    readonly servers: readonly ServerSummary[];
}

const QUOTA_TITLES: Readonly<Record<string, string>> = {
    ramMiB: "MiB of RAM",
    gigabytes: "GiB of volumes",
    floatingIps: "floating IPs",
    securityGroups: "security groups",
    securityGroupRules: "security group rules",
};

/** Neutron adds these to every new security group: egress by IPv4 and by IPv6. */
const DEFAULT_GROUP_RULES = 2;

const namesOf = (items: readonly { readonly name: string }[]): ReadonlySet<string> =>
    new Set(items.map(({ name }) => name));

const countMissing = (names: readonly string[], present: ReadonlySet<string>): number =>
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
        securityGroupRules: newGroups.reduce((sum, { rules }) => sum + rules + DEFAULT_GROUP_RULES, 0),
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
        if (count === 0 || limit < 0 || used + count <= limit) return [];
        const left = Math.max(0, limit - used);
        return [`${count} more ${QUOTA_TITLES[name] ?? name} are needed, ${left} are left of the quota of ${limit}`];
    });
}

function checkFlavors(machines: readonly RequiredMachine[], flavors: ReadonlyMap<string, Flavor>): string[] {
    const known = [...flavors.keys()].sort();
    const missing = new Set(machines.map(({ flavor }) => flavor).filter((name) => !flavors.has(name)));
    return [...missing].map((name) => {
        const suggestion = suggestName(name, known);
        return `there is no flavor "${name}"; there are ${listNames(known)}${suggestion === undefined ? "" : `; ${suggestion}`}`;
    });
}

const summarizeServer = ({ name, id, status, metadata }: Server): ServerSummary => ({
    name,
    id,
    status,
    shape: metadata["pulumi-mesos-shape"] ?? "",
    image: metadata["pulumi-mesos-image"] ?? "",
    instead: metadata["pulumi-mesos-instead"] ?? "",
});

async function readNetworkNeeds(api: OpenStack, required: RequiredNetworking): Promise<Record<string, number>> {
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

/** Checks one project. An unreachable cloud is part of the result, not an error. */
export async function inspectProject(openstack: () => OpenStack, args: CheckCloudArgs): Promise<CheckCloudResult> {
    const { machines, project, surroundings } = args;
    try {
        const api = openstack();
        const needsVolumes = machines.some(
            ({ bootVolumeGiB, dataVolumeGiB }) => bootVolumeGiB !== undefined || dataVolumeGiB !== undefined,
        );
        const [servers, flavorList, usage, ports, volumes, floatingIps, networkNeeds] = await Promise.all([
            api.listServers(),
            api.listFlavors(),
            api.getUsage(),
            api.listPorts(),
            needsVolumes ? api.listVolumes() : [],
            machines.some(({ floatingIp }) => floatingIp) ? api.listFloatingIps() : [],
            readNetworkNeeds(api, surroundings),
        ]);
        const flavors = new Map(flavorList.map((flavor) => [flavor.name, flavor]));
        const present = { servers: namesOf(servers), volumes: namesOf(volumes), ports: namesOf(ports) };
        const needs = {
            ...countMachineNeeds(machines, flavors, present),
            ...networkNeeds,
            floatingIps: countFloatingIps(machines, ports, floatingIps),
        };
        const problems = [...checkFlavors(machines, flavors), ...findShortfalls(needs, usage)];
        const names = namesOf(machines);
        return {
            problems: problems.map((problem) => `project ${project}: ${problem}`),
            servers: servers.filter(({ name }) => names.has(name)).map(summarizeServer),
        };
    } catch (error) {
        if (error instanceof CloudUnreachable || error instanceof UserError)
            return { unreached: error.message, problems: [], servers: [] };
        throw error;
    }
}

export function checkCloud(connect: (cloud: CloudRef) => OpenStack): PluginFunction {
    return async (properties) => {
        const args = properties as unknown as CheckCloudArgs;
        const result = await inspectProject(() => connect(args.cloud), args);
        return { ...result } as unknown as Awaited<ReturnType<PluginFunction>>;
    };
}

/** Nova's reason why a server could not be created. */
export function serverFault(connect: (cloud: CloudRef) => OpenStack): PluginFunction {
    return async (args) => {
        const { cloud, id } = args as unknown as { cloud: CloudRef; id: string };
        try {
            const server = await connect(cloud).getServer(id);
            return { message: server?.fault?.message ?? "" };
        } catch {
            return { message: "" };
        }
    };
}
