/** Starts ZooKeeper, the masters, the schedulers and then everything else, and corrects old data before it is used. */
import { UserError } from "../../common/errors";
import { nameOf } from "../../provider/urn";
import { qualifyName } from "../../site/deployed/record";
import { resourcePrefix } from "../../site/serviceKinds";
import { findResource, type StackState } from "../../stack/pulumiStack";
import { completeSurvey, surveyAgents } from "./catchUp/agents";
import { CatchUp } from "./catchUp/catchUp";
import type { Comparison } from "./catchUp/compare";
import { resourcesOf } from "./catchUp/evidence";
import { isOwnFramework } from "./catchUp/frameworks";
import { controlHolds } from "./catchUp/holds";
import { removeSettings, settingTypes } from "./catchUp/registry";
import { followMovedMachines } from "./cloud/movedMachines";
import { connectToMasters, endFrameworks, forgetMasters, removeLostAgents } from "./masters";
import { reclaimPaths } from "./owners";
import { findReachableServices } from "./reachable";
import { hasCopies, type RestorePlan } from "./restorePlan";
import { parseOwnState, type RescueContext } from "./site";
import { findMissingSettings } from "./verify";

const SECRET = "mesos:index:GeneratedSecret";
const WORK_TYPES = ["MarathonApp", "MarathonPod", "MarathonGroup", "MetronomeJob", "MetronomeSchedule"];

const describeChanges = (changes: number): string => `${changes} resources changed`;

/** @param urns of the services on reachable hosts */
async function startQuorum(
    context: RescueContext,
    plan: RestorePlan,
    state: StackState,
    urns: readonly string[],
    removedAgents: readonly string[],
): Promise<void> {
    const { site, stack, progress } = context;
    const [zookeeper, registry] = [plan.parts.get("zookeeper"), plan.parts.get("registry")];
    const qualify = (name: string): string => qualifyName(site.recorded?.name, name);
    const urnsOf = (kind: string): string[] => urns.filter((urn) => urn.includes(`::${qualify(kind)}-`));
    // The masters have a credential for each principal, also for those that are newer than Pulumi's state.
    const newSecrets = site.plan.secrets
        .filter(({ name }) => findResource(state.resources, SECRET, qualify(name)) === undefined)
        .map(({ name }) => `**${SECRET}::${qualify(name)}`);
    if (hasCopies(plan) || zookeeper?.isStarting === true)
        await progress.runStep("ZooKeeper", () => stack.repairResources(urnsOf("zookeeper")), describeChanges);
    if (zookeeper?.isStarting === true)
        await progress.runStep(
            "owners in ZooKeeper",
            () => reclaimPaths(site, stack),
            (paths) => (paths.length === 0 ? "unchanged" : `given to the current passwords: ${paths.join(", ")}`),
        );
    if (hasCopies(plan) || registry?.isStopped === true) {
        await progress.runStep("previous masters removed from ZooKeeper", () => forgetMasters(context));
        await progress.runStep(
            "masters",
            () => stack.repairResources([...urnsOf("master"), ...newSecrets]),
            describeChanges,
        );
    }
    if (registry?.isStarting === true)
        await progress.runStep(
            "lost agents",
            () => removeLostAgents(context, removedAgents),
            (hosts) => (hosts.length === 0 ? "none" : `marked as gone: ${hosts.join(", ")}`),
        );
}

/** Running agents still look for ZooKeeper at its old addresses, and must register before the schedulers ask for their tasks. */
async function redirectAgents({ site, stack, progress }: RescueContext, urns: readonly string[]): Promise<void> {
    const running = new Set((await surveyAgents(site, [])).found.map(({ agent }) => agent.hostname));
    const names = site.plan.pools
        .flatMap(({ agents }) => agents)
        .filter(({ service }) => service.kind === "mesosAgent" && running.has(service.hostname))
        .map(({ host }) => qualifyName(site.recorded?.name, `agent-${host}`));
    const targets = urns.filter((urn) => names.includes(nameOf(urn)));
    await progress.runStep("surviving agents", () => stack.repairResources(targets), describeChanges);
}

