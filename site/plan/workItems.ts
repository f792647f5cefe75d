/** Checks definitions of apps, pods and jobs: each one, all together, and against the resources of the agents. */
import type { Definition } from "../../definitions/files";
import { type Finding, Findings, isRefused } from "../../definitions/finding";
import {
    type Capacity,
    checkFit,
    checkConflicts,
    type Demand,
    demandOfApp,
    demandOfJob,
    demandOfPod,
    inspectApp,
    inspectPod,
    listEligiblePools,
    type MarathonFacts,
} from "../../definitions/marathon";
import { checkJobs, inspectJob } from "../../definitions/metronome";
import { groupBy } from "../../common/groupBy";
import { type Issue, makeIssue } from "../../common/issue";
import { type JsonObject, objectsIn, omitKeys } from "../../common/json";
import type { DeclaredItem, DeclaredJob } from "../checks/definitions/work";
import type { FromProgram } from "../programWork";
import { dependenciesOf as listJobDependencies } from "../../definitions/metronome/dependents";

export interface JobItem extends FromProgram {
    readonly name: string;
    readonly definition: JsonObject;
    readonly schedule?: JsonObject;
    /** Names of the jobs that it depends on. */
    readonly after: readonly string[];
    /** Pools on which it may run. @default - unknown */
    readonly pools?: readonly string[];
}

/** Collects findings as issues of the stack file. */
export class WorkReport {
    public readonly issues: Issue[] = [];
    public readonly warnings: Issue[] = [];

    /** @param source file of the definition, or its path in the stack file */
    public addFindings(source: string, findings: readonly Finding[]): void {
        for (const { severity, code, path, message, value, allowed, fix, file, line } of findings) {
            const isWhole = path === "/" || path === "";
            const fullPath = path.startsWith(source) ? path : `${source}${isWhole ? "" : path}`;
            const found = { code, path: fullPath, message, value, allowed, fix, file, line };
            (severity === "refused" ? this.issues : this.warnings).push(found);
        }
    }
}

/** What the stack file says about the flags of Marathon. */
export interface MarathonFlags {
    readonly facts: MarathonFacts;
    readonly isRoleKnown: boolean;
    readonly areFeaturesKnown: boolean;
}

/** Findings that depend on the flags of Marathon. If the stack file does not state them, the server itself decides. */
const dependsOnFlags = /_(ROLE|ACCEPTED_ROLES|RESIDENT_ROLE|OFF|PRINCIPAL)$|^(APP|POD)_NETWORKS?$/;

const rolesOf = (agents: readonly Capacity[]): string[] => [...new Set(agents.map(({ role }) => role))];

/** @param hasOtherAgents undeclared agents may have the containerizer or the disks that the pools lack, so that is only a warning */
function findMisfits(code: string, demand: Demand, agents: readonly Capacity[], hasOtherAgents: boolean): Finding[] {
    const check = (checked: Demand): Finding[] => {
        const fit = new Findings();
        checkFit(code, checked, agents, fit);
        return fit.all;
    };
    const findings = check(demand);
    if (
        !hasOtherAgents ||
        !isRefused(findings) ||
        isRefused(check({ ...demand, container: undefined, disks: [], diskMiB: 0 }))
    )
        return findings;
    return findings.map((finding) => ({ ...finding, severity: "warning" }));
}

/** An app or pod in Marathon's normal form. */
export interface CheckedItem extends DeclaredItem {
    readonly given: JsonObject;
    readonly pools: readonly string[];
}

export function checkItems(
    definitions: readonly Definition[],
    flags: MarathonFlags,
    agents: readonly Capacity[],
    report: WorkReport,
    hasOtherAgents: boolean,
): CheckedItem[] {
    const areFlagsKnown = flags.isRoleKnown && flags.areFeaturesKnown;
    const items = definitions.flatMap(({ kind, definition: given, source }): CheckedItem[] => {
        if (kind === "job") return [];
        const { findings, normal } = (kind === "app" ? inspectApp : inspectPod)(given, flags.facts);
        // The resource itself shows warnings, and only when it changes.
        const refused = findings.filter(
            ({ severity, code }) => severity === "refused" && (areFlagsKnown || !dependsOnFlags.test(code)),
        );
        report.addFindings(source, refused);
        if (refused.length > 0) return [{ kind, definition: normal, source, given, pools: [] }];
        const demand = kind === "app" ? demandOfApp(normal) : demandOfPod(normal);
        const hasRole = flags.isRoleKnown || given["role"] !== undefined || demand.acceptedRoles !== undefined;
        const demanded = hasRole ? demand : { ...demand, acceptedRoles: rolesOf(agents) };
        report.addFindings(source, findMisfits(kind.toUpperCase(), demanded, agents, hasOtherAgents));
        const fitsWith: CheckedItem["fitsWith"] = (constraint) =>
            !isRefused(
                findMisfits(
                    "APP",
                    { ...demanded, constraints: [...demanded.constraints, constraint] },
                    agents,
                    hasOtherAgents,
                ),
            );
        return [{ kind, definition: normal, source, given, pools: listEligiblePools(demanded, agents), fitsWith }];
    });
    const together = new Findings();
    checkConflicts(items, together, new Set(), agents.length);
    const byId = groupBy(items, ({ definition }) => definition.id);
    for (const finding of together.all) {
        const source = byId.get(finding.path)?.[0].source ?? finding.path;
        report.addFindings(source, [{ ...finding, path: "/" }]);
    }
    return items;
}

/** A job in Metronome's normal form. */
export interface CheckedJobItem extends DeclaredJob {
    readonly given: JsonObject;
    readonly pools: readonly string[];
}

export function checkJobItems(
    definitions: readonly Definition[],
    agents: readonly Capacity[],
    report: WorkReport,
    hasOtherAgents: boolean,
): CheckedJobItem[] {
    const jobs = definitions.flatMap(({ kind, definition: given, source }): CheckedJobItem[] => {
        if (kind !== "job") return [];
        const { findings, normal: job } = inspectJob(given);
        report.addFindings(source, findings);
        const demand = { ...demandOfJob(job, "*"), acceptedRoles: rolesOf(agents) };
        if (isRefused(findings)) return [{ definition: job, source, given, pools: [] }];
        report.addFindings(source, findMisfits("JOB", demand, agents, hasOtherAgents));
        return [{ definition: job, source, given, pools: listEligiblePools(demand, agents) }];
    });
    const sources = new Map<string, string>();
    for (const { definition: job, source } of jobs) {
        const first = sources.get(job.id);
        if (first !== undefined)
            report.issues.push(makeIssue("JOB_DUPLICATE", source, `job ${job.id} is declared twice: see ${first}`));
        sources.set(job.id, source);
    }
    for (const finding of checkJobs(jobs.map(({ definition }) => definition))) {
        const id = finding.path.split("/")[1];
        const source = jobs.find(({ definition }) => definition.id === id)?.source ?? "jobs";
        report.addFindings(source, [{ ...finding, path: "/dependencies" }]);
    }
    return jobs;
}

export const planJobs = (jobs: readonly (CheckedJobItem & FromProgram)[]): JobItem[] =>
    jobs.map(({ definition, given, pools, origin }) => ({
        origin,
        pools,
        name: definition.id,
        definition: omitKeys(given, "schedules"),
        schedule: objectsIn(given["schedules"])[0],
        after: listJobDependencies(definition),
    }));
