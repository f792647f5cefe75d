/** Reads an app from Marathon's answers. */
import {
    isCurrentVersion,
    type LiveApp,
    type MarathonDeployment,
    type MarathonTask,
} from "../../../clients/marathon/answers";
import { demandOfApp } from "../../../definitions/marathon";
import type { QueueEntry } from "../../../clients/marathon/queue";
import { healthResultsOf } from "../../../clients/marathon/taskHealth";
import type { Instance } from "./instances";
import type { TaskEnd } from "./taskEnd";
import type { DeploymentState, AppOrPod } from "./appOrPod";
import { isResident } from "../../../definitions/marathon/defaults";

/** What is known besides the app's or pod's own answer. */
export interface WorkloadContext {
    readonly deployments: readonly MarathonDeployment[];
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

export const stateOfTask = (state: string): Instance["state"] => instanceStates[state] ?? "ended";

/** The deployments that change an app or pod. */
export const findDeployments = (deployments: readonly MarathonDeployment[], id: string): DeploymentState[] =>
    deployments
        .filter(({ affectedApps, affectedPods }) => affectedApps.includes(id) || affectedPods.includes(id))
        .map((deployment) => ({
            id: deployment.id,
            step: deployment.currentStep,
            steps: deployment.totalSteps,
            current: deployment.currentActions.flatMap(({ app, pod }) => app ?? pod ?? []),
        }));

function findHealth(results: MarathonTask["healthCheckResults"], hasChecks: boolean): Instance["health"] {
    if (!hasChecks) return "unchecked";
    if (results.some(({ alive }) => !alive)) return "unhealthy";
    return results.length > 0 ? "healthy" : "unknown";
}

function explainReadiness({ readinessCheckResults }: LiveApp, taskId: string): string | undefined {
    const result = readinessCheckResults.find((one) => one.taskId === taskId && !one.ready);
    const status = result?.lastResponse?.status;
    return result && `${result.name ?? "the check"}: ${status === undefined ? "no answer" : `HTTP ${status}`}`;
}

function toInstance(task: MarathonTask, app: LiveApp): Instance {
    const results = healthResultsOf(task);
    return {
        state: stateOfTask(task.state),
        host: task.host ?? "",
        agentId: task.slaveId,
        volumeAgentId: isResident(app.definition) ? task.slaveId : undefined,
        isNewest: isCurrentVersion(app, task.version),
        health: findHealth(results, app.healthChecks.length > 0),
        healthCause: results.find(({ alive }) => !alive)?.lastFailureCause,
        notReady: explainReadiness(app, task.id),
        since: task.startedAt ?? task.stagedAt,
    };
}

/** A failure of an older version says nothing about this one. */
function findLastEnd(app: LiveApp): TaskEnd | undefined {
    const { lastTaskFailure: failure } = app;
    return failure && isCurrentVersion(app, failure.version) ? { ...failure, time: failure.timestamp } : undefined;
}

/**
 * Marathon 1.11 counts instances with checks of its own as unhealthy when it updates them. If it may not start additional ones, it
 * then stops none of the old ones either.
 */
function cannotUpdate({ upgradeStrategy, healthChecks, readinessChecks, instances, definition }: LiveApp): boolean {
    if (upgradeStrategy === undefined) return false;
    const { minimumHealthCapacity: minimum, maximumOverCapacity: over } = upgradeStrategy;
    const hasChecks =
        healthChecks.some(({ protocol }) => !protocol.startsWith("MESOS_")) ||
        readinessChecks.length > 0 ||
        "check" in definition;
    return hasChecks && Math.floor(instances * over) === 0 && minimum > 0 && minimum < 1;
}

export const readApp = (app: LiveApp, context: WorkloadContext): AppOrPod => ({
    ...context,
    kind: "app",
    id: app.id,
    demand: demandOfApp(app.definition),
    instances: (app.tasks ?? []).map((task) => toInstance(task, app)),
    deployments: findDeployments(context.deployments, app.id),
    lastEnd: findLastEnd(app),
    cannotUpdate: cannotUpdate(app),
});
