/**
 * Restores a site: holds the schedulers, installs the lost data where the services will find it when they start, and brings it up to
 * date. `pulumi up` starts the services, with its usual order and health checks.
 */
import { HttpOpenStack } from "../../clients/openstack/client";
import { firstLine, UserError } from "../../common/errors";
import { askTwice } from "../../common/lookup";
import { holdMachines } from "../../stack/lock/hold";
import type { StackState } from "../../stack/pulumiStack";
import type { StateEdit } from "../../stack/stateEdit";
import { compareWithSite, type Comparison, type RestoredData } from "./catchUp/compare";
import { controlHolds, listHolds, surveyHolds } from "./catchUp/holds";
import type { Connect } from "./cloud/adoptMachines";
import { type MissingMachines, type RecoveredMachines, recoverMachines } from "./cloud/recoverMachines";
import { DataRestore } from "./data/dataRestore";
import { controlService, finishRestore, HostDownError, inspectMembers, installCopy } from "./hosts";
import { findChangedSecrets, readHostSecrets } from "./hostSecrets";
import { describeFacts, formatAge, hostParts } from "./manifest";
import { announceMove, moveToNewPlace } from "./place/newPlace";
import { prepareHosts } from "./prepareHosts";
import { supplyPrograms } from "./programs/supply";
import type { Progress } from "./progress";
import { findReachableServices } from "./reachable";
import { hasCopies, needsHolds, planRestore, type RestoreOptions, type RestorePlan } from "./restorePlan";
import { hasUnknowns, parseOwnState, type RescueContext } from "./site";
import { type Start, startServices } from "./startServices";
import { completeSite } from "./verify";

/** @returns false when the site is back, but has the problems that were logged */
export async function restoreSite(
    declared: RescueContext,
    options: RestoreOptions,
    connect: Connect = (cloud) => new HttpOpenStack(cloud),
): Promise<boolean> {
    const machines = await recoverMachines(declared, options, connect);
    const context = { ...declared, site: machines.site };
    if (machines.missing !== undefined) {
        await checkWithoutMachines(context, options, machines.missing);
        return true;
    }
    const restore = options.data?.name === undefined ? restoreHosts : restoreNamedData;
    return holdMachines(machines.site, () => restore(context, options, machines));
}

/** On a site that runs. It touches only the hosts and the app of that data. */
async function restoreNamedData(
    context: RescueContext,
    options: RestoreOptions,
    { cloud }: RecoveredMachines,
): Promise<boolean> {
    const { site, stack, progress } = context;
    const found = await stack.exportState();
    const holds = await surveyHolds(site.plan);
    const members = holds.isHeld ? await Promise.all(hostParts.map((part) => inspectMembers(site.members[part]))) : [];
    if (
        found === undefined ||
        members.flatMap((part) => [...part.values()]).some((one) => "error" in one || one.restored !== "")
    )
        throw new UserError("nothing was changed: the site itself needs a restore\n  fix: run it without --data");
    announceMove(context, found.text, cloud);
    const state = options.check ? found : await recordPlace(context, found, "", moveToNewPlace(site, cloud));
    const services = await findReachableServices(site, state);
    const data = new DataRestore(context, options, state, services);
    if (options.check) {
        await data.check();
        progress.log("nothing was changed: --check");
        return true;
    }
    if (await data.hasNewHosts()) await prepareHosts(context, state, services, data.hosts);
    // An interrupted run may have left Marathon held.
    if (holds.isHeld)
        await controlHolds(
            holds.reachable.filter(({ spec }) => spec.service.kind === "marathon"),
            "release",
        );
    await data.restoreOnRunningSite();
    const problems = await data.waitForApps();
    for (const problem of problems) progress.log(`PROBLEM: ${problem}`);
    return problems.length === 0;
}

