/** Public interface of `site/`: from the configuration in a stack file to a plan, or to all errors in it. */
import type { Issue } from "../common/issue";
import { asObject } from "../common/json";
import { checkChosenPorts } from "./checks/ports";
import { mergeRepeated } from "./checks/report";
import { checkStockQuotas } from "./checks/stockQuotas";
import { readFolders } from "./definitionFolders";
import { Choices } from "./deployed/choices";
import { choose } from "./deployed/chosenPorts";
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
import { findAppData, planWork, type WorkPlan, type WorkSources } from "./plan/work";
import { addSettings, locateSettings } from "./programWork";
import type { SiteConfig } from "./schema";
import { findChangedDefaults, listKeptValues } from "./upgrade";
import { describeChange, isHarmful } from "./upgrade/changedDefault";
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
          /** The ports and users that were chosen, for the state. @default - the state cannot be read, so they are unknown */
          readonly choices?: readonly string[];
      }
    | { readonly issues: readonly Issue[] };

export interface WorkFolder extends Pick<WorkSources, "config" | "program"> {
    /** The folder to which the paths of apps and jobs refer. */
    readonly root: string;
}

function readAppData({ site, plan }: { site: SiteConfig; plan: SitePlan }, work: WorkFolder, resources: ReadResources) {
    const files = (["apps", "jobs"] as const).flatMap((kind) => readFolders(work.root, site[kind], kind).files);
    return findAppData(site, plan, files, { ...work, state: { resources } });
}

/**
 * Validates the value of `pulumi-mesos:site` and plans the site.
 * @param declaration as in the stack file, but with `~` in paths already expanded
 * @param readResources the state of the stack; by default, nothing is deployed
 * @param root the folder to which the paths of files for hosts refer; by default, the plan leaves these files out
 * @param addresses those that OpenStack has assigned in this run; by default, those of the state
 * @param work where its apps and jobs are; by default, the plan saves only those of their data that `backup.data` names
 */
export function planSite(
    declaration: unknown,
    readResources: ReadResources = () => [],
    root?: string,
    addresses?: Place["addresses"],
    work?: WorkFolder,
): PlanResult {
    const program = work?.program ?? [];
    const { config, issues: repeated } = addSettings(declaration, program);
    const { site, hosts, ...found } = validateSite(config);
    const issues = [...locateSettings(found.issues, program), ...repeated];
    const warnings = locateSettings(found.warnings, program);
    if (site === undefined) return { issues };
    const read = root === undefined ? undefined : readSiteFiles(site, root);
    const ofRehearsal = checkRehearsedState(site, readResources);
    if (ofRehearsal.length > 0) return { issues: [...issues, ...ofRehearsal] };
    const resources = readResources();
    const changes = findChangedDefaults(site, config, hosts, resources ?? []);
    // A fault may follow from a default that the administrator is about to decline.
    const refusals = changes.some(isHarmful) ? listKeptValues(config, resources ?? []).map(describeChange) : [];
    const faults = [...issues, ...(read?.issues ?? []), ...refusals];
    if (faults.length > 0) return { issues: faults };
    const choices = new Choices(resources);
    const allWarnings = [...warnings, ...changes.map(describeChange)];
    const chosen = choose(site, choices, resources);
    const clashes = [
        ...checkChosenPorts(chosen, hosts),
        ...workloads.list().flatMap(({ refuseChange }) => refuseChange?.(chosen, resources ?? []) ?? []),
    ];
    if (clashes.length > 0) return { issues: clashes };
    for (const { checkDeployed } of workloads.list())
        allWarnings.push(...(checkDeployed?.(chosen, resources ?? []) ?? []));
    const place = chosen.openstack && readPlace(resources ?? []);
    const planWith = (appData?: SiteConfig["appData"]) => {
        const whole = { ...chosen, appData, declinesBackup: asObject(config)["backup"] === false };
        return place === undefined
            ? { plan: makePlan(whole, hosts, allWarnings, read?.files), site: whole }
            : placeSite(whole, { ...place, addresses: addresses ?? place.addresses }, allWarnings, read?.files);
    };
    // Only a plan tells on which agents an app may run.
    const draft = planWith();
    const appData =
        work === undefined || chosen.backup?.timer === undefined ? [] : readAppData(draft, work, readResources);
    const planned = appData.length === 0 ? draft : planWith(appData);
    const plan = addRepositories(planned.plan, chosen, hosts, () => resources, choices);
    return { site: planned.site, plan, choices: resources && choices.toRecord() };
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
 * @param values of the stack, for `${config:NAME}` and `${secret:NAME}`; and the work of its program, as {@link planSite} got it
 * @param state of the stack; by default, nothing is deployed
 */
export function planSiteWork(
    site: SiteConfig,
    plan: SitePlan,
    root: string,
    values: Pick<WorkSources, "config" | "numberText" | "hasSecret" | "isPartial" | "program">,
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
