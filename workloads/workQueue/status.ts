/** Reads the framework's `/status.json`. */
import { expandNames } from "../../site/plan/hosts";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { MissingTasks } from "../../site/workloads/needs";
import type { WorkQueueStatus } from "./program/report";
import { roleOfProject } from "./program/settings";
import { findSize, withCpus } from "./program/sizes";
import { demandOfWorker } from "./tasks";

/** Workers that the backlog needs, within the framework's ceiling. */
export function listMissingWorkers(
    { missing = [] }: Pick<WorkQueueStatus, "missing">,
    site: SiteConfig,
): MissingTasks[] {
    const config = site.workloads.workQueue;
    if (config === undefined) return [];
    const roleOf = roleOfProject({ role: schedulerRole(site, config), roles: config.roles });
    const ranges = config.pools?.flatMap((pool) => site.pools[pool]?.hosts ?? []);
    const hosts = ranges && expandNames(ranges, "").map(({ name }) => name);
    return missing.flatMap(({ project, size: sizeName, count }) => {
        const size = findSize(sizeName, config.sizes.map(withCpus));
        if (size === undefined || count === 0) return [];
        const demand = { ...demandOfWorker(config, size, roleOf(project)), instances: count };
        return [
            {
                name: `Work Queue project ${project}`,
                noun: "worker",
                count,
                demand,
                hosts,
            },
        ];
    });
}
