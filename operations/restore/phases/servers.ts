/** The phases that hold the schedulers, and start ZooKeeper and the masters. */
import { askTwice } from "../../../common/lookup";
import { qualifyName } from "../../../site/deployed/record";
import { controlHolds } from "../catchUp/holds";
import { isExpiredAgent } from "../expiredCertificates";
import { finishAll } from "../../rescue/finishAll";
import { controlService, finishRestore, HostDownError, installCopy } from "../../rescue/hosts";
import { formatAge } from "../../rescue/manifest";
import { forgetMasters, removeLostAgents } from "../masters";
import { markIncomplete, reclaimPaths } from "../../rescue/owners";
import { describeChanges } from "../prepareHosts";
import { selectTargets } from "../reachable";
import { hasCopies, needsHolds, type RestorePlan } from "../restorePlan";
import type { RescueContext } from "../../rescue/site";
import type { Phase, RestoreRun } from "./phase";

const HELD_NOTE =
    "Tasks keep running, but the schedulers stay disconnected from Mesos until you run this restore again.";

const selectKind = (run: RestoreRun, kind: string): string[] =>
    run
        .get("services")
        .targets.filter((urn) => urn.includes(`::${qualifyName(run.context.site.recorded?.name, kind)}-`));

export const holdSchedulers: Phase = (run) => {
    const { site, progress } = run.context;
    const plan = run.get("plan");
    if (!needsHolds(plan)) return undefined;
    return {
        intent: "stop the schedulers, while their tasks keep running",
        async apply() {
            // The marks of an earlier restore would make this cluster's data pass for the copy.
            if (plan.isOtherCluster) await Promise.all(Object.values(site.members).flat().map(finishRestore));
            await progress.runStep("schedulers stopped", () => controlHolds(plan.holds.reachable, "hold"));
            if (plan.holds.reachable.length > 0) run.failureNote = HELD_NOTE;
        },
    };
};

/** Installs the copies where services that are not running will find them. */
async function stopAndInstall(context: RescueContext, { parts }: RestorePlan, replace: boolean): Promise<void> {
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

export const installCopies: Phase = (run) => {
    const plan = run.get("plan");
    if (!hasCopies(plan)) return undefined;
    return {
        intent: "stop the masters, and install the copies",
        apply: () => stopAndInstall(run.context, plan, run.options.replace),
    };
};

/** The same run installs restic, and has the hosts that survive admit the new ones. */
export const startZooKeeper: Phase = (run) => {
    const { site, stack, progress } = run.context;
    const { recorded, targets } = run.get("services");
    const isStarting = run.get("plan").parts.get("zookeeper")?.isStarting === true;
    const needsRepair = isStarting || hasCopies(run.get("plan"));
    const tools = selectTargets(site, targets, [...site.plan.services.dataBackup, ...(site.plan.firewalls ?? [])]);
    const repair = (title: string, urns: readonly string[]): Promise<number> =>
        progress.runStep(title, () => stack.repairResources(urns), describeChanges);
    return {
        intent: needsRepair ? "refresh the services, and start ZooKeeper" : "refresh the services",
        async apply() {
            await progress.runStep("services refreshed", () => stack.refreshResources(recorded));
            if (needsRepair) await repair("ZooKeeper", [...selectKind(run, "zookeeper"), ...tools]);
            else if (tools.length > 0) await repair("hosts' tools and firewalls", tools);
            if (isStarting)
                await progress.runStep(
                    "owners in ZooKeeper",
                    () => reclaimPaths(site, stack),
                    (paths) =>
                        paths.length === 0
                            ? "unchanged"
                            : `access granted to the current passwords: ${paths.join(", ")}`,
                );
            if (run.get("plan").parts.get("zookeeper")?.copyId !== undefined)
                for (const line of await markIncomplete(site, stack)) progress.conclude(line);
        },
    };
};

async function repairMasters(run: RestoreRun): Promise<void> {
    const { context, comparison } = run;
    const { stack, progress } = context;
    const plan = run.get("plan");
    const registry = plan.parts.get("registry");
    if (hasCopies(plan) || registry?.isStopped === true) {
        await progress.runStep("previous masters removed from ZooKeeper", () => forgetMasters(context));
        await progress.runStep("masters", () => stack.repairResources(selectKind(run, "master")), describeChanges);
    }
    if (registry?.isStarting === true)
        await progress.runStep(
            "lost agents",
            () => removeLostAgents(context, comparison?.removedAgents ?? []),
            (hosts) => (hosts.length === 0 ? "none" : `marked as gone: ${hosts.join(", ")}`),
        );
}

/**
 * Running agents must register before the schedulers ask for their tasks. They cannot if they still look for ZooKeeper at its old
 * addresses, or if their certificates have expired.
 */
async function redirectAgents(run: RestoreRun): Promise<void> {
    const { stack, progress } = run.context;
    const { resources } = run.get("state");
    const stranded = new Set(
        resources
            .filter((agent) => agent.inputs?.["isStranded"] === true || isExpiredAgent(agent))
            .map(({ urn }) => urn),
    );
    const targets = run.get("services").recorded.filter((urn) => stranded.has(urn));
    if (targets.length > 0)
        await progress.runStep("surviving agents", () => stack.repairResources(targets), describeChanges);
}

export const startMasters: Phase = (run) => {
    if (run.comparison === undefined)
        return run.get("plan").parts.get("registry")?.isStarting === true
            ? { intent: "start the masters", apply: () => repairMasters(run) }
            : undefined;
    const data = run.get("data");
    return {
        intent: "start the masters, and meanwhile restore missing directories",
        apply: () => finishAll([repairMasters(run).then(() => redirectAgents(run)), data.restoreDirectories()]),
        preview: () => data.preview(),
    };
};
