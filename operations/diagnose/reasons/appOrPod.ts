/** Explains why an app or pod of Marathon does not run as declared. */
import type { Demand } from "../../../definitions/marathon";
import type { QueueEntry } from "../../../clients/marathon/queue";
import type { MesosState } from "../../../clients/mesos/state";
import { formatCount, formatDuration } from "../../../common/wording";
import { type Answer, makeAnswer, type Reason } from "../answer";
import {
    explainInstances,
    explainLostVolumes,
    explainMissingDisks,
    hasLostVolumes,
    type Instance,
    isReady,
    lacksDisk,
} from "./instances";
import { explainWaiting } from "./placement";
import { explainEnd, type TaskEnd } from "./taskEnd";

/** A deployment that changes the app or pod. */
export interface DeploymentState {
    readonly id: string;
    readonly step: number;
    readonly steps: number;
    /** Ids of the apps and pods that the current step changes. */
    readonly current: readonly string[];
}

export interface AppOrPod {
    readonly kind: "app" | "pod";
    readonly id: string;
    readonly demand: Demand;
    readonly instances: readonly Instance[];
    readonly deployments: readonly DeploymentState[];
    /** The last failed task of the newest version. */
    readonly lastEnd?: TaskEnd;
    readonly queue?: QueueEntry;
    /** Fields in which the stack file differs from Marathon. */
    readonly differences: readonly string[];
    /** Marathon's id in Mesos. @default - unknown */
    readonly frameworkId?: string;
    /** Marathon 1.11 never starts an update of it. @default false */
    readonly cannotUpdate?: boolean;
    /** The entry of `backup.data` that saves its volumes. @default - none */
    readonly dataName?: string;
    /** Why the load balancers do not serve it. @default - they do, or it does not ask for them */
    readonly unserved?: readonly Reason[];
}

function summarize({ id, demand, instances }: AppOrPod): string {
    const newest = instances.filter(({ isNewest }) => isNewest);
    const running = newest.filter(({ state }) => state === "running").length;
    const old = instances.filter(({ isNewest, state }) => !isNewest && state === "running").length;
    const unready = running - newest.filter(isReady).length;
    if (demand.instances === 0) return `${id} runs no instances, as declared.`;
    const health = unready === 0 ? "" : `, ${unready} of them not healthy`;
    const older = old === 0 ? "" : `, and ${formatCount(old, "instance")} of an older version`;
    return `${id} runs ${running} of ${formatCount(demand.instances, "instance")}${health}${older}.`;
}

/** The deployment changes something else first, or only needs time. */
function explainDeployment({ id, deployments, instances, cannotUpdate }: AppOrPod, hasOtherReason: boolean): Reason[] {
    const isOutdated = instances.some(({ isNewest, state }) => !isNewest && state === "running");
    return deployments.flatMap(({ id: deployment, step, steps, current }): Reason[] => {
        const others = current.filter((one) => one !== id);
        const at = `Deployment ${deployment} is at step ${step} of ${steps}`;
        if (!current.includes(id) && others.length > 0)
            return [
                {
                    code: "deployment",
                    text: `${at}, which changes ${others.join(", ")} first.`,
                    fix: `ask \`why ${others[0] ?? ""}\``,
                },
            ];
        if (hasOtherReason) return [];
        if (isOutdated && cannotUpdate === true)
            return [
                {
                    code: "update",
                    text: `${at}, and is stuck: \`upgradeStrategy\` allows no additional instance, and Marathon 1.11 does not stop an old instance first if the app has health checks.`,
                    fix: "set `maximumOverCapacity` to 1, or `minimumHealthCapacity` to 0",
                },
            ];
        return [{ code: "deployment", text: `${at}.`, fix: "wait for the deployment to finish" }];
    });
}

