/** Validations and productions against Work Queue, and against each other. */
import { checkName } from "../../site/checks/names";
import type { CheckInput, Report } from "../../site/checks/report";
import { formatPath } from "../../site/fieldPath";
import type { SiteConfig } from "../../site/schema";
import { configFaults, projectPattern, sizeFor } from "../workQueue/program/settings";
import { campaignProjectName, campaignWork, type DeclaredCampaign, listCampaigns } from "./plan";
import { type Resources, seedsOf, type Work } from "./program/settings";
import { workFaults } from "./program/faults";

/** Resources of each kind of task, with the path that declares them. */
function listTaskResources(path: string, work: Work): { readonly path: string; readonly resources: Resources }[] {
    const tasks = [{ path: `${path}.resources`, resources: work.resources }];
    if (work.kind === "validation")
        work.stages.forEach(({ resources }, index) => {
            if (resources !== undefined) tasks.push({ path: `${path}.stages[${index}].resources`, resources });
        });
    return tasks;
}

function checkCampaign({ kind, name, config }: DeclaredCampaign, site: SiteConfig, report: Report): void {
    const path = formatPath(["workloads", kind, name]);
    checkName("CAMPAIGN_NAME", path, name, report);
    const { workQueue } = site.workloads;
    if (workQueue === undefined) {
        report.addError("WORKQUEUE_MISSING", path, "needs Work Queue, which this site does not have", {
            fix: "declare `workloads.workQueue`",
        });
        return;
    }
    const work = campaignWork(kind, config);
    for (const { path: field, message, value, allowed } of workFaults(work))
        report.addError("CAMPAIGN_WORK", `${path}.${field}`, message, { value, allowed });
    const project = campaignProjectName(kind, name);
    const isPatternValid = configFaults({ projects: workQueue.projects }).every(
        (fault) => fault.path[0] !== "projects",
    );
    if (isPatternValid && !projectPattern(workQueue).test(project))
        report.addError("CAMPAIGN_PROJECT", path, `no workers are started for its project ${project}`, {
            value: workQueue.projects,
            fix: "let workloads.workQueue.projects match this name",
        });
    const sizes = workQueue.sizes.map((size) => ({ ...size, cpus: size.cpus ?? size.cores }));
    for (const task of listTaskResources(path, work))
        if (sizeFor(task.resources, sizes) === undefined)
            report.addError("CAMPAIGN_SIZE", task.path, "no size of workers is large enough for such a task", {
                value: task.resources,
                allowed: `what fits into ${sizes.map((size) => size.name).join(" or ")}`,
                fix: "add a size to workloads.workQueue.sizes",
            });
}

/** Two productions with a common seed would generate the same events. */
function checkSeeds({ workloads: { productions } }: SiteConfig, report: Report): void {
    const ranges = Object.entries(productions)
        .map(([name, production]) => ({ name, seeds: seedsOf(production) }))
        .sort((a, b) => a.seeds[0] - b.seeds[0]);
    ranges.forEach(({ name, seeds: [first, last] }, index) => {
        const next = ranges[index + 1];
        if (next === undefined || next.seeds[0] > last) return;
        const [nextFirst, nextLast] = next.seeds;
        report.addError(
            "SEEDS_OVERLAP",
            formatPath(["workloads", "productions", next.name, "seed"]),
            `${name} also uses the seeds ${nextFirst} to ${Math.min(last, nextLast)} (of ${first} to ${last}), so both would generate the same events`,
            { value: nextFirst, fix: `start at ${last + 1} or later` },
        );
    });
}

/** Checks `workloads.validations` and `workloads.productions`. */
export function checkCampaigns({ site }: CheckInput, report: Report): void {
    for (const campaign of listCampaigns(site)) checkCampaign(campaign, site, report);
    checkSeeds(site, report);
}
