/** DDS: a framework that keeps the agents of sessions running. */
import { listUsableRoles } from "../../definitions/mesos/roles";
import { formatPath } from "../../site/fieldPath";
import { schedulerRole } from "../../site/plan/schedulers";
import type { WorkloadsPlan } from "../../site/plan/types";
import { readOnly } from "../../site/ports";
import { dropped } from "../../site/rehearsal/fieldClass";
import type { SiteConfig } from "../../site/schema";
import { placeFramework } from "../../site/workloads/frameworkHosts";
import type { DeclaredTask, Needs } from "../../site/workloads/needs";
import type { Parts, Workload } from "../../site/workloads/workload";
import { checkDds } from "./checks";
import { type DdsConfig, ddsSecret, planDds } from "./plan";
import { demandOfAgent } from "./program/placing";
import { ddsFields } from "./schema";
import { findLostSessions, listMissingAgents } from "./status";

/** What the agents of sessions ask of a Mesos agent. */
function listSessionTasks(site: SiteConfig, dds: DdsConfig): DeclaredTask[] {
    const role = schedulerRole(site, dds);
    return Object.entries(dds.sessions).map(([name, session]) => ({
        path: formatPath(["workloads", "dds", "sessions", name]),
        demand: { ...demandOfAgent(session, role), acceptedRoles: listUsableRoles([role]) },
    }));
}

function listNeeds(site: SiteConfig): Partial<Needs> {
    const { dds: config } = site.workloads;
    if (config === undefined) return {};
    const framework = { kind: "dds", path: "workloads.dds", config } as const;
    const submitters = config.submissions?.from.join(", ");
    const protection = submitters === undefined ? readOnly : `no login; submissions from ${submitters}`;
    return {
        placements: [placeFramework(framework, protection, submitters === undefined ? "web" : "everybody")],
        frameworks: [{ ...framework, listMissingTasks: (status) => listMissingAgents(status, site, config) }],
        prerequisites: [
            {
                path: "workloads.dds.tools",
                target: config.tools.setup ?? "dds-info",
                hosts: config.members,
                keyword: config.tools.setup?.startsWith("/cvmfs/") === true ? "cvmfs" : "dds",
                fix: "install DDS in a `setup` step, and name its DDS_env.sh in `tools.setup`",
            },
        ],
        tasks: listSessionTasks(site, config),
        secrets: [{ name: ddsSecret, length: 32 }],
        plainSecrets: [{ what: "the ids of DDS sessions", reason: "DDS has no TLS" }],
    };
}

const listParts = ({ dds: plan }: WorkloadsPlan): Partial<Parts> =>
    plan === undefined ? {} : { services: plan.members, frameworks: [plan] };

export const dds: Workload = {
    name: "dds",
    title: "DDS",
    fields: ddsFields,
    rehearsal: { dds: dropped() },
    listNeeds,
    check: checkDds,
    plan: (context) => ({ dds: planDds(context) }),
    listParts,
    findLostWork: findLostSessions,
};
