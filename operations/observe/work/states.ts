/** The states of apps, pods and jobs, from the answers of their servers. */
import type { LiveApp, LivePod } from "../../../clients/marathon/answers";
import { findUnserved } from "../../../clients/marathon/serving";
import { constraintsOf } from "../../../definitions/marathon/constraints";
import { type AppStatus, summarizeApp, summarizePod } from "../../../clients/marathon/status";
import type { JobRun, LiveJob } from "../../../clients/metronome/answers";
import { compareNames, formatCount, formatNames } from "../../../common/wording";
import type { WorkCause, WorkState } from "../../../site/workloads/work";
import { formatMoment } from "../amounts";
import type { FindDown, LostRuns, Snapshot } from "../snapshot";
import type { WorkItem } from "./item";

/** A run that has no task by then is stuck, or does not fit. */
const MAX_WAIT_MS = 600_000;

/** The hosts that its instances have, wait for or are tied to. */
function listHosts({ definition, app, hosts = [] }: AppStatus): string[] {
    const tied = constraintsOf(definition["constraints"])
        .filter(({ field, operator }) => field === "hostname" && ["CLUSTER", "IS", "LIKE"].includes(operator))
        .map(({ value = "" }) => value.replaceAll("\\.", "."))
        .filter((value) => /^[\w.-]+$/.test(value));
    const lost = (app?.tasks ?? []).filter(({ state }) => state === "TASK_UNREACHABLE");
    return [...hosts, ...lost.flatMap(({ host }) => host ?? []), ...tied];
}

export function describeInstances(status: AppStatus, findDown: FindDown = () => undefined): WorkState {
    const { instances, deployments, app, version, hosts = [] } = status;
    const reached = hosts.filter((host) => findDown(host) === undefined).length;
    const healthy = reached < hosts.length ? Math.min(status.healthy, reached) : status.healthy;
    const isDeploying = deployments.length > 0;
    const text = `${healthy} of ${formatCount(instances, "instance")} healthy${isDeploying ? ", in a deployment" : ""}`;
    const progress = { used: Math.min(healthy, instances), total: instances };
    // The old instances of an update may hide that the new ones fail.
    if (isDeploying && app?.lastTaskFailure?.version === version)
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

export function explainLostRuns(job: LiveJob, lostRuns: LostRuns): WorkCause[] {
    return job.activeRuns.flatMap(({ id, createdAt }) => {
        const host = lostRuns.get(id);
        if (host === undefined) return [];
        return {
            text: `The run of ${formatMoment(createdAt)} is on ${host === "" ? "an agent that" : `${host}, whose agent`} does not answer. Metronome waits for the run indefinitely.`,
            fix: adviseCancel(job, id),
        };
    });
}

export function adviseCancel(job: LiveJob, run: string): string {
    const which = job.activeRuns.length > 1 ? ` --task ${run}` : "";
    return `\`pulumi-mesos run ${job.id} --cancel${which}\` ends the run`;
}

export const isOverdue = ({ status, tasks, createdAt }: JobRun, nowMs: number): boolean =>
    status !== "ACTIVE" && tasks.length === 0 && nowMs - Date.parse(createdAt) > MAX_WAIT_MS;

function describeStuckRuns(job: LiveJob, lostRuns: LostRuns, nowMs: number): WorkState | undefined {
    const runs = job.activeRuns;
    const lostOn = runs.flatMap(({ id }) => lostRuns.get(id) ?? []);
    if (lostOn.length > 0) {
        const hosts = formatNames([...new Set(lostOn.filter(Boolean))]) || "an agent that does not answer";
        const text = `${formatCount(lostOn.length, "run")} lost on ${hosts}`;
        return { state: "failing", text, lostOn, causes: explainLostRuns(job, lostRuns) };
    }
    const since = runs.find((run) => isOverdue(run, nowMs))?.createdAt;
    return since === undefined
        ? undefined
        : { state: "failing", text: `a run has waited since ${formatMoment(since)}` };
}

export function describeJob(job: LiveJob, lostRuns: LostRuns = new Map(), nowMs = Date.now()): WorkState {
    const stuck = describeStuckRuns(job, lostRuns, nowMs);
    if (stuck !== undefined) return stuck;
    const { lastSuccessAt: success, failedAt: failure } = job;
    const runs = job.activeRuns.length;
    const active = runs === 0 ? "" : `; ${formatCount(runs, "active run")}`;
    if (failure !== undefined)
        return { state: "failing", text: `the last run failed at ${formatMoment(failure)}${active}` };
    const text = success === undefined ? "no result yet" : `the last run succeeded at ${formatMoment(success)}`;
    return { state: runs === 0 ? "ok" : "busy", text: `${text}${active}` };
}

const listStates = <T extends { readonly id: string }>(
    kind: string,
    all: readonly T[],
    describe: (one: T) => WorkState,
): WorkItem[] =>
    all.map((one) => ({ kind, name: one.id, ...describe(one) })).sort((a, b) => compareNames(a.name, b.name));

/** All apps and pods. Marathon's view of them is corrected by those of the masters and the load balancers. */
export async function readMarathonWork(snapshot: Snapshot): Promise<WorkItem[]> {
    const [findDown, apps, pods, deployments, unserved] = await Promise.all([
        snapshot.readDown(),
        snapshot.readApps(),
        snapshot.readPods(),
        snapshot.readDeployments(),
        snapshot.readBalancers().then(findUnserved),
    ]);
    const describeApp = (app: LiveApp): WorkState => {
        const found = describeInstances(summarizeApp(app), findDown);
        const [first] = unserved.get(app.id) ?? [];
        if (found.state === "failing" || first === undefined) return found;
        return { ...found, state: "failing", text: `${found.text}, but ${first.text}` };
    };
    const describePod = (pod: LivePod): WorkState => {
        const own = deployments.filter(({ affectedPods }) => affectedPods.includes(pod.id)).map(({ id }) => id);
        const status = summarizePod(pod, own, () => true);
        return describeInstances(status, findDown);
    };
    return [...listStates("app", apps, describeApp), ...listStates("pod", pods, describePod)];
}

export async function readMetronomeWork(snapshot: Snapshot): Promise<WorkItem[]> {
    const jobs = await snapshot.readJobs();
    const lostRuns = await snapshot.findLostRuns(jobs);
    return listStates("job", jobs, (job) => describeJob(job, lostRuns));
}
