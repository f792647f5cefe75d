/** Describes what each worker holds, and what its eviction would lose. */
import { groupBy } from "../../../common/groupBy";
import type { Occupant } from "../../../programs/sharing/room";
import type { Backlog } from "./demand";
import { indexWork } from "./jobs";
import { resourcesOfSize } from "./placing";
import { findSize, type Size } from "./sizes";
import type { Worker } from "./workers";

export interface WorkerFacts {
    readonly sizes: readonly Size[];
    /** By project. */
    readonly backlogs: ReadonlyMap<string, readonly Backlog[]>;
    readonly roleOf: (project: string) => string;
    readonly hostOf: (worker: Worker) => string | undefined;
    /** By host name. */
    readonly addresses: ReadonlyMap<string, string | undefined>;
}

/** A worker of a size that is no longer declared frees at least this much. */
const UNKNOWN_SIZE = { name: "", cores: 1, cpus: 0.001, memMiB: 0, diskMiB: 0, gpus: 0 };

/**
 * Managers know workers by their connections, not by their Mesos tasks. So the work on a host is exact, and is attributed to its workers
 * by their age and size. Without a list of jobs, a worker's whole life counts.
 */
export function describeOccupants(workers: readonly Worker[], facts: WorkerFacts, nowMs: number): Occupant[] {
    const resourcesOf = (worker: Worker) => resourcesOfSize(findSize(worker.size, facts.sizes) ?? UNKNOWN_SIZE);
    const lifeCoreSec = (worker: Worker): number =>
        (resourcesOf(worker).cpus * Math.max(0, nowMs - worker.launchedMs)) / 1000;
    return [...groupBy(workers, ({ project }) => project)].flatMap(([project, own]) => {
        const role = facts.roleOf(project);
        const findWork = indexWork(facts.backlogs.get(project)?.flatMap(({ jobs = [] }) => jobs) ?? [], nowMs);
        return [...groupBy(own, (worker) => facts.hostOf(worker) ?? "")].flatMap(([host, neighbours]) => {
            const work = findWork(host, facts.addresses.get(host));
            return [...neighbours]
                .sort((a, b) => lifeCoreSec(b) - lifeCoreSec(a))
                .map((worker, rank) => ({
                    id: worker.id,
                    agentId: worker.agentId ?? "",
                    role,
                    project,
                    size: resourcesOf(worker),
                    coreSec: work.length === 0 ? lifeCoreSec(worker) : (work[rank] ?? 0),
                    canFinish: worker.canFinish,
                    isLeaving: worker.isLeaving === true,
                }));
        });
    });
}
