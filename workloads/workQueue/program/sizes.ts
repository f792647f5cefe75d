/** Sizes of workers, and how many tasks fit into them. */

/** What a Work Queue task asks for; undefined where it does not say. */
export interface TaskSize {
    readonly cores?: number | undefined;
    readonly memMiB?: number | undefined;
    readonly diskMiB?: number | undefined;
    readonly gpus?: number | undefined;
}

/** A size of workers, as the configuration declares it. */
export interface Size {
    readonly name: string;
    /** Cores that the worker offers to Work Queue. */
    readonly cores: number;
    /** CPUs that Mesos reserves for it. */
    readonly cpus: number;
    readonly memMiB: number;
    readonly diskMiB: number;
    readonly gpus: number;
}

/** With the units that messages use. */
const DIMENSIONS = { cores: "cores", memMiB: "MiB memory", diskMiB: "MiB disk", gpus: "GPUs" } as const;
const NAMES = Object.keys(DIMENSIONS) as (keyof TaskSize)[];

/**
 * How many such tasks a worker runs at once; 0 when it is too small.
 *
 * Work Queue gives the whole worker to a task that declares no resources, and otherwise what the task declares.
 */
export function tasksPerWorker(task: TaskSize, size: Size): number {
    const counts = NAMES.flatMap((name) => {
        const needed = task[name] ?? 0;
        return needed === 0 ? [] : [Math.floor(size[name] / needed + 1e-9)];
    });
    return counts.length === 0 ? 1 : Math.min(...counts);
}

/** The first size that is large enough. Workers with GPUs are reserved for tasks that ask for GPUs. */
export function sizeFor(task: TaskSize, sizes: readonly Size[]): Size | undefined {
    const needsGpus = (task.gpus ?? 0) > 0;
    return sizes.find((size) => (needsGpus || size.gpus === 0) && tasksPerWorker(task, size) > 0);
}

/** `4 cores, 2048 MiB memory` */
export const describeTaskSize = (task: TaskSize): string =>
    NAMES.filter((name) => (task[name] ?? 0) > 0)
        .map((name) => `${task[name]} ${task[name] === 1 ? DIMENSIONS[name].replace(/s$/, "") : DIMENSIONS[name]}`)
        .join(", ") || "no resources declared";
