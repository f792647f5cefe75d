/** Derives from the managers' queues how many workers of each size each project needs. */
import { groupBy } from "../../../common/groupBy";
import type { RunningJob } from "./jobs";
import type { MissingWorkers } from "./placing";
import type { Manager, Queue, TaskGroup } from "./records";
import { describeTaskSize, findSize, type Size, sizeFor, tasksPerWorker } from "./sizes";
import type { Worker } from "./workers";

/** One manager's queue, with its tasks by size. */
export interface Backlog {
    readonly project: string;
    readonly manager: Manager;
    /** The framework's last question has got no answer in time. @default false */
    readonly isSilent?: boolean;
    readonly queue: Queue;
    readonly groups: readonly TaskGroup[];
    /** @default - the manager has not listed them */
    readonly jobs?: readonly RunningJob[] | undefined;
    /** Work of jobs that had to start again. @default 0 */
    readonly lostCoreSec?: number;
}

export type ProjectTasks = Pick<Backlog, "project" | "queue" | "groups">;

/** Workers that a project needs, regardless of the ceiling. */
export interface Demand {
    readonly project: string;
    readonly size: Size;
    readonly workers: number;
}

/** Tasks for which no size is large enough. */
export interface Misfit {
    readonly project: string;
    readonly count: number;
    /** Size of one task, for messages. */
    readonly task: string;
}

const DIMENSIONS = ["workers", "cpus", "memMiB", "gpus"] as const;
type Usage = Record<(typeof DIMENSIONS)[number], number>;
export type Ceiling = Readonly<Partial<Usage>>;

/** Identifies a project's workers of one size. */
export const workerKey = (project: string, size: string): string => `${size} ${project}`;

/**
 * Sums the tasks of all managers of each project, and packs them into workers. A campaign needs one for each task.
 *
 * Running tasks count like waiting ones, because {@link missingWorkers} subtracts our workers. Otherwise a slightly outdated queue would
 * start workers twice. Tasks that other people's workers can run are subtracted here.
 * @param workers all reachable ones of this framework
 */
export function computeDemand(
    backlogs: readonly ProjectTasks[],
    workers: readonly Worker[],
    sizes: readonly Size[],
): { demand: Demand[]; misfits: Misfit[] } {
    const demand = new Map<string, { project: string; size: Size; workers: number }>();
    const misfits = new Map<string, { project: string; count: number; task: string }>();
    const foreignCores = countForeignCores(backlogs, workers, sizes);
    const ofCampaigns = backlogs.flatMap((backlog) => computeCampaignDemand(backlog, workers, sizes));
    for (const { project, groups } of backlogs) {
        for (const { size: taskSize, workerSize, count } of groups) {
            if (workerSize !== undefined) continue;
            const size = sizeFor(taskSize, sizes);
            if (size === undefined) {
                const task = describeTaskSize(taskSize);
                const misfit = misfits.get(`${project} ${task}`) ?? { project, count: 0, task };
                misfit.count += count;
                misfits.set(`${project} ${task}`, misfit);
                continue;
            }
            const left = count - takeForeignCores(foreignCores, project, taskSize.cores ?? size.cores, count);
            const key = workerKey(project, size.name);
            const sum = demand.get(key) ?? { project, size, workers: 0 };
            sum.workers += left / tasksPerWorker(taskSize, size);
            demand.set(key, sum);
        }
    }
    const rounded = [...demand.values()].map((sum) => ({ ...sum, workers: Math.ceil(sum.workers - 1e-9) }));
    return { demand: [...ofCampaigns, ...rounded].filter((sum) => sum.workers > 0), misfits: [...misfits.values()] };
}

