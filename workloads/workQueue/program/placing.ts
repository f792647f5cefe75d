import { type Offer, sumScalar } from "../../../clients/scheduler";
import type { HostRecords } from "../../../programs/service/hosts";
import { type MissingTasks, type Placement, placeTasks } from "../../../programs/service/placing";
import type { Size } from "./sizes";

/** Memory of the worker itself and of Mesos' executor. */
export const OVERHEAD_MIB = 64;

export interface MissingWorkers extends MissingTasks {
    readonly project: string;
    readonly size: Size;
    /** @default all hosts */
    readonly allowsHost?: (host: string) => boolean;
}

const resourcesOf = ({ size }: MissingWorkers): Readonly<Record<string, number>> => ({
    cpus: size.cpus,
    mem: size.memMiB + OVERHEAD_MIB,
    disk: size.diskMiB,
    gpus: size.gpus,
});

/** Large workers first: the fewest offers suit them. */
const compareSizes = ({ size: a }: MissingWorkers, { size: b }: MissingWorkers): number =>
    b.gpus - a.gpus || b.cpus - a.cpus || b.memMiB - a.memMiB;

/** Reserves agents with GPUs for workers with GPUs. */
export const placeWorkers = (
    missing: readonly MissingWorkers[],
    offers: readonly Offer[],
    hosts: HostRecords,
    nowMs: number,
): Placement<MissingWorkers> =>
    placeTasks([...missing].sort(compareSizes), offers, hosts, nowMs, {
        resourcesOf,
        isAllowed: ({ size, allowsHost }, { resources, hostname }) =>
            sumScalar(resources, "gpus") > 0 === size.gpus > 0 && allowsHost?.(hostname) !== false,
    });
