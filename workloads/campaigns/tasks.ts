/** What the workers of campaigns ask of an agent. */
import type { Demand } from "../../definitions/marathon";
import { listUsableRoles } from "../../definitions/mesos/roles";
import { formatPath } from "../../site/fieldPath";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { DeclaredTask } from "../../site/workloads/needs";
import type { WorkQueueConfig } from "../workQueue/plan";
import { configFaults, roleOfProject } from "../workQueue/program/settings";
import { sizeOfJob } from "../workQueue/program/sizes";
import { demandOfWorker } from "../workQueue/tasks";
import { campaignProjectName, campaignWork, type DeclaredCampaign, listCampaigns } from "./plan";
import { listStages } from "./program/stages";

/** @param resources of a stage; by default the campaign's own */
export function demandOfCampaign(
    site: SiteConfig,
    queue: WorkQueueConfig,
    { kind, name, config }: DeclaredCampaign,
    resources = config.resources,
): Demand {
    const roleOf = roleOfProject({ role: schedulerRole(site, queue), roles: queue.roles });
    const role = roleOf(campaignProjectName(kind, name));
    return {
        ...demandOfWorker(queue, sizeOfJob(resources, queue.sizes), role),
        acceptedRoles: listUsableRoles([role]),
    };
}

/** One for each stage, at the field that declares its resources. */
export function listCampaignTasks(site: SiteConfig): DeclaredTask[] {
    const { workQueue: queue } = site.workloads;
    if (queue === undefined || configFaults({ roles: queue.roles }).some(({ path }) => path[0] === "roles")) return [];
    return listCampaigns(site).flatMap((campaign) => {
        const { kind, name, config } = campaign;
        return listStages(campaignWork(kind, config)).map(({ path, resources }) => ({
            path: `${formatPath(["workloads", kind, name])}.${resources === config.resources ? "" : path}resources`,
            pools: queue.pools,
            demand: demandOfCampaign(site, queue, campaign, resources),
        }));
    });
}
