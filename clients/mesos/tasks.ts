/** Tasks as masters and agents report them (include/mesos/v1/master/master.proto and agent/agent.proto of Mesos). */
import * as z from "zod";
import { listOf, parseAnswer } from "../answer";
import {
    idSchema,
    labelsSchema,
    listAddresses,
    mapLabels,
    type MasterPages,
    scalarSchema,
    statusesSchema,
    sumScalars,
    timeOf,
} from "./messages";
import { agentsSchema, defineRead } from "./operator";

export interface TaskAmounts {
    readonly cpus: number;
    readonly memMiB: number;
}

export interface MesosTask {
    readonly id: string;
    readonly name: string;
    readonly frameworkId: string;
    readonly agentId: string;
    /** A command task is its own executor. */
    readonly executorId: string;
    /** The container of its executor; undefined before its first update. */
    readonly containerId: string | undefined;
    /** Whether the Docker containerizer runs it. */
    readonly isDocker: boolean;
    /** Its container, if that is nested in the executor's, as in a pod. */
    readonly nestedContainerId: string | undefined;
    /** The address of its container, which is that of its host unless it has a network of its own. */
    readonly address: string | undefined;
    /** E.g. "TASK_RUNNING". */
    readonly state: string;
    readonly hasEnded: boolean;
    /** The result of the health check that Mesos runs; undefined without one. */
    readonly isHealthy: boolean | undefined;
    readonly hasEndedUnhealthy: boolean;
    /** Milliseconds since 1970; undefined while it is staging. */
    readonly startedMs: number | undefined;
    readonly endedMs: number | undefined;
    /** Of its last update. */
    readonly message: string | undefined;
    readonly reason: string | undefined;
    readonly requested: TaskAmounts;
    /** It has the {@link SERVICE_LABEL}. */
    readonly isService?: true | undefined;
    /** See {@link SCHEDULER_HOST_LABEL}. */
    readonly schedulerHost?: string | undefined;
}

export interface TaskListing {
    readonly tasks: readonly MesosTask[];
    /** Names by id, also of frameworks that have ended. */
    readonly frameworks: ReadonlyMap<string, string>;
    /** The registered ones; an agent lists none. */
    readonly agents: readonly { id: string; hostname: string; address: string; port: number }[];
}

/** `isTerminalState` in src/common/protobuf_utils.cpp of Mesos. */
export const isEndedState = (state: string): boolean =>
    /^TASK_(FINISHED|FAILED|KILLED|LOST|ERROR|DROPPED|GONE|GONE_BY_OPERATOR)$/.test(state);

/** Marks a task that does not end by itself, so that a drain does not wait for it. */
export const SERVICE_LABEL = { key: "pulumi-mesos-service", value: "true" } as const;

/**
 * Names the agent to which the task's scheduler is pinned, as a task of its own. A drain of that agent ends the task before its scheduler,
 * and finds its processes by the variable `MESOS_TASK_ID`.
 */
export const SCHEDULER_HOST_LABEL = "pulumi-mesos-scheduler-host";

const taskSchema = z
    .object({
        task_id: idSchema,
        name: z.string(),
        framework_id: idSchema,
        agent_id: idSchema,
        executor_id: idSchema.optional(),
        state: z.string(),
        statuses: statusesSchema,
        labels: labelsSchema.optional(),
        resources: listOf(z.object({ name: z.string(), scalar: scalarSchema.optional() })),
        container: z.object({ type: z.string() }).optional(),
    })
    .transform(({ task_id: id, name, state, statuses, resources, ...task }): MesosTask => {
        const hasEnded = isEndedState(state);
        const last = statuses.at(-1);
        const containers = statuses.flatMap(({ container_status: status }) => status?.container_id ?? []);
        const nested = containers.find(({ parent }) => parent !== undefined);
        const labels = mapLabels(task.labels);
        return {
            id,
            name,
            frameworkId: task.framework_id,
            agentId: task.agent_id,
            executorId: task.executor_id || id,
            containerId: nested?.parent ?? containers[0]?.value,
            isDocker: task.container?.type === "DOCKER",
            nestedContainerId: nested?.value,
            address: listAddresses(statuses)[0],
            state,
            hasEnded,
            isHealthy: state === "TASK_RUNNING" ? last?.healthy : undefined,
            hasEndedUnhealthy: hasEnded && last?.healthy === false,
            startedMs: timeOf(statuses[0]),
            endedMs: hasEnded ? timeOf(last) : undefined,
            message: last?.message,
            reason: last?.reason,
            isService: labels[SERVICE_LABEL.key] === SERVICE_LABEL.value || undefined,
            schedulerHost: labels[SCHEDULER_HOST_LABEL] || undefined,
            requested: { cpus: sumScalars(resources, "cpus"), memMiB: sumScalars(resources, "mem") },
        };
    });

