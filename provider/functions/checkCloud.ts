/** Compares an OpenStack project with what the plan needs of it: quotas, flavors, and servers that exist already. */
import {
    type Flavor,
    isPresent,
    type OpenStack,
    type SecurityGroupRule,
    type Server,
    type Usage,
} from "../../clients/openstack/client";
import type { CloudRef } from "../../clients/openstack/credentials";
import { adviseConsent } from "../../common/consent";
import { type Lookup, lookUp } from "../../common/lookup";
import { suggestName } from "../../common/nearest";
import { type Obstacle, replacementTerms } from "../gate/machines";
import { listNames } from "../resources/lookup";
import type { PluginFunction } from "../resources/resource";
import {
    countFloatingIps,
    countMachineNeeds,
    countMissing,
    findShortfalls,
    namesOf,
    readNetworkNeeds,
    type RequiredMachine,
    type RequiredNetworking,
} from "./cloudQuotas";
import {
    adviseImages,
    checkAddressGroups,
    findForeignNetworks,
    findUnsecuredNetworks,
    type MachineReferences,
    readIngressRules,
    readReferences,
    type ReferenceCheck,
} from "./cloudReferences";

export interface CheckedMachine extends RequiredMachine, MachineReferences {
    /** That of its agent's pool. */
    readonly maxUnavailable?: number;
    /** Id of the image for its next instance. @default - it has yet to be looked up */
    readonly image?: string;
    /** What the program itself knows against a successor. @default - nothing */
    readonly obstacle?: Obstacle;
    /** This run gives it no new instance, whatever the cloud has. @default false */
    readonly isKept?: boolean;
    /** @default - the state has no instance */
    readonly recorded?: {
        readonly id: string;
        readonly bootVolumeGiB?: number;
        /** Its declaration has changed in a way that needs another instance. */
        readonly isOutdated: boolean;
    };
}

export interface CheckCloudArgs {
    /** The stack file's name for the project. */
    readonly project: string;
    readonly cloud: CloudRef;
    /** The site's mark in the metadata of its servers. @default - only recorded servers are the site's */
    readonly mark?: string;
    /** Machines may be replaced although the cloud's answers leave it open whether their successors fit. @default false */
    readonly acceptsDoubt?: boolean;
    /** For messages. */
    readonly cluster?: string;
    readonly machines: readonly CheckedMachine[];
    readonly surroundings: RequiredNetworking;
    /** Names of ports without a machine. @default - none */
    readonly reservedPorts?: readonly string[];
    /** Ids or names of networks whose owner matters. @default - none */
    readonly networks?: readonly string[];
    /** Ids or names of networks that get new ports with security groups. @default - none */
    readonly securedNetworks?: readonly string[];
    /** Of the site's security groups in the state. @default - none */
    readonly groupIds?: readonly string[];
    /** @default false */
    readonly needsAddressGroups?: boolean;
}

export interface ServerSummary {
    /** Of the host. */
    readonly name: string;
    readonly id: string;
    readonly status: string;
    /** Its flavor's name. @default - the flavor is deleted, or could not be read */
    readonly flavor?: string;
    /** The settings with which it was created, from its metadata; empty if that has none. */
    readonly shape: string;
    /** Id of its image, from its metadata; empty if that has none. */
    readonly image: string;
    /** Id of the failed server that it replaces. */
    readonly instead: string;
}

export interface CheckCloudResult {
    /** Why the servers could not be listed; undefined when they were. */
    readonly unreached?: string;
    /** Hosts whose recorded server Nova neither lists nor answers for. @default - none */
    readonly unanswered?: readonly string[];
    /** Why other checks were left out. */
    readonly unchecked?: string;
    readonly problems: readonly string[];
    /** Those of `networks` that belong to another project. @default - none */
    readonly foreignNetworks?: readonly string[];
    /** Those of `securedNetworks` without port security. @default - none */
    readonly unsecuredNetworks?: readonly string[];
    /** The rules for incoming traffic, by the ids in `groupIds`. @default - they are unknown */
    readonly rules?: Readonly<Record<string, readonly SecurityGroupRule[]>>;
    /** The existing servers of the plan's hosts. */
    readonly servers: readonly ServerSummary[];
}