/** A worker that somebody else has started takes one task, whatever its size. */
function computeCampaignDemand(
    { project, queue, groups }: ProjectTasks,
    workers: readonly Worker[],
    sizes: readonly Size[],
): Demand[] {
    const own = workers.filter((worker) => worker.project === project && worker.state === "running");
    let foreign = Math.max(0, queue.workersConnected - own.length);
    return groups.flatMap(({ workerSize, count }) => {
        const size = workerSize === undefined ? undefined : findSize(workerSize, sizes);
        const served = Math.min(foreign, count);
        foreign -= served;
        return size === undefined ? [] : { project, size, workers: count - served };
    });
}

/** For each project, the connected cores that do not belong to this framework's workers. */
function countForeignCores(
    backlogs: readonly ProjectTasks[],
    workers: readonly Worker[],
    sizes: readonly Size[],
): Map<string, number> {
    const cores = new Map<string, number>();
    for (const { project, queue } of backlogs) {
        cores.set(project, (cores.get(project) ?? 0) + queue.coresConnected);
    }
    for (const { project, size, state } of workers) {
        const connected = cores.get(project);
        if (state === "running" && connected !== undefined) {
            cores.set(project, connected - (findSize(size, sizes)?.cores ?? 0));
        }
    }
    return cores;
}

/** @returns how many of the tasks run on these cores */
function takeForeignCores(
    foreignCores: Map<string, number>,
    project: string,
    taskCores: number,
    count: number,
): number {
    const available = foreignCores.get(project) ?? 0;
    const tasks = Math.max(0, Math.min(count, Math.floor(available / taskCores)));
    foreignCores.set(project, available - tasks * taskCores);
    return tasks;
}

/** @param size undefined for a size that is no longer declared */
const usageOfWorker = (size: Size | undefined): Usage => ({
    workers: 1,
    cpus: size?.cpus ?? 0,
    memMiB: size?.memMiB ?? 0,
    gpus: size?.gpus ?? 0,
});

function addUsage(total: Usage, usage: Usage): void {
    DIMENSIONS.forEach((name) => (total[name] += usage[name]));
}

const fitsBelow = (ceiling: Ceiling, total: Usage, usage: Usage): boolean =>
    DIMENSIONS.every((name) => total[name] + usage[name] <= (ceiling[name] ?? Infinity) + 1e-9);

/**
 * Workers to start: the demand without existing workers, within the ceiling. If the ceiling is too low for all, the project with the
 * fewest workers always gets the next one.
 * @param workers all reachable ones, including those of projects that have ended: they use the ceiling until they exit
 */
export function missingWorkers(
    demand: readonly Demand[],
    workers: readonly Worker[],
    sizes: readonly Size[],
    ceiling: Ceiling,
): Pick<MissingWorkers, "project" | "size" | "count">[] {
    const existing = groupBy(workers, ({ project }) => project);
    const missing = demand.map(({ project, size, workers: needed }) => ({
        project,
        size,
        needed: needed - (existing.get(project) ?? []).filter((worker) => worker.size === size.name).length,
        count: 0,
    }));
    if (DIMENSIONS.every((name) => ceiling[name] === undefined))
        return missing.flatMap(({ project, size, needed }) => (needed > 0 ? { project, size, count: needed } : []));
    const byProject = new Map(Array.from(existing, ([project, own]) => [project, own.length]));
    const workersOf = ({ project }: { readonly project: string }): number => byProject.get(project) ?? 0;
    const total: Usage = { workers: 0, cpus: 0, memMiB: 0, gpus: 0 };
    workers.forEach(({ size }) => addUsage(total, usageOfWorker(findSize(size, sizes))));
    for (;;) {
        const [next] = missing
            .filter(({ needed, count, size }) => count < needed && fitsBelow(ceiling, total, usageOfWorker(size)))
            .sort((a, b) => workersOf(a) - workersOf(b));
        if (next === undefined) {
            return missing
                .filter(({ count }) => count > 0)
                .map(({ project, size, count }) => ({ project, size, count }));
        }
        next.count += 1;
        addUsage(total, usageOfWorker(next.size));
        byProject.set(next.project, workersOf(next) + 1);
    }
}
