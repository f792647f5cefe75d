/** Tasks that the site's own frameworks want to start. */
import type { JsonObject } from "../../common/json";
import type { SchedulerPlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { listNeeds } from "../../site/workloads/workload";
import type { Waiting } from "./reasons/obstacles";
import { quotaRoleOf } from "./reasons/quota";

/** @param status the leader's `/status.json`; undefined when none leads */
export function listMissingTasks(
    site: SiteConfig,
    kind: SchedulerPlan["kind"],
    status: JsonObject | undefined,
): Waiting[] {
    const framework = listNeeds(site, "frameworks").find((one) => one.kind === kind);
    if (framework === undefined || status === undefined) return [];
    return framework.listMissingTasks(status).map(({ noun, count, demand }) => ({
        noun,
        count,
        demand,
        placedOn: [],
        quotaRole: framework.keepsParentQuota && quotaRoleOf(demand.role),
    }));
}