/** What a replacement depends on. */
interface ComputeFacts {
    /** By name. */
    readonly flavors: ReadonlyMap<string, Flavor>;
    readonly usage: Readonly<Record<string, Usage>>;
    readonly missingImages: ReadonlySet<string>;
    readonly references: ReferenceCheck;
}

/** By host. */
type Servers = ReadonlyMap<string, Server>;
type Needs = Record<string, number>;

/** Anybody can use a name. So a server is the recorded one, or else one with the site's mark, as after an interrupted run. */
function matchServers(servers: readonly Server[], { machines, mark }: CheckCloudArgs): Servers {
    const byId = new Map(servers.map((server) => [server.id, server]));
    const marked = new Map(
        servers
            .filter(({ metadata }) => mark !== undefined && metadata["pulumi-mesos-site"] === mark)
            .map((server) => [server.name, server]),
    );
    return new Map(
        machines.flatMap(({ name, recorded }) => {
            const server = byId.get(recorded?.id ?? "") ?? marked.get(name);
            return server === undefined ? [] : [[name, server] as const];
        }),
    );
}

/** Nova's list silently leaves out the servers of a cell that is down, but a request for one of them fails. */
async function findServers(api: OpenStack, args: CheckCloudArgs): Promise<{ servers: Servers; unanswered: string[] }> {
    const servers = new Map(matchServers(await api.listServers(), args));
    const unanswered: string[] = [];
    await Promise.all(
        args.machines.map(async ({ name, recorded }) => {
            if (recorded === undefined || servers.has(name)) return;
            const server = await lookUp(api.getServer(recorded.id));
            if (server.kind === "unknown") unanswered.push(name);
            else if (isPresent(server.value)) servers.set(name, server.value);
        }),
    );
    return { servers, unanswered };
}

async function readComputeFacts(
    api: OpenStack,
    { machines }: CheckCloudArgs,
    onMissing: (reason: string) => void,
): Promise<ComputeFacts> {
    const images = [...new Set(machines.flatMap(({ image }) => image ?? []))];
    const [flavors, usage, exist, references] = await Promise.all([
        api.listFlavors(),
        api.getUsage(onMissing),
        Promise.all(images.map((id) => api.hasImage(id))),
        readReferences(api, machines),
    ]);
    return {
        flavors: new Map(flavors.map((flavor) => [flavor.name, flavor])),
        usage,
        references,
        missingImages: new Set(images.filter((_, index) => exist[index] !== true)),
    };
}

const findFlavor = (server: Server | undefined, { flavors }: ComputeFacts): Flavor | undefined =>
    [...flavors.values()].find(({ id }) => id === server?.flavor?.id);

/** Why no instance can be created for this host. */
export function findMissingPart(
    { flavor, image = "" }: Pick<CheckedMachine, "flavor" | "image">,
    { flavors, missingImages }: Pick<ComputeFacts, "flavors" | "missingImages">,
): string | undefined {
    if (missingImages.has(image)) return `there is no image ${image}`;
    if (flavors.has(flavor)) return undefined;
    const known = [...flavors.keys()].sort();
    const suggestion = suggestName(flavor, known);
    return `there is no flavor "${flavor}"; there are ${listNames(known)}${suggestion === undefined ? "" : `; ${suggestion}`}`;
}

/**
 * By how much the replaced machines grow. At `most`, those that grow go first, and those with a deleted flavor free nothing.
 */
function countGrowth(
    machines: readonly CheckedMachine[],
    servers: Servers,
    facts: ComputeFacts,
    bound: "least" | "most",
): Needs {
    const growth = { cores: 0, ramMiB: 0, volumes: 0, gigabytes: 0 };
    const difference = (next = 0, old = 0): number => (bound === "most" ? Math.max(0, next - old) : next - old);
    for (const { name, flavor, bootVolumeGiB = 0, recorded } of machines) {
        if (recorded?.isOutdated !== true || !servers.has(name)) continue;
        const next = facts.flavors.get(flavor);
        const old = findFlavor(servers.get(name), facts) ?? (bound === "least" ? next : undefined);
        growth.cores += difference(next?.vcpus, old?.vcpus);
        growth.ramMiB += difference(next?.ram, old?.ram);
        growth.volumes += difference(Math.sign(bootVolumeGiB), Math.sign(recorded.bootVolumeGiB ?? 0));
        growth.gigabytes += difference(bootVolumeGiB, recorded.bootVolumeGiB);
    }
    return growth;
}

