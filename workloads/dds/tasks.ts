/** What the agents of sessions ask of a Mesos agent. */
import { listUsableRoles } from "../../definitions/mesos/roles";
import { formatPath } from "../../site/fieldPath";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { DeclaredTask } from "../../site/workloads/needs";
import type { DdsConfig } from "./plan";
import { demandOfAgent } from "./program/placing";

export function listSessionTasks(site: SiteConfig, dds: DdsConfig): DeclaredTask[] {
    const role = schedulerRole(site, dds);
    return Object.entries(dds.sessions).map(([name, session]) => ({
        path: formatPath(["workloads", "dds", "sessions", name]),
        demand: { ...demandOfAgent(session, role), acceptedRoles: listUsableRoles([role]) },
    }));
}
