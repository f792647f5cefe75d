/** What Work Queue needs on hosts when CCTools does not come from the system's packages. */
import type { SiteConfig } from "../../site/schema";
import type { Prerequisite } from "../../site/workloads/needs";
import { listPoolHosts, requirePath } from "../../site/workloads/prerequisites";
import { cctoolsPackage, cctoolsProgram } from "./cctools";
import type { WorkQueueConfig } from "./plan";

const SECTION = "workloads.workQueue";

export function listCctoolsPrerequisites(site: SiteConfig, config: WorkQueueConfig): Prerequisite[] {
    const { cctools, worker, container, catalog, passwordFileOnAgents } = config;
    const agents = listPoolHosts(site, config.pools);
    const all: Prerequisite[] = [];
    if (cctools !== undefined)
        all.push(requirePath(`${SECTION}.cctools`, cctoolsProgram(cctools, "catalog_server"), catalog.hosts ?? []));
    if (container === undefined && worker.startsWith("/")) {
        const program = requirePath(`${SECTION}.${cctools === undefined ? "worker" : "cctools"}`, worker, agents);
        all.push(worker.startsWith("/usr/bin/") ? { ...program, keyword: cctoolsPackage } : program);
    }
    if (passwordFileOnAgents !== undefined)
        all.push(requirePath(`${SECTION}.passwordFileOnAgents`, passwordFileOnAgents, agents));
    return all;
}
