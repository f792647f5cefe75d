/** The instances of an app or pod, of all versions. */
import { asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { type DefinitionKind, type MarathonClient, truncateVersion } from "./client";
import type { App } from "../../definitions/marathon";
import { isTaskHealthy } from "./taskHealth";

export interface Instance {
    /** Of the task; for a pod, of the instance. */
    readonly id: string;
    /** Of its tasks in Mesos. They change with each start, which the id of a pod's instance does not. */
    readonly taskIds: readonly string[];
    readonly version: string;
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

function stateOfTask(task: JsonObject, app: JsonObject): Instance["state"] {
    const { state, healthCheckResults } = task;
    if (state !== "TASK_RUNNING") return STATES[asString(state)] ?? "ended";
    // It gets no requests, but an update would count it as healthy and end one that does.
    if (objectsIn(app["readinessCheckResults"]).some(({ taskId, ready }) => taskId === task["id"] && ready === false))
        return "unhealthy";
    if (objectsIn(healthCheckResults).length === 0) return "unchecked";
    return isTaskHealthy(task, app) ? "healthy" : "unhealthy";
}

function stateOfPodInstance({ status, containers }: JsonObject): Instance["state"] {
    const states = objectsIn(containers).map((container) => STATES[asString(container["status"])]);
    return states.find((state) => state === "unreachable" || state === "ending") ?? STATES[asString(status)] ?? "ended";
}

/** Marathon does not list instances that have never found an agent: they are only counted, in its queue. */
export async function listInstances(client: MarathonClient, kind: DefinitionKind, id: string): Promise<Instance[]> {
    if (kind === "pod") {
        const status = (await client.readObject(`/v2/pods${id}::status`)) ?? {};
        const current = await client.findCurrentReferences(id, status);
        return objectsIn(status["instances"]).map((instance) => ({
            id: asString(instance["id"]),
            taskIds: objectsIn(instance["containers"]).map(({ containerId }) => asString(containerId)),
            version: truncateVersion(asString(instance["specReference"])),
            host: asString(instance["agentHostname"]) || undefined,
            isCurrent: current.has(asString(instance["specReference"])),
            state: stateOfPodInstance(instance),
        }));
    }
    const app = asObject((await client.readObject(`/v2/apps${id}?embed=app.readiness`))?.["app"]);
    const changedAt = asString(asObject(app["versionInfo"])["lastConfigChangeAt"]);
    return objectsIn(app["tasks"]).map((task) => ({
        id: asString(task["id"]),
        taskIds: [asString(task["id"])],
        version: truncateVersion(asString(task["version"])),
        host: asString(task["host"]) || undefined,
        // Only active tasks have a version.
        isCurrent: asString(task["version"] ?? changedAt) >= changedAt,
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
        .sort((a, b) => b.version.localeCompare(a.version));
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
