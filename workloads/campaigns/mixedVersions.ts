/** A campaign's manager rejects the workers of another generation of CCTools. */
import { groupBy } from "../../common/groupBy";
import { type Issue, makeIssue } from "../../common/issue";
import { abbreviateList } from "../../common/wording";
import { formatPath } from "../../site/fieldPath";
import type { SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import type { HostSoftware } from "../../site/workloads/workload";
import { cctoolsPackage, cctoolsProgram, findPackagedRelease } from "../workQueue/cctools";
import { projectPattern } from "../workQueue/program/settings";
import { areIncompatible, DEBIAN } from "../workQueue/program/versions";
import { campaignProjectName, listCampaigns } from "./plan";

const WORKER = "work_queue_worker";

const nameRelease = (release: string): string => (release === DEBIAN ? "Debian's 9.9" : release);

function comparePackages(host: string, { pools }: SitePlan, software: HostSoftware): string[] {
    const own = findPackagedRelease(host, software) ?? "";
    const agents = pools
        .flatMap((pool) => pool.agents)
        .filter(({ packages }) => packages.some(({ name }) => name === cctoolsPackage))
        .map((agent) => agent.host);
    return [...groupBy(agents, (agent) => findPackagedRelease(agent, software) ?? "")]
        .filter(([release]) => areIncompatible(own, release))
        .map(
            ([release, hosts]) =>
                `its CCTools on ${host} (${nameRelease(own)}) cannot use the workers on ${abbreviateList(hosts).join(", ")} (${nameRelease(release)})`,
        );
}

export function checkMixedVersions(site: SiteConfig, plan: SitePlan, software: HostSoftware): Issue[] {
    const { workQueue } = site.workloads;
    if (workQueue === undefined) return [];
    const { cctools, projectWorkers = [] } = workQueue;
    return listCampaigns(site).flatMap(({ kind, name, config }) => {
        const own = projectWorkers.find((entry) => projectPattern(entry).test(campaignProjectName(kind, name)));
        // Only a running worker reveals the version in an image.
        if ((own?.container ?? workQueue.container) !== undefined) return [];
        const worker = own?.worker ?? workQueue.worker;
        const isSameSource = worker === cctoolsProgram(cctools, WORKER) || (cctools === undefined && worker === WORKER);
        const warn = (message: string): Issue =>
            makeIssue("CCTOOLS_MIXED", formatPath(["workloads", kind, name]), message, {
                fix: `name one installation in workloads.workQueue.cctools${isSameSource ? "" : ", and remove `worker`"} (docs/workqueue.md)`,
            });
        if (!isSameSource)
            return warn(
                `its CCTools comes from ${cctools ?? "the system's packages"}, but its workers run ${worker}, whose version may be incompatible`,
            );
        return cctools === undefined ? comparePackages(config.host, plan, software).map(warn) : [];
    });
}
