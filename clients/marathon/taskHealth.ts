/** The results of a task's health checks. */
import type { LiveApp, MarathonTask } from "./answers";

/**
 * The results that say something about the task. Marathon 1.11 (HealthCheckActor) lists two other kinds: checks that
 * fail in the grace period, and those of an earlier task of the same instance, which keeps its id if it has volumes.
 */
export function healthResultsOf({ healthCheckResults, stagedAt }: MarathonTask): MarathonTask["healthCheckResults"] {
    const isEarlier = (time: string | undefined): boolean =>
        time !== undefined && stagedAt !== undefined && time < stagedAt;
    return healthCheckResults.filter(({ alive, consecutiveFailures, lastSuccess, lastFailure }) =>
        alive ? !isEarlier(lastSuccess) : consecutiveFailures !== 0 && !isEarlier(lastFailure),
    );
}

/** Whether the task of this app passes its checks. Unlike Marathon's counts, this ignores the results of earlier tasks. */
export function isTaskHealthy(task: MarathonTask, { healthChecks }: Pick<LiveApp, "healthChecks">): boolean {
    const results = healthResultsOf(task);
    const needed = Math.min(task.healthCheckResults.length, healthChecks.length);
    return results.length >= Math.max(1, needed) && results.every(({ alive }) => alive);
}
