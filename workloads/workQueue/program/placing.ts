import type { Resources } from "../../../definitions/marathon";
import { type Offer, sumScalar } from "../../../clients/scheduler";
import type { HostRecords } from "../../../programs/service/hosts";
import { type MissingTasks, type Placement, type PlacementRules, placeTasks } from "../../../programs/service/placing";
import type { Size } from "./sizes";

/** Memory of the worker itself and of Mesos' executor. */
export const OVERHEAD_MIB = 64;

export interface MissingWorkers extends MissingTasks {
    readonly project: string;
    readonly size: Size;
    /** @default all hosts */
    readonly allowsHost?: (host: string) => boolean;
}

/** What a worker takes of its agent. */
export const resourcesOfSize = ({ cpus, memMiB, diskMiB, gpus }: Size): Resources => ({
    cpus,
    memMiB: memMiB + OVERHEAD_MIB,
    diskMiB,
    gpus,
});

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
    sharing: Partial<Pick<PlacementRules<MissingWorkers>, "isAllowed" | "shareOf" | "onPlaced">> = {},
): Placement<MissingWorkers> =>
    placeTasks([...missing].sort(compareSizes), offers, hosts, nowMs, {
        ...sharing,
        resourcesOf,
        isAllowed: (kind, offer) =>
            sumScalar(offer.resources, "gpus") > 0 === kind.size.gpus > 0 &&
            kind.allowsHost?.(offer.hostname) !== false &&
            sharing.isAllowed?.(kind, offer) !== false,
    });
