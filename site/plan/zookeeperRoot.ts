/** Plans who may use the root of the site's own ZooKeeper ensemble. */
import type { SiteConfig } from "../schema";
import { listParts, listSchedulerPlans } from "../workloads/workload";
import { zookeeperSecret } from "./principals";
import type { RootPlan, SchedulerPlan, SitePlan, StatePlan } from "./types";

/** The paths at which frameworks keep their state. */
export function frameworkStates(frameworks: readonly SchedulerPlan[]): Omit<StatePlan, "servers">[] {
    return frameworks.flatMap(({ members, stateOwner }) => {
        const service = members[0]?.service;
        return service !== undefined && "zookeeper" in service ? [{ path: service.zookeeper.path, ...stateOwner }] : [];
    });
}

/** The same with those of the workloads' other programs. */
export const listStates = (plan: Pick<SitePlan, "schedulers" | "workloads">): Omit<StatePlan, "servers">[] => [
    ...frameworkStates(listSchedulerPlans(plan)),
    ...listParts(plan, "states"),
];

/** @returns undefined if the root is not the site's to manage */
export function rootMode({
    zookeeper: { existing, root },
    masters,
    marathon,
    metronome,
}: SiteConfig): RootPlan["mode"] | undefined {
    if (existing !== undefined || root === "unmanaged") return undefined;
    // Servers that others run may not have created their nodes yet.
    const hasOtherClients = [masters, marathon, metronome].some((part) => part?.existing !== undefined);
    return root === "auto" && hasOtherClients ? "shared" : root;
}

/** @param states of all that the site runs, except its masters */
export function planZooKeeperRoot(
    site: SiteConfig,
    states: readonly Omit<StatePlan, "servers">[],
): RootPlan | undefined {
    const mode = rootMode(site);
    if (mode === undefined) return undefined;
    return {
        mode,
        owner: { user: site.masters.zkUser, secret: zookeeperSecret },
        users: states.map(({ user, secret }) => ({ user, secret })),
        paths: [site.masters.zkPath, ...states.map(({ path }) => path)],
    };
}
