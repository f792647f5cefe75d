/** Plans who may use the root of the site's own ZooKeeper ensemble. */
import type { SiteConfig } from "../schema";
import { zookeeperSecret, zookeeperUser } from "./principals";
import type { RootPlan, SitePlan, StatePlan } from "./types";

type Frameworks = Pick<SitePlan, "schedulers" | "workloads">;

/** The paths at which the frameworks that the site runs keep their state. */
export function frameworkStates({ schedulers, workloads }: Frameworks): Omit<StatePlan, "servers">[] {
    return [...schedulers, workloads.workQueue, workloads.dds, workloads.analysis]
        .filter((framework) => framework !== undefined)
        .flatMap(({ members, stateOwner }) => {
            const service = members[0]?.service;
            return service !== undefined && "zookeeper" in service
                ? [{ path: service.zookeeper.path, ...stateOwner }]
                : [];
        });
}

/** @returns undefined if the root is not the site's to manage */
export function planZooKeeperRoot(site: SiteConfig, frameworks: Frameworks): RootPlan | undefined {
    const { existing, root } = site.zookeeper;
    if (existing !== undefined || root === "unmanaged") return undefined;
    const states = frameworkStates(frameworks);
    // Servers that others run may not have created their nodes yet.
    const hasOtherClients = [site.masters, site.marathon, site.metronome].some((part) => part?.existing !== undefined);
    return {
        mode: root === "auto" && hasOtherClients ? "shared" : root,
        owner: { user: zookeeperUser, secret: zookeeperSecret },
        users: states.map(({ user, secret }) => ({ user, secret })),
        paths: [site.masters.zkPath, ...states.map(({ path }) => path)],
    };
}
