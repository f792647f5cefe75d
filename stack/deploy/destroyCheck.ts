/** `destroy` does not run the program, so its checks of persistent volumes and of the workloads' data are made here. */
import { existsSync } from "node:fs";
import type { RecordedResource } from "../../clients/pulumiState";
import { confirms, consentTo } from "../../common/consent";
import { UserError } from "../../common/errors";
import { formatValue } from "../../common/json";
import { formatDataLoss, formatDataRefusal, nameData } from "../../provider/gate/machineData";
import { readVolumeAccess } from "../../provider/volumes/access";
import { liveVolumeSources, takeInventory, type VolumeSources } from "../../provider/volumes/inventory";
import { listMachineData, type MachineData } from "../../site/change/machineData";
import { listExpectedVolumes, readVolumeUse } from "../../site/change/volumes/volumeUse";
import {
    adviseOnLosses,
    findLoss,
    formatConfirmedLoss,
    formatRefusal,
    type VolumeLoss,
} from "../../site/change/volumes/losses";
import { findVolumeRisks } from "../../site/change/volumes/risks";
import { isRehearsalState } from "../../site/plan/rehearsal";
import { planWorkData } from "../../site/plan/workData";
import { says } from "../engine/formats";
import { planStackFile, type StackLocation } from "../location";
import { PulumiStack } from "../pulumiStack";

const TYPES_WITH_CLUSTER = /^mesos:index:(HostConfig|MarathonApp|MarathonPod|MesosReservation)$/;

/** @throws {UserError} when the state cannot be read: the engine may succeed a moment later */
const readResources = (stack: Pick<PulumiStack, "revealResources">): Promise<readonly RecordedResource[]> =>
    stack.revealResources().catch((error: unknown) => {
        const { message } = error as Error;
        // The engine itself reports these.
        if (says(message, "unknownStack") || says(message, "missingPassphrase")) return [];
        throw new UserError(
            `the state cannot be read, so it is not known which data would be lost; nothing was changed\n${message}`,
        );
    });

type Consents = Parameters<typeof confirms>[0];

/** @returns the warnings about confirmed losses @throws {UserError} for any other */
function checkMachineData(lost: readonly MachineData[], site: Consents): string[] {
    const refused = lost.filter((data) => !confirms(site, "data", nameData(data)));
    if (refused.length > 0) throw new UserError(formatDataRefusal(site.cluster, refused));
    return lost.map(formatDataLoss);
}

async function findVolumeLosses(
    resources: readonly RecordedResource[],
    sources: VolumeSources,
): Promise<{ found: VolumeLoss[]; isProtected: boolean }> {
    const deployment = readVolumeUse(resources);
    const risks = findVolumeRisks(deployment, readVolumeUse([]));
    if (risks.length === 0) return { found: [], isProtected: false };
    const inventory = await takeInventory(
        sources,
        readVolumeAccess(resources),
        risks.map(({ scope }) => scope),
    );
    const expected = listExpectedVolumes(deployment);
    // The plugin refuses to delete an app that declares volumes, even if none was found. Better now than half-way.
    const known = { ...inventory, isComplete: false };
    const found = risks.flatMap((risk) => findLoss(risk, known, expected) ?? []);
    return { found, isProtected: risks.some((risk) => risk.isProtected) };
}

/** @returns the warnings about confirmed losses @throws {UserError} for any other */
function checkVolumes(found: readonly VolumeLoss[], isProtected: boolean, site: Consents): string[] {
    if (found.length === 0) return [];
    const losses = [
        { cause: "the stack is destroyed", owner: "", volumes: [...new Set(found.flatMap(({ volumes }) => volumes))] },
    ];
    const notes = isProtected
        ? ["run up once first: the state still protects some of the resources with these volumes"]
        : [];
    if (!found.every(({ owner }) => confirms(site, "volumes", owner)))
        throw new UserError(
            formatRefusal(losses, "nothing was changed", adviseOnLosses(site.cluster, found), ...notes),
        );
    return [formatConfirmedLoss(losses)];
}

/**
 * @returns the consents that remove a rehearsal, whose data is only a copy; undefined for a real site
 * @throws {UserError} if volumes or a workload's data would be lost without a consent
 */
export async function checkDestroy(
    stack: Pick<PulumiStack, "revealResources">,
    location: StackLocation,
    sources = liveVolumeSources,
): Promise<string[] | undefined> {
    const resources = await readResources(stack);
    const recorded = resources.find(
        ({ type, inputs }) => TYPES_WITH_CLUSTER.test(type) && inputs?.["cluster"] !== undefined,
    )?.inputs;
    if (recorded === undefined) return undefined;
    // A site that a program declares takes consents only from the variable.
    const result = existsSync(location.file) ? planStackFile(location.file).result : undefined;
    const declared = result !== undefined && "plan" in result ? result : undefined;
    const site = { cluster: formatValue(recorded["cluster"]), confirm: declared?.plan.confirm };
    const data = listMachineData(declared === undefined ? [] : planWorkData(declared.site, declared.plan), resources);
    const { found, isProtected } = await findVolumeLosses(resources, sources);
    // A copy whose stack file has lost `rehearsal` is about to replace the original.
    if (isRehearsalState(resources) && (declared === undefined || declared.site.rehearsal !== undefined))
        return [
            ...data.map((one) => consentTo(site.cluster, "data", nameData(one))),
            ...found.map(({ owner }) => consentTo(site.cluster, "volumes", owner)),
        ];
    const warnings = [...checkMachineData(data, site), ...checkVolumes(found, isProtected, site)];
    for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`);
    return undefined;
}
