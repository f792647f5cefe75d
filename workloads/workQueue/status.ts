/** Reads the framework's `/status.json`. */
import type { Demand } from "../../clients/marathon/definitions";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { MissingTasks } from "../../site/workloads/needs";
import { OVERHEAD_MIB } from "./program/placing";
import type { WorkQueueStatus } from "./program/report";
import { roleOfProject } from "./program/settings";

/** Workers that the backlog needs, within the framework's ceiling. */
export function listMissingWorkers(
    { missing = [] }: Pick<WorkQueueStatus, "missing">,
    site: SiteConfig,
): MissingTasks[] {
    const config = site.workloads.workQueue;
    if (config === undefined) return [];
    const roleOf = roleOfProject({ role: schedulerRole(site, config), roles: config.roles });
    const containerizer = config.container?.containerizer ?? "mesos";
    const images = config.container?.containerizer === "mesos" ? "docker" : undefined;
    return missing.flatMap(({ project, size: sizeName, count }) => {
        const size = config.sizes.find(({ name }) => name === sizeName);
        if (size === undefined || count === 0) return [];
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
        return [{ name: `Work Queue project ${project}`, noun: "worker", count, demand, avoidsGpus: size.gpus === 0 }];
    });
}
