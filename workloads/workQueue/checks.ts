/** `workloads.workQueue`: the framework's settings, and whether the pools can run its workers. */
import { checkEitherOr } from "../../site/checks/names";
import { checkPrincipal } from "../../site/checks/principals";
import type { CheckInput, Report } from "../../site/checks/report";
import { formatPath } from "../../site/fieldPath";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import { cctoolsPackage } from "./cctools";
import { type WorkQueueConfig, workQueueSettings } from "./plan";
import { configFaults } from "./program/settings";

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
            {
                fix: `add packages: [${cctoolsPackage}] to the pools, name an installation in \`cctools\`, or use a \`container\` whose image has it`,
            },
        );
}

/** Checks `workloads.workQueue`. */
export function checkWorkQueue({ site }: CheckInput, report: Report): void {
    const { workQueue } = site.workloads;
    if (workQueue === undefined) return;
    const catalogPath = "workloads.workQueue.catalog";
    checkEitherOr("CATALOG_WHICH", catalogPath, workQueue.catalog, ["hosts", "existing"], report);
    checkPrincipal("workloads.workQueue", workQueue, site, report);
    checkWorkQueueConfig(site, workQueue, report);
    checkWeights(site, workQueue, report);
    checkWorkerProgram(site, workQueue, report);
}
