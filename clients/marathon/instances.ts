/** The instances of an app or pod, of all versions. */
import { isCurrentVersion, type LiveApp, type MarathonTask, type PodInstance } from "./answers";
import { type DefinitionKind, type MarathonClient, truncateVersion } from "./client";
import type { App } from "../../definitions/marathon";
import { isTaskHealthy } from "./taskHealth";

export interface Instance {
    /** Of the task; for a pod, of the instance. */
    readonly id: string;
    /** Of its tasks in Mesos. They change with each start, which the id of a pod's instance does not. */
    readonly taskIds: readonly string[];
    /** Undefined for one that only keeps its volumes. */
    readonly version: string | undefined;
    /** The host name of its agent. */
    readonly host?: string | undefined;
    /** Whether its version differs from the newest one at most in scaling. */
    readonly isCurrent: boolean;
    /** "unchecked": it runs without a result of a check. "ended": it waits for its next start, or only keeps its volumes. */
    readonly state: "starting" | "unchecked" | "healthy" | "unhealthy" | "unreachable" | "ending" | "ended";
}

const STATES: Readonly<Record<string, Instance["state"]>> = {
    TASK_STAGING: "starting",
    TASK_STARTING: "starting",
    TASK_KILLING: "ending",
    TASK_UNREACHABLE: "unreachable",
    STAGING: "starting",
    STABLE: "healthy",
    DEGRADED: "unhealthy",
};

function stateOfTask(task: MarathonTask, app: LiveApp): Instance["state"] {
    if (task.state !== "TASK_RUNNING") return STATES[task.state] ?? "ended";
    // It gets no requests, but an update would count it as healthy and end one that does.
    if (app.readinessCheckResults.some(({ taskId, ready }) => taskId === task.id && !ready)) return "unhealthy";
    if (task.healthCheckResults.length === 0) return "unchecked";
    return isTaskHealthy(task, app) ? "healthy" : "unhealthy";
}

function stateOfPodInstance({ status, containers }: PodInstance): Instance["state"] {
    const states = containers.map((container) => STATES[container.status]);
    return states.find((state) => state === "unreachable" || state === "ending") ?? STATES[status] ?? "ended";
}

/** Marathon does not list instances that have never found an agent: they are only counted, in its queue. */
export async function listInstances(client: MarathonClient, kind: DefinitionKind, id: string): Promise<Instance[]> {
    if (kind === "pod") {
        const pod = await client.readPod(id);
        if (pod === undefined) return [];
        const current = await client.findCurrentReferences(pod);
        return pod.instances.map((instance) => ({
            id: instance.id,
            taskIds: instance.containers.flatMap(({ containerId }) => containerId ?? []),
            version: truncateVersion(instance.specReference),
            host: instance.agentHostname,
            isCurrent: current.has(instance.specReference),
            state: stateOfPodInstance(instance),
        }));
    }
    const app = await client.readApp(id);
    if (app?.tasks === undefined) return [];
    return app.tasks.map((task) => ({
        id: task.id,
        taskIds: [task.id],
        version: task.version && truncateVersion(task.version),
        host: task.host,
        isCurrent: isCurrentVersion(app, task.version),
        state: stateOfTask(task, app),
    }));
}

/** The definition of the instances that an unfinished update has not replaced; undefined when none of them serves. */
export async function findServedDefinition(
    client: MarathonClient,
    kind: DefinitionKind,
    id: string,
): Promise<App | undefined> {
    const old = (await listInstances(client, kind, id))
        .filter(({ isCurrent }) => !isCurrent)
        .sort((a, b) => (b.version ?? "").localeCompare(a.version ?? ""));
    const served = old.find(({ state }) => state === "healthy") ?? old.find(({ state }) => state === "unchecked");
    if (served === undefined) return undefined;
    const version = (await client.listVersions(kind, id)).find((other) => truncateVersion(other) === served.version);
    return version === undefined ? undefined : client.getVersion(kind, id, version);
}

/** Ends instances for good, without a deployment and without changing the declared number. This would delete persistent volumes. */
export async function wipeInstances(
    client: MarathonClient,
    kind: DefinitionKind,
    id: string,
    instances: readonly Instance[],
): Promise<void> {
    const ids = instances.map((instance) => instance.id);
    const action = `ending instances of ${id}`;
    if (kind === "app") await client.startDeployment(action, "POST", "/v2/tasks/delete?wipe=true", { ids });
    else
        for (const instance of ids)
            await client.startDeployment(action, "DELETE", `/v2/pods${id}::instances/${instance}?wipe=true`);
}
