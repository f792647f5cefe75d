/** Tells a program which persistent volumes its changes would end. Changes nothing. */
import type { MachineData } from "../../site/change/machineData";
import type { ExpectedVolume } from "../../site/change/volumes/volumeUse";
import { findLoss, type VolumeLoss } from "../../site/change/volumes/losses";
import type { VolumeRisk } from "../../site/change/volumes/risks";
import { setVerdict } from "../gate/consent";
import type { PluginFunction } from "../resources/resource";
import type { VolumeAccess } from "../volumes/access";
import { takeInventory, type VolumeSources } from "../volumes/inventory";
import type { Properties } from "../wire";

export interface CheckVolumesArgs {
    /** @default - the site has no name, and every other site of the program has its own verdict */
    readonly cluster?: string;
    /** They hold for all deletions of the site in this run. */
    readonly consents?: readonly string[];
    /** For the gate. @default - unknown */
    readonly machineData?: readonly MachineData[];
    readonly risks: readonly VolumeRisk[];
    readonly expected: readonly ExpectedVolume[];
    readonly access: VolumeAccess;
}

export interface CheckVolumesResult {
    readonly losses?: readonly VolumeLoss[];
    /** Why masters and hosts could not be read. */
    readonly problems?: readonly string[];
}

export const checkVolumes =
    (sources: VolumeSources): PluginFunction =>
    async (args) => {
        const { cluster, consents, machineData, risks, expected, access } = args as unknown as CheckVolumesArgs;
        const inventory = await takeInventory(
            sources,
            access,
            risks.map(({ scope }) => scope),
        );
        const losses: VolumeLoss[] = [];
        const emptyApps: string[] = [];
        for (const risk of risks) {
            const loss = findLoss(risk, inventory, expected);
            if (loss !== undefined) losses.push(loss);
            else if (risk.scope.app !== undefined) emptyApps.push(risk.scope.app);
        }
        setVerdict({ consents, emptyApps, machineData }, cluster);
        return { losses, problems: inventory.problems } as unknown as Properties;
    };
