/** The tasks and volumes on agents, from `/state` of an agent, which answers without a master, or from the leading master. */
import * as z from "zod";
import { groupBy } from "../../common/groupBy";
import { listOf, parseAnswer } from "../answer";
import { type AgentDescription, agentFields, readAgentList, type RegisteredAgent } from "./agentList";
import {
    labelsSchema,
    listAddresses,
    mapLabels,
    type MasterPages,
    type Resource,
    roleOf,
    statusesSchema,
    timeOf,
} from "./messages";

export type { AgentDescription };

const ACTIVE_STATES = ["TASK_STAGING", "TASK_STARTING", "TASK_RUNNING", "TASK_KILLING"] as const;

export interface TaskDescription {
    readonly id: string;
    /** TASK_KILLED stands for every way to end. */
    readonly state: (typeof ACTIVE_STATES)[number] | "TASK_KILLED";
    /** Undefined without a result from a health check that Mesos runs. */
    readonly healthy?: boolean;
    /** Time of its first status, ISO 8601. */
    readonly since: string;
    /** Ports of the agent, in the order of the task's definition. */
    readonly ports: readonly number[];
    readonly addresses: readonly string[];
    /** Marathon's service port for each of `ports`; 0 where it is not known. */
    readonly servicePorts?: readonly number[];
}

export interface FoundTask extends TaskDescription {
    readonly framework: { readonly id: string; readonly name: string };
    readonly role: string | undefined;
}

export interface FoundVolume {
    readonly id: string;
    readonly role: string;
    readonly sizeMiB: number;
    /** Of its reservation. */
    readonly labels: Readonly<Record<string, string>>;
}

export interface Inventory {
    readonly agent: AgentDescription;
    /** Includes the ended tasks that are still remembered. */
    readonly tasks: readonly FoundTask[];
    readonly volumes: readonly FoundVolume[];
}

export const isActive = ({ state }: TaskDescription): boolean => state !== "TASK_KILLED";

const taskSchema = z.object({
    id: z.string(),
    slave_id: z.string().optional(),
    role: z.string().optional(),
    // A task that waits for its executor has neither a state nor a status yet.
    state: z.string().default("TASK_STAGING"),
    statuses: statusesSchema,
    resources: z.object({ ports: z.string().optional() }).optional(),
    discovery: z
        .object({
            ports: z
                .object({ ports: listOf(z.object({ number: z.number(), labels: labelsSchema.optional() })) })
                .optional(),
        })
        .optional(),
});

type ListedTask = z.infer<typeof taskSchema>;

const taskLists = { tasks: listOf(taskSchema), queued_tasks: listOf(taskSchema), completed_tasks: listOf(taskSchema) };
const executorsSchema = listOf(z.object(taskLists).transform((lists) => Object.values(lists).flat()));
const frameworkFields = { id: z.string(), name: z.string() };
const agentFrameworks = listOf(
    z.object({ ...frameworkFields, executors: executorsSchema, completed_executors: executorsSchema }),
);

const agentStateSchema = z.object({
    ...agentFields,
    frameworks: agentFrameworks,
    completed_frameworks: agentFrameworks,
    /** By task and port. programs/backup/mesos_rescue.py adds them. */
    service_ports: z.record(z.string(), z.record(z.string(), z.number())).default({}),
});

const masterStateSchema = z.object({ frameworks: z.array(z.object({ ...frameworkFields, ...taskLists })) });

/** Resources do not keep the order of ports. The discovery information does, with one entry for each protocol. */
function listTaskPorts({ discovery, resources }: ListedTask): number[] {
    const announced = (discovery?.ports?.ports ?? [])
        .filter(({ labels }) => mapLabels(labels)["network-scope"] !== "container")
        .map(({ number }) => number);
    if (announced.length > 0) return [...new Set(announced)];
    return [...(resources?.ports?.matchAll(/(\d+)-(\d+)/g) ?? [])].flatMap(([, first, last]) =>
        Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => Number(first) + index),
    );
}

const toFoundTask = (task: ListedTask, { id, name }: FoundTask["framework"]): FoundTask => ({
    id: task.id,
    framework: { id, name },
    role: task.role,
    state: ACTIVE_STATES.find((active) => active === task.state) ?? "TASK_KILLED",
    healthy: task.statuses.at(-1)?.healthy,
    since: new Date(timeOf(task.statuses[0]) || Date.now()).toISOString(),
    ports: listTaskPorts(task),
    addresses: listAddresses(task.statuses.slice(-1)),
});

const findVolumes = (reserved: readonly Resource[]): FoundVolume[] =>
    reserved.flatMap((resource) => {
        const { disk, scalar, reservations } = resource;
        if (disk?.persistence === undefined || scalar === undefined) return [];
        const labels = mapLabels(reservations?.at(-1)?.labels);
        return { id: disk.persistence.id, role: roleOf(resource), sizeMiB: scalar.value, labels };
    });

/** @param answer an agent's `/state` */
export function parseAgentState(answer: unknown): Inventory {
    const state = parseAnswer(agentStateSchema, answer, "the agent's state");
    const tasks = [...state.frameworks, ...state.completed_frameworks].flatMap((framework) => [
        ...framework.executors.flat().map((task) => toFoundTask(task, framework)),
        // An agent ignores status updates during a teardown, so those tasks stay listed as running.
        ...framework.completed_executors
            .flat()
            .map((task) => toFoundTask({ ...task, state: "TASK_KILLED" }, framework)),
    ]);
    const addServicePorts = (task: FoundTask): FoundTask => ({
        ...task,
        servicePorts: task.ports.map((port) => state.service_ports[task.id]?.[port] ?? 0),
    });
    return {
        agent: { id: state.id, hostname: state.hostname, ...state.domain, attributes: state.attributes },
        tasks: tasks.map(addServicePorts),
        volumes: findVolumes(Object.values(state.reserved_resources_full).flat()),
    };
}

export function toInventory(agent: RegisteredAgent, tasks: readonly FoundTask[] = []): Inventory {
    const { id, hostname, region, zone, attributes, resources } = agent;
    return { agent: { id, hostname, region, zone, attributes }, tasks, volumes: findVolumes(resources.reserved) };
}

/**
 * Only `/slaves` shows volumes, and only `/state` tasks (src/master/readonly_handler.cpp of Mesos).
 * @returns one inventory for each registered agent
 */
export async function readInventories(master: MasterPages): Promise<Inventory[]> {
    // In this order, an agent that registers in between is not taken for one without tasks.
    const { agents } = await readAgentList(master);
    const { frameworks } = parseAnswer(masterStateSchema, await master.readPath("/state"), "the master's state");
    const all = frameworks.flatMap((framework) =>
        [...framework.tasks, ...framework.completed_tasks].map((task) => ({ task, framework })),
    );
    const byAgent = groupBy(all, ({ task }) => task.slave_id);
    return agents.map((agent) =>
        toInventory(
            agent,
            byAgent.get(agent.id)?.map(({ task, framework }) => toFoundTask(task, framework)),
        ),
    );
}
