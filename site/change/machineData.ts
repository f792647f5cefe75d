/** The data of campaigns, the build store and notebooks that would end with a virtual machine. */
import type { RecordedResource } from "../../clients/pulumiState";
import { readMachines } from "../deployed/machines";
import { SERVICES, WORK_DATA } from "../deployed/resources";
import { isBelow } from "../plan/makeHostSpec";
import { findDeployedHost, type WorkDataPlan } from "../plan/workData";

export interface MachineData {
    /** As in `WorkDataPlan`. */
    readonly name: string;
    readonly host: string;
    readonly path: string;
    /** Nova's id. */
    readonly instance: string;
}

/** Leaves out what is on a data volume, which outlasts its machine. */
export function listMachineData(
    declared: readonly WorkDataPlan[],
    resources: readonly RecordedResource[],
): MachineData[] {
    const machines = readMachines(resources.filter(({ retainOnDelete }) => retainOnDelete !== true));
    const recorded = WORK_DATA.list(resources);
    // A state up to 1.3 has only the service or app that uses the data.
    const unrecorded = declared
        .filter(({ name }) => !recorded.some((one) => one.name === name))
        .map((data) => ({
            name: data.name,
            path: data.path,
            instance: machines.get(findDeployedHost(data, resources)?.host ?? "")?.id,
        }));
    const services = SERVICES.list(resources);
    return Array.from(machines).flatMap(([host, { id }]) => {
        const mounts = services.filter((service) => service.host === host).flatMap(({ volume }) => volume?.mount ?? []);
        return [...recorded, ...unrecorded]
            .filter(({ instance, path }) => instance === id && !mounts.some((mount) => isBelow(path, mount)))
            .map(({ name, path }) => ({ name, host, path, instance: id }));
    });
}