/** A setup step may have mounted a disk that still has the data. */
async function planAgain(context: RescueContext, options: RestoreOptions, first: RestorePlan): Promise<RestorePlan> {
    const plan = await planRestore(context, options);
    const listDecisions = ({ parts }: RestorePlan): string =>
        [...parts.values()].map(({ decision }) => decision.action).join();
    if (listDecisions(plan) !== listDecisions(first)) logPlan(plan, context.progress);
    return plan;
}

async function restoreHosts(
    context: RescueContext,
    options: RestoreOptions,
    { cloud, isImported }: RecoveredMachines,
): Promise<boolean> {
    const { site, progress } = context;
    const first = await planRestore(context, options);
    const formerText = first.state?.text ?? first.savedState ?? "{}";
    announceMove(context, formerText, cloud);
    const edit = moveToNewPlace(site, cloud);
    const text = edit(formerText);
    logPlan(first, progress);
    const comparison = needsHolds(first) ? await comparePlan(context, options, first, { stateText: text }) : undefined;
    const { programs } = options;
    if (programs !== undefined)
        await progress.runStep("programs", () => supplyPrograms(context, programs, options.check));
    if (options.check) {
        const planned = { text, resources: parseOwnState(site, text) };
        await new DataRestore(context, options, planned, await findReachableServices(site, planned)).check();
        progress.log("nothing was changed: --check");
        return true;
    }
    const state = await recordPlace(context, first.state, formerText, edit);
    const isRunning = [...first.parts.values()].every(({ decision }) => decision.action === "leave");
    if (isRunning && (isImported || first.state === undefined)) await requireCurrentSecrets(context);
    const services = await findReachableServices(site, state);
    if (services.silentHosts.length > 0)
        progress.log(`unreachable, left for a later run: ${services.silentHosts.join(", ")}`);
    const hasRunSteps = await prepareHosts(context, state, services);
    const plan = hasRunSteps && hasCopies(first) ? await planAgain(context, options, first) : first;
    const start = { plan, state, services, data: new DataRestore(context, options, state, services) };
    return bringBack(context, options, start, needsHolds(plan) ? comparison : undefined);
}

async function bringBack(
    context: RescueContext,
    options: RestoreOptions,
    start: Start,
    comparison: Comparison | undefined,
): Promise<boolean> {
    const { site, progress } = context;
    const { plan, state, services } = start;
    const members = hostParts.flatMap((part) => site.members[part]);
    // The marks of an earlier restore would make this cluster's data pass for the copy.
    if (plan.isOtherCluster) await Promise.all(members.map(finishRestore));
    if (needsHolds(plan))
        await progress.runStep("schedulers stopped", () => controlHolds(plan.holds.reachable, "hold"));
    if (hasCopies(plan)) await installCopies(context, plan, options.replace);
    const problems = await startServices(context, start, comparison);
    // Only schedulers that were held are sure to run by now, and a reservation can be read only when its agent is back.
    const isReadable =
        comparison !== undefined &&
        services.silentHosts.length === 0 &&
        !state.resources.some(({ type }) => type === "mesos:index:MesosReservation");
    problems.push(...(await completeSite(context, isReadable)));
    for (const problem of problems) progress.log(`PROBLEM: ${problem}`);
    if (problems.length > 0) return false;
    const warn = (error: unknown): void =>
        progress.log(`warning: a host still has the mark of this restore: ${firstLine(error)}`);
    await Promise.all(members.map((member) => askTwice(() => finishRestore(member)).catch(warn)));
    return true;
}

async function comparePlan(
    context: RescueContext,
    options: RestoreOptions,
    plan: RestorePlan,
    rest: Pick<RestoredData, "stateText" | "lostMachines">,
): Promise<Comparison> {
    for (const host of plan.holds.downHosts)
        context.progress.log(`${host} is down: keep it off until the restore has finished`);
    return compareWithSite(context, options, {
        copies: new Map([...plan.parts].flatMap(([part, { copy }]) => (copy === undefined ? [] : [[part, copy]]))),
        copyId: plan.parts.get("zookeeper")?.copyId,
        ...rest,
    });
}

