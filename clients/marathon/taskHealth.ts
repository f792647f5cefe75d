/** The results of a task's health checks. */
import { type JsonObject, objectsIn } from "../json";

/**
 * The results that say something. Marathon does not count failures in a task's grace period, but lists the check from the first one on,
 * with `alive: false` and no failures (HealthCheckActor.handleHealthResult in Marathon 1.11).
 * @param task as Marathon returns it
 */
export const healthResultsOf = (task: JsonObject): JsonObject[] =>
    objectsIn(task["healthCheckResults"]).filter(
        ({ alive, consecutiveFailures }) => alive === true || consecutiveFailures !== 0,
    );
