/** Compares what the program declares with the stack's state, and refuses a run that would lose persistent volumes. */
import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { confirms, parseConsents } from "../../common/consent";
import { isRunFor, readRunContext } from "../../common/runContext";
import { encodeFact } from "../../provider/facts";
import type { CheckVolumesArgs, CheckVolumesResult } from "../../provider/functions/checkVolumes";
import { formatDataLoss, formatDataRefusal, nameData } from "../../provider/gate/machineData";
import { asApplied } from "../../provider/pending";
import { readVolumeAccess, type VolumeAccess } from "../../provider/volumes/access";
import type { SitePlan } from "../../site";
import { listMachineData, type MachineData } from "../../site/change/machineData";
import {
    type VolumeUse,
    emptyVolumeUse,
    listExpectedVolumes,
    readVolumeUse,
} from "../../site/change/volumes/volumeUse";
import { adviseOnLosses, formatConfirmedLoss, formatRefusal } from "../../site/change/volumes/losses";
import { findReplacedMachines } from "../../site/change/volumes/machines";
import { findVolumeRisks, type VolumeRisk } from "../../site/change/volumes/risks";
import { isFileWork } from "../../site/deployed/record";
import { planWorkData, type WorkDataPlan } from "../../site/plan/workData";
import type { GuardedRun, RunCheck } from "./guard";
import { exportOwnState, hasEngine, oncePerRun, readOwnResources } from "./ownState";
import { findScope, selectResources } from "./scope";

const MAX_PROBLEMS = 5;

/** Earlier versions protected apps and reservations with volumes. Only a run that still declares them can end that. */
const PROTECTED_FIX =
    "fix: the state protects the resource; first run up without this change (and without a `protect` option on its parents)";

const unnamedDeployment = oncePerRun(emptyVolumeUse);

/** Components add what they register. Those outside a named site count for the site without a name. */
export function declaredDeployment(parent: pulumi.Resource | undefined): VolumeUse {
    const scope = findScope(parent);
    return scope?.name === undefined ? unnamedDeployment() : scope.deployment;
}

/** The site whose volumes are checked. */
interface GuardedSite {
    readonly plan: SitePlan;
    readonly data: readonly WorkDataPlan[];
    /** Its component. @default - it is the stack's own */
    readonly owner: pulumi.Resource | undefined;
    /** Its part of the state. */
    readonly resources: readonly RecordedResource[];
    /** The state cannot be read, so `resources` is empty. @default false */
    readonly isUnread?: boolean;
}

/** Where nothing checks the run, resources with volumes need Pulumi's protection. */
export const areVolumesGuarded = (): boolean => !(readOwnResources() instanceof Error);

function findRisks({ plan, owner, resources }: GuardedSite, failed: readonly string[]): VolumeRisk[] {
    if (isRunFor("repair")) return [];
    const before = readVolumeUse(resources);
    const { resize } = readRunContext();
    if (!resize) {
        const declared = declaredDeployment(owner);
        const ids = new Set(declared.items.map(({ definition }) => definition["id"]));
        // An app that was handed over keeps its volumes when it leaves the stack.
        const { items } = readVolumeUse(resources.filter(({ retainOnDelete }) => retainOnDelete === true));
        const after = {
            ...declared,
            items: [...declared.items, ...items.filter(({ definition }) => !ids.has(definition["id"]))],
        };
        return findVolumeRisks(before, after, findReplacedMachines(resources, plan.openstack, failed));
    }
    // The autoscaler applies no other pending changes.
    const services = before.services.filter(({ host }) => resize.remove.includes(host));
    return findVolumeRisks({ ...emptyVolumeUse(), services }, emptyVolumeUse());
}

function readAccess({ owner, resources }: GuardedSite): VolumeAccess {
    const revealed = exportOwnState("--show-secrets");
    if (!(revealed instanceof Error)) return readVolumeAccess(selectResources(findScope(owner), revealed));
    // For example, the passphrase was typed at the engine's prompt. The agents' disks can still be read.
    void pulumi.log.warn(`cannot query the masters for persistent volumes: ${revealed.message}`);
    return { ...readVolumeAccess(resources), masters: undefined };
}

