/** Reads a pod from Marathon's answers. */
import type { LivePod, PodInstance } from "../../../clients/marathon/answers";
import { type App, demandOfPod } from "../../../definitions/marathon";
import { findDeployments, type WorkloadContext } from "./app";
import type { Instance } from "./instances";
import type { AppOrPod } from "./appOrPod";
import { isResident } from "../../../definitions/marathon/defaults";

const states: Readonly<Record<string, Instance["state"]>> = {
    STAGING: "starting",
    STABLE: "running",
    DEGRADED: "running",
};

function toInstance(instance: PodInstance, isNewest: boolean, definition: App): Instance {
    const { status, containers, agentId } = instance;
    const failed = containers.flatMap(({ name, conditions }) =>
        conditions
            .filter((one) => one.name === "healthy" && one.value === "false")
            .map(({ reason }) => ({ name, reason })),
    );
    const isPending = failed.some(({ reason }) => reason === "health-unreported-by-mesos");
    const isUnreachable = containers.some((container) => container.status === "TASK_UNREACHABLE");
    const isUnhealthy = status === "DEGRADED" && !isUnreachable;
    return {
        state: isUnreachable ? "unreachable" : (states[status] ?? "ended"),
        host: instance.agentHostname ?? "",
        agentId,
        volumeAgentId: isResident(definition) ? agentId : undefined,
        isNewest,
        health: isUnhealthy ? (isPending ? "unknown" : "unhealthy") : "unchecked",
        healthCause: isUnhealthy ? failed.map(({ name }) => `container ${name} is not healthy`).join(", ") : undefined,
        since: instance.statusSince,
    };
}

/** @param current references of the versions that differ from the newest one at most in scaling */
export function readPod(pod: LivePod, current: ReadonlySet<string>, context: WorkloadContext): AppOrPod {
    const { definition } = pod.spec;
    const [end] = pod.terminationHistory;
    // The waiting instances are in the launch queue.
    const started = pod.instances.filter(({ status }) => status !== "PENDING");
    return {
        ...context,
        kind: "pod",
        id: pod.id,
        demand: demandOfPod(definition),
        instances: started.map((instance) => toInstance(instance, current.has(instance.specReference), definition)),
        deployments: findDeployments(context.deployments, pod.id),
        lastEnd: end && {
            state: end.containers[0]?.lastKnownState ?? "TASK_FAILED",
            message: end.message,
            time: end.terminatedAt,
        },
    };
}
