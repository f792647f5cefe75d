/** Where a site is declared, and its plan. */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { findPulumiProject, readProjectDefaults } from "../clients/pulumiProject";
import type { RecordedResource } from "../clients/pulumiState";
import { UserError } from "../common/errors";
import { findOrigin, type Origins } from "../components/site/inspector";
import { formatIssues, type Issue, planSite, type PlanResult, type SitePlan } from "../site";
import { selectSiteResources, type SiteRecord } from "../site/deployed/record";
import { expandHome, type LoadedStack, loadStack, parseStack } from "../site/load";
import { outlineSite } from "../site/outline";
import type { Host } from "../site/plan/hosts";
import { type ProgramWork, readProgramWork } from "../site/programWork";
import type { SiteConfig } from "../site/schema";
import { mergeSiteFiles } from "../site/siteSources";
import { listKeptValues, withKeptValues } from "../site/upgrade";
import type { ChangedDefault } from "../site/upgrade/changedDefault";
import "../workloads";
import type { StackFiles } from "./stackFiles";

export { findProject, locateStack } from "./stackFiles";

/** A site that a program declares: from its record, or from a run of the program. */
export interface RecordedSite extends Pick<SiteRecord, "name" | "secrets"> {
    readonly cluster: string;
    /** As under `pulumi-mesos:site` in a stack file. */
    readonly config: unknown;
    /** The program's apps, jobs and quotas on it. @default - those in `resources` */
    readonly work?: ProgramWork;
    /** Those of the whole program. */
    readonly resources: readonly RecordedResource[];
    /** @default - it is from the state */
    readonly origins?: Origins;
}

export interface StackLocation extends StackFiles {
    /** @default - the stack file declares the site */
    readonly recorded?: RecordedSite;
    /** For a stack whose file is not marked yet. @default - as declared */
    readonly rehearsal?: SiteConfig["rehearsal"];
    /** For the fields that the declaration leaves out; see {@link keepDeployed}. @default - they have their defaults */
    readonly keptValues?: readonly ChangedDefault[];
}

/** A site that has passed its checks. */
export interface ValidSite extends StackLocation {
    readonly site: SiteConfig;
    readonly plan: SitePlan;
    /** The work that it was planned with, beside that in its files. @default - none */
    readonly program?: ProgramWork;
}

type Declared = Omit<StackLocation, "stack">;

/** The stack of a program need not have a file. */
export function loadProgramStack({ file, folder }: Declared): LoadedStack {
    const project = findPulumiProject(folder);
    return existsSync(file)
        ? loadStack(file)
        : parseStack("", undefined, project?.name, folder, project && readProjectDefaults(project));
}

/** The declaration and the stack's values. A program's site looks like that of a stack file. */
export function loadSite(location: Declared): LoadedStack {
    const { file, folder, recorded } = location;
    if (recorded === undefined) return loadStack(file);
    const stack = loadProgramStack(location);
    const { config, issues, warnings, groups, locate } = mergeSiteFiles(recorded.config, folder);
    // The program may give secrets that the stack file lacks, and reports those that are missing.
    const values = { ...stack.values, hasSecret: () => true };
    // Only the stack's own values have a line but no file.
    const findSource = ({ line, path }: Issue) =>
        line === undefined ? findOrigin(recorded.origins ?? {}, path) : file;
    return {
        ...stack,
        config: expandHome(config),
        issues,
        warnings,
        hostGroups: groups,
        values,
        locate: (found) => locate(found).map((issue) => ({ ...issue, file: issue.file ?? findSource(issue) })),
    };
}

/**
 * For a verb that works on the site as it is deployed, even if the declaration has yet to choose between that and a new default.
 *
 * @param isKept @default - all that differ from their defaults
 */
export function keepDeployed(
    location: StackLocation,
    resources: readonly RecordedResource[],
    isKept: (change: ChangedDefault) => boolean = () => true,
): StackLocation {
    const own = selectSiteResources(location.recorded?.name, resources);
    return { ...location, keptValues: listKeptValues(loadSite(location).config, own, isKept) };
}

export interface PlanOptions {
    /** The site's part of the state, for the addresses, ports and users that were chosen. @default - those of a new site */
    readonly resources?: readonly RecordedResource[];
    /** Whether a query may be about this host; see {@link outlineSite}. @default - the whole site is checked and planned */
    readonly isWanted?: (host: Host) => boolean;
    /** Whether the files that the site copies to hosts are read. @default false */
    readonly readsFiles?: boolean;
    /** @default - see {@link findProgramWork} */
    readonly program?: ProgramWork;
}

/** A program's apps, jobs and quotas on a site: as a run under mocks has declared them, or else as they are deployed. */
export const findProgramWork = ({ recorded }: Declared, resources: readonly RecordedResource[] = []): ProgramWork =>
    recorded?.work ?? readProgramWork(selectSiteResources(recorded?.name, recorded?.resources ?? resources));

export function planLocation(
    location: Declared,
    { resources = [], isWanted, readsFiles, program = findProgramWork(location, resources) }: PlanOptions = {},
): PlanResult {
    const { file, folder, rehearsal, keptValues = [] } = location;
    const stack = loadSite(location);
    if (stack.issues.length > 0) return { issues: stack.locate(stack.issues, file) };
    const marked = rehearsal === undefined ? stack.config : { ...(stack.config as object), rehearsal };
    const config = withKeptValues(marked, keptValues);
    const work = { root: folder, config: (name: string) => stack.values.config(name), program };
    const result =
        (isWanted && outlineSite(config, isWanted, resources)) ??
        planSite(config, () => resources, readsFiles ? folder : undefined, undefined, work);
    return "issues" in result ? { issues: stack.locate(result.issues, file) } : result;
}

/**
 * For a stack file that may belong to no project.
 *
 * @param root the folder to which its paths refer. @default - its project's, and the files for hosts are not read
 */
export function planStackFile(
    file: string,
    root?: string,
    program?: ProgramWork,
): { readonly stack: LoadedStack; readonly result: PlanResult } {
    const folder = root ?? findPulumiProject(dirname(file))?.folder ?? dirname(file);
    return {
        stack: loadStack(file),
        result: planLocation({ file, folder }, { readsFiles: root !== undefined, program }),
    };
}

/** @throws {UserError} with every error in the declaration */
export function requirePlan(location: StackLocation, options?: PlanOptions): ValidSite {
    const program = options?.program ?? findProgramWork(location, options?.resources);
    const result = planLocation(location, { ...options, program });
    if ("plan" in result) return { ...location, site: result.site, plan: result.plan, program };
    const source = location.recorded === undefined ? location.file : "the program's site";
    throw new UserError(`${source} has errors; nothing was changed\n${formatIssues(result.issues)}`);
}