/** The gate sees only replacements: a service that is removed cannot tell whether its machine follows. */
async function checkRemovedMachines({ plan, data }: GuardedSite, present: readonly MachineData[]): Promise<void> {
    const { resize } = readRunContext();
    const planned = new Set(plan.openstack?.instances.map(({ host }) => host));
    // Work that moves takes its data along before the engine deletes anything.
    const isMoved = ({ name, host }: MachineData): boolean =>
        data.some((one) => one.name === name && one.spec.host !== host);
    const lost = present.filter((one) =>
        resize ? resize.remove.includes(one.host) : !planned.has(one.host) && !isMoved(one),
    );
    const refused = lost.filter((one) => !confirms(plan, "data", nameData(one)));
    if (refused.length > 0) throw new pulumi.RunError(formatDataRefusal(plan.cluster, refused));
    await Promise.all(lost.map((one) => pulumi.log.warn(formatDataLoss(one))));
}

async function checkVolumes(site: GuardedSite, failed: readonly string[]): Promise<void> {
    // Lets the program declare the rest.
    await setImmediate();
    const { plan, owner, resources } = site;
    const { cluster, confirm } = plan;
    // A restore decides by itself which data comes back.
    const machineData = isRunFor("repair") ? [] : listMachineData(site.data, resources);
    await checkRemovedMachines(site, machineData);
    const risks = findRisks(site, failed);
    const args: CheckVolumesArgs = {
        cluster: findScope(owner)?.name === undefined ? undefined : cluster,
        consents: isRunFor("autoscale") ? [] : parseConsents(confirm),
        machineData: site.isUnread === true && !isRunFor("repair") ? undefined : machineData,
        risks,
        expected: listExpectedVolumes(readVolumeUse(resources)),
        access: risks.length === 0 ? readVolumeAccess([]) : readAccess(site),
    };
    const { losses = [], problems = [] } = (await pulumi.runtime.invoke(
        "mesos:index:checkVolumes",
        args,
        // The plugin that deletes the resources must get the verdict.
        { parent: owner },
    )) as CheckVolumesResult;
    if (losses.length === 0) return;
    const isProtected = losses.some((loss) => loss.isProtected);
    const isAllowed = !isProtected && losses.every((loss) => confirms(plan, "volumes", loss.owner));
    await pulumi.log.debug(encodeFact({ kind: "volumeLoss", isConfirmed: isAllowed, losses }));
    if (isAllowed) return pulumi.log.warn(formatConfirmedLoss(losses));
    const fix = isProtected ? PROTECTED_FIX : adviseOnLosses(cluster, losses);
    const notes = problems.slice(0, MAX_PROBLEMS).map((problem) => `not checked: ${problem}`);
    throw new pulumi.RunError(formatRefusal(losses, ...notes, "nothing was changed", fix));
}

export function guardVolumes({ site, plan, owner }: GuardedRun): RunCheck | undefined {
    const data = planWorkData(site, plan);
    const state = readOwnResources();
    // With nothing to compare, the plugin must still learn of the consents.
    const passConsents =
        hasEngine() && plan.confirm !== undefined
            ? () => checkVolumes({ plan, data, owner, resources: [], isUnread: state instanceof Error }, [])
            : undefined;
    if (state instanceof Error) {
        if (hasEngine())
            void pulumi.log.warn(
                `persistent volumes are checked at each step only, not before the run: ${state.message}`,
            );
        return passConsents;
    }
    // Only its `cluster` tells the site of a program's app on an `existing` Marathon.
    const isOwn = ({ urn, inputs = {} }: RecordedResource): boolean =>
        isFileWork({ urn }) || !("volumeApps" in inputs) || inputs["cluster"] === plan.cluster;
    const resources = selectResources(findScope(owner), state).filter(isOwn).map(asApplied);
    return resources.some(({ type }) => type.startsWith("mesos:"))
        ? (failed) => checkVolumes({ plan, data, owner, resources }, failed)
        : passConsents;
}
