/** Public interface of `site/`: from the configuration in a stack file to a plan, or to all errors in it. */
import type { Issue } from "../common/issue";
import { checkChosenPorts } from "./checks/ports";
import { mergeRepeated } from "./checks/report";
import { checkStockQuotas } from "./checks/stockQuotas";
import { readFolders } from "./definitionFolders";
import { chooseDefaults } from "./deployed/defaults";
import { type Place, readPlace } from "./deployed/place";
import { addRepositories } from "./deployed/repositories";
import type { ReadResources, StackState } from "./deployed/state";
import type { SiteFiles } from "./plan/context";
import { expandHosts, expandNames } from "./plan/hosts";
import { checkRehearsedState } from "./plan/rehearsal";
import { rehearseWork } from "./plan/rehearsedWork";
import { type HostSetupPlan, planSetup } from "./plan/setup";
import { makePlan } from "./plan/site";
import { readSiteFiles } from "./plan/siteFiles";
import type { SitePlan } from "./plan/types";
import { planWork, type WorkPlan, type WorkSources } from "./plan/work";
import type { SiteConfig, SiteDeclaration } from "./schema";
import { findChangedDefaults } from "./upgrade";
import { describeChange } from "./upgrade/changedDefault";
import { validateSite } from "./validate";
import { checkPrerequisites } from "./workloads/prerequisites";
import { workloads } from "./workloads/workload";

export { formatIssues, type Issue } from "../common/issue";
export { fillSecrets, secretMark, secretsIn } from "./plan/secrets";
export type * from "./plan/types";
export type { HostSetupPlan, SetupStepPlan } from "./plan/setup";
export type { WorkPlan } from "./plan/work";

/** A plan with the declaration, including defaults, that it was made from; or all errors in the declaration. */
export type PlanResult =
    | {
          readonly plan: SitePlan;
          readonly site: SiteConfig;
          /** The earlier defaults that the site keeps, for the state. @default - the state cannot be read, so they are unknown */
          readonly keptDefaults?: readonly string[];
      }
    | { readonly issues: readonly Issue[] };

/**
 * Validates the value of `pulumi-mesos:site` and plans the site.
 * @param config as in the stack file, but with `~` in paths already expanded
 * @param readResources the state of the stack; by default, nothing is deployed
 * @param root the folder to which the paths of files for hosts refer; by default, the plan leaves these files out
 * @param addresses those that OpenStack has assigned in this run; by default, those of the state
 */
export function planSite(
    config: unknown,
    readResources: ReadResources = () => [],
    root?: string,
    addresses?: Place["addresses"],
): PlanResult {
    const { site, hosts, issues, warnings } = validateSite(config);
    if (site === undefined) return { issues };
    const read = root === undefined ? undefined : readSiteFiles(site, root);
    const faults = [...issues, ...(read?.issues ?? []), ...checkRehearsedState(site, readResources)];
    if (faults.length > 0) return { issues: faults };
    const resources = readResources();
    const changes = findChangedDefaults({
        site,
        declared: config as SiteDeclaration,
        hosts,
        resources: resources ?? [],
    });
    const refused = changes.filter(({ harm }) => harm !== undefined);
    if (refused.length > 0) return { issues: refused.map(describeChange) };
    const { site: chosen, kept, warnings: ofDefaults } = chooseDefaults(site, hosts, resources);
    const clashes = checkChosenPorts(chosen, hosts);
    if (clashes.length > 0) return { issues: clashes };
    const ofChanges = workloads.list().flatMap(({ checkDeployed }) => checkDeployed?.(chosen, resources ?? []) ?? []);
    const allWarnings = [
        ...warnings,
        ...(read?.warnings ?? []),
        ...changes.map(describeChange),
        ...ofDefaults,
        ...ofChanges,
    ];
    const place = chosen.openstack && readPlace(resources ?? []);
    const planned =
        place === undefined
            ? { plan: makePlan(chosen, hosts, allWarnings, read?.files), site: chosen }
            : placeSite(chosen, { ...place, addresses: addresses ?? place.addresses }, allWarnings, read?.files);
    const plan = addRepositories(planned.plan, chosen, hosts, () => resources, kept);
    return { site: planned.site, plan, keptDefaults: resources && kept.toRecord() };
}

/** Plans a valid site with the addresses and regions that it has in OpenStack. */
export function placeSite(
    declared: SiteConfig,
    place: Place,
    warnings: readonly Issue[] = [],
    files?: SiteFiles,
): { readonly plan: SitePlan; readonly site: SiteConfig } {
    const site = { ...declared, place };
    const plan = makePlan(site, expandHosts(site).hosts, warnings, files);
    return { site, plan: { ...plan, warnings: [...warnings, ...checkStockQuotas(site, plan)] } };
}

/**
 * Plans what a site declares beside its services: apps and jobs from their folders, quotas, weights, reservations, maintenance, and
 * the scripts that set up hosts.
 * @param site as returned by {@link planSite}
 * @param plan as returned by {@link planSite}
 * @param root the folder to which the paths of apps, jobs and scripts refer
 * @param values of the stack, for `${config:NAME}` and `${secret:NAME}`
 * @param state of the stack; by default, nothing is deployed
 */
export function planSiteWork(
    site: SiteConfig,
    plan: SitePlan,
    root: string,
    values: Pick<WorkSources, "config" | "numberText" | "hasSecret" | "definitions">,
    state?: StackState,
): { readonly work: WorkPlan; readonly setup: readonly HostSetupPlan[] } | { readonly issues: readonly Issue[] } {
    const apps = readFolders(root, site.apps, "apps");
    const jobs = readFolders(root, site.jobs, "jobs");
    const scripts = planSetup(site, plan, root, values);
    const issues = [...apps.issues, ...jobs.issues, ...scripts.issues];
    if (issues.some(({ code }) => code === "FOLDER_MISSING")) return { issues };
    const sources = { apps: apps.files, jobs: jobs.files, ...values, state };
    const planned = planWork(site, plan, sources, (names) => expandNames(names, "maintenance").map(({ name }) => name));
    if ("issues" in planned) return { issues: mergeRepeated([...issues, ...planned.issues]) };
    const warnings = [
        ...apps.warnings,
        ...jobs.warnings,
        ...scripts.warnings,
        ...checkPrerequisites(site, scripts.setup),
        ...planned.work.warnings,
    ];
    const placeholders = [...planned.work.placeholders, ...scripts.placeholders];
    return issues.length > 0
        ? { issues }
        : { work: { ...rehearseWork(site, planned.work), warnings, placeholders }, setup: scripts.setup };
}
