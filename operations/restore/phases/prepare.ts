/** The phases before any service is touched: machines, the plan, Pulumi's state and the hosts' setup. */
import { UserError } from "../../../common/errors";
import { compareWithSite, type Comparison, type RestoredData } from "../catchUp/compare";
import { listHolds } from "../catchUp/holds";
import { type MissingMachines, surveyMachines } from "../cloud/recoverMachines";
import { DataRestore } from "../data/dataRestore";
import { describeRenewal } from "../expiredCertificates";
import { findChangedSecrets, readHostSecrets } from "../../rescue/hostSecrets";
import { describeFacts } from "../../rescue/manifest";
import { announceMove, moveToNewPlace } from "../place/newPlace";
import { NO_CLOUD } from "../place/projects";
import { prepareHosts } from "../prepareHosts";
import { checkPrograms, supplyPrograms } from "../supplyPrograms";
import type { Progress } from "../../rescue/progress";
import { findReachableServices } from "../reachable";
import { hasCopies, needsHolds, planRestore, type RestoreOptions, type RestorePlan } from "../restorePlan";
import { hasUnknowns, parseOwnState, type RescueContext } from "../../rescue/site";
import type { Phase } from "./phase";

function logPlan({ parts }: RestorePlan, progress: Progress): void {
    for (const [part, { decision, copy }] of parts) {
        if (decision.action === "leave") progress.log(`${part}: left alone, ${decision.reason}`);
        if (decision.action === "install" && copy !== undefined)
            progress.log(`${part}: ${describeFacts(copy.facts)}; for ${decision.hosts.join(", ")}`);
    }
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
}

export const recoverMachines: Phase = async (run) => {
    const survey = await surveyMachines(run.context, run.options, run.connect);
    run.record({ cloud: survey?.cloud ?? NO_CLOUD });
    if (survey === undefined) return undefined;
    const { intent, missing } = survey;
    run.context = { ...run.context, site: survey.site };
    return {
        intent,
        async apply() {
            const { site, cloud, isImported } = await survey.recover();
            run.context = { ...run.context, site };
            run.isImported = isImported;
            run.record({ cloud });
        },
        preview: missing && (() => checkWithoutMachines(run.context, run.options, missing)),
        previewLimit: missing && "A restore first recreates the lost machines, then inspects the hosts",
    };
};

export const inspectSite: Phase = async (run) => {
    const { context, options } = run;
    const plan = await planRestore(context, options);
    const formerText = plan.state?.text ?? plan.savedState ?? "{}";
    announceMove(context, formerText, run.get("cloud"));
    const stateText = moveToNewPlace(context.site, run.get("cloud"))(formerText);
    logPlan(plan, context.progress);
    if (needsHolds(plan)) run.comparison = await comparePlan(context, options, plan, { stateText });
    run.record({ plan, foundState: plan.state, formerText });
    return undefined;
};

export const sendPrograms: Phase = ({ context, options: { programs } }) =>
    programs && {
        intent: "give the hosts the programs that they lack",
        apply: () => context.progress.runStep("programs", () => supplyPrograms(context, programs)),
        preview: () => context.progress.runStep("programs", () => checkPrograms(context, programs)),
    };

export const recordPlace: Phase = (run) => {
    const { site, stack, progress } = run.context;
    const found = run.get("foundState");
    const edit = moveToNewPlace(site, run.get("cloud"));
    const text = edit(run.get("formerText"));
    if (text === found?.text) {
        run.record({ state: found });
        return undefined;
    }
    run.record({ state: { text, resources: parseOwnState(site, text) } });
    run.isImported ||= found === undefined;
    return {
        intent: found === undefined ? "import Pulumi's state from the backup" : "record the new addresses",
        async apply() {
            if (found === undefined)
                await progress.runStep("Pulumi's state: imported", () =>
                    stack.importState(run.get("formerText"), edit),
                );
            else await progress.runStep("new addresses recorded", () => stack.rewriteState(text));
            const state = await stack.exportState();
            if (state === undefined) throw new UserError("the state of the backup has no resources");
            run.record({ state });
        },
    };
};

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

export const compareSecrets: Phase = (run) => {
    const isRunning = [...run.get("plan").parts.values()].every(({ decision }) => decision.action === "leave");
    if (!isRunning || !run.isImported) return undefined;
    return {
        intent: "discard that state again if the site's secrets have been rotated since",
        apply: () => requireCurrentSecrets(run.context),
    };
};

export const findServices: Phase = async (run) => {
    const state = run.get("state");
    const services = await findReachableServices(run.context.site, state);
    run.record({ services, data: new DataRestore(run.context, run.options, state, services) });
    return undefined;
};

/** A setup step may have mounted a disk that still has the data. */
async function planAgain(context: RescueContext, options: RestoreOptions, first: RestorePlan): Promise<RestorePlan> {
    const plan = await planRestore(context, options);
    const listDecisions = ({ parts }: RestorePlan): string =>
        [...parts.values()].map(({ decision }) => decision.action).join();
    if (listDecisions(plan) !== listDecisions(first)) logPlan(plan, context.progress);
    return plan;
}

export const prepareAllHosts: Phase = (run) => {
    const { context, options } = run;
    const services = run.get("services");
    if (services.silentHosts.length > 0)
        context.progress.log(`unreachable, left for a later run: ${services.silentHosts.join(", ")}`);
    const preparation = "run missing setup steps, and create missing secrets and certificates";
    const renewal = describeRenewal(run.get("state").resources);
    return {
        intent: renewal === undefined ? preparation : `${preparation}; ${renewal}`,
        async apply() {
            const hasRunSteps = await prepareHosts(context, run.get("state"), services);
            if (!hasRunSteps || !hasCopies(run.get("plan"))) return;
            const plan = await planAgain(context, options, run.get("plan"));
            run.record({ plan });
            if (!needsHolds(plan)) run.comparison = undefined;
        },
    };
};
