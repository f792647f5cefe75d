/** Tasks as masters and agents report them in `GET_STATE` (include/mesos/v1/master/master.proto and agent/agent.proto of Mesos). */
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { roundAmount } from "../../definitions/mesos/amounts";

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
    readonly message: string;
    readonly reason: string;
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

/** What a task's labels tell a drain. */
export function readDrainLabels(labels: unknown): Pick<MesosTask, "isService" | "schedulerHost"> {
    const read = (name: string): string =>
        asString(objectsIn(asObject(labels)["labels"]).find(({ key }) => key === name)?.["value"]);
    return {
        isService: read(SERVICE_LABEL.key) === SERVICE_LABEL.value || undefined,
        schedulerHost: read(SCHEDULER_HOST_LABEL) || undefined,
    };
}

export const idOf = (id: unknown): string => asString(asObject(id)["value"]);

const sumOf = (resources: unknown, wanted: string): number =>
    roundAmount(
        objectsIn(resources)
            .filter(({ name }) => name === wanted)
            .reduce((sum, { scalar }) => sum + asNumber(asObject(scalar)["value"]), 0),
    );

function parseTask(task: JsonObject): MesosTask {
    const id = idOf(task["task_id"]);
    const state = asString(task["state"]);
    const hasEnded = isEndedState(state);
    // Mesos keeps the latest update of each state.
    const statuses = objectsIn(task["statuses"]);
    const last = statuses.at(-1);
    const toMs = (status?: JsonObject): number | undefined =>
        status && Math.round(asNumber(status["timestamp"]) * 1000);
    const containers = statuses.map((status) => asObject(status["container_status"]));
    const ids = containers.map((one) => asObject(one["container_id"]));
    const nested = ids.find((one) => "parent" in one);
    const networks = containers.flatMap((container) => objectsIn(container["network_infos"]));
    const [address] = networks.flatMap((network) => objectsIn(network["ip_addresses"]));
    const healthy = last?.["healthy"];
    return {
        id,
        name: asString(task["name"]),
        frameworkId: idOf(task["framework_id"]),
        agentId: idOf(task["agent_id"]),
        executorId: idOf(task["executor_id"]) || id,
        containerId: idOf(nested?.["parent"] ?? ids.find((one) => "value" in one)) || undefined,
        isDocker: asObject(task["container"])["type"] === "DOCKER",
        nestedContainerId: nested && idOf(nested),
        address: address && asString(address["ip_address"]),
        state,
        hasEnded,
        isHealthy: state === "TASK_RUNNING" && typeof healthy === "boolean" ? healthy : undefined,
        hasEndedUnhealthy: hasEnded && healthy === false,
        startedMs: toMs(statuses[0]),
        endedMs: hasEnded ? toMs(last) : undefined,
        message: asString(last?.["message"]),
        reason: asString(last?.["reason"]),
        ...readDrainLabels(task["labels"]),
        requested: { cpus: sumOf(task["resources"], "cpus"), memMiB: sumOf(task["resources"], "mem") },
    };
}

/** @param answer of a master or an agent to `GET_STATE`. They sort tasks into different lists, but a task's state says the same. */
export function parseTaskListing(answer: unknown): TaskListing {
    const state = asObject(asObject(answer)["get_state"]);
    const listAll = (part: string): JsonObject[] => Object.values(asObject(state[part])).flatMap(objectsIn);
    const frameworks = listAll("get_frameworks").map((framework) => asObject(framework["framework_info"]));
    return {
        tasks: listAll("get_tasks").map(parseTask),
        frameworks: new Map(frameworks.map(({ id, name }) => [idOf(id), asString(name)])),
        agents: objectsIn(asObject(state["get_agents"])["agents"]).map(({ agent_info: info, pid }) => {
            const { id, hostname, port } = asObject(info);
            const address = /@(.*):\d+$/.exec(asString(pid))?.[1] ?? asString(hostname);
            return { id: idOf(id), hostname: asString(hostname), address, port: asNumber(port) };
        }),
    };
}
