/** The refusal to delete a machine with a workload's data, for the gate and for the checks before a run. */
import { adviseConsent } from "../../common/consent";
import type { MachineData } from "../../site/change/machineData";

type NamedData = Omit<MachineData, "instance">;

/** The thing of the consent `data`. */
export const nameData = ({ name, host }: NamedData): string => `${name}@${host}`;

export const describeDataLoss = ({ name, path }: NamedData): string =>
    `the data of ${name} (${path}) is deleted with the machine`;

export const formatDataLoss = (data: NamedData): string => `${data.host}: ${describeDataLoss(data)}`;

export const adviseOnData = (cluster: string, lost: readonly NamedData[]): string =>
    `first move the work to another host (docs/runbooks/move.md); to lose whatever no backup has, ${adviseConsent(cluster, "data", ...lost.map(nameData))}`;

/** For a check before the run. */
export const formatDataRefusal = (cluster: string, lost: readonly NamedData[]): string =>
    `${lost.map(formatDataLoss).join("\n")}\nnothing was changed\n  fix: ${adviseOnData(cluster, lost)}`;
