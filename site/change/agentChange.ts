/** What a change of an agent's settings means for Mesos. It is known at preview, from the old and the new plan. */
import { type AttributeValue, formatAttribute, parseAttribute } from "../../definitions/mesos/attributes";
import { containsRanges, formatRanges } from "../../common/ranges";
import { agentPaths } from "../plan/paths";
import type { AgentDisk, AgentService, Service } from "../plan/types";
import { normalizeDir, recoverySettings } from "../takeover/runningServer";
import { startsRequiringTokens } from "./authenticationChange";
import { describeFlavourChange, type Server } from "./flavourChange";
import { type Files, readFlags } from "./plannedFlags";
import { refusesExecutors } from "./secretChange";

/**
 * - `none`: nothing that the agent registers with Mesos changes; if the agent restarts, its tasks keep running
 * - `inPlace`: the agent restarts and keeps its id and its tasks (`reconfiguration_policy=additive`)
 * - `drains`: the agent restarts and keeps its id, but its tasks end first, because it could not recover them
 * - `newAgentId`: Mesos would refuse the agent for good ("Incompatible agent info"). It is drained and stopped,
 *   `meta/slaves/latest` is removed from its work directory, and it starts with a new id; its reservations and volumes are lost
 * - `replaceHost`: for Mesos it is another machine
 */
export type AgentChangeKind = "none" | "inPlace" | "drains" | "newAgentId" | "replaceHost";

export interface AgentChange {
    /** The most severe kind among the differences. */
    readonly kind: AgentChangeKind;
    /** One for each difference, for users. */
    readonly reasons: readonly string[];
}

type Difference = readonly [kind: AgentChangeKind, reason: string];

const severity: readonly AgentChangeKind[] = ["none", "inPlace", "drains", "newAgentId", "replaceHost"];

/** Whether the additive policy accepts the new value: ranges may grow, scalars and text must stay the same. */
function isAccepted(before: AttributeValue, after: AttributeValue): boolean {
    if (before.type === "ranges" && after.type === "ranges") return containsRanges(after.ranges, before.ranges);
    return before.type === after.type && formatAttribute(before) === formatAttribute(after);
}

/** Differences in spelling only, such as 7 and 007, are none for Mesos. */
function compareValues(name: string, before: string, after: string): Difference[] {
    const [old, next] = [parseAttribute(before), parseAttribute(after)];
    const isAllowed = isAccepted(old, next);
    if (isAllowed && formatAttribute(old) === formatAttribute(next)) return [];
    return [[isAllowed ? "inPlace" : "newAgentId", `attribute ${name} changes from ${before} to ${after}`]];
}

/** The attributes that an agent can have registered: with an invalid one it does not start. */
const registeredAttributes = ({ attributes }: AgentService): Readonly<Record<string, string>> =>
    Object.fromEntries(Object.entries(attributes).filter(([, value]) => parseAttribute(value).type !== "invalid"));

function compareAttributes(before: AgentService, { attributes: next }: AgentService): Difference[] {
    const old = registeredAttributes(before);
    const changed = Object.entries(old).flatMap(([name, value]): Difference[] => {
        const after = next[name];
        return after === undefined
            ? [["newAgentId", `attribute ${name} is removed`]]
            : compareValues(name, value, after);
    });
    const added = Object.entries(next).filter(([name]) => old[name] === undefined);
    return [...changed, ...added.map(([name, value]): Difference => ["inPlace", `attribute ${name}:${value} is new`])];
}

/** A volume or a reservation has the size of its mount disk, and the agent does not start if the two differ. */
function compareDisks({ resources: old }: AgentService, { resources: next }: AgentService): Difference[] {
    const find = (disks: readonly AgentDisk[] | undefined, { type, path }: AgentDisk): AgentDisk | undefined =>
        disks?.find((disk) => disk.type === type && disk.path === path);
    const describe = ({ type, path }: AgentDisk): string => `the ${type} disk ${path}`;
    const changed = (old.disks ?? []).flatMap((disk): Difference[] => {
        const size = find(next.disks, disk)?.sizeMiB;
        if (size === undefined) return [["newAgentId", `${describe(disk)} is removed`]];
        const kind = disk.type === "path" && size > disk.sizeMiB ? "inPlace" : "newAgentId";
        return size === disk.sizeMiB ? [] : [[kind, `${describe(disk)} changes from ${disk.sizeMiB} to ${size} MiB`]];
    });
    const added = (next.disks ?? []).filter((disk) => find(old.disks, disk) === undefined);
    return [...changed, ...added.map((disk): Difference => ["inPlace", `${describe(disk)} is new`])];
}