const addNeeds = (needs: Needs, more: Needs): Needs =>
    Object.fromEntries(Object.entries(needs).map(([name, count]) => [name, count + (more[name] ?? 0)]));

/** What must be created, by quota. Whatever cannot be listed is taken to exist: creating it later endangers nothing. */
async function readNeeds(
    api: OpenStack,
    { machines, surroundings, reservedPorts = [] }: CheckCloudArgs,
    servers: Servers,
    { flavors }: ComputeFacts,
    onMissing: (reason: string) => void,
): Promise<Needs> {
    const lists = await lookUp(
        Promise.all([
            api.listPorts(),
            machines.some(({ dataVolumeGiB }) => dataVolumeGiB !== undefined) ? api.listVolumes() : [],
            machines.some(({ floatingIp }) => floatingIp) ? api.listFloatingIps() : [],
            readNetworkNeeds(api, surroundings),
        ]),
    );
    const hosts = new Set(servers.keys());
    if (lists.kind === "unknown") {
        onMissing(lists.reason);
        const instances = machines.map((machine) => ({ ...machine, ports: [], dataVolumeGiB: undefined }));
        return countMachineNeeds(instances, flavors, { servers: hosts, volumes: new Set(), ports: new Set() });
    }
    const [ports, volumes, floatingIps, networkNeeds] = lists.value;
    const present = { servers: hosts, volumes: namesOf(volumes), ports: namesOf(ports) };
    return {
        ...addNeeds(countMachineNeeds(machines, flavors, present), {
            ports: countMissing(reservedPorts, present.ports),
        }),
        ...networkNeeds,
        floatingIps: countFloatingIps(machines, ports, floatingIps),
    };
}

/** A quota that was lowered lets machines run on, but not start again. */
function findExceededQuota({ usage }: ComputeFacts): string | undefined {
    const isExceeded = (quota: Usage | undefined): boolean =>
        quota !== undefined && quota.limit >= 0 && quota.used > quota.limit;
    return ["instances", "cores", "ramMiB"].some((name) => isExceeded(usage[name]))
        ? "the project is over its quota"
        : undefined;
}

/** Tells the gate about every machine: only the engine knows which of them it will replace. */
function noteTerms(
    { machines, acceptsDoubt, cluster = "CLUSTER", project }: CheckCloudArgs,
    doubt: string | undefined,
    servers?: ReadonlyMap<string, Server>,
    facts?: ComputeFacts,
): void {
    function findObstacle(machine: CheckedMachine): Obstacle | undefined {
        const missing = facts && findMissingPart(machine, facts);
        if (missing !== undefined) return { reason: missing, fix: "declare a flavor and an image that exist" };
        const dangling = machine.obstacle ?? facts?.references.findMissing(machine);
        if (dangling !== undefined) return dangling;
        const lacksVolumeQuota = machine.bootVolumeGiB !== undefined && facts?.usage["gigabytes"] === undefined;
        const reason =
            doubt ??
            facts?.references.doubt ??
            (lacksVolumeQuota ? "the quota of volumes could not be read" : undefined);
        if (reason === undefined || acceptsDoubt === true) return undefined;
        return {
            reason: `could not check whether the cloud can create the replacement machine: ${reason}`,
            fix: `run again when that is resolved; to take the risk, ${adviseConsent(cluster, "unchecked", `project/${project}`)}`,
        };
    }
    for (const machine of machines)
        if (machine.recorded !== undefined)
            replacementTerms.set(machine.recorded.id, {
                maxUnavailable: machine.maxUnavailable,
                obstacle: findObstacle(machine),
                isGone: servers?.has(machine.name) === false,
                isIntact: servers === undefined || (servers.get(machine.name)?.status ?? "ERROR") !== "ERROR",
            });
}

