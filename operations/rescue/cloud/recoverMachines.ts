/** Recreates lost virtual machines from Pulumi's state, before their hosts are inspected. */
import { cloudRef } from "../../../provider/sdk/cloudRef";
import { SEPARATOR } from "../../../site/deployed/record";
import { listAssigned } from "../../../site/plan/elastic";
import type { OpenStackPlan } from "../../../site/plan/types";
import { hasPlaceholder } from "../../../site/unknownValues";
import { isReal, listFoundation } from "../../../stack/program/targets";
import { listIds, type StateResource } from "../../../stack/pulumiStack";
import { listVolumes } from "../backup";
import { type HostPart, hostParts } from "../manifest";
import type { Progress } from "../progress";
import { findSilentHosts } from "../reachable";
import type { RestoreOptions } from "../restorePlan";
import { addMachineConnections, hasUnknowns, parseOwnState, type RescueContext, type RescueSite } from "../site";
import type { Connect } from "./adoptMachines";
import { mountVolumes } from "./mountVolumes";

/** Names of hosts whose machine, or data volume, is in the state but no longer in the cloud. */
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

/** @throws {CloudUnreachable} when a cloud does not answer: it is not known then what is lost */
export async function findLostResources(
    { projects, instances }: Pick<OpenStackPlan, "projects" | "instances">,
    resources: readonly StateResource[],
    connect: Connect,
): Promise<LostResources> {
    const existing = new Set<string>();
    for (const project of projects) {
        const api = connect(cloudRef(project));
        for (const { id } of await api.listServers()) existing.add(id);
        if (instances.some((instance) => instance.project === project.name && instance.dataVolume !== undefined))
            for (const { id } of await api.listVolumes()) existing.add(id);
    }
    const findLost = (recorded: readonly { readonly name: string; readonly id: string }[], suffix: string) =>
        new Set(
            recorded
                .filter(({ id }) => !existing.has(id))
                .map(({ name }) => name.slice(name.indexOf(SEPARATOR) + 1, -suffix.length)),
        );
    return {
        machines: findLost(listIds(resources, "openstack:compute/instance:Instance"), "-instance"),
        volumes: findLost(listVolumes(resources), "-data"),
    };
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

/**
 * Creates no machine if its data can only come from a backup, and no valid backup exists.
 *
 * @returns the site with the connections to its machines, and whether the state was imported from the backup; `missing` if `check` was
 *   set and machines are lost, because then not all hosts can be inspected
 */
export async function recoverMachines(
    { site, stack, progress, readAgain }: RescueContext,
    options: Pick<RestoreOptions, "openParts" | "survivor" | "check">,
    connect: Connect,
): Promise<{ readonly site: RescueSite; readonly isImported: boolean; readonly missing?: MissingMachines }> {
    const { openstack } = site.plan;
    const hasFoundation = site.recorded !== undefined && listFoundation(site.recorded).some(isReal);
    if (openstack === undefined && !hasFoundation) return { site, isImported: false };
    const state = await stack.exportState();
    const stateText = state?.text ?? (await options.openParts(["pulumi"])).pulumi?.state ?? "";
    const resources = state?.resources ?? parseOwnState(site, stateText);
    const recordedSite = addMachineConnections(site, resources);
    const lost = await progress.runStep(
        "virtual machines",
        () => findLostResources(recordedSite.plan.openstack ?? { projects: [], instances: [] }, resources, connect),
        ({ machines }) => (machines.size === 0 ? "all exist" : `lost: ${[...machines].sort().join(", ")}`),
    );
    // Only a refresh can tell whether the machines that a program creates itself still exist.
    const silent = hasFoundation ? await findSilentHosts(recordedSite) : [];
    if (silent.length > 0)
        progress.log(
            `no answer from ${silent.join(", ")}: the program's own machines are refreshed, and created again if they are lost`,
        );
    // A check needs only the hosts with data, so a dead agent does not cut it short.
    const needed = silent.filter((host) => !options.check || holdsData(site, host));
    const lacksAddresses = listAssigned(recordedSite.plan.openstack).some(({ address }) => hasPlaceholder(address));
    if (lost.machines.size + needed.length === 0 && !hasUnknowns(site) && !lacksAddresses) {
        if (!options.check) await mountAndLog(recordedSite, resources, progress);
        return { site: recordedSite, isImported: false };
    }
    const parts = options.survivor === undefined ? findLostParts(site, lost) : [];
    if (parts.length > 0) await progress.runStep("backup opened and verified", () => options.openParts(parts));
    if (options.check) {
        const missing = { lostMachines: lost.machines, parts, stateText };
        return { site: recordedSite, isImported: false, missing };
    }
    if (state === undefined) await progress.runStep("Pulumi's state: imported", () => stack.importState(stateText));
    await progress.runStep("virtual machines recreated", () => stack.recreateMachines());
    const newResources = (await stack.exportState())?.resources ?? [];
    const connectedSite = addMachineConnections((await readAgain?.()) ?? site, newResources);
    await mountAndLog(connectedSite, newResources, progress);
    return { site: connectedSite, isImported: state === undefined };
}

const mountAndLog = (site: RescueSite, resources: readonly StateResource[], progress: Progress): Promise<string[]> =>
    progress.runStep(
        "data volumes",
        () => mountVolumes(site, resources),
        (hosts) => (hosts.length === 0 ? "all mounted" : `mounted now: ${hosts.join(", ")}`),
    );
