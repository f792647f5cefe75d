/** Describes how far a deployment has come, and why it takes so long. */
import type { MarathonClient } from "./client";
import type { AppStatus } from "./status";

/** Running instances of older versions; 0 when the server does not tell versions apart. */
export const countOld = ({ newest, running }: AppStatus): number =>
    newest === undefined ? 0 : running - newest.running;

/** Whether the newest version can do without the old instances. */
export const isNewestServing = ({ instances, healthy, newest, unready = 0 }: AppStatus): boolean =>
    (newest?.healthy ?? healthy) - unready >= instances;

const describeUnready = ({ unready = 0 }: AppStatus): string[] =>
    unready === 0 ? [] : [`${unready} ${unready === 1 ? "has" : "have"} not passed the readiness check`];

const describeOld = (old: number): string =>
    old === 1 ? "1 old instance still runs" : `${old} old instances still run`;

/** One line for the log; empty when there is nothing to report. */
export function formatProgress(status: AppStatus): string {
    return [formatCounts(status), ...describeUnready(status)].join("; ");
}

function formatCounts(status: AppStatus): string {
    const { instances, running, newest = status } = status;
    if (instances === 0) return running === 0 ? "" : `${running} still to stop`;
    const old = countOld(status);
    if (old > 0) return `${newest.healthy} of ${instances} new instances healthy, ${describeOld(old)}`;
    const healthy = `${newest.healthy} of ${instances} healthy`;
    return newest.healthy === newest.running ? healthy : `${healthy}, ${newest.running} running`;
}

function describeUnhealthy(unhealthy: number, causes: readonly string[]): string {
    const isOne = unhealthy === 1;
    const subject = isOne ? "1 runs" : `${unhealthy} run`;
    if (causes.length === 0) return `${subject}, but ${isOne ? "has" : "have"} not passed a health check yet`;
    const checks = isOne ? "fails its health check" : "fail their health check";
    return `${subject}, but ${checks}: ${causes.slice(0, 3).join(", ")}`;
}

/** Instances that Marathon has neither started nor queued: it waits for other instances, or for its own next step. */
function describeStandstill(running: number, old: number, { deployments }: AppStatus): string {
    if (old > 0 && deployments.length === 0) return "its deployment has ended early, as it does when it is cancelled";
    return running === 0 && old > 0
        ? "Marathon has not started a new instance: `upgradeStrategy` may leave no room for one"
        : "no instance has failed or waits for an agent";
}

/** Marathon 1.11 can apply the answer of a reconciliation after a newer update. It does not check the health of such a task. */
function describeSetBack({ app }: AppStatus): string[] {
    const isSetBack = app?.tasks?.some(({ state, startedAt }) => state === "TASK_STARTING" && startedAt !== undefined);
    return isSetBack === true
        ? ["Marathon lists a running task as starting until its next reconciliation, so run up again"]
        : [];
}

export function describeFailure(failure: AppStatus["lastFailure"]): string[] {
    if (failure === undefined) return [];
    const { state, host, message = "no reason given" } = failure;
    return [`last failed task: ${state}${host === undefined ? "" : ` on ${host}`}: ${message}`];
}

/** For tasks that Marathon takes for deployed, because they have started. */
export const explainExits = (failure: AppStatus["lastFailure"], waitedSec: number): string =>
    [`its tasks start, but keep exiting after ${waitedSec} s`, ...describeFailure(failure)].join("; ");

/**
 * Explains in one paragraph why an app or pod is not healthy yet.
 * @param status with its tasks; undefined when it does not exist
 * @param waitedSec how long it had time
 */
export async function explainDelay(
    client: MarathonClient,
    id: string,
    status: AppStatus | undefined,
    waitedSec: number,
): Promise<string> {
    if (status === undefined) return `${id} does not exist`;
    const { instances, newest, lastFailure } = status;
    const { running, healthy } = newest ?? status;
    const old = countOld(status);
    const reasons = describeUnready(status);
    if (running > healthy) reasons.push(describeUnhealthy(running - healthy, newest?.causes ?? []));
    const queue = await client.getQueueStatus(id).catch(() => undefined);
    // After a failure, Marathon itself delays the next start.
    if (queue !== undefined && queue.waiting > 0 && (queue.reasons.length > 0 || lastFailure === undefined)) {
        const causes = queue.reasons.join(", ") || "Mesos has made no offer yet";
        reasons.push(`${queue.waiting} wait for an agent: ${causes}`);
    }
    reasons.push(...describeSetBack(status), ...describeFailure(lastFailure));
    if (reasons.length === 0) reasons.push(describeStandstill(running, old, status));
    if (old > 0) reasons.push(describeOld(old));
    const subject = `${old > 0 ? "new " : ""}instance${instances === 1 ? " is" : "s are"}`;
    return [`${healthy} of ${instances} ${subject} healthy after ${waitedSec} s`, ...reasons].join("; ");
}
