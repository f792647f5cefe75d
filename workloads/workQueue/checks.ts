/** `workloads.workQueue`: the framework's settings, and whether the pools can run its workers. */
import { suggestName } from "../../common/nearest";
import { checkEitherOr, reportUnknownName } from "../../site/checks/names";
import { checkPrincipal } from "../../site/checks/principals";
import type { CheckInput, Report } from "../../site/checks/report";
import { formatPath } from "../../site/fieldPath";
import { canSetDockerUser } from "../../site/plan/agentContainers";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import { cctoolsPackage } from "./cctools";
import { type WorkQueueConfig, workQueueSettings } from "./plan";
import { configFaults, rolesOf, takesTurns, usesDocker } from "./program/settings";

function checkWorkQueueConfig(site: SiteConfig, config: WorkQueueConfig, report: Report): void {
    if (site.frameworks[config.principal] === undefined) return;
    const place = { catalogs: ["catalog:9097"], servers: ["zk:2181"], address: "host" };
    for (const { path, message } of configFaults(workQueueSettings(site, config, place)))
        report.addError("WORKQUEUE_CONFIG", formatPath(["workloads", "workQueue", ...path.map(String)]), message);
}

/** Mesos applies weights only to free resources, and workers with tasks do not free theirs. */
function checkWeights(site: SiteConfig, config: WorkQueueConfig, report: Report): void {
    if (takesTurns(config)) return;
    const roles = [schedulerRole(site, config), ...Object.keys(config.roles)];
    const weighted = roles.find((role) => site.weights[role] !== undefined);
    if (weighted !== undefined)
        report.addWarning(
            "WEIGHT_WAITS",
            formatPath(["weights", weighted]),
            "weights apply only to free resources, and workers keep their resources as long as there are tasks",
            {
                value: site.weights[weighted],
                fix: "set workloads.workQueue.lifeSec or `filling`, so that projects take turns",
            },
        );
}

function checkSharing(site: SiteConfig, config: WorkQueueConfig, report: Report): void {
    const section = "workloads.workQueue";
    const pools = Object.keys(site.pools);
    config.pools?.forEach((pool, index) => {
        if (!pools.includes(pool))
            reportUnknownName("WORKQUEUE_POOL", `${section}.pools[${index}]`, "pool", pool, pools, report);
    });
    const own = rolesOf({ role: schedulerRole(site, config), roles: config.roles });
    config.filling?.roles.forEach((value, index, listed) => {
        const path = `${section}.filling.roles[${index}]`;
        if (!own.includes(value))
            report.addError("FILLING_ROLE", path, "no workers run in this role", {
                value,
                allowed: own.join(", "),
                fix: suggestName(value, own) ?? `give it projects in ${section}.roles`,
            });
        else if (listed.indexOf(value) < index)
            report.addError("FILLING_ROLE", path, "the role is listed twice", { value, fix: "remove one of them" });
        else if (Object.values(site.quotas[value]?.guarantees ?? {}).some((amount) => amount > 0))
            report.addError(
                "FILLING_ROLE",
                path,
                "the role has a guarantee, so Mesos would set the resources of evicted workers aside for this role",
                {
                    value,
                    fix: `remove ${formatPath(["quotas", value, "guarantees"])}, and give the role a weight instead`,
                },
            );
    });
}

function checkWorkerProgram({ pools }: SiteConfig, config: WorkQueueConfig, report: Report): void {
    const { container, worker } = config;
    if (container !== undefined || worker !== "work_queue_worker") return;
    const names = (config.pools ?? Object.keys(pools)).filter(
        (name) => pools[name]?.packages.includes(cctoolsPackage) === false,
    );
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

function checkDockerUser(site: SiteConfig, config: WorkQueueConfig, report: Report): void {
    if (!usesDocker(config) || canSetDockerUser(site)) return;
    report.addWarning(
        "DOCKER_USER",
        config.container === undefined ? "workloads.workQueue.projectWorkers" : "workloads.workQueue.container",
        "these workers run as their image's user, usually root, because this stack does not set up Docker for all of its agents",
        { fix: "give the image a USER who can read `passwordFileOnAgents`, or set `containerizer: mesos`" },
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
    checkSharing(site, workQueue, report);
    checkWeights(site, workQueue, report);
    checkWorkerProgram(site, workQueue, report);
    checkDockerUser(site, workQueue, report);
}