/** Masters and agents sort tasks into different lists, but a task's state says the same. */
const taskListsSchema = z.record(z.string(), z.array(taskSchema));

/** `held` have not ended, or their framework has not acknowledged the end. */
export const getTasks = defineRead(
    "GET_TASKS",
    taskListsSchema.transform(({ tasks = [], completed_tasks: completed = [] }) => ({ held: tasks, completed })),
);

const namesSchema = listOf(z.object({ framework_info: z.object({ id: idSchema, name: z.string() }) }));

/** @param which `held` leaves out the tasks whose end is acknowledged */
export const stateSchema = (which: "all" | "held") =>
    z
        .object({
            get_tasks: taskListsSchema.default({}),
            get_frameworks: z.object({ frameworks: namesSchema, completed_frameworks: namesSchema }).prefault({}),
            get_agents: agentsSchema.optional(),
        })
        .transform(({ get_tasks: lists, get_frameworks: frameworks, get_agents: listed }): TaskListing => ({
            tasks: Object.values(which === "all" ? lists : { ...lists, completed_tasks: [] }).flat(),
            frameworks: new Map(
                Object.values(frameworks).flatMap((list) => list.map(({ framework_info: { id, name } }) => [id, name])),
            ),
            agents:
                listed?.agents.flatMap(({ id, hostname, endpoint }) =>
                    endpoint ? { id, hostname, ...endpoint } : [],
                ) ?? [],
        }));

export const getTaskListing = defineRead("GET_STATE", stateSchema("all"));

/** What the master's pages say of a task. They can select tasks, but do not say why one has ended (src/common/http.cpp of Mesos). */
export interface TaskSummary {
    readonly id: string;
    readonly state: string;
    readonly agentId: string;
    /** Of its last status, milliseconds since 1970; undefined while it is staging. */
    readonly updatedMs: number | undefined;
    readonly addresses: readonly string[];
}

const summariesSchema = listOf(
    z
        .object({ id: z.string(), state: z.string(), slave_id: z.string(), statuses: statusesSchema })
        .transform(({ id, state, slave_id: agentId, statuses }): TaskSummary => ({
            id,
            state,
            agentId,
            updatedMs: timeOf(statuses.at(-1)),
            addresses: listAddresses(statuses),
        })),
);

const pageSchema = z.object({ tasks: summariesSchema, completed_tasks: summariesSchema });
const frameworksSchema = z.object({ frameworks: z.array(pageSchema) });

type TaskQuery = Partial<Record<"framework_id" | "task_id" | "order" | "limit", string>>;

/** Active and ended tasks; the newest first, unless `order` is "asc". */
export async function readTaskSummaries(master: MasterPages, query: TaskQuery): Promise<TaskSummary[]> {
    const answer = await master.readPath(`/tasks?${new URLSearchParams(query).toString()}`);
    return parseAnswer(pageSchema, answer, "the master's list of tasks").tasks;
}

/** All tasks of a framework that the master remembers. */
export async function readFrameworkTasks(master: MasterPages, id: string): Promise<TaskSummary[]> {
    const answer = await master.readPath(`/frameworks?framework_id=${encodeURIComponent(id)}`);
    const { frameworks } = parseAnswer(frameworksSchema, answer, "the master's list of frameworks");
    return frameworks.flatMap(({ tasks, completed_tasks: completed }) => [...tasks, ...completed]);
}
