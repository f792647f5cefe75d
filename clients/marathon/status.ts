/** The status of apps and pods, read from Marathon's answers into one form. */
import type { JsonObject } from "../../common/json";
import { isCurrentVersion, type LiveApp, type LivePod, type PodInstance } from "./answers";
import { healthResultsOf, isTaskHealthy } from "./taskHealth";

/** Instances of the newest version alone. */
export interface NewestVersion {
    readonly running: number;
    readonly healthy: number;
    /** The different reasons of failed health checks. */
    readonly causes: readonly string[];
}

/** The status of an app or a pod. The numbers count instances of all versions. */
export interface AppStatus {
    readonly definition: JsonObject;
    /** The whole answer. @default - it is a pod */
    readonly app?: LiveApp;
    readonly version: string;
    /** The declared number. */
    readonly instances: number;
    readonly running: number;
    readonly healthy: number;
    readonly unhealthy: number;
    /** The agent of each running instance, where the answer lists them. @default - unknown */
    readonly hosts?: readonly string[];
    /** Tasks that fail their readiness check. @default 0 */
    readonly unready?: number;
    /** Ids of the deployments that are changing it. */
    readonly deployments: readonly string[];
    /** Undefined when the server does not tell versions apart. */
    readonly newest?: NewestVersion;
    /** Changes when a task fails and starts again, even between two reads. */
    readonly restartMark?: string;
    /** The last failed task of the newest version. */
    readonly lastFailure?: {
        readonly state: string;
        readonly message: string | undefined;
        readonly host?: string | undefined;
        readonly taskId?: string | undefined;
    };
}

/** Reads the newest version from the tasks, or from their statistics where the answer has no tasks. */
function countNewest(app: LiveApp): NewestVersion | undefined {
    const hasChecks = app.healthChecks.length > 0;
    if (app.tasks === undefined || app.versionInfo === undefined) {
        const statistics = app.tasksStats ?? app.taskStats;
        // They leave out a version without tasks.
        const { running, healthy } = statistics?.withLatestConfig?.stats.counts ?? { running: 0, healthy: 0 };
        return statistics && { running, healthy: hasChecks ? healthy : running, causes: [] };
    }
    const tasks = app.tasks.filter(({ version, state }) => state === "TASK_RUNNING" && isCurrentVersion(app, version));
    const causes = tasks
        .flatMap(healthResultsOf)
        .flatMap(({ alive, lastFailureCause }) => (alive ? [] : (lastFailureCause ?? [])));
    return {
        running: tasks.length,
        healthy: hasChecks ? tasks.filter((task) => isTaskHealthy(task, app)).length : tasks.length,
        causes: [...new Set(causes)],
    };
}

/** Marathon keeps the results of tasks that have ended. */
function countUnready({ readinessCheckResults, tasks }: LiveApp): number {
    const isListed = (id: string): boolean =>
        tasks?.some((task) => task.id === id && task.state === "TASK_RUNNING") ?? true;
    return readinessCheckResults.filter(({ ready, taskId }) => !ready && isListed(taskId)).length;
}

export function summarizeApp(app: LiveApp): AppStatus {
    const { tasks = [], tasksRunning: running, lastTaskFailure: failure } = app;
    const miscounted = tasks.filter(
        (task) => isTaskHealthy(task, app) && task.healthCheckResults.some(({ alive }) => !alive),
    ).length;
    return {
        definition: app.definition,
        app,
        version: app.version,
        instances: app.instances,
        running,
        healthy: app.healthChecks.length > 0 ? app.tasksHealthy + miscounted : running,
        unhealthy: app.tasksUnhealthy - miscounted,
        unready: countUnready(app),
        hosts: tasks.flatMap(({ state, host }) => (state === "TASK_RUNNING" ? (host ?? []) : [])),
        deployments: app.deployments,
        newest: countNewest(app),
        restartMark: failure?.taskId,
        lastFailure:
            failure && isCurrentVersion(app, failure.version)
                ? { state: failure.state, message: failure.message, host: failure.host, taskId: failure.taskId }
                : undefined,
    };
}

/**
 * @param deployments ids of the deployments that are changing it
 * @param isCurrent whether the version with this reference is the newest one, or differs from it only in scaling
 */
export function summarizePod(
    { spec, instances, terminationHistory: [failure] }: LivePod,
    deployments: readonly string[],
    isCurrent: (reference: string) => boolean,
): AppStatus {
    const newest = instances.filter(({ specReference }) => isCurrent(specReference));
    const countIn = (all: readonly PodInstance[], state: string): number =>
        all.filter(({ status }) => status === state).length;
    const healthy = countIn(newest, "STABLE");
    const unhealthy = countIn(newest, "DEGRADED");
    return {
        definition: spec.definition,
        version: spec.version,
        instances: spec.scaling.instances,
        running: countIn(instances, "STABLE") + countIn(instances, "DEGRADED"),
        healthy,
        unhealthy,
        deployments,
        hosts: instances.flatMap(({ agentHostname }) => agentHostname ?? []),
        newest: { running: healthy + unhealthy, healthy, causes: [] },
        restartMark: newest
            .flatMap(({ containers }) => containers.map(({ containerId }) => containerId))
            .sort()
            .join(),
        lastFailure: failure && { state: "terminated", message: failure.message },
    };
}