const summarizeServers = (servers: Servers, facts: Lookup<ComputeFacts>): ServerSummary[] =>
    Array.from(servers, ([name, server]) => ({
        name,
        id: server.id,
        status: server.status,
        flavor: facts.kind === "known" ? findFlavor(server, facts.value)?.name : undefined,
        shape: server.metadata["pulumi-mesos-shape"] ?? "",
        image: server.metadata["pulumi-mesos-image"] ?? "",
        instead: server.metadata["pulumi-mesos-instead"] ?? "",
    }));

/** Checks one project. Failed requests are part of the result, not an error. */
export async function inspectProject(openstack: () => OpenStack, args: CheckCloudArgs): Promise<CheckCloudResult> {
    const { project, networks = [], securedNetworks = [] } = args;
    const unchecked: string[] = [];
    const onMissing = (reason: string): void => void unchecked.push(reason);
    const session = Promise.resolve().then(openstack);
    const [listed, facts] = await Promise.all([
        lookUp(session.then((api) => findServers(api, args))),
        lookUp(session.then((api) => readComputeFacts(api, args, onMissing))),
    ]);
    if (listed.kind === "unknown") {
        noteTerms(args, listed.reason);
        return { unreached: listed.reason, problems: [], servers: [] };
    }
    const { servers, unanswered } = listed.value;
    const silence = unanswered.length === 0 ? {} : { unanswered };
    const answered = args.machines.filter(({ name }) => !unanswered.includes(name));
    const machines = answered.filter(({ isKept }) => isKept !== true);
    for (const machine of args.machines.filter(({ name }) => unanswered.includes(name))) {
        const reason = `Nova does not answer for ${machine.name}`;
        onMissing(reason);
        noteTerms({ ...args, machines: [machine] }, reason);
    }
    if (facts.kind === "unknown") {
        noteTerms({ ...args, machines: answered }, facts.reason, servers);
        return { ...silence, unchecked: facts.reason, problems: [], servers: summarizeServers(servers, facts) };
    }
    const api = await session;
    const [needs, rules] = await Promise.all([
        readNeeds(api, { ...args, machines }, servers, facts.value, onMissing),
        readIngressRules(api, args.groupIds ?? [], onMissing),
    ]);
    const listShortfalls = (bound: "least" | "most"): string[] =>
        findShortfalls(addNeeds(needs, countGrowth(machines, servers, facts.value, bound)), facts.value.usage);
    const [shortfall] = listShortfalls("most");
    noteTerms(
        { ...args, machines: answered },
        shortfall === undefined ? findExceededQuota(facts.value) : `up to ${shortfall}`,
        servers,
        facts.value,
    );
    const created = machines.filter(
        ({ name, recorded }) => recorded?.isOutdated === true || (servers.get(name)?.status ?? "ERROR") === "ERROR",
    );
    const missing = new Set(created.flatMap((machine) => findMissingPart(machine, facts.value) ?? []));
    const { references, missingImages } = facts.value;
    const advice = created.some(({ image = "" }) => missingImages.has(image)) ? [await adviseImages(api)] : [];
    const obstacles = [
        // A refresh in this run may yet create a port or a server group again. Otherwise the gate refuses the deletion.
        ...created.map(({ keyPair, zone, bootVolumeType }) =>
            references.findMissing({ keyPair, zone, bootVolumeType }),
        ),
        args.needsAddressGroups === true ? await checkAddressGroups(api) : undefined,
    ];
    for (const obstacle of obstacles)
        if (obstacle !== undefined) missing.add(`${obstacle.reason}\n  fix: ${obstacle.fix}`);
    return {
        ...silence,
        unchecked: unchecked[0],
        rules,
        foreignNetworks: networks.length === 0 ? undefined : await findForeignNetworks(api, networks),
        unsecuredNetworks: securedNetworks.length === 0 ? undefined : await findUnsecuredNetworks(api, securedNetworks),
        problems: [...missing, ...advice, ...listShortfalls("least")].map(
            (problem) => `project ${project}: ${problem}`,
        ),
        servers: summarizeServers(servers, facts),
    };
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