function explainQueue(
    { demand, instances, queue, lastEnd, frameworkId }: AppOrPod,
    mesos: MesosState | undefined,
    nowMs: number,
): Reason[] {
    if (queue === undefined || queue.waiting === 0) return [];
    // After failures, Marathon looks at no offers until the delay has passed.
    if (queue.delaySec > 0 && lastEnd !== undefined) return [];
    const placedOn = instances.filter(({ isNewest, state }) => isNewest && state !== "ended").map(({ host }) => host);
    const reasons = explainWaiting({ demand, count: queue.waiting, placedOn, queue, frameworkId }, mesos, nowMs);
    // An instance that has just failed also waits for its next offer.
    return lastEnd === undefined ? reasons : reasons.filter(({ code }) => code !== "offers");
}

function explainFailures({ id, demand, queue, lastEnd }: AppOrPod): Reason[] {
    if (lastEnd === undefined) return [];
    const reason = explainEnd("The last task", lastEnd, demand.memMiB, id);
    const delaySec = queue?.delaySec ?? 0;
    if (delaySec === 0) return [reason];
    return [{ ...reason, text: `${reason.text} Marathon tries again in ${formatDuration(delaySec)}.` }];
}

/** A disk that has filled up will do so again. */
function describeEarlierEnd({ id, demand }: AppOrPod, end: TaskEnd): string[] {
    const { text, fix } = explainEnd("Earlier, a task", end, demand.memMiB, id);
    return end.outputMiB === undefined || fix === undefined ? [text] : [text, `To prevent that, ${fix}.`];
}

const hasAllInstances = ({ demand, instances }: AppOrPod): boolean =>
    instances.filter((one) => one.isNewest && isReady(one)).length >= demand.instances;

/** Whether the masters' agents, roles and frameworks can change the answer. */
export const dependsOnMesos = (workload: AppOrPod): boolean =>
    !hasAllInstances(workload) || (workload.queue?.waiting ?? 0) > 0;

/** @param nowMs milliseconds since 1970 */
export function explainWorkload(workload: AppOrPod, mesos: MesosState | undefined, nowMs: number): Answer {
    const { kind, id, demand, instances, differences, lastEnd } = workload;
    const newest = instances.filter(({ isNewest }) => isNewest);
    const isComplete = hasAllInstances(workload);
    const lost = isComplete
        ? []
        : instances.filter((one) => !lacksDisk(one) && hasLostVolumes(one, mesos?.agents ?? []));
    const reasons = [
        ...explainMissingDisks(instances.filter(lacksDisk)),
        ...explainLostVolumes(lost, workload.dataName),
        ...explainQueue(workload, mesos, nowMs),
        ...(isComplete ? [] : explainFailures(workload)),
        ...explainInstances(newest.filter((one) => !lost.includes(one) && !lacksDisk(one))),
    ];
    const changes = explainDeployment(workload, reasons.length > 0);
    const stale: Reason[] =
        differences.length === 0
            ? []
            : [
                  {
                      code: "definition",
                      text: `Marathon has other values than the stack file: ${differences.join(", ")}.`,
                      fix: "`preview` shows the difference, and `up` applies it",
                  },
              ];
    const all = [...reasons, ...(workload.unserved ?? []), ...changes, ...stale];
    const unexplained: Reason[] =
        isComplete || all.length > 0
            ? []
            : [
                  {
                      code: "unknown",
                      text: "Marathon has not queued the missing instances. It counts them again every `scale_apps_interval`, five minutes unless that is set.",
                      fix: "ask again later; `marathon.settings.scale_apps_interval: 15000` keeps this wait short",
                  },
              ];
    const isWell = isComplete && all.length === 0;
    const summary = summarize(workload);
    return makeAnswer({
        kind,
        name: id,
        summary: isWell && demand.instances > 0 ? summary.replace(/\.$/, ", as declared.") : summary,
        reasons: [...all, ...unexplained],
        notes: isWell && lastEnd !== undefined ? describeEarlierEnd(workload, lastEnd) : [],
    });
}