function compareResources({ resources: old }: AgentService, { resources: next }: AgentService): Difference[] {
    const differences: Difference[] = [];
    const names = { cpus: "cpus", memMiB: "mem", diskMiB: "disk", gpus: "gpus" } as const;
    for (const [key, name] of Object.entries(names) as [keyof typeof names, string][]) {
        const before = old[key] ?? 0;
        const after = next[key] ?? 0;
        if (after > before) differences.push(["inPlace", `${name} increases from ${before} to ${after}`]);
        if (after < before) differences.push(["newAgentId", `${name} decreases from ${before} to ${after}`]);
    }
    const keepsPorts = containsRanges(next.ports, old.ports);
    if (!keepsPorts || !containsRanges(old.ports, next.ports))
        differences.push([
            keepsPorts ? "inPlace" : "newAgentId",
            `the ports change from ${formatRanges(old.ports)} to ${formatRanges(next.ports)}`,
        ]);
    const { role: oldRole = "*" } = old;
    const { role = "*" } = next;
    if (oldRole !== role) differences.push(["newAgentId", `the resources' role changes from ${oldRole} to ${role}`]);
    return differences;
}

const formatDomain = ({ domain }: AgentService): string => (domain ? `${domain.region}/${domain.zone}` : "none");

function compareIdentity(old: AgentService, next: AgentService): Difference[] {
    const differences: Difference[] = [];
    if (old.hostname !== next.hostname)
        differences.push(["replaceHost", `the host name changes from ${old.hostname} to ${next.hostname}`]);
    if (old.port !== next.port) differences.push(["newAgentId", `the port changes from ${old.port} to ${next.port}`]);
    if (old.workDir !== next.workDir)
        differences.push(["newAgentId", `the work directory changes from ${old.workDir} to ${next.workDir}`]);
    if (formatDomain(old) !== formatDomain(next))
        differences.push([
            old.domain === undefined ? "inPlace" : "newAgentId",
            `the fault domain changes from ${formatDomain(old)} to ${formatDomain(next)}`,
        ]);
    return differences;
}

/** Whether a change disconnects only executors that use TCP. Newer ones use a socket of their agent. */
const cutsTcpOnly = ({ tlsMode: before }: AgentService, { tlsMode: after }: AgentService): boolean =>
    before === "offered" && after === "required";

/** An executor always connects in the way it was started with: TCP in plain text or, if the agent has TLS, the agent's socket. */
function compareExecutorConnection({ tlsMode: old }: AgentService, { tlsMode: next }: AgentService): Difference[] {
    if (next === "required" && old !== next)
        return [["drains", "executors that were started before TLS was offered use plain text"]];
    return old !== undefined && next === undefined
        ? [["drains", "executors use the agent's socket, which exists only with TLS"]]
        : [];
}

/**
 * The rules of Mesos' additive policy (src/slave/compatibility.hpp): host name and port must stay the same, and a domain can only be
 * added. Resources may grow. Attributes may be added, and their ranges may grow; scalars and text must stay the same.
 */
const compareRegistration = (old: AgentService, next: AgentService): Difference[] => [
    ...compareIdentity(old, next),
    ...compareResources(old, next),
    ...compareDisks(old, next),
    ...compareAttributes(old, next),
];

function summarize(differences: readonly Difference[]): AgentChange {
    const worst = Math.max(0, ...differences.map(([kind]) => severity.indexOf(kind)));
    return { kind: severity[worst] ?? "none", reasons: differences.map(([, reason]) => reason) };
}

/** For an agent whose files are not known. {@link classifyAgentUpdate} has all rules. */
export const classifyAgentChange = (old: AgentService, next: AgentService): AgentChange =>
    summarize([...compareRegistration(old, next), ...compareExecutorConnection(old, next)]);

/** An agent on its host, from a plan or a state. */
export interface ConfiguredAgent extends Server {
    readonly service: Service;
    readonly files: Files;
}

type Flags = Readonly<Record<string, string>>;