async function checkWithoutMachines(
    context: RescueContext,
    options: RestoreOptions,
    missing: MissingMachines,
): Promise<void> {
    const { site, progress } = context;
    const { lostMachines, stateText } = missing;
    const inspected = [...Object.values(site.members).flat(), ...listHolds(site.plan).map(({ spec }) => spec)];
    const areServersThere = inspected.every(
        ({ host, connection }) => !lostMachines.has(host) && !lostMachines.has(connection.jump?.host ?? ""),
    );
    if (lostMachines.size > 0 && areServersThere && !hasUnknowns(site)) {
        const plan = await planRestore(context, options);
        logPlan(plan, progress);
        if (needsHolds(plan)) await comparePlan(context, options, plan, { stateText, lostMachines });
    } else if (missing.parts.length > 0) {
        const { copies } = await options.openParts(missing.parts);
        await compareWithSite(context, options, { ...missing, copies, copyId: copies.get("zookeeper")?.id });
    }
    progress.log("nothing was changed: --check. A restore first recreates the lost machines, then inspects the hosts");
}

function logPlan({ parts }: RestorePlan, progress: Progress): void {
    for (const [part, { decision, copy }] of parts) {
        if (decision.action === "leave") progress.log(`${part}: left alone, ${decision.reason}`);
        if (decision.action === "install" && copy !== undefined)
            progress.log(`${part}: ${describeFacts(copy.facts)}; for ${decision.hosts.join(", ")}`);
    }
}

/** @param saved the backup's state, for a stack without one */
async function recordPlace(
    { stack, progress }: RescueContext,
    found: StackState | undefined,
    saved: string,
    edit: StateEdit,
): Promise<StackState> {
    const edited = found && edit(found.text);
    if (found !== undefined && edited === found.text) return found;
    if (edited === undefined) await progress.runStep("Pulumi's state: imported", () => stack.importState(saved, edit));
    else await progress.runStep("new addresses recorded", () => stack.rewriteState(edited));
    const state = await stack.exportState();
    if (state === undefined) throw new UserError("the state of the backup has no resources");
    return state;
}

/** An old state would give a running site its old secrets back, and use passwords that the masters refuse. */
async function requireCurrentSecrets({ site, stack }: RescueContext): Promise<void> {
    const { plan } = site;
    const saved = await stack.readSecrets(plan.secrets.map((secret) => secret.name));
    const changed = findChangedSecrets((await readHostSecrets(plan)).found, saved);
    if (changed.length === 0) return;
    await stack.discardState();
    throw new UserError(
        `Pulumi's state in the backup was not used: the site is running, and these secrets have been rotated since the backup: ${changed.join(", ")}\n  fix: pulumi-mesos adopt -s ${site.stack}`,
    );
}

/** Installs the copies where services that are not running will find them. */
async function installCopies(context: RescueContext, { parts }: RestorePlan, replace: boolean): Promise<void> {
    const { site, progress } = context;
    // All masters, even those that keep their data: they must find their leader together, in a ZooKeeper without old masters.
    await Promise.all(
        site.members.registry.map((member) =>
            askTwice(() => controlService(member, "stop")).catch((error: unknown) => {
                if (!(error instanceof HostDownError)) throw error;
                progress.log(error.message);
            }),
        ),
    );
    for (const [part, { decision, copy }] of parts) {
        if (decision.action !== "install" || copy === undefined) continue;
        const targets = site.members[part].filter(({ host }) => decision.hosts.includes(host));
        // Members that still run would bring their data back to those that have the copy.
        if (replace) await Promise.all(targets.map((member) => controlService(member, "stop")));
        await progress.runStep(
            `${part}: installed`,
            () => Promise.all(targets.map((member) => installCopy(member, copy.archive, { id: copy.id, replace }))),
            () => `on ${targets.map(({ host }) => host).join(", ")}`,
        );
        progress.conclude(`${part}: from ${copy.id}, ${formatAge(new Date(copy.facts.time * 1000), new Date())} old`);
    }
}
