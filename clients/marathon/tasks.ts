/** The tasks of apps and pods on one agent, and how to move them before a drain. */
import { groupBy } from "../../common/groupBy";
import type { JsonObject } from "../../common/json";
import type { Accepted, ChangeOptions } from "./changes";
import { type DefinitionKind, type MarathonClient, withoutVersion } from "./client";
import { classifyChange, instancesOf } from "../../definitions/marathon";
import { withInstances } from "../../definitions/marathon/upgrade";

/** The tasks of an app or pod on an agent. */
export interface TasksOnAgent {
    readonly kind: DefinitionKind;
    /** Id of the app or pod. */
    readonly id: string;
    /** Ids of its tasks; for a pod, of its instances. */
    readonly tasks: readonly string[];
}

const ACTIVE_STATES = new Set(["TASK_STAGING", "TASK_STARTING", "TASK_RUNNING"]);

export class MarathonTasks {
    public constructor(private readonly client: MarathonClient) {}

    public async listOnAgent(agentId: string): Promise<TasksOnAgent[]> {
        const [all, pods] = await Promise.all([this.client.listTasks(), this.client.listPods()]);
        const active = all.filter(({ slaveId, state }) => slaveId === agentId && ACTIVE_STATES.has(state));
        const appTasks = Array.from(
            groupBy(active, ({ appId }) => appId),
            ([id, tasks]) => ({ kind: "app" as const, id, tasks: tasks.map((task) => task.id) }),
        );
        const podTasks = pods.map(({ id, instances }) => ({
            kind: "pod" as const,
            id,
            tasks: instances.filter((instance) => instance.agentId === agentId).map((instance) => instance.id),
        }));
        return [...appTasks, ...podTasks.filter(({ tasks: ids }) => ids.length > 0)];
    }

    /**
     * Changes only the number of instances, so that no task restarts.
     * @param definition as the server returns it
     */
    public scaleTo(kind: DefinitionKind, definition: JsonObject, instances: number): Promise<Accepted> {
        const live = withoutVersion(definition);
        const { id } = live;
        const body = kind === "app" ? { instances } : withInstances(live, instances);
        return this.client.startDeployment(`scaling ${id}`, "PUT", `/v2/${kind}s${id}`, body);
    }

    /**
     * Ends tasks and reduces the number of instances accordingly.
     * @param definition as the server returns it now
     */
    public async endTasks(
        { kind, id, tasks }: TasksOnAgent,
        definition: JsonObject,
        options?: ChangeOptions,
    ): Promise<Accepted> {
        if (kind === "app") {
            const path = "/v2/tasks/delete?scale=true";
            return this.client.startDeployment(`ending tasks of ${id}`, "POST", path, { ids: tasks }, options);
        }
        // No request does both for a pod. Scaling down afterwards removes the replacements first.
        for (const task of tasks)
            await this.client.startDeployment(`ending ${task}`, "DELETE", `/v2/pods${id}::instances/${task}`);
        return this.scaleTo(kind, definition, instancesOf(definition) - tasks.length);
    }

    /** The number of instances before the last change; undefined when that was more than a scaling. */
    public async findPreviousCount({ kind, id }: Pick<TasksOnAgent, "kind" | "id">): Promise<number | undefined> {
        const [newest, previous] = await this.client.listVersions(kind, id);
        if (newest === undefined || previous === undefined) return undefined;
        const [before, after] = await Promise.all([
            this.client.getVersion(kind, id, previous),
            this.client.getVersion(kind, id, newest),
        ]);
        return classifyChange(before, after).kind === "scale" ? instancesOf(before) : undefined;
    }
}