/** Where each containerizer looks for its containers, with Mesos' defaults. */
function readPlaces(containerizer: string, flags: Flags): Flags {
    if (containerizer === "docker")
        return { "flags.docker_socket": normalizeDir(flags["docker_socket"] ?? "/run/docker.sock") };
    return {
        ...recoverySettings(flags),
        "flags.cgroups_hierarchy": normalizeDir(flags["cgroups_hierarchy"] ?? "/sys/fs/cgroup"),
        "flags.network_cni_root_dir_persist": flags["network_cni_root_dir_persist"] ?? "false",
        "flags.docker_volume_checkpoint_dir": normalizeDir(
            flags["docker_volume_checkpoint_dir"] ?? "/run/mesos/isolators/docker/volume",
        ),
    };
}

/**
 * The agent destroys a container whose resources an isolator cannot update: one without a cgroup for devices
 * (mesos/isolators/gpu/isolator.cpp), or with volumes that are mounts instead of links, or the reverse (mesos/isolators/filesystem).
 */
const NEEDED_FROM_START = ["filesystem/linux", "gpu/nvidia"];

/** Only these isolators can release the volumes and network devices of their containers. */
const NEEDED_TO_END = ["filesystem/linux", "docker/volume", "volume/csi", "network/port_mapping"];

function compareIsolators(old: Flags, next: Flags): string[] {
    const has = ({ isolation = "" }: Flags, name: string): boolean => isolation.split(",").includes(name);
    const added = NEEDED_FROM_START.filter((name) => !has(old, name) && has(next, name));
    const removed = NEEDED_TO_END.filter((name) => has(old, name) && !has(next, name));
    return [
        ...added.map((name) => `running containers lack the isolator ${name}`),
        ...removed.map((name) => `running containers need the isolator ${name}`),
    ];
}

/**
 * Changed flags with which a restarted agent keeps its id, but loses its containers. Paths are below src/slave/containerizer of Mesos.
 * @returns one reason for each change that running containers do not survive, or after which they cannot be ended properly
 */
export function findRecoveryFaults(old: Flags, next: Flags): string[] {
    const listContainerizers = ({ containerizers = "mesos" }: Flags): string[] => containerizers.split(",");
    return listContainerizers(old).flatMap((containerizer) => {
        if (!listContainerizers(next).includes(containerizer)) return `the containerizer ${containerizer} is removed`;
        const places = readPlaces(containerizer, next);
        const moved = Object.entries(readPlaces(containerizer, old))
            .filter(([name, value]) => places[name] !== value)
            .map(([name, value]) => `${name} changes from ${value} to ${places[name] ?? ""}`);
        return containerizer === "mesos" ? [...moved, ...compareIsolators(old, next)] : moved;
    });
}

function compareFlags(before: Files, after: Files): Difference[] {
    if (before[agentPaths.env]?.content === after[agentPaths.env]?.content) return [];
    const [old, next] = [readFlags(before, agentPaths.env), readFlags(after, agentPaths.env)];
    const [from, to] = [old["ip"], next["ip"]];
    // A refresh may have found the file missing or overwritten.
    if (from === undefined || to === undefined) return [];
    const differences = findRecoveryFaults(old, next).map((reason): Difference => ["drains", reason]);
    // The master shuts down an agent that returns with another address (`_reregisterSlave` in src/master/master.cpp).
    if (from !== to) differences.push(["newAgentId", `the address changes from ${from} to ${to}`]);
    return differences;
}

/**
 * What a change does to an agent's id and tasks.
 * @param hasTcpExecutors false if the host is known to have no executors that use TCP
 */
export function classifyAgentUpdate(
    before: ConfiguredAgent,
    after: ConfiguredAgent,
    hasTcpExecutors = true,
): AgentChange {
    const [old, next] = [before.service as AgentService, after.service as AgentService];
    const differences = [...compareRegistration(old, next), ...compareFlags(before.files, after.files)];
    if (hasTcpExecutors || !cutsTcpOnly(old, next)) differences.push(...compareExecutorConnection(old, next));
    const flavourChange = describeFlavourChange(before, after);
    if (flavourChange !== undefined) differences.push(["drains", flavourChange]);
    if (refusesExecutors(before.files, after.files))
        differences.push(["drains", "running executors know only the previous key"]);
    if (startsRequiringTokens(before.files, after.files))
        differences.push(["drains", "running executors have no token"]);
    return summarize(differences);
}
