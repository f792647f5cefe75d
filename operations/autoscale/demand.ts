/** Work that waits for agents, from the answers of Marathon and Metronome. */
import { type App, demandOfApp, demandOfJob, demandOfPod } from "../../clients/marathon/definitions";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import type { MissingTasks } from "../../site/workloads/needs";
import { quotaRoleOf } from "../diagnose/reasons/quota";
import { resourceKinds } from "../observe/amounts";
import type { RoleState } from "../observe/mesosState";

/** Equal tasks that have no agent yet. */
export interface Waiting extends Omit<MissingTasks, "noun"> {
    /** Their framework keeps them to the quota of their role's parent. @default false */
    readonly keepsParentQuota?: boolean;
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

/**
 * Leaves out tasks beyond the quota of their role: Mesos would not offer them a new agent. The tasks of `a/b` use up the quota of `a`, but
 * Mesos does not hold them to it.
 */
export function limitToRoleQuotas(waiting: readonly Waiting[], roles: readonly RoleState[]): Waiting[] {
    const quotas = new Map(roles.map(({ name, limits, consumed }) => [name, { limits, used: { ...consumed } }]));
    const limited = waiting.map((work) => {
        const { demand } = work;
        const quota = quotas.get(quotaRoleOf(demand.role));
        if (quota === undefined) return work;
        const { limits, used } = quota;
        const room = resourceKinds
            .filter(({ key }) => demand[key] > 0)
            .map(({ key, field }) =>
                Math.floor(((limits[field] ?? Infinity) - (used[field] ?? 0)) / demand[key] + 1e-9),
            );
        const isLimited = work.keepsParentQuota === true || quotas.get(demand.role) === quota;
        const count = isLimited ? Math.max(0, Math.min(work.count, ...room)) : work.count;
        for (const { key, field } of resourceKinds) used[field] = (used[field] ?? 0) + count * demand[key];
        return { ...work, count };
    });
    return limited.filter(({ count }) => count > 0);
}
