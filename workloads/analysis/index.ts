/** Interactive analysis: a JupyterLab for each user, and a framework that runs the workers of their Dask clusters. */
import { parseApp } from "../../definitions/marathon/parsed";
import { parseJob } from "../../definitions/metronome/parsed";
import type { DeclaredWork, DefinitionReport } from "../../site/checks/definitions/work";
import { formatPath } from "../../site/fieldPath";
import type { WorkloadsPlan } from "../../site/plan/types";
import type { Placement } from "../../site/ports";
import { dropped, each, keep } from "../../site/rehearsal/fieldClass";
import type { SiteConfig } from "../../site/schema";
import { placeFramework } from "../../site/workloads/frameworkHosts";
import type { Needs, Prerequisite } from "../../site/workloads/needs";
import { listPoolHosts, requirePath } from "../../site/workloads/prerequisites";
import type { Parts, Workload } from "../../site/workloads/workload";
import {
    type AnalysisConfig,
    type Analyst,
    listAnalysts,
    notebookAppId,
    notebookHostName,
    withAnalystRights,
} from "./analysts";
import { checkAnalysis } from "./checks";
import { findPlainNotebooks } from "./defaults";
import { checkMixedPythons } from "./mixedPythons";
import { analysisSecrets, notebookDefinitions, planAnalysis, withAnalysisFiles } from "./plan";
import { analysisFields } from "./schema";
import { listMissingDaskWorkers } from "./status";

function listSoftware(site: SiteConfig, config: AnalysisConfig, { path, host, software }: Analyst): Prerequisite[] {
    if (software.image !== undefined) return [];
    const field = `${software === config.software ? "workloads.analysis" : path}.software`;
    return [software.python, software.setup].flatMap((file) =>
        file?.startsWith("/") === true ? requirePath(field, file, [host, ...listPoolHosts(site, config.pools)]) : [],
    );
}

function listNeeds(site: SiteConfig): Partial<Needs> {
    const { analysis: config } = site.workloads;
    if (config === undefined) return {};
    const framework = { kind: "analysis", path: "workloads.analysis", config } as const;
    const analysts = listAnalysts(site);
    const hostNames = analysts.map(({ name }) => notebookHostName(config, name));
    const notebooks = analysts.map(({ name, host }): Placement => ({
        role: "task",
        section: ["workloads", "analysis", "users", name],
        hosts: { field: "host", name: host },
        ports: [],
    }));
    return {
        placements: [
            placeFramework(framework, "requests are signed with a user's token; the page is public", "web"),
            ...notebooks,
        ],
        frameworks: [
            {
                ...framework,
                hasOwnUsers: true,
                keepsParentQuota: true,
                growsPools: true,
                listMissingTasks: (status) => listMissingDaskWorkers(status, site),
            },
        ],
        plainSecrets: (["tls", "backendTls"] as const)
            .filter((field) => !config[field])
            .map((field) => ({ what: "notebooks' tokens", setting: `workloads.analysis.${field}` })),
        data: analysts.map(({ name, host, home, createsHome }) => ({
            name,
            host,
            path: home,
            setting: formatPath(["workloads", "analysis", ...(createsHome ? ["homesDir"] : ["users", name, "home"])]),
            app: notebookAppId(name),
            exclude: [],
        })),
        prerequisites: analysts.flatMap((analyst) => listSoftware(site, config, analyst)),
        secrets: analysisSecrets(site),
        httpsNames: config.tls ? hostNames : [],
        tlsTaskNames: config.backendTls ? hostNames : [],
        createdUsers: analysts.map(({ user }) => user),
    };
}

function listParts({ analysis: plan }: WorkloadsPlan): Partial<Parts> {
    if (plan === undefined) return {};
    const pages = plan.notebooks.map(({ name, url }) => ({ title: `JupyterLab of ${name}`, url }));
    return { services: plan.members, frameworks: [plan], pages };
}

const size = keep("cpus memMiB diskMiB");
const software = keep("python setup image environment", { volumes: each(keep("host container readOnly")) });

const user = keep("host user uid role maxWorkers", {
    // On a shared file system, it is the original's folder. The copy gets one in `homesDir`.
    home: dropped(),
    notebook: size,
    software,
});

/** A rehearsal keeps the analysis, so that the notebooks can be restored and opened. */
const analysisClasses = keep(
    `members systemUser principal frameworkName zkPath port role failoverTimeoutSec startSec healthTimeoutSec domain tls
    backendTls pools homesDir maxWorkers clustersPerUser idleSec shareSec retireSec leaseSec`,
    {
        package: keep("name version"),
        avoid: keep("failures earlySec avoidSec maxAvoidSec"),
        users: each(user),
        software,
        notebook: size,
        worker: size,
    },
);

/** An app, pod or job that runs as an analyst shares all files and secrets with that analyst. */
function checkAnalystUsers({ site, items, jobs }: DeclaredWork, report: DefinitionReport): void {
    for (const { name, user, path } of listAnalysts(site))
        for (const { definition, source } of [...items, ...jobs]) {
            const app = parseApp(definition);
            const parts = [app, parseJob(definition).run, ...(app.containers ?? [])];
            if (source !== path && parts.some((part) => part?.user === user))
                report.warn("ANALYSIS_SHARED", source, `the task can read the token and the files of ${name}`, {
                    value: user,
                    fix: "use another user, unless the task belongs to this analyst",
                });
        }
}

export const analysis: Workload = {
    name: "analysis",
    title: "interactive analysis",
    fields: analysisFields,
    complete: withAnalystRights,
    rehearsal: { analysis: analysisClasses },
    findChangedDefaults: findPlainNotebooks,
    listNeeds,
    check: checkAnalysis,
    checkSoftware: checkMixedPythons,
    referencedSections: { ANALYSIS_POOL: "pools" },
    plan: (context) => ({ analysis: planAnalysis(context) }),
    extendAgent: withAnalysisFiles,
    listParts,
    listDefinitions: notebookDefinitions,
    checkDefinitions: checkAnalystUsers,
};
