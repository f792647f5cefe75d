/**
 * Marathon's record of an instance (`state/Instance.scala` of Marathon 1.11; Metronome's Marathon 1.7 reads the same). Marathon kills a
 * task and destroys a volume that no record names, and its API cannot add one.
 */
import * as z from "zod";
import { listOf, optionalText, parseAnswer } from "../../answer";
import type { AgentDescription, TaskDescription } from "../../mesos/inventory";
import { parseVolumeId } from "./ids";
import { decodeMessage, encodeMessage } from "./messages";

export interface InstanceRecord {
    readonly id: string;
    /** Of the definition with which it runs, and would start again. */
    readonly version: string;
    /** A stopped instance keeps its volumes. */
    readonly goal: "Running" | "Stopped";
    /** Marathon before 1.9 records none. */
    readonly role: string | undefined;
    readonly agent: AgentDescription;
    /** One for each container; the last ones if it does not run. */
    readonly tasks: readonly TaskDescription[];
    readonly reservation?: { readonly id: string; readonly volumeIds: readonly string[] };
}

/** Marathon's names for the states of tasks. An instance has the first one that any of its tasks has. */
const CONDITIONS: readonly { readonly state: TaskDescription["state"]; readonly condition: string }[] = [
    { state: "TASK_KILLING", condition: "Killing" },
    { state: "TASK_STARTING", condition: "Starting" },
    { state: "TASK_STAGING", condition: "Staging" },
    { state: "TASK_RUNNING", condition: "Running" },
];

const conditionOf = (tasks: readonly TaskDescription[]): string =>
    CONDITIONS.find(({ state }) => tasks.some((task) => task.state === state))?.condition ?? "Killed";

function stateOf(condition: string): TaskDescription["state"] {
    // Only Mesos can tell whether it still runs.
    if (condition.startsWith("Unreachable")) return "TASK_RUNNING";
    return CONDITIONS.find((known) => known.condition === condition)?.state ?? "TASK_KILLED";
}

function formatAgent({ id, hostname, region, zone, attributes }: AgentDescription): object {
    const encoded = Object.entries(attributes).map(([name, value]) =>
        typeof value === "number"
            ? encodeMessage("Attribute", { name, type: "SCALAR", scalar: { value } })
            : encodeMessage("Attribute", { name, type: "TEXT", text: { value } }),
    );
    return { host: hostname, agentId: id, region, zone, attributes: encoded.map((data) => data.toString("base64")) };
}

function formatTask(task: TaskDescription, { version, agent }: InstanceRecord): object {
    const { id, state, healthy, since, ports, addresses } = task;
    const mesosStatus = encodeMessage("TaskStatus", {
        taskId: { value: id },
        state,
        agentId: { value: agent.id },
        timestamp: Date.parse(since) / 1000,
        healthy,
    });
    const ipAddresses = addresses.map((ipAddress) => ({
        ipAddress,
        protocol: ipAddress.includes(":") ? "IPv6" : "IPv4",
    }));
    return {
        taskId: id,
        runSpecVersion: version,
        status: {
            stagedAt: since,
            startedAt: state === "TASK_RUNNING" ? since : undefined,
            mesosStatus: mesosStatus.toString("base64"),
            condition: conditionOf([task]),
            networkInfo: { hostName: agent.hostname, hostPorts: ports, ipAddresses },
        },
    };
}

function formatVolumeId(persistenceId: string): object {
    const { owner, name, uuid } = parseVolumeId(persistenceId);
    return { runSpecId: owner, containerPath: name, uuid, persistenceId };
}

/** @returns the value that is stored as JSON */
export function formatInstance(instance: InstanceRecord): object {
    const { id, version, goal, role, agent, tasks, reservation } = instance;
    const condition = conditionOf(tasks);
    const since = tasks[0]?.since ?? version;
    const results = condition === "Running" ? tasks.flatMap(({ healthy }) => healthy ?? []) : [];
    return {
        instanceId: { idString: id },
        agentInfo: formatAgent(agent),
        tasksMap: Object.fromEntries(tasks.map((task) => [task.id, formatTask(task, instance)])),
        runSpecVersion: version,
        state: {
            condition,
            since,
            activeSince: condition === "Running" ? since : undefined,
            healthy: results.length === 0 ? undefined : !results.includes(false),
            goal,
        },
        reservation: reservation && {
            volumeIds: reservation.volumeIds.map(formatVolumeId),
            state: { name: condition === "Killed" ? "suspended" : "launched", timeout: null },
            id: reservation.id,
        },
        role,
    };
}

const base64Schema = z.string().transform((text) => Buffer.from(text, "base64"));

const taskSchema = z
    .object({
        taskId: z.string(),
        status: z.object({
            condition: z.string(),
            stagedAt: z.string(),
            mesosStatus: base64Schema.nullish(),
            networkInfo: z.object({
                hostPorts: listOf(z.number()),
                ipAddresses: listOf(z.object({ ipAddress: z.string() })),
            }),
        }),
    })
    .transform(({ taskId, status: { condition, stagedAt, mesosStatus, networkInfo } }): TaskDescription => ({
        id: taskId,
        state: stateOf(condition),
        healthy: mesosStatus ? decodeMessage("TaskStatus", mesosStatus).healthy : undefined,
        since: stagedAt,
        ports: networkInfo.hostPorts,
        addresses: networkInfo.ipAddresses.map(({ ipAddress }) => ipAddress),
    }));

const instanceSchema = z.object({
    instanceId: z.object({ idString: z.string() }),
    runSpecVersion: z.string(),
    state: z.object({ goal: z.string().optional() }),
    role: optionalText,
    agentInfo: z
        .object({
            agentId: optionalText,
            host: z.string(),
            region: optionalText,
            zone: optionalText,
            attributes: listOf(base64Schema.transform((data) => decodeMessage("Attribute", data))),
        })
        .nullish(),
    tasksMap: z.record(z.string(), taskSchema).default({}),
    reservation: z.object({ id: optionalText, volumeIds: listOf(z.object({ persistenceId: z.string() })) }).nullish(),
});

/** @returns undefined for an instance that has not been placed on an agent yet */
export function parseInstance(record: unknown): InstanceRecord | undefined {
    const {
        agentInfo: agent,
        reservation,
        ...stored
    } = parseAnswer(instanceSchema, record, "Marathon's record of an instance");
    if (agent?.agentId === undefined) return undefined;
    const id = stored.instanceId.idString;
    const attributes = agent.attributes.map(({ name, scalar, text }) => [name, (scalar ?? text)?.value ?? ""] as const);
    const volumeIds = reservation?.volumeIds.map(({ persistenceId }) => persistenceId) ?? [];
    return {
        id,
        version: stored.runSpecVersion,
        goal: stored.state.goal === "Running" ? "Running" : "Stopped",
        role: stored.role,
        agent: {
            id: agent.agentId,
            hostname: agent.host,
            region: agent.region,
            zone: agent.zone,
            attributes: Object.fromEntries(attributes),
        },
        tasks: Object.values(stored.tasksMap),
        reservation: volumeIds.length === 0 ? undefined : { id: reservation?.id ?? id, volumeIds },
    };
}
