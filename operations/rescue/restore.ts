/**
 * Restores a site: holds the schedulers, installs the lost data where the services will find it when they start, and brings it up to
 * date. `pulumi up` starts the services, with its usual order and health checks.
 */
import { HttpOpenStack } from "../../clients/openstack/client";
import { firstLine, UserError } from "../../common/errors";
import { askTwice } from "../../common/lookup";
import { holdMachines } from "../../stack/lock/hold";
import type { StackState } from "../../stack/pulumiStack";
import { type Comparison, compareWithSite } from "./catchUp/compare";
import { controlHolds } from "./catchUp/holds";
import { type MissingMachines, recoverMachines } from "./cloud/recoverMachines";
import { controlService, finishRestore, HostDownError, installCopy } from "./hosts";
import { findChangedSecrets, readHostSecrets } from "./hostSecrets";
import { describeFacts, hostParts } from "./manifest";
import { supplyPrograms } from "./programs/supply";
import type { Progress } from "./progress";
import { hasCopies, needsHolds, planRestore, type RestoreOptions, type RestorePlan } from "./restorePlan";
import type { RescueContext } from "./site";
import { startServices } from "./startServices";
import { verifySite } from "./verify";

/** @returns false when the site is back, but has the problems that were logged */
export async function restoreSite(declared: RescueContext, options: RestoreOptions): Promise<boolean> {
    const machines = await recoverMachines(declared, options, (cloud) => new HttpOpenStack(cloud));
    const context = { ...declared, site: machines.site };
    if (machines.missing !== undefined) {
        await checkWithoutMachines(context, options, machines.missing);
        return true;
    }
    return holdMachines(machines.site, () => restoreHosts(context, options, machines.isImported));
}

/** @param isImported the state has just come from the backup */
async function restoreHosts(context: RescueContext, options: RestoreOptions, isImported: boolean): Promise<boolean> {
    const { site, progress } = context;
    const plan = await planRestore(context, options);
    logPlan(plan, progress);
    const comparison = needsHolds(plan) ? await comparePlan(context, options, plan) : undefined;
    const { programs } = options;
    if (programs !== undefined)
        await progress.runStep("programs", () => supplyPrograms(context, programs, options.check));
    if (options.check) {
        progress.log("nothing was changed: --check");
        return true;
    }
    const state = plan.state ?? (await importState(plan.savedState ?? "", context));
    const isRunning = [...plan.parts.values()].every(({ decision }) => decision.action === "leave");
    if (isRunning && (isImported || plan.state === undefined)) await requireCurrentSecrets(context);
    const members = hostParts.flatMap((part) => site.members[part]);
    // The marks of an earlier restore would make this cluster's data pass for the copy.
    if (plan.isOtherCluster) await Promise.all(members.map(finishRestore));
    if (needsHolds(plan))
        await progress.runStep("schedulers stopped", () => controlHolds(plan.holds.reachable, "hold"));
    if (hasCopies(plan)) await installCopies(context, plan, options.replace);
    const problems = [...(await startServices(context, plan, state, comparison)), ...(await verifySite(context))];
    for (const problem of problems) progress.log(`PROBLEM: ${problem}`);
    if (problems.length > 0) return false;
    const warn = (error: unknown): void =>
        progress.log(`warning: a host still has the mark of this restore: ${firstLine(error)}`);
    await Promise.all(members.map((member) => askTwice(() => finishRestore(member)).catch(warn)));
    return true;
}

async function comparePlan(context: RescueContext, options: RestoreOptions, plan: RestorePlan): Promise<Comparison> {
    for (const host of plan.holds.downHosts)
        context.progress.log(`${host} is down: keep it off until the restore has finished`);
    return compareWithSite(context, options, {
        copies: new Map([...plan.parts].flatMap(([part, { copy }]) => (copy === undefined ? [] : [[part, copy]]))),
        copyId: plan.parts.get("zookeeper")?.copyId,
        stateText: plan.state?.text ?? plan.savedState ?? "{}",
    });
}

async function checkWithoutMachines(
    context: RescueContext,
    options: RestoreOptions,
    missing: MissingMachines,
): Promise<void> {
    if (missing.parts.length > 0) {
        const { copies } = await options.openParts(missing.parts);
        await compareWithSite(context, options, { ...missing, copies, copyId: copies.get("zookeeper")?.id });
    }
    context.progress.log(
        "nothing was changed: --check. A restore first recreates the lost machines, then inspects the hosts",
    );
}

function logPlan({ parts }: RestorePlan, progress: Progress): void {
    for (const [part, { decision, copy }] of parts) {
        if (decision.action === "leave") progress.log(`${part}: left alone, ${decision.reason}`);
        if (decision.action === "install" && copy !== undefined)
            progress.log(`${part}: ${describeFacts(copy.facts)}; for ${decision.hosts.join(", ")}`);
    }
}

async function importState(text: string, { stack, progress }: RescueContext): Promise<StackState> {
    const state = await progress.runStep("Pulumi's state: imported", async () => {
        await stack.importState(text);
        return stack.exportState();
    });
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
    }
}
