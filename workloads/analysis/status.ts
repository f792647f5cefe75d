/** Reads the framework's `/status.json`. */
import type { Demand } from "../../definitions/marathon";
import { expandNames } from "../../site/plan/hosts";
import type { SiteConfig } from "../../site/schema";
import type { MissingTasks } from "../../site/workloads/needs";
import type { AnalysisStatus } from "./program/report";

export function listMissingDaskWorkers(
    { clusters = [] }: Pick<AnalysisStatus, "clusters">,
    site: SiteConfig,
): MissingTasks[] {
    const ranges = site.workloads.analysis?.pools?.flatMap((pool) => site.pools[pool]?.hosts ?? []);
    const hosts = ranges && expandNames(ranges, "").map(({ name }) => name);
    return clusters
        .filter(({ missing }) => missing > 0)
        .map(({ user, role, size, missing: count }) => {
            const demand: Demand = { ...size, instances: count, gpus: 0, role, constraints: [], hostPorts: [] };
            return { name: `Dask cluster of ${user}`, noun: "Dask worker", count, demand, hosts };
        });
}
