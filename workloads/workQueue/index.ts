/** Work Queue: catalogs, and a framework that starts workers for the projects in them. */
import { expandNames } from "../../site/plan/hosts";
import type { WorkloadsPlan } from "../../site/plan/types";
import { type Placement, readOnly } from "../../site/ports";
import { dropped } from "../../site/rehearsal/fieldClass";
import type { SiteConfig } from "../../site/schema";
import { placeFramework } from "../../site/workloads/frameworkHosts";
import type { Needs, Prerequisite } from "../../site/workloads/needs";
import { listPoolHosts, requirePath } from "../../site/workloads/prerequisites";
import type { Parts, Workload } from "../../site/workloads/workload";
import { withAgentFiles } from "./agentFiles";
import { cctoolsPackage, cctoolsProgram, withCctoolsWorkers } from "./cctools";
import { checkWorkQueue } from "./checks";
import { withHostCache } from "./hostCache";
import { listAllowedUsers, withOwnWorkers } from "./ownWorkers";
import { planWorkQueue, type WorkQueueConfig, workQueueSecrets } from "./plan";
import { takesTurns } from "./program/settings";
import { workQueueFields } from "./schema";
import { listMissingWorkers } from "./status";
import { listWorkerTasks } from "./tasks";

function placeCatalogs({ catalog: { hosts, port } }: WorkQueueConfig): Placement[] {
    if (hosts === undefined) return [];
    const queries = {
        field: "port",
        value: port,
        audience: "everybody",
        protection: "no login: every client can announce a project",
    } as const;
    return [
        {
            role: "workQueueCatalog",
            section: ["workloads", "workQueue", "catalog"],
            hosts: { field: "hosts", list: hosts },
            // Managers announce themselves by UDP on the port for queries, or by TCP on the next one.
            ports: [
                { ...queries, hasUdp: true },
                { ...queries, offset: 1 },
            ],
        },
    ];
}

const SECTION = "workloads.workQueue";

/** What Work Queue needs on hosts when CCTools does not come from the system's packages. */
function listCctoolsPrerequisites(site: SiteConfig, config: WorkQueueConfig): Prerequisite[] {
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

function listNeeds(site: SiteConfig): Partial<Needs> {
    const { workQueue: config } = site.workloads;
    if (config === undefined) return {};
    const framework = { kind: "workQueue", path: "workloads.workQueue", config } as const;
    return {
        placements: [...placeCatalogs(config), placeFramework(framework, readOnly, "web")],
        frameworks: [
            {
                ...framework,
                growsPools: true,
                furtherUsers: config.authentication ? listAllowedUsers(site) : undefined,
                viewsRoles: takesTurns(config),
                viewsTasks: config.filling !== undefined,
                listMissingTasks: (status) => listMissingWorkers(status, site),
            },
        ],
        metronomeClients: expandNames(config.filling === undefined ? [] : config.members, "").map(({ name }) => ({
            host: name,
            user: config.systemUser,
        })),
        prerequisites: listCctoolsPrerequisites(site, config),
        tasks: listWorkerTasks(site, config),
        secrets: workQueueSecrets(config),
    };
}

const listParts = ({ workQueue: plan }: WorkloadsPlan): Partial<Parts> =>
    plan === undefined ? {} : { services: [...plan.catalogs, ...plan.members], frameworks: [plan] };

export const workQueue: Workload = {
    name: "workQueue",
    title: "Work Queue",
    fields: workQueueFields,
    complete: withCctoolsWorkers,
    rehearsal: { workQueue: dropped() },
    listNeeds,
    check: checkWorkQueue,
    plan(context) {
        const { workQueue: config } = context.site.workloads;
        return { workQueue: config && planWorkQueue(config, context) };
    },
    extendAgent: ({ site }, pool, agent) =>
        withOwnWorkers(site, pool, withHostCache(site, pool, withAgentFiles(site, pool, agent))),
    listParts,
};
