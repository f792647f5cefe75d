/** Creates the declared virtual machines that do not exist, before their hosts are inspected. */
import { parseExport, type RecordedResource } from "../../../clients/pulumiState";
import { UserError } from "../../../common/errors";
import { inspectProject } from "../../../provider/functions/checkCloud";
import { describeRequirements } from "../../../provider/functions/cloudRequirements";
import { readImageIds, readMachines } from "../../../site/deployed/machines";
import { localName } from "../../../site/deployed/place";
import { listAssigned } from "../../../site/plan/elastic";
import type { InstancePlan, SitePlan } from "../../../site/plan/types";
import { hasPlaceholder } from "../../../site/unknownValues";
import { isReal, listFoundation } from "../../../stack/program/targets";
import type { StateResource } from "../../../stack/pulumiStack";
import type { Connect } from "../../adopt/adoptMachines";
import { type HostPart, hostParts } from "../../rescue/manifest";
import {
    addMachineConnections,
    hasUnknowns,
    parseOwnState,
    type RescueContext,
    type RescueSite,
} from "../../rescue/site";
import { announceMove, leaveOldPlace } from "../place/newPlace";
import { type CloudSurvey, surveyCloud } from "../place/projects";
import type { Progress } from "../../rescue/progress";
import { findSilentHosts } from "../reachable";
import { requireGivenSecrets, type RestoreOptions } from "../restorePlan";
import { mountVolumes } from "./mountVolumes";

/** Names of hosts whose machine, or data volume, is declared but not in the cloud. */
export interface LostResources {
    readonly machines: ReadonlySet<string>;
    readonly volumes: ReadonlySet<string>;
}

export interface MissingMachines {
    /** Names of the hosts. */
    readonly lostMachines: ReadonlySet<string>;
    /** Those that must come from a backup. */
    readonly parts: readonly HostPart[];
    /** Output of `pulumi stack export`. */
    readonly stateText: string;
}

/** What the state lacks is lost too: a refresh, or a restore that has failed, removes it from there. */
export function findLostResources(
    instances: readonly InstancePlan[],
    resources: readonly StateResource[],
    { ids }: Pick<CloudSurvey, "ids">,
): LostResources {
    const existing = new Set(resources.filter(({ id = "" }) => ids.has(id)).map(localName));
    const findLost = (declared: readonly InstancePlan[], suffix: string): Set<string> =>
        new Set(declared.map(({ host }) => host).filter((host) => !existing.has(host + suffix)));
    const withVolume = instances.filter(({ dataVolume }) => dataVolume !== undefined);
    return { machines: findLost(instances, "-instance"), volumes: findLost(withVolume, "-data") };
}

/** Whether an earlier run has created an instance, but has not seen it boot or has not attached its volume. */
function hasUnfinished({ instances }: SitePlan, resources: readonly RecordedResource[]): boolean {
    const finished = new Map(
        resources.filter(({ initErrors }) => !initErrors?.length).map((one) => [localName(one), one]),
    );
    return instances.some(({ host, dataVolume }) => {
        const id = finished.get(`${host}-instance`)?.id;
        const isAttached = dataVolume === undefined || finished.has(`${host}-data-attachment`);
        return id === undefined || finished.get(`${host}-machine`)?.inputs?.["instance"] !== id || !isAttached;
    });
}

/** Parts that have lost the data of most members. Only a backup has them. */
export function findLostParts(
    { plan, members }: Pick<RescueSite, "plan" | "members">,
    lost: LostResources,
): HostPart[] {
    const withVolume = new Set(
        plan.instances.filter(({ dataVolume }) => dataVolume !== undefined).map(({ host }) => host),
    );
    const hasLostData = ({ host }: { readonly host: string }): boolean =>
        lost.machines.has(host) && (!withVolume.has(host) || lost.volumes.has(host));
    return hostParts.filter((part) => members[part].filter(hasLostData).length > members[part].length / 2);
}

const holdsData = ({ members }: RescueSite, name: string): boolean =>
    hostParts.some((part) => members[part].some(({ host }) => host === name));

interface RecoveredMachines {
    /** With the connections to its machines. */
    readonly site: RescueSite;
    readonly cloud: CloudSurvey;
    /** The state has just come from the backup. */
    readonly isImported: boolean;
}

export interface MachineSurvey extends Pick<RecoveredMachines, "site" | "cloud"> {
    /** What `recover` does; completes "would …". */
    readonly intent: string;
    readonly recover: () => Promise<RecoveredMachines>;
    /** Set if not all hosts can be inspected before the recovery. */
    readonly missing?: MissingMachines;
}

type Options = Pick<RestoreOptions, "openParts" | "survivor" | "readEdited">;

/** Only a refresh can tell whether the machines that a program creates itself still exist. */
async function listDoubtfulHosts(site: RescueSite, progress: Progress): Promise<string[]> {
    const silent = await findSilentHosts(site);
    if (silent.length > 0)
        progress.log(
            `no answer from ${silent.join(", ")}: the program's own machines are refreshed, and created again if they are lost`,
        );
    return silent;
}

