/** The states of apps, pods and jobs, from the answers of their servers. */
import type { MarathonClient } from "../../../clients/marathon/client";
import { constraintsOf } from "../../../definitions/marathon/constraints";
import { type AppStatus, parseAppStatus, parsePodStatus } from "../../../clients/marathon/status";
import { asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import { formatCount, formatNames } from "../../../common/wording";
import type { WorkCause, WorkState } from "../../../site/workloads/work";
import { formatMoment } from "../amounts";
import { type FindDown, type LostRuns, NONE_DOWN } from "./losses";

/** A run that has no task by then is stuck, or does not fit. */
const MAX_WAIT_MS = 600_000;

/** The hosts that its instances have, wait for or are tied to. */
function listHosts({ definition, hosts = [] }: AppStatus): string[] {
    const tied = constraintsOf(definition["constraints"])
        .filter(({ field, operator }) => field === "hostname" && ["CLUSTER", "IS", "LIKE"].includes(operator))
        .map(({ value = "" }) => value.replaceAll("\\.", "."))
        .filter((value) => /^[\w.-]+$/.test(value));
    const lost = objectsIn(definition["tasks"]).filter(({ state }) => state === "TASK_UNREACHABLE");
    return [...hosts, ...lost.map(({ host }) => asString(host)), ...tied];
}

export function describeInstances(status: AppStatus, findDown: FindDown = NONE_DOWN): WorkState {
    const { instances, deployments, definition, version, hosts = [] } = status;
    const reached = hosts.filter((host) => findDown(host) === undefined).length;
    const healthy = reached < hosts.length ? Math.min(status.healthy, reached) : status.healthy;
    const isDeploying = deployments.length > 0;
    const text = `${healthy} of ${formatCount(instances, "instance")} healthy${isDeploying ? ", in a deployment" : ""}`;
    const progress = { used: Math.min(healthy, instances), total: instances };
    // The old instances of an update may hide that the new ones fail.
    const failure = asObject(definition["lastTaskFailure"]);
    if (isDeploying && failure["version"] === version)
        return { state: "failing", text: `${text} whose tasks fail`, progress };
    if (healthy < instances) {
        const lostOn = [...new Set(listHosts(status).flatMap((host) => findDown(host) ?? []))];
        if (lostOn.length === 0) return { state: "failing", text, progress };
        return { state: "failing", text: `${text}; no agent answers on ${formatNames(lostOn)}`, progress, lostOn };
    }
    if (isDeploying) return { state: "busy", text, progress };
    const [first = ""] = hosts;
    const isTogether = hosts.length > 1 && first !== "" && hosts.every((host) => host === first);
    return { state: "ok", text: isTogether ? `${text}, but all on ${first}` : text, progress };
}

/** @param job with `activeRuns` */
export function explainLostRuns(job: JsonObject, lostRuns: LostRuns): WorkCause[] {
    const runs = objectsIn(job["activeRuns"]);
    return runs.flatMap(({ id, createdAt }) => {
        const host = lostRuns.get(asString(id));
        if (host === undefined) return [];
        return {
            text: `The run of ${formatMoment(asString(createdAt))} is on ${host === "" ? "an agent that" : `${host}, whose agent`} does not answer. Metronome waits for it without a limit.`,
            fix: adviseCancel(job, asString(id)),
        };
    });
}

export function adviseCancel(job: JsonObject, run: string): string {
    const which = objectsIn(job["activeRuns"]).length > 1 ? ` --task ${run}` : "";
    return `\`pulumi-mesos run ${asString(job["id"])} --cancel${which}\` ends the run`;
}

export const isOverdue = ({ status, tasks, createdAt }: JsonObject, nowMs: number): boolean =>
    status !== "ACTIVE" && objectsIn(tasks).length === 0 && nowMs - Date.parse(asString(createdAt)) > MAX_WAIT_MS;

function describeStuckRuns(job: JsonObject, lostRuns: LostRuns, nowMs: number): WorkState | undefined {
    const runs = objectsIn(job["activeRuns"]);
    const lostOn = runs.flatMap(({ id }) => lostRuns.get(asString(id)) ?? []);
    if (lostOn.length > 0) {
        const hosts = formatNames([...new Set(lostOn.filter(Boolean))]) || "an agent that does not answer";
        const text = `${formatCount(lostOn.length, "run")} lost on ${hosts}`;
        return { state: "failing", text, lostOn, causes: explainLostRuns(job, lostRuns) };
    }
    const since = asString(runs.find((run) => isOverdue(run, nowMs))?.["createdAt"]);
    return since === "" ? undefined : { state: "failing", text: `a run has waited since ${formatMoment(since)}` };
}

/** @param job with `activeRuns` and `historySummary` */
export function describeJob(job: JsonObject, lostRuns: LostRuns = new Map(), nowMs = Date.now()): WorkState {
    const stuck = describeStuckRuns(job, lostRuns, nowMs);
    if (stuck !== undefined) return stuck;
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

export async function readMarathonStates(
    marathon: MarathonClient,
    down: Promise<FindDown | undefined>,
): Promise<{ apps: States; pods: States }> {
    const [findDown, apps, pods, deployments] = await Promise.all([
        down,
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
        return describeInstances(status, findDown);
    };
    return {
        apps: byId(objectsIn(asObject(apps)["apps"]), (app) => describeInstances(parseAppStatus(app), findDown)),
        pods: byId(objectsIn(pods), describePod),
    };
}