/** Ends the holds once the frameworks' state is up to date. @returns the problems that remain */
async function startSchedulers(
    context: RescueContext,
    { parts, holds }: RestorePlan,
    urns: readonly string[],
    comparison: Comparison,
): Promise<string[]> {
    const { site, stack, progress } = context;
    const mesos = await connectToMasters(context);
    const agents = await progress.runStep("agents registered", async () =>
        completeSurvey(mesos, await surveyAgents(site, comparison.removedAgents)),
    );
    const registry = parts.get("registry");
    const facts = registry?.copy?.facts;
    const missing = facts?.part === "registry" ? await findMissingSettings(mesos, facts) : [];
    if (registry?.copyId !== undefined) await removeSettings(mesos, comparison.evidence);
    const catchUp = await CatchUp.open(context, comparison);
    const frameworks = parts.get("zookeeper")?.copyId === undefined ? [] : await catchUp.planFrameworks(agents);
    const twinIds = frameworks.flatMap((framework) => framework.twinIds);
    if (twinIds.length > 0)
        await progress.runStep("frameworks of the replaced cluster ended", () => endFrameworks(mesos, twinIds));
    const servers = [...site.plan.schedulers.flatMap(({ members }) => members), ...(site.plan.firewalls ?? [])];
    const names = servers.map((spec) => qualifyName(site.recorded?.name, `${resourcePrefix(spec)}-${spec.host}`));
    const startDetached = async (): Promise<number> => {
        // All at once: `up` would start those that are still installed one after the other.
        await controlHolds(
            holds.reachable.filter(({ mode }) => mode === "detached"),
            "start",
        );
        return stack.repairResources(urns.filter((urn) => names.includes(nameOf(urn))));
    };
    await progress.runStep("schedulers, detached from Mesos", startDetached, describeChanges);
    for (const framework of frameworks)
        await progress.runStep(`state of ${framework.title} updated`, () => catchUp.update(framework, holds.reachable));
    await progress.runStep("schedulers attached to Mesos", async () => {
        await controlHolds(holds.reachable, "release");
        for (const framework of frameworks) if (!isOwnFramework(framework)) await catchUp.waitForLeader(framework);
    });
    return missing.length === 0 ? [] : [`the masters lack settings of the backup: ${missing.join(", ")}`];
}

/**
 * @param comparison undefined if the schedulers are not held
 * @returns the problems that remain
 */
export async function startServices(
    context: RescueContext,
    plan: RestorePlan,
    state: StackState,
    comparison: Comparison | undefined,
): Promise<string[]> {
    const { site, stack, progress } = context;
    const { urns, unreachable } = await findReachableServices(site, state);
    if (unreachable.length > 0) progress.log(`unreachable, left for a later run: ${unreachable.join(", ")}`);
    const problems: string[] = [];
    const moved = followMovedMachines(site, state.text);
    try {
        if (moved !== undefined)
            await progress.runStep("new addresses recorded", () =>
                stack.runCommand(["stack", "import"], { input: moved }),
            );
        await progress.runStep("services refreshed", () => stack.refreshResources(urns));
        await startQuorum(context, plan, state, urns, comparison?.removedAgents ?? []);
        if (moved !== undefined && comparison !== undefined) await redirectAgents(context, urns);
        if (comparison !== undefined) problems.push(...(await startSchedulers(context, plan, urns, comparison)));
    } catch (error) {
        if (comparison === undefined || plan.holds.reachable.length === 0 || !(error instanceof UserError)) throw error;
        throw new UserError(
            `${error.message}\nTasks keep running, but the schedulers stay away from Mesos until you run this restore again.`,
        );
    }
    if ([...plan.parts.values()].some(({ copyId }) => copyId !== undefined)) {
        // Otherwise `up` would compare the repository with a state that may be as old as the backup.
        const work = resourcesOf(parseOwnState(site, state.text), ...WORK_TYPES, ...settingTypes).map(({ urn }) => urn);
        if (work.length > 0)
            await progress.runStep("apps, jobs and quotas refreshed", () => stack.refreshResources(work));
    }
    await progress.runStep("everything else", () => stack.deploy([], { showOutput: true }), describeChanges);
    return problems;
}
