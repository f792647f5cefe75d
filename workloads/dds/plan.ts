/** Plans the hosts of the DDS framework. */
import type { InstanceContext, PlanContext } from "../../site/plan/context";
import { managedDirectory } from "../../site/plan/files";
import type { SchedulerPlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { frameworkSettings, planFramework } from "../../site/workloads/frameworkHosts";
import type { ConfigText } from "./program/settings";
import hostProgram from "./program.json";

export type DdsConfig = NonNullable<SiteConfig["workloads"]["dds"]>;

/** Secret for its nodes in ZooKeeper, which hold packages and the ids of sessions. */
export const ddsSecret = "dds-zookeeper";

const program = hostProgram.name;
const stateDir = `/var/lib/${program}`;

export function ddsSettings(site: SiteConfig, config: DdsConfig, place: Omit<InstanceContext, "site">): ConfigText {
    const { sessions, submissions, tools, pollSec, goneSec, startSec, avoid } = config;
    const settings = { sessions, submissions, tools, stateDir, pollSec, goneSec, startSec, avoid };
    return frameworkSettings(program, site, config, place, settings);
}

export function planDds(context: PlanContext): SchedulerPlan | undefined {
    const { site, servers } = context;
    const { dds } = site.workloads;
    if (dds === undefined) return undefined;
    return planFramework(context, dds, {
        kind: "dds",
        program: hostProgram,
        title: "Agents of DDS sessions on Mesos",
        stateOwner: { user: "dds", secret: ddsSecret },
        settings: (address) => ddsSettings(site, dds, { servers, address }),
        directories: { [stateDir]: managedDirectory(dds.systemUser) },
    });
}
