/** Compares a backup with the site as it is now. Changes nothing. */
import type { RecordedResource } from "../../../clients/pulumiState";
import { nodesBelow, type NodeTree } from "../../../clients/zookeeper/tree";
import { adviseConsent, confirms } from "../../../common/consent";
import { UserError } from "../../../common/errors";
import { askTwice, lookUp } from "../../../common/lookup";
import { formatNames } from "../../../common/wording";
import { formatIssues, planSiteWork, type WorkPlan } from "../../../site";
import { selectSiteResources } from "../../../site/deployed/record";
import { listStates } from "../../../site/plan/zookeeperRoot";
import { isKnown } from "../../../site/programWork";
import { findProgramWork, loadSite, requirePlan } from "../../../stack/location";
import { readNodes } from "../../rescue/archive";
import { selectDataSets } from "../../rescue/data/choose";
import type { HostPart } from "../../rescue/manifest";
import type { Copy } from "../../rescue/openBackup";
import type { RestoreOptions } from "../restorePlan";
import { parseOwnState, type RescueContext, type RescueSite } from "../../rescue/site";
import { surveyAgents } from "./agents";
import { type AppPlan, planApps } from "./apps";
import type { Difference, Evidence, FormerState } from "./evidence";
import { type IdentifiedFramework, identifyFramework, listFrameworks } from "./frameworks";
import { type JobsPlan, planJobs } from "./jobs";
import { compareRegistry, findRemovedAgents } from "./registry";

export interface FrameworkPlan extends IdentifiedFramework {
    /** Only for Marathon. */
    readonly apps?: readonly AppPlan[];
    /** Only for Metronome. */
    readonly jobs?: JobsPlan;
}

export function planFrameworks({ plan }: Pick<RescueSite, "plan">, evidence: Evidence): FrameworkPlan[] {
    return listFrameworks(plan).map((declared) => {
        const framework = identifyFramework(declared, evidence);
        const apps = framework.kind === "marathon" ? planApps(framework, evidence) : undefined;
        const jobs = framework.kind === "metronome" ? planJobs(framework, evidence) : undefined;
        const differences = [framework, ...(apps ?? []), jobs].flatMap((part) => part?.differences ?? []);
        return { ...framework, apps, jobs, differences };
    });
}

/** @throws {UserError} with all errors in the definitions */
export function readWork(location: RescueSite, resources: readonly RecordedResource[]): WorkPlan {
    // Definitions are checked against all agents that elastic pools can have.
    const program = findProgramWork(location, resources);
    const { site, plan, folder, file, recorded } = requirePlan(location, { program });
    const stack = loadSite(location);
    const state = {
        resources: () => selectSiteResources(recorded?.name, resources),
        isOutdated: true,
        keepsDeployed: true,
    };
    const result = planSiteWork(site, plan, folder, { ...stack.values, program }, state);
    // Only the engine can complete a definition that neither the program under mocks nor the state has in full.
    if ("work" in result)
        return { ...result.work, items: result.work.items.filter(isKnown), jobs: result.work.jobs.filter(isKnown) };
    const issues = formatIssues(stack.locate(result.issues, file));
    throw new UserError(`the definitions of apps and jobs have errors; nothing was changed\n${issues}`);
}

/** @param copyId of the data that is restored */
async function readFormerState(
    { openParts, survivor }: RestoreOptions,
    copyId: string | undefined,
    { site, progress }: Pick<RescueContext, "site" | "progress">,
): Promise<FormerState> {
    if (survivor !== undefined) return { resources: [], isComplete: true };
    // The backups that hosts make have no state, and a restore works without one.
    const opened = await lookUp(askTwice(() => openParts(["pulumi"], copyId)));
    if (opened.kind === "unknown")
        progress.log(`warning: the stack's state at the time of the backup cannot be read: ${opened.reason}`);
    const backup = opened.kind === "known" ? opened.value : undefined;
    if (backup?.pulumi === undefined) return { resources: [], isComplete: false };
    return { resources: parseOwnState(site, backup.pulumi.state), isComplete: backup.sources.get("pulumi") === copyId };
}

