/** Sizes of workers. A campaign's have the size of one task. Other managers get the declared ones, and their tasks share them. */

/** What a Work Queue task asks for; undefined where it does not say. */
export interface TaskSize {
    readonly cores?: number | undefined;
    readonly memMiB?: number | undefined;
    readonly diskMiB?: number | undefined;
    readonly gpus?: number | undefined;
}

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

const JOB_SIZE = /^\d{1,9}c-\d{1,12}m-\d{1,12}d-\d{1,9}g$/;

/** What the configuration says about the CPUs of a size. */
type CpuRatio = Pick<Size, "cores"> & { readonly cpus?: number | undefined };

/** A declared size with its default. */
export const withCpus = <T extends CpuRatio>(size: T): T & Pick<Size, "cpus"> => ({
    ...size,
    cpus: size.cpus ?? size.cores,
});

/** The worker for one task of a campaign. Its cores reserve as much as those of the first declared size, which may overcommit them. */
export function sizeOfJob(
    { cores, memMiB, diskMiB, gpus }: Omit<Size, "name" | "cpus">,
    [first]: readonly CpuRatio[],
): Size {
    const cpus = first?.cpus === undefined ? cores : Math.ceil((1000 * cores * first.cpus) / first.cores - 1e-6) / 1000;
    return { name: `${cores}c-${memMiB}m-${diskMiB}d-${gpus}g`, cores, cpus, memMiB, diskMiB, gpus };
}

/** The name of a campaign's size describes it. `name_size` in campaign_manager/engine.py writes the same. */
export const isSizeOfJob = (name: string): boolean => JOB_SIZE.test(name);

/** @returns undefined for a size that is no longer declared */
export function findSize(name: string, sizes: readonly Size[]): Size | undefined {
    if (!isSizeOfJob(name)) return sizes.find((size) => size.name === name);
    const [cores = 1, memMiB = 0, diskMiB = 0, gpus = 0] = name.split("-").map((part) => parseInt(part));
    return sizeOfJob({ cores, memMiB, diskMiB, gpus }, sizes);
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
