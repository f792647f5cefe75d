/** Checks the tasks of the workloads' frameworks against the pools, as apps and jobs are checked. */
import { type Capacity, checkFit, Findings } from "../../definitions/marathon";
import type { Issue } from "../../common/issue";
import type { SiteConfig } from "../schema";
import { listNeeds } from "./workload";

/** @returns warnings only: the framework runs its other tasks all the same */
export function checkWorkloadTasks(site: SiteConfig, agents: readonly Capacity[]): Issue[] {
    const warnings = new Map<string, Issue>();
    for (const { path, demand, pools } of listNeeds(site, "tasks")) {
        const findings = new Findings();
        checkFit(
            "TASK",
            demand,
            agents.filter(({ pool }) => pools?.includes(pool) ?? true),
            findings,
        );
        for (const { code, message, allowed, fix } of findings.all) {
            // The first task of a workload that has the problem is nearest to its cause.
            const key = `${path.split(".", 2).join(".")} ${message}`;
            if (!warnings.has(key)) warnings.set(key, { code, path, message, allowed, fix });
        }
    }
    return [...warnings.values()];
}
