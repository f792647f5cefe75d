/** What the store needs to launch builds: a principal, valid schedules, and room in its quota. */
import { checkSchedule } from "../../../definitions/metronome/schedule";
import type { CheckInput, Report } from "../../../site/checks/report";
import { formatPath } from "../../../site/fieldPath";
import type { SiteConfig } from "../../../site/schema";
import { listNeeds } from "../../../site/workloads/workload";
import { planJobs } from "../plan/definitions";
import { launchesBuilds, principalOf, roleOf } from "../plan/launcher";
import type { BuildsConfig } from "../schema";

const PRINCIPAL_PATH = "workloads.builds.principal";

function checkSchedules({ releases }: BuildsConfig, report: Report): void {
    for (const [name, { schedule }] of Object.entries(releases)) {
        if (schedule === undefined) continue;
        const path = formatPath(["workloads", "builds", "releases", name, "schedule"]);
        const { cron, timezone } = schedule;
        for (const finding of checkSchedule({ id: "schedule", cron, timezone }, Date.now(), false)) {
            const { code, message, allowed, fix } = finding;
            const field = finding.path === "/timezone" ? "timezone" : "cron";
            const add = finding.severity === "refused" ? "addError" : "addWarning";
            report[add](code, `${path}.${field}`, message, { value: schedule[field], allowed, fix });
        }
    }
}

/** Whoever has the principal's secret can run tasks as the user of builds. */
function checkOwnPrincipal(site: SiteConfig, principal: string, report: Report): void {
    const others = [
        { path: "marathon", config: site.marathon?.members && site.marathon },
        { path: "metronome", config: site.metronome?.members && site.metronome },
        ...listNeeds(site, "frameworks"),
    ];
    const other = others.find(({ config }) => config?.principal === principal);
    if (other !== undefined)
        report.addError("BUILDS_PRINCIPAL", PRINCIPAL_PATH, `${other.path} uses the same principal`, {
            value: principal,
            fix: "give the builds a principal of their own",
        });
}

function checkQuota(site: SiteConfig, builds: BuildsConfig, report: Report): void {
    const role = roleOf(site, builds);
    for (const resource of ["cpus", "memMiB", "diskMiB"] as const) {
        const limit = site.quotas[role]?.limits[resource] ?? Infinity;
        const limitPath = formatPath(["quotas", role, "limits", resource]);
        for (const { id, path, job } of planJobs(builds, site, builds.store.host))
            if (job[resource] > limit)
                report.addWarning(
                    "QUOTA_FIT",
                    `${path}.size`,
                    `${id} cannot start: ${limitPath} is less than its size`,
                    {
                        value: job[resource],
                        allowed: `up to ${limit}`,
                        fix: `raise ${limitPath}, or choose a smaller size`,
                    },
                );
    }
}

export function checkLauncher({ site }: CheckInput, report: Report): void {
    const { builds } = site.workloads;
    if (builds === undefined || !launchesBuilds(site)) return;
    checkOwnPrincipal(site, principalOf(builds), report);
    checkSchedules(builds, report);
    checkQuota(site, builds, report);
}
