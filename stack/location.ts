/** A stack as the commands see it: its file and its outputs. */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { findPulumiProject } from "../clients/pulumiProject";
import type { RecordedResource } from "../clients/pulumiState";
import type { Origins } from "../components/site/inspector";
import { formatIssues, planSite, type PlanResult, type SitePlan } from "../site";
import { selectSiteResources, type SiteRecord } from "../site/deployed/record";
import type { ReadResources } from "../site/deployed/state";
import { mergeSiteFiles } from "../site/siteSources";
import { expandHome, type LoadedStack, loadStack, type StackValues } from "../site/load";
import { outlineSite } from "../site/outline";
import type { Host } from "../site/plan/hosts";
import type { SiteConfig } from "../site/schema";
import { listKeptValues, withKeptValues } from "../site/upgrade";
import type { ChangedDefault } from "../site/upgrade/changedDefault";
import "../workloads";
import { locateStack, type StackFiles } from "./stackFiles";

export { findProject, locateStack } from "./stackFiles";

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

export interface StackLocation extends StackFiles {
    /** @default - the stack file declares the site */
    readonly recorded?: RecordedSite;
    /** For a stack whose file is not marked yet. @default - as declared */
    readonly rehearsal?: SiteConfig["rehearsal"];
    /** For the fields that the declaration leaves out; see {@link keepDeployed}. @default - they have their defaults */
    readonly keptValues?: readonly ChangedDefault[];
}

type Additions = Pick<StackLocation, "rehearsal" | "keptValues">;

const withAdditions = (config: unknown, { rehearsal, keptValues = [] }: Additions): unknown =>
    withKeptValues(rehearsal === undefined ? config : { ...(config as object), rehearsal }, keptValues);

const readDeclaration = ({ file, folder, recorded }: StackLocation) =>
    recorded === undefined ? loadStack(file) : mergeSiteFiles(recorded.config, folder);

/**
 * For a verb that works on the site as it is deployed, even if the declaration has yet to choose between that and a new default.
 *
 * @param resources those of the whole stack
 * @param isKept @default - all that differ from their defaults
 */
export function keepDeployed(
    location: StackLocation,
    resources: readonly RecordedResource[],
    isKept: (change: ChangedDefault) => boolean = () => true,
): StackLocation {
    const own = selectSiteResources(location.recorded?.name, resources);
    return { ...location, keptValues: listKeptValues(expandHome(readDeclaration(location).config), own, isKept) };
}

/** The other parameters are those of {@link planSite}. */
export function planStackFile(
    file: string,
    readResources?: ReadResources,
    root?: string,
    additions: Additions = {},
): { readonly stack: LoadedStack; readonly result: PlanResult } {
    const stack = loadStack(file);
    const work = {
        root: root ?? findPulumiProject(dirname(file))?.folder ?? dirname(file),
        config: (name: string) => stack.values.config(name),
    };
    const result: PlanResult =
        stack.issues.length > 0
            ? { issues: stack.issues }
            : planSite(withAdditions(stack.config, additions), readResources, root, undefined, work);
    return { stack, result: "issues" in result ? { issues: stack.locate(result.issues, file) } : result };
}

export function planLocation(location: StackLocation, readResources?: ReadResources): PlanResult {
    const { file, folder, recorded } = location;
    if (recorded === undefined) return planStackFile(file, readResources, undefined, location).result;
    const { config, issues, locate } = mergeSiteFiles(recorded.config, folder);
    let values: StackValues | undefined;
    const readValue = (name: string) =>
        existsSync(file) ? (values ??= loadStack(file).values).config(name) : undefined;
    const work = { root: folder, config: readValue };
    const result =
        issues.length > 0
            ? { issues }
            : planSite(withAdditions(expandHome(config), location), readResources, undefined, undefined, work);
    return "issues" in result ? { issues: locate(result.issues) } : result;
}

/**
 * @param readResources the state, for the ports and users that were chosen. @default - those of a new site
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
 * Like {@link requirePlan}, for a query: see {@link outlineSite}.
 *
 * @param isWanted whether the query may be about this host
 */
export function requireOutline(
    location: StackLocation,
    isWanted: (host: Host) => boolean,
): { readonly plan: SitePlan; readonly site: SiteConfig } {
    const { config, issues } = readDeclaration(location);
    const outline =
        issues.length === 0 ? outlineSite(withAdditions(expandHome(config), location), isWanted) : undefined;
    return outline ?? requirePlan(location);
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
