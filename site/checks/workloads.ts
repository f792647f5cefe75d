/** `workloads`: the Work Queue framework, validations and productions. */
import { type Resources, seedsOf, type Work, workFaults } from "../../programs/campaign/settings";
import { configFaults, projectPattern, sizeFor } from "../../programs/workqueue/settings";
import { formatPath } from "../fieldPath";
import { schedulerRole } from "../plan/schedulers";
import { campaignProjectName, campaignWork, cctoolsPackage, workQueueSettings } from "../plan/workloads";
import type { SiteConfig } from "../schema";
import { checkEitherOr, checkName } from "./names";
import { checkPrincipal } from "./principals";
import type { CheckInput, Report } from "./report";

type WorkQueueConfig = NonNullable<SiteConfig["workloads"]["workQueue"]>;

function checkWorkQueueConfig(site: SiteConfig, config: WorkQueueConfig, report: Report): void {
    if (site.frameworks[config.principal] === undefined) return;
    const place = { catalogs: ["catalog:9097"], servers: ["zk:2181"], address: "host" };
    for (const { path, message } of configFaults(workQueueSettings(site, config, place)))
        report.addError("WORKQUEUE_CONFIG", formatPath(["workloads", "workQueue", ...path.map(String)]), message);
}

/** Mesos applies weights only to free resources, and workers with tasks do not free theirs. */
function checkWeights(site: SiteConfig, config: WorkQueueConfig, report: Report): void {
    if (config.lifeSec !== undefined) return;
    const roles = [schedulerRole(site, config), ...Object.keys(config.roles)];
    const weighted = roles.find((role) => site.weights[role] !== undefined);
    if (weighted !== undefined)
        report.addWarning(
            "WEIGHT_WAITS",
            formatPath(["weights", weighted]),
            "weights apply only to free resources, and workers keep theirs while there are tasks",
            {
                value: site.weights[weighted],
                fix: "set workloads.workQueue.lifeSec to several times the duration of a task",
            },
        );
}

function checkWorkerProgram({ pools }: SiteConfig, { container, worker }: WorkQueueConfig, report: Report): void {
    if (container !== undefined || worker !== "work_queue_worker") return;
    const names = Object.keys(pools).filter((name) => pools[name]?.packages.includes(cctoolsPackage) === false);
    if (names.length > 0)
        report.addWarning(
            "WORKER_MISSING",
            "workloads.workQueue.worker",
            `this site does not install work_queue_worker on the agents of ${names.join(", ")}`,
            { fix: `add packages: [${cctoolsPackage}] to the pools, or use a \`container\` whose image has it` },
        );
}

function checkWorkQueue(site: SiteConfig, report: Report): void {
    const { workQueue } = site.workloads;
    if (workQueue === undefined) return;
    const catalogPath = "workloads.workQueue.catalog";
    checkEitherOr("CATALOG_WHICH", catalogPath, workQueue.catalog, ["hosts", "existing"], report);
    checkPrincipal("workloads.workQueue", workQueue, site, report);
    checkWorkQueueConfig(site, workQueue, report);
    checkWeights(site, workQueue, report);
    checkWorkerProgram(site, workQueue, report);
}

/** Resources of each kind of task, with the path that declares them. */
function listTaskResources(path: string, work: Work): { readonly path: string; readonly resources: Resources }[] {
    const tasks = [{ path: `${path}.resources`, resources: work.resources }];
    if (work.kind === "validation")
        work.stages.forEach(({ resources }, index) => {
            if (resources !== undefined) tasks.push({ path: `${path}.stages[${index}].resources`, resources });
        });
    return tasks;
}

function checkCampaign(kind: "validations" | "productions", name: string, site: SiteConfig, report: Report): void {
    const config = site.workloads[kind][name];
    if (config === undefined) return;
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

/** Checks `workloads`, except `analysis`, `dds` and `builds`. */
export function checkWorkloads({ site }: CheckInput, report: Report): void {
    checkWorkQueue(site, report);
    for (const kind of ["validations", "productions"] as const)
        for (const name of Object.keys(site.workloads[kind])) checkCampaign(kind, name, site, report);
    checkSeeds(site, report);
}
