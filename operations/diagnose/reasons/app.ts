/** Reads an app from Marathon's answers. */
import { type App, demandOfApp } from "../../../definitions/marathon";
import { healthResultsOf } from "../../../clients/marathon/taskHealth";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import type { QueueEntry } from "../launchQueue";
import type { Instance } from "./instances";
import type { TaskEnd } from "./taskEnd";
import type { DeploymentState, AppOrPod } from "./appOrPod";
import { isResident } from "../../../definitions/marathon/defaults";

/** What is known besides the app's or pod's own answer. */
export interface WorkloadContext {
    /** `GET /v2/deployments` */
    readonly deployments: unknown;
    readonly queue: QueueEntry | undefined;
    readonly differences: readonly string[];
    /** Marathon's id in Mesos. @default - unknown */
    readonly frameworkId?: string;
}

const instanceStates: Readonly<Record<string, Instance["state"]>> = {
    TASK_STAGING: "starting",
    TASK_STARTING: "starting",
    TASK_RUNNING: "running",
    TASK_UNREACHABLE: "unreachable",
};

export const stateOfTask = (state: unknown): Instance["state"] => instanceStates[asString(state)] ?? "ended";

/** The deployments that change an app or pod. */
export function findDeployments(deployments: unknown, id: string): DeploymentState[] {
    const isAffected = ({ affectedApps, affectedPods }: JsonObject): boolean =>
        [affectedApps, affectedPods].some((ids) => Array.isArray(ids) && ids.includes(id));
    return objectsIn(deployments)
        .filter(isAffected)
        .map((deployment) => ({
            id: asString(deployment["id"]),
            step: asNumber(deployment["currentStep"]),
            steps: asNumber(deployment["totalSteps"]),
            current: objectsIn(deployment["currentActions"]).map(({ app, pod }) => asString(app ?? pod)),
        }));
}

function findHealth(results: readonly JsonObject[], hasChecks: boolean): Instance["health"] {
    if (!hasChecks) return "unchecked";
    if (results.some(({ alive }) => alive === false)) return "unhealthy";
    return results.length > 0 && results.every(({ alive }) => alive === true) ? "healthy" : "unknown";
}

function explainReadiness(app: JsonObject, taskId: unknown): string | undefined {
    const result = objectsIn(app["readinessCheckResults"]).find(
        (one) => one["taskId"] === taskId && one["ready"] === false,
    );
    if (result === undefined) return undefined;
    const { status } = asObject(result["lastResponse"]);
    return `${asString(result["name"])}: ${typeof status === "number" ? `HTTP ${status}` : "no answer"}`;
}

function parseTask(task: JsonObject, app: JsonObject): Instance {
    const results = healthResultsOf(task);
    const failed = results.find(({ alive }) => alive === false);
    const changedAt = asString(asObject(app["versionInfo"])["lastConfigChangeAt"]);
    return {
        state: stateOfTask(task["state"]),
        host: asString(task["host"]),
        volumeAgentId: isResident(app) ? asString(task["slaveId"]) : undefined,
        // Tasks that have not been launched yet have no version.
        isNewest: asString(task["version"] ?? changedAt) >= changedAt,
        health: findHealth(results, objectsIn(app["healthChecks"]).length > 0),
        healthCause: asString(failed?.["lastFailureCause"]) || undefined,
        notReady: explainReadiness(app, task["id"]),
        since: asString(task["startedAt"]) || asString(task["stagedAt"]),
    };
}

function parseLastFailure(app: JsonObject): TaskEnd | undefined {
    const { state, message, host, timestamp, version, taskId } = asObject(app["lastTaskFailure"]);
    const changedAt = asString(asObject(app["versionInfo"])["lastConfigChangeAt"]);
    // A failure of an older version says nothing about this one.
    if (state === undefined || asString(version) < changedAt) return undefined;
    return {
        state: asString(state),
        message: asString(message),
        host: asString(host),
        time: asString(timestamp),
        taskId: asString(taskId) || undefined,
    };
}

/**
 * Marathon 1.11 counts instances with checks of its own as unhealthy when it updates them. If it may not start additional ones, it
 * then stops none of the old ones either.
 */
function cannotUpdate(app: JsonObject): boolean {
    const { minimumHealthCapacity, maximumOverCapacity } = asObject(app["upgradeStrategy"]);
    const isOwnCheck = ({ protocol }: JsonObject): boolean => !asString(protocol).startsWith("MESOS_");
    const hasChecks =
        objectsIn(app["healthChecks"]).some(isOwnCheck) ||
        objectsIn(app["readinessChecks"]).length > 0 ||
        "check" in app;
    const additional = Math.floor(asNumber(app["instances"]) * asNumber(maximumOverCapacity));
    return hasChecks && additional === 0 && asNumber(minimumHealthCapacity) > 0 && asNumber(minimumHealthCapacity) < 1;
}

/** @param app as `GET /v2/apps/ID?embed=app.readiness` returns it */
export function readApp(app: JsonObject, context: WorkloadContext): AppOrPod {
    const { deployments, queue, differences, frameworkId } = context;
    const id = asString(app["id"]);
    return {
        kind: "app",
        id,
        demand: demandOfApp(app as App),
        instances: objectsIn(app["tasks"]).map((task) => parseTask(task, app)),
        deployments: findDeployments(deployments, id),
        lastEnd: parseLastFailure(app),
        queue,
        differences,
        frameworkId,
        cannotUpdate: cannotUpdate(app),
    };
}
