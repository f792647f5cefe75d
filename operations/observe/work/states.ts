/** The states of apps, pods and jobs, from the answers of their servers. */
import type { MarathonClient } from "../../../clients/marathon/client";
import { type AppStatus, parseAppStatus, parsePodStatus } from "../../../clients/marathon/status";
import { asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import { formatCount } from "../../../common/wording";
import type { WorkState } from "../../../site/workloads/work";
import { formatMoment } from "../amounts";

export function describeInstances({
    instances,
    healthy,
    deployments,
    definition,
    version,
    hosts = [],
}: AppStatus): WorkState {
    const isDeploying = deployments.length > 0;
    const text = `${healthy} of ${formatCount(instances, "instance")} healthy${isDeploying ? ", in a deployment" : ""}`;
    const progress = { used: Math.min(healthy, instances), total: instances };
    // The old instances of an update may hide that the new ones fail.
    const failure = asObject(definition["lastTaskFailure"]);
    if (isDeploying && failure["version"] === version)
        return { state: "failing", text: `${text} whose tasks fail`, progress };
    if (healthy < instances) return { state: "failing", text, progress };
    if (isDeploying) return { state: "busy", text, progress };
    const [first = ""] = hosts;
    const isTogether = hosts.length > 1 && first !== "" && hosts.every((host) => host === first);
    return { state: "ok", text: isTogether ? `${text}, but all on ${first}` : text, progress };
}

/** @param job with `activeRuns` and `historySummary` */
export function describeJob(job: JsonObject): WorkState {
    const summary = asObject(job["historySummary"]);
    // Metronome's times all have the same form, so they compare as text.
    const [success, failure] = [asString(summary["lastSuccessAt"]), asString(summary["lastFailureAt"])];
    const runs = objectsIn(job["activeRuns"]).length;
    const active = runs === 0 ? "" : `; ${formatCount(runs, "active run")}`;
    if (failure > success)
        return { state: "failing", text: `the last run failed at ${formatMoment(failure)}${active}` };
    const text = success === "" ? "no result yet" : `the last run succeeded at ${formatMoment(success)}`;
    return { state: runs === 0 ? "ok" : "busy", text: `${text}${active}` };
}

export type States = ReadonlyMap<string, WorkState>;

export const byId = (objects: readonly JsonObject[], describe: (object: JsonObject) => WorkState): States =>
    new Map(objects.map((object) => [asString(object["id"]), describe(object)]));

export async function readMarathonStates(marathon: MarathonClient): Promise<{ apps: States; pods: States }> {
    const [apps, pods, deployments] = await Promise.all([
        marathon.readPath(
            "/v2/apps?embed=apps.tasks&embed=apps.counts&embed=apps.deployments&embed=apps.lastTaskFailure",
        ),
        marathon.readPath("/v2/pods/::status"),
        marathon.listDeployments(),
    ]);
    const describePod = (pod: JsonObject): WorkState => {
        const own = deployments.filter(({ affectedPods }) => affectedPods.includes(asString(pod["id"])));
        const status = parsePodStatus(
            pod,
            own.map(({ id }) => id),
            () => true,
        );
        return describeInstances(status);
    };
    return {
        apps: byId(objectsIn(asObject(apps)["apps"]), (app) => describeInstances(parseAppStatus(app))),
        pods: byId(objectsIn(pods), describePod),
    };
}
