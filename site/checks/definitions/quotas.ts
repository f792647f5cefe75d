/** What apps, pods and jobs ask for against the quota of their role. */
import { type Demand, demandOfApp, demandOfJob, demandOfPod, type Resources } from "../../../definitions/marathon";
import { schedulerRole } from "../../plan/schedulers";
import type { SiteConfig } from "../../schema";
import type { DeclaredWork, DefinitionReport } from "./work";

interface Use {
    readonly source: string;
    readonly demand: Demand;
}

const resources = [
    ["cpus", "cpus"],
    ["memMiB", "mem"],
    ["diskMiB", "disk"],
    ["gpus", "gpus"],
] as const;

/** Metronome starts all jobs under its own role, which the stack file may not state for an existing one. */
function listUses({ site, items, jobs }: DeclaredWork): Use[] {
    const { metronome } = site;
    const jobRole = metronome?.members === undefined ? "*" : schedulerRole(site, metronome);
    return [
        ...items.map(({ kind, definition, source }) => ({
            source,
            demand: kind === "app" ? demandOfApp(definition) : demandOfPod(definition),
        })),
        ...jobs.map(({ definition, source }) => ({ source, demand: demandOfJob(definition, jobRole) })),
    ];
}

const sumOf = (uses: readonly Use[], resource: keyof Resources): number =>
    uses.reduce((sum, { demand }) => sum + demand.instances * demand[resource], 0);

function checkRole(
    role: string,
    { limits }: SiteConfig["quotas"][string],
    uses: readonly Use[],
    report: DefinitionReport,
): void {
    for (const [resource, name] of resources) {
        const limit = limits[resource];
        if (limit === undefined) continue;
        const path = `quotas.${role}.limits.${resource}`;
        const tooLarge = uses.filter(({ demand }) => demand.instances > 0 && demand[resource] > limit);
        for (const { source, demand } of tooLarge)
            report.warn(
                "QUOTA_FIT",
                source,
                `no instance can start: ${path} is less than the ${name} of one instance`,
                {
                    value: demand[resource],
                    allowed: `up to ${limit}`,
                    fix: `raise ${path}, or lower ${name}`,
                },
            );
        const total = sumOf(uses, resource);
        if (tooLarge.length === 0 && total > limit)
            report.warn(
                "QUOTA_ROOM",
                path,
                `all declared instances of this role together need ${total}: some will wait`,
                {
                    value: limit,
                },
            );
    }
}

/** A quota does not limit the roles below its own (`getQuota` in Mesos' hierarchical.cpp). */
export function checkQuotaFit(work: DeclaredWork, report: DefinitionReport): void {
    const uses = listUses(work);
    for (const [role, quota] of Object.entries(work.site.quotas))
        checkRole(
            role,
            quota,
            uses.filter(({ demand }) => demand.role === role),
            report,
        );
}
