/** The refusal to delete a machine with a workload's data, for the gate and for the program's check of removals. */
import { adviseConsent } from "../../common/consent";
import type { MachineData } from "../../site/change/machineData";

/** The thing of the consent `data`. */
export const nameData = ({ name, host }: MachineData): string => `${name}@${host}`;

export const describeDataLoss = ({ name, path }: MachineData): string =>
    `the data of ${name} (${path}) is deleted with the machine`;

export const adviseOnData = (cluster: string, lost: readonly MachineData[]): string =>
    `first move the work to another host (docs/runbooks/move.md); to lose whatever no backup has, ${adviseConsent(cluster, "data", ...lost.map(nameData))}`;
