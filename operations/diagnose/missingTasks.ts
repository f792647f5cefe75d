/** Tasks that the site's own frameworks want to start. */
import { quotaRoleOf } from "../../definitions/mesos/roles";
import type { JsonObject } from "../../common/json";
import type { NamedAgent, SchedulerPlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { listNeeds } from "../../site/workloads/workload";
import type { Waiting } from "./reasons/obstacles";

/** @param status the leader's `/status.json`; undefined when none leads */
export function listMissingTasks(
    site: SiteConfig,
    kind: SchedulerPlan["kind"],
    status: JsonObject | undefined,
    agents: ReadonlyMap<string, NamedAgent> = new Map(),
): Waiting[] {
    const framework = listNeeds(site, "frameworks").find((one) => one.kind === kind);
    if (framework === undefined || status === undefined) return [];
    return framework.listMissingTasks(status).map(({ noun, count, demand, hosts }) => ({
        hosts: hosts?.map((host) => agents.get(host)?.hostname ?? host),
        noun,
        count,
        demand,
        placedOn: [],
        quotaRole: framework.keepsParentQuota && quotaRoleOf(demand.role),
    }));
}