function findOtherClients({ site, plan }: RescueSite, nodes: NodeTree): Difference[] {
    const own = ["/zookeeper", site.masters.zkPath, ...listStates(plan).map(({ path }) => path)];
    return nodesBelow(nodes, "", 1)
        .filter(({ path }) => !own.some((ownPath) => `${ownPath}/`.startsWith(`${path}/`)))
        .map(({ path }) => ({
            text: `${path} in ZooKeeper: not this site's; it is restored as it was, and the program that uses it is not stopped`,
        }));
}

export interface Comparison {
    readonly evidence: Evidence;
    readonly differences: readonly Difference[];
    /** Host names. */
    readonly removedAgents: readonly string[];
}

export interface RestoredData {
    /** None for a part that keeps its data, or that an interrupted restore has installed. */
    readonly copies: ReadonlyMap<HostPart, Copy>;
    /** Of the copy of ZooKeeper's data that this restore, or the interrupted one, installs. */
    readonly copyId: string | undefined;
    /** Output of `pulumi stack export`. */
    readonly stateText: string;
    /** @default - none */
    readonly lostMachines?: ReadonlySet<string>;
}

/**
 * Logs every difference, with what the restore does about it.
 *
 * @throws {UserError} as {@link refuseLosses}
 */
export async function compareWithSite(
    { site, progress }: RescueContext,
    options: RestoreOptions,
    { copies, copyId, stateText, lostMachines }: RestoredData,
): Promise<Comparison> {
    const states = {
        resources: parseOwnState(site, stateText),
        former: await readFormerState(options, copyId, { site, progress }),
    };
    const work = readWork(site, states.resources);
    const [zookeeper, registry] = [copies.get("zookeeper"), copies.get("registry")?.facts];
    const isRehearsal = site.site.rehearsal !== undefined;
    const originals =
        isRehearsal && registry?.part === "registry" ? registry.agents.map(({ hostname }) => hostname) : [];
    const removedAgents = [...findRemovedAgents(states, site.plan), ...originals];
    const agents = await progress.runStep(
        "tasks and volumes on the agents",
        () => surveyAgents(site, removedAgents, lostMachines),
        ({ silent }) => (silent.length === 0 ? "" : `no answer from ${formatNames(silent)}`),
    );
    const savedApps = selectDataSets(site, options.data).flatMap(({ source }) =>
        source.kind === "volumes" ? source.app : [],
    );
    const nodes = zookeeper === undefined ? new Map<string, Buffer>() : await readNodes(zookeeper.archive);
    const evidence = { ...states, nodes, agents, work, savedApps, isRehearsal, replace: options.replace };
    const frameworks = zookeeper === undefined ? [] : planFrameworks(site, evidence);
    const differences = [
        ...(registry?.part === "registry" ? compareRegistry(registry, evidence) : []),
        ...frameworks.flatMap((framework) => framework.differences),
        ...findOtherClients(site, nodes),
    ];
    if (copies.size > 0) progress.log(`differences from the backup: ${differences.length || "none"}`);
    for (const { text } of differences) progress.log(`  ${text}`);
    refuseLosses(site, differences, "nothing was restored");
    return { evidence, differences, removedAgents };
}

/**
 * @param situation what the restore has done so far
 * @throws {UserError} if something that is newer than the backup would be lost without a confirmation
 */
export function refuseLosses({ plan }: RescueSite, differences: readonly Difference[], situation: string): void {
    const losses = differences.flatMap(({ text, fix }) => (fix === undefined ? [] : `  ${text}\n    fix: ${fix}`));
    if (losses.length === 0 || confirms(plan, "rollback", "backup")) return;
    throw new UserError(
        [
            `the restore would destroy work or data that is newer than the backup; ${situation}`,
            ...losses,
            `  to accept the loss, ${adviseConsent(plan.cluster, "rollback", "backup")}`,
        ].join("\n"),
    );
}
