/** What the agents of sessions ask of a Mesos agent. */
import type { Demand } from "../../clients/marathon/definitions";
import { formatPath } from "../../site/fieldPath";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { DeclaredTask } from "../../site/workloads/needs";
import { demandOfContainer, listUsableRoles } from "../../site/workloads/taskFit";
import type { DdsConfig } from "./plan";

export function demandOfAgent(session: DdsConfig["sessions"][string], role: string): Demand {
    const { cpus, memMiB, diskMiB, attributes, container, volumes } = session;
    return {
        instances: 1,
        cpus,
        memMiB,
        diskMiB,
        gpus: 0,
        role,
        constraints: Object.entries(attributes).map(([field, value]) => ({ field, operator: "IS", value })),
        hostPorts: [],
        container: demandOfContainer(container && { ...container, containerizer: "mesos" }, volumes.length > 0),
    };
}

export function listSessionTasks(site: SiteConfig, dds: DdsConfig): DeclaredTask[] {
    const role = schedulerRole(site, dds);
    return Object.entries(dds.sessions).map(([name, session]) => ({
        path: formatPath(["workloads", "dds", "sessions", name]),
        demand: { ...demandOfAgent(session, role), acceptedRoles: listUsableRoles([role]) },
    }));
}
