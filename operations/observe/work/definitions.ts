/** The state of the site's own apps, pods and jobs, from one request for each kind. */
import { type AppStatus, parseAppStatus, parsePodStatus } from "../../../clients/marathon/status";
import { asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import { compareNames, formatCount } from "../../../common/wording";
import type { WorkState } from "../../../site/workloads/work";
import { listNeeds } from "../../../site/workloads/workload";
import { listDeclaredIds } from "../../../stack/declaredWork";
import { formatMoment } from "../amounts";
import type { SiteServers } from "../servers";
import type { WorkItem } from "./item";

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

type States = ReadonlyMap<string, WorkState>;

const byId = (objects: readonly JsonObject[], describe: (object: JsonObject) => WorkState): States =>
    new Map(objects.map((object) => [asString(object["id"]), describe(object)]));

async function readMarathon(servers: SiteServers): Promise<{ apps: States; pods: States } | undefined> {
    const { marathon } = servers;
    if (marathon === undefined) return undefined;
    return servers.tryRead("Marathon", async () => {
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
    });
}

async function readMetronome(servers: SiteServers): Promise<States | undefined> {
    const { metronome } = servers;
    const jobs = metronome && (await servers.tryRead("Metronome", () => metronome.listJobsWithResults()));
    return jobs && byId(jobs, describeJob);
}

/**
 * Work that somebody has started by hand is not among them. If the definitions have errors, all work on the site's own servers is.
 *
 * @param recordedIds of the work that a program declares beside the site
 */
export async function readDefinitionStates(
    servers: SiteServers,
    recordedIds: readonly string[] = [],
): Promise<WorkItem[]> {
    const { site, work } = servers.access;
    const declared = work && listDeclaredIds(work);
    const [marathon, jobs] = await Promise.all([readMarathon(servers), readMetronome(servers)]);
    const recorded = new Set(recordedIds);
    const verdictJobs = listNeeds(site, "verdictJobs");
    const listKind = (kind: "app" | "pod" | "job", states: States | undefined): WorkItem[] => {
        const server = kind === "job" ? "Metronome" : "Marathon";
        const isShared = (kind === "job" ? site.metronome : site.marathon)?.existing !== undefined;
        const own = [...(states?.keys() ?? [])].filter(
            (id) => recorded.has(id) || (declared === undefined && !isShared),
        );
        const otherwise: WorkState =
            states === undefined
                ? { state: "unknown", text: servers.failures.get(server) ?? `the site has no ${server}` }
                : { state: "failing", text: `declared, but ${server} does not have it` };
        return [...new Set([...(declared?.[`${kind}s`] ?? []), ...own])]
            .filter((name) => !verdictJobs.includes(name))
            .sort(compareNames)
            .map((name) => ({ kind, name, ...(states?.get(name) ?? otherwise) }));
    };
    return [...listKind("app", marathon?.apps), ...listKind("pod", marathon?.pods), ...listKind("job", jobs)];
}
