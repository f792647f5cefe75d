/** The results of a task's health checks. */
import { asString, type JsonObject, objectsIn } from "../../common/json";

/**
 * The results that say something about the task. Marathon 1.11 (HealthCheckActor) lists two other kinds: checks that
 * fail in the grace period, and those of an earlier task of the same instance, which keeps its id if it has volumes.
 * @param task as Marathon returns it
 */
export function healthResultsOf({ healthCheckResults, stagedAt }: JsonObject): JsonObject[] {
    const isEarlier = (time: unknown): boolean => typeof time === "string" && time < asString(stagedAt);
    return objectsIn(healthCheckResults).filter(({ alive, consecutiveFailures, lastSuccess, lastFailure }) =>
        alive === true ? !isEarlier(lastSuccess) : consecutiveFailures !== 0 && !isEarlier(lastFailure),
    );
}

/** Whether the task of this app passes its checks. Unlike Marathon's counts, this ignores the results of earlier tasks. */
export function isTaskHealthy(task: JsonObject, app: JsonObject): boolean {
    const results = healthResultsOf(task);
    const needed = Math.min(objectsIn(task["healthCheckResults"]).length, objectsIn(app["healthChecks"]).length);
    return results.length >= Math.max(1, needed) && results.every(({ alive }) => alive === true);
}
