/** Reads a pod from Marathon's answers. */
import { type App, demandOfPod } from "../../../definitions/marathon";
import { asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import { findDeployments, type WorkloadContext } from "./app";
import type { Instance } from "./instances";
import type { TaskEnd } from "./taskEnd";
import type { AppOrPod } from "./appOrPod";
import { isResident } from "../../../definitions/marathon/defaults";

const states: Readonly<Record<string, Instance["state"]>> = {
    STAGING: "starting",
    STABLE: "running",
    DEGRADED: "running",
};

/** Conditions of containers that have not been fulfilled, e.g. a failed health check. */
function findFailedConditions(containers: readonly JsonObject[]): { name: string; reason: string }[] {
    return containers.flatMap(({ name, conditions }) =>
        objectsIn(conditions)
            .filter((condition) => condition["name"] === "healthy" && condition["value"] === "false")
            .map(({ reason }) => ({ name: asString(name), reason: asString(reason) })),
    );
}

function parseInstance(instance: JsonObject, isNewest: boolean, spec: JsonObject): Instance {
    const status = asString(instance["status"]);
    const containers = objectsIn(instance["containers"]);
    const failed = findFailedConditions(containers);
    const isPending = failed.some(({ reason }) => reason === "health-unreported-by-mesos");
    const isUnreachable = containers.some((container) => container["status"] === "TASK_UNREACHABLE");
    const isUnhealthy = status === "DEGRADED" && !isUnreachable;
    return {
        state: isUnreachable ? "unreachable" : (states[status] ?? "ended"),
        host: asString(instance["agentHostname"]),
        volumeAgentId: isResident(spec) ? asString(instance["agentId"]) : undefined,
        isNewest,
        health: isUnhealthy ? (isPending ? "unknown" : "unhealthy") : "unchecked",
        healthCause: isUnhealthy ? failed.map(({ name }) => `container ${name} is not healthy`).join(", ") : undefined,
        since: asString(instance["statusSince"]),
    };
}

/** Marathon keeps the last failure as long as its instance exists. */
function parseTermination(status: JsonObject): TaskEnd | undefined {
    const [end] = objectsIn(status["terminationHistory"]);
    if (end === undefined) return undefined;
    const state = asString(objectsIn(end["containers"])[0]?.["lastKnownState"]);
    return {
        state: state || "TASK_FAILED",
        message: asString(end["message"]),
        host: "",
        time: asString(end["terminatedAt"]),
    };
}

/**
 * @param status as `GET /v2/pods/ID::status` returns it
 * @param current references of the versions that differ from the newest one at most in scaling
 */
export function readPod(
    status: JsonObject,
    current: ReadonlySet<string>,
    { deployments, queue, differences, frameworkId }: WorkloadContext,
): AppOrPod {
    const id = asString(status["id"]);
    const spec = asObject(status["spec"]);
    // The waiting instances are in the launch queue.
    const started = objectsIn(status["instances"]).filter((instance) => instance["status"] !== "PENDING");
    return {
        kind: "pod",
        id,
        demand: demandOfPod(spec as App),
        instances: started.map((instance) =>
            parseInstance(instance, current.has(asString(instance["specReference"])), spec),
        ),
        deployments: findDeployments(deployments, id),
        lastEnd: parseTermination(status),
        queue,
        differences,
        frameworkId,
    };
}