/** Refuses what would stop the restore once the machines exist. @returns the parts that must come from a backup */
async function checkAhead(context: RescueContext, options: Options, lost: LostResources): Promise<HostPart[]> {
    const { site, progress } = context;
    await requireGivenSecrets(context);
    const parts = options.survivor === undefined ? findLostParts(site, lost) : [];
    if (parts.length > 0) await progress.runStep("backup opened and verified", () => options.openParts(parts));
    return parts;
}

/**
 * The check with which `up` begins, before a restore has changed anything.
 * @throws {UserError} if a project lacks a quota, a flavor, an image, a zone or a key pair
 */
async function requireRoom(
    { plan, recorded }: RescueSite,
    resources: readonly RecordedResource[],
    connect: Connect,
): Promise<void> {
    const { openstack } = plan;
    if (openstack === undefined) return;
    const question = {
        machines: readMachines(resources, openstack),
        imageIds: readImageIds(resources, openstack),
        budgets: new Map(
            plan.pools.flatMap(({ agents }) => agents.map(({ host, rollout }) => [host, rollout.maxUnavailable])),
        ),
        // Declared keys need no key pair in Nova.
        publicKeys: new Map(openstack.keyPairs.map(({ name }) => [name, []])),
        recorded: new Map(resources.map((resource) => [localName(resource), resource])),
        programPorts: new Set<string>(),
        isProgram: recorded !== undefined,
        isDryRun: true,
    };
    for (const project of openstack.projects) {
        const args = { ...describeRequirements(project, openstack, question), acceptsDoubt: true };
        const { problems } = await inspectProject(() => connect(args.cloud), args);
        if (problems.length > 0)
            throw new UserError(
                `OpenStack cannot provide what the site needs; nothing was changed\n${problems.join("\n")}`,
            );
    }
}

/**
 * Changes nothing.
 *
 * @returns undefined for a site without virtual machines
 * @throws {UserError} if the data of a lost machine can only come from a backup, and no valid backup exists
 */
export async function surveyMachines(
    context: RescueContext,
    options: Options,
    connect: Connect,
): Promise<MachineSurvey | undefined> {
    const { site: declared, stack, progress, readAgain } = context;
    const hasFoundation = declared.recorded !== undefined && listFoundation(declared.recorded).some(isReal);
    if (declared.plan.openstack === undefined && !hasFoundation) return undefined;
    const state = await stack.exportState();
    const formerText = state?.text ?? (await options.openParts(["pulumi"])).pulumi?.state ?? "";
    const former = addMachineConnections(declared, parseOwnState(declared, formerText));
    const cloud = await surveyCloud(declared, parseExport(formerText), connect);
    const edit = leaveOldPlace(former, cloud);
    const stateText = edit(formerText);
    const placed = stateText === formerText ? undefined : await options.readEdited?.(edit);
    const resources = parseOwnState(declared, stateText);
    const site = addMachineConnections(placed ?? declared, resources);
    const lost = findLostResources(site.plan.instances, resources, cloud);
    const names = [...lost.machines].sort().join(", ");
    progress.log(`virtual machines: ${names === "" ? "all exist" : `lost: ${names}`}`);
    const doubtful = hasFoundation ? await listDoubtfulHosts(site, progress) : [];
    const isIncomplete =
        lost.machines.size > 0 ||
        hasUnfinished(site.plan, resources) ||
        hasUnknowns(site) ||
        listAssigned(site.plan.openstack).some(({ address }) => hasPlaceholder(address));
    if (doubtful.length === 0 && !isIncomplete) {
        const mount = () => mountAndLog(site, resources, progress).then(() => ({ site, cloud, isImported: false }));
        return { site, cloud, intent: "mount the data volumes", recover: mount };
    }
    announceMove({ ...context, site: former }, formerText, cloud);
    const parts = await checkAhead({ ...context, site }, options, lost);
    await requireRoom(site, resources, connect);
    const recover = async (): Promise<RecoveredMachines> => {
        if (state === undefined)
            await progress.runStep("Pulumi's state: imported", () => stack.importState(formerText, edit));
        else if (stateText !== formerText) await stack.rewriteState(stateText);
        await progress.runStep("virtual machines recreated", () => stack.recreateMachines());
        const created = (await stack.exportState())?.resources ?? [];
        const connected = addMachineConnections((await readAgain?.()) ?? declared, created);
        await mountAndLog(connected, created, progress);
        const ids = new Set(created.flatMap(({ id }) => id ?? []));
        return { site: connected, cloud: { ...cloud, ids }, isImported: state === undefined };
    };
    // An inspection needs only the hosts with data, so a dead agent does not prevent it.
    const canInspect = !isIncomplete && !doubtful.some((host) => holdsData(site, host));
    const missing = canInspect ? undefined : { lostMachines: lost.machines, parts, stateText };
    return { site, cloud, intent: "create the missing machines, and mount the data volumes", recover, missing };
}

const mountAndLog = (site: RescueSite, resources: readonly StateResource[], progress: Progress): Promise<string[]> =>
    progress.runStep(
        "data volumes",
        () => mountVolumes(site, resources),
        (hosts) => (hosts.length === 0 ? "all mounted" : `mounted now: ${hosts.join(", ")}`),
    );
