/** Replaces the instances of an app or pod without a change of its definition, so that the stack has no drift afterwards. */
import type { Accepted } from "../../clients/marathon/changes";
import type { DefinitionKind, MarathonClient } from "../../clients/marathon/client";
import type { App } from "../../definitions/marathon";
import { canExceedCount, isHealthIgnored, upgradeLimitsOf } from "../../definitions/marathon/upgrade";
import type { DeploymentWatch, Outcome } from "../../clients/marathon/deploymentWatch";
import { type Instance, listInstances } from "../../clients/marathon/instances";
import { countOld } from "../../clients/marathon/progress";
import { MAX_RESTARTS } from "../../clients/marathon/stall";
import type { AppStatus } from "../../clients/marathon/status";
import { formatCount } from "../../common/wording";

export interface RestartRequest {
    readonly client: MarathonClient;
    readonly watch: DeploymentWatch;
    readonly kind: DefinitionKind;
    readonly id: string;
    /** For Marathon's deployment, or for each instance. */
    readonly timeoutSec: number;
    readonly log: (line: string) => void;
}

export type RestartResult =
    | { readonly state: "restarted"; readonly instances: number }
    /** `refused`: nothing was changed. */
    | { readonly state: "refused" | "failed"; readonly reason: string; readonly fix: string };

/** Whether Marathon's own restart comes to an end. It has none for pods (PodsResource.scala). */
function canMarathonRestart(kind: DefinitionKind, { definition, instances }: AppStatus): boolean {
    if (kind === "pod") return false;
    const { extra, minHealthy } = upgradeLimitsOf(definition);
    if (extra === 0 && isHealthIgnored(definition)) return false;
    // Otherwise it waits for an additional instance that may find no agent.
    return minHealthy < instances || canExceedCount(definition as App);
}

/** @returns why the instances are not all new and healthy in time */
async function awaitHealth(
    request: RestartRequest,
    accepted: Accepted = {},
): Promise<Exclude<Outcome, { kind: "done" }> | undefined> {
    const outcome = await request.watch.waitForOutcome({ ...request, accepted, findDifferences: () => [] });
    return outcome.kind === "done" ? undefined : outcome;
}

const askWhy = (id: string): string => `\`pulumi-mesos why ${id}\` shows the cause; fix it, and restart again`;

/** Marathon gives the same definition a new version, and deploys that (`markedForRestarting` in AppDefinition.scala). */
async function deployAgain(request: RestartRequest, { version, instances }: AppStatus): Promise<RestartResult> {
    const { client, id, log } = request;
    let accepted = await client.restart(id, version, { log });
    log(`Marathon replaces ${formatCount(instances, "instance")} of ${id}`);
    let failure = await awaitHealth(request, accepted);
    for (let restarts = 0; failure?.isStalled && restarts < MAX_RESTARTS; restarts++) {
        log(`starts again: ${failure.reason}`);
        const own = new Set([accepted.deploymentId ?? ""]);
        accepted = await client.restart(id, accepted.version ?? "", { log, own });
        failure = await awaitHealth(request, accepted);
    }
    if (failure === undefined) return { state: "restarted", instances };
    if (failure.isStalled)
        return {
            state: "failed",
            reason: failure.reason,
            fix: `once agents stop failing, send Marathon DELETE /v2/deployments/${accepted.deploymentId}?force=true; then \`pulumi-mesos up --refresh\` finishes the update`,
        };
    // The deployment stays. Without it, Marathon would end the surplus by count, and with that the instances that serve.
    return {
        state: "failed",
        reason: `${failure.reason}. Marathon keeps trying`,
        fix: `\`pulumi-mesos why ${id}\` shows the cause; the restart finishes by itself once the cause is fixed`,
    };
}

/** Marathon starts an instance again whose tasks have ended, with its volumes. @returns why that has failed */
async function replaceInstances(request: RestartRequest, instances: readonly Instance[]): Promise<string | undefined> {
    const { client, watch, kind, id, timeoutSec, log } = request;
    for (const instance of instances) {
        log(`ends ${instance.id}`);
        const path = kind === "app" ? `/v2/apps${id}/tasks/${instance.id}` : `/v2/pods${id}::instances/${instance.id}`;
        await client.startDeployment(`ending ${instance.id}`, "DELETE", path);
    }
    // An instance keeps its id, but its new tasks have others.
    const old = new Set(instances.flatMap(({ taskIds }) => taskIds));
    const hasEnded = async (): Promise<boolean> =>
        (await listInstances(client, kind, id)).every(
            ({ state, taskIds }) => state === "ended" || taskIds.every((task) => !old.has(task)),
        );
    if (!(await watch.waitUntil(hasEnded, timeoutSec)))
        return `${instances.map((one) => one.id).join(", ")} has not ended after ${timeoutSec} s: its host may be down`;
    const failure = await awaitHealth(request);
    // Marathon's counts may still include the results of the instance's earlier task.
    const arePassing = async (): Promise<boolean> =>
        (await listInstances(client, kind, id)).every(({ state }) => state !== "unhealthy");
    if (failure !== undefined || (await watch.waitUntil(arePassing, timeoutSec))) return failure?.reason;
    return `a new instance has not passed its health check after ${timeoutSec} s`;
}

async function restartInTurn(request: RestartRequest, status: AppStatus): Promise<RestartResult> {
    const { client, kind, id, log } = request;
    if (countOld(status) > 0)
        return {
            state: "refused",
            reason: `${id} still runs instances of an older version`,
            fix: "`pulumi-mesos up --refresh` finishes its update",
        };
    const listed = (await listInstances(client, kind, id)).filter(({ state }) => state !== "ended");
    if (listed.some(({ state }) => state === "unreachable"))
        return { state: "refused", reason: `the agent of an instance of ${id} is unreachable`, fix: askWhy(id) };
    log(`${id} is restarted without a spare instance, so each instance stops before its replacement starts`);
    const serves = ({ state }: Instance): boolean => state === "healthy" || state === "unchecked";
    const serving = listed.filter(serves);
    // After failures, Marathon waits for up to `maxLaunchDelaySeconds`.
    await client.http.requestJson("DELETE", `/v2/queue${id}/delay`);
    // Those that do not serve go first, and no other ends before all are healthy.
    const broken = serving.length < status.instances ? [listed.filter((one) => !serves(one))] : [];
    let untouched = serving.length;
    for (const turn of [...broken, ...serving.map((one) => [one])]) {
        untouched -= turn.filter(serves).length;
        const failure = await replaceInstances(request, turn);
        if (failure === undefined) continue;
        const rest =
            untouched === 0 ? "" : `. The restart was stopped before ${formatCount(untouched, "other instance")}`;
        return { state: "failed", reason: `${failure}${rest}`, fix: askWhy(id) };
    }
    return { state: "restarted", instances: status.instances };
}

export async function restartInstances(request: RestartRequest): Promise<RestartResult> {
    const { client, kind, id } = request;
    const status = await client.getDetailedStatus(kind, id);
    if (status === undefined)
        return {
            state: "refused",
            reason: `Marathon does not have ${id}`,
            fix: "`pulumi-mesos up --refresh` creates it",
        };
    if (status.deployments.length > 0)
        return {
            state: "refused",
            reason: `deployment ${status.deployments.join(", ")} is changing ${id}`,
            fix: `restart it afterwards; \`pulumi-mesos why ${id}\` shows what the deployment waits for`,
        };
    if (status.instances === 0) return { state: "restarted", instances: 0 };
    return canMarathonRestart(kind, status) ? deployAgain(request, status) : restartInTurn(request, status);
}
