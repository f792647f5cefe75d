/** A stack as the commands see it: its file and its outputs. */
import { existsSync } from "node:fs";
import { basename, resolve } from "node:path";
import {
    findPulumiProject,
    findSelectedStack,
    listStackFiles,
    type PulumiProject,
    stackFileOf,
} from "../clients/pulumiProject";
import type { RecordedResource } from "../clients/pulumiState";
import { UsageError } from "../common/errors";
import { PROJECT_DIR } from "../common/project";
import type { Origins } from "../components/site/inspector";
import { formatIssues, planSite, type PlanResult, type SitePlan } from "../site";
import type { SiteRecord } from "../site/deployed/record";
import type { ReadResources } from "../site/deployed/state";
import { mergeHostFiles } from "../site/hostFiles/merge";
import { expandHome, type LoadedStack, loadStack } from "../site/load";
import type { SiteConfig } from "../site/schema";
import "../workloads";

/** A site that a program declares: from the state, or from a run of the program. */
export interface RecordedSite extends Omit<SiteRecord, "declaration"> {
    readonly cluster: string;
    /** As under `pulumi-mesos:site` in a stack file. */
    readonly config: unknown;
    /** Ids of the stack's apps, pods and jobs. */
    readonly workIds: readonly string[];
    /** Those of the whole program. */
    readonly resources: readonly RecordedResource[];
    /** @default - it is from the state */
    readonly origins?: Origins;
}

export interface StackLocation {
    /** As Pulumi accepts it: `NAME`, `ORGANIZATION/NAME` or `ORGANIZATION/PROJECT/NAME`. */
    readonly stack: string;
    /** The folder of Pulumi.yaml. */
    readonly folder: string;
    /** The path of the stack file. */
    readonly file: string;
    /** @default - the stack file declares the site */
    readonly recorded?: RecordedSite;
    /** For a stack whose file is not marked yet. @default - as declared */
    readonly rehearsal?: SiteConfig["rehearsal"];
}

/** The project of a folder; by default that of the current one, or of this package when that belongs to none. */
export const findProject = (cwd: string | undefined): PulumiProject | undefined =>
    findPulumiProject(resolve(process.cwd(), cwd ?? "")) ??
    (cwd === undefined ? findPulumiProject(PROJECT_DIR) : undefined);

/**
 * Finds the stack that a command is called for.
 *
 * @param options `stack`: by default the selected stack, or the only one that has a file; `cwd`: a folder of the project, by default
 *   the current one, or this checkout when that belongs to no project
 * @param needsFile false if the stack may be declared by a program alone. @default true
 * @throws {UsageError} when there is no such project, stack or file
 */
export function locateStack(
    { stack, cwd }: { readonly stack?: string; readonly cwd?: string },
    needsFile = true,
): StackLocation {
    const start = resolve(process.cwd(), cwd ?? "");
    const project = findProject(cwd);
    if (project === undefined)
        throw new UsageError(
            `${start} has no Pulumi.yaml: run "pulumi-mesos init NAME" there, or give the folder with -C`,
        );
    const stacks = listStackFiles(project);
    const name = stack ?? findSelectedStack(project) ?? (stacks.length === 1 ? stacks[0] : undefined);
    const choice = stacks.length === 0 ? "there are none yet" : `there are ${stacks.join(", ")}`;
    if (name === undefined) throw new UsageError(`say which stack: -s NAME; ${choice}`);
    const file = stackFileOf(project, name);
    if (needsFile && !existsSync(file))
        throw new UsageError(`there is no stack file ${basename(file)} in ${project.stackFolder}; ${choice}`);
    return { stack: name, folder: project.folder, file };
}

const withRehearsal = (config: unknown, rehearsal: StackLocation["rehearsal"]): unknown =>
    rehearsal === undefined ? config : { ...(config as object), rehearsal };

/** The other parameters are those of {@link planSite}. */
export function planStackFile(
    file: string,
    readResources?: ReadResources,
    root?: string,
    rehearsal?: StackLocation["rehearsal"],
): { readonly stack: LoadedStack; readonly result: PlanResult } {
    const stack = loadStack(file);
    const result: PlanResult =
        stack.issues.length > 0
            ? { issues: stack.issues }
            : planSite(withRehearsal(stack.config, rehearsal), readResources, root);
    return { stack, result: "issues" in result ? { issues: stack.locate(result.issues, file) } : result };
}

export function planLocation(
    { file, folder, recorded, rehearsal }: StackLocation,
    readResources?: ReadResources,
): PlanResult {
    if (recorded === undefined) return planStackFile(file, readResources, undefined, rehearsal).result;
    const { config, issues, locate } = mergeHostFiles(recorded.config, folder);
    const result =
        issues.length > 0 ? { issues } : planSite(withRehearsal(expandHome(config), rehearsal), readResources);
    return "issues" in result ? { issues: locate(result.issues) } : result;
}

/**
 * @param readResources the state, for the defaults that a deployed site keeps. @default - those of a new site
 * @throws {Error} with every error in the declaration
 */
export function requirePlan(
    location: StackLocation,
    readResources?: ReadResources,
): { readonly plan: SitePlan; readonly site: SiteConfig } {
    const result = planLocation(location, readResources);
    const source = location.recorded === undefined ? location.file : "the site in the state";
    if ("issues" in result) throw new Error(`${source} has errors\n${formatIssues(result.issues)}`);
    return result;
}

/**
 * Plans the site of a stack file.
 *
 * @param folder the folder of Pulumi.yaml
 * @throws {UsageError} when there is no stack file
 * @throws {Error} with every error in the stack file
 */
export function planStack(stack: string, folder: string): { readonly plan: SitePlan; readonly site: SiteConfig } {
    return requirePlan(locateStack({ stack, cwd: folder }));
}
