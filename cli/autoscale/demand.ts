/** Work that waits for agents, from the answers of Work Queue, Dask, Marathon and Metronome. */
import { type App, type Demand, demandOfApp, demandOfJob, demandOfPod } from "../../clients/marathon/definitions";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import type { AnalysisStatus } from "../../programs/analysis/report";
import { OVERHEAD_MIB } from "../../programs/workqueue/placing";
import type { WorkQueueStatus } from "../../programs/workqueue/report";
import { roleOfProject } from "../../programs/workqueue/settings";
import { expandNames } from "../../site/plan/hosts";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import { resourceKinds } from "../why/amounts";
import type { RoleState } from "../why/mesosState";

/** Equal tasks that have no agent yet. */
export interface Waiting {
    /** E.g. "app /shop/web". */
    readonly name: string;
    readonly count: number;
    /** Of one task. */
    readonly demand: Demand;
    /** Its framework leaves agents with GPUs to tasks that need them. @default false */
    readonly avoidsGpus?: boolean;
    /** The hosts that its framework uses. @default all */
    readonly hosts?: readonly string[];
}

/** Workers that the backlog needs, within the framework's ceiling. */
export function findWaitingWorkers({ missing = [] }: Pick<WorkQueueStatus, "missing">, site: SiteConfig): Waiting[] {
    const config = site.workloads.workQueue;
    if (config === undefined) return [];
    const roleOf = roleOfProject({ role: schedulerRole(site, config), roles: config.roles });
    const containerizer = config.container?.containerizer ?? "mesos";
    const images = config.container?.containerizer === "mesos" ? "docker" : undefined;
    return missing.flatMap(({ project, size: sizeName, count }) => {
        const size = config.sizes.find(({ name }) => name === sizeName);
        if (size === undefined) return [];
        const demand: Demand = {
            instances: count,
            cpus: size.cpus ?? size.cores,
            memMiB: size.memMiB + OVERHEAD_MIB,
            diskMiB: size.diskMiB,
            gpus: size.gpus,
            role: roleOf(project),
            constraints: [],
            hostPorts: [],
            container: { containerizer, images },
        };
        return [{ name: `Work Queue project ${project}`, count, demand, avoidsGpus: size.gpus === 0 }];
    });
}

export function findWaitingDaskWorkers(
    { clusters = [] }: Pick<AnalysisStatus, "clusters">,
    site: SiteConfig,
): Waiting[] {
    const ranges = site.workloads.analysis?.pools?.flatMap((pool) => site.pools[pool]?.hosts ?? []);
    const hosts = ranges && expandNames(ranges, "").map(({ name }) => name);
    return clusters
        .filter(({ missing }) => missing > 0)
        .map(({ user, role, size, missing: count }) => {
            const demand: Demand = { ...size, instances: count, gpus: 0, role, constraints: [], hostPorts: [] };
            return { name: `Dask cluster of ${user}`, count, demand, avoidsGpus: true, hosts };
        });
}

/**
 * Leaves out apps and pods that are delayed after failures: more agents would not help them.
 * @param answer of `GET /v2/queue`
 */
export function findWaitingInstances(answer: unknown): Waiting[] {
    return objectsIn(asObject(answer)["queue"])
        .filter(({ delay }) => asNumber(asObject(delay)["timeLeftSeconds"]) <= 0)
        .map(({ app, pod, count }) => {
            const definition = asObject(app ?? pod) as App;
            return {
                name: `${app === undefined ? "pod" : "app"} ${asString(definition["id"])}`,
                count: asNumber(count),
                demand: app === undefined ? demandOfPod(definition) : demandOfApp(definition),
            };
        });
}

/**
 * Runs that have no task yet.
 * @param jobs with their active runs
 */
export function findWaitingRuns(jobs: readonly JsonObject[], role: string): Waiting[] {
    return jobs.map((job) => ({
        name: `job ${asString(job["id"])}`,
        count: objectsIn(job["activeRuns"]).filter(({ tasks }) => objectsIn(tasks).length === 0).length,
        demand: demandOfJob(job, role),
    }));
}

/** Leaves out tasks beyond the quota of their role: Mesos would not offer them a new agent. */
export function limitToRoleQuotas(waiting: readonly Waiting[], roles: readonly RoleState[]): Waiting[] {
    const quotas = new Map(roles.map(({ name, limits, consumed }) => [name, { limits, used: { ...consumed } }]));
    const limited = waiting.map((work) => {
        const { demand } = work;
        const quota = quotas.get(demand.role.split("/")[0] ?? "");
        if (quota === undefined) return work;
        const { limits, used } = quota;
        const room = resourceKinds
            .filter(({ key }) => demand[key] > 0)
            .map(({ key, field }) =>
                Math.floor(((limits[field] ?? Infinity) - (used[field] ?? 0)) / demand[key] + 1e-9),
            );
        const count = Math.max(0, Math.min(work.count, ...room));
        for (const { key, field } of resourceKinds) used[field] = (used[field] ?? 0) + count * demand[key];
        return { ...work, count };
    });
    return limited.filter(({ count }) => count > 0);
}
