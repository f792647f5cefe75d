/** A Dask worker as a Mesos task. It contains no secret: the worker reads its user's token on the agent. */
import { SERVICE_LABEL } from "../../../clients/mesos/tasks";
import { killPolicy } from "../../../clients/scheduler";
import { containerInfo } from "../../../programs/service/containers";
import type { TaskDescription } from "../../../programs/service/framework";
import type { KnownTask } from "../../../programs/service/tasks";
import { type Cluster, clusterKey } from "./cluster";
import { launchCommand, launchVariables, launchVolumes } from "./launch";
import type { Size } from "./sizes";

export interface Worker extends KnownTask {
    readonly user: string;
    /** The cluster's key. */
    readonly cluster: string;
    /** The worker's name in Dask. */
    readonly name: number;
    readonly size: Size;
}

/** The id includes the size, so that shares never depend on what a notebook says about workers that already run. */
export function createWorkerId({ key, lease: { size } }: Cluster, name: number, suffix: string): string {
    return `${key}.${name}.${Math.round(size.cpus * 1000)}-${size.memMiB}-${size.diskMiB}.${suffix}`;
}

export function parseWorkerId(id: string): Omit<Worker, keyof KnownTask> | undefined {
    const [, user, cluster = "", ...numbers] = /^([\w-]+)\.(\w+)\.(\d+)\.(\d+)-(\d+)-(\d+)\.\w+$/.exec(id) ?? [];
    if (user === undefined) return undefined;
    const [name = 0, milliCpus = 0, memMiB = 0, diskMiB = 0] = numbers.map(Number);
    return { user, cluster: clusterKey(user, cluster), name, size: { cpus: milliCpus / 1000, memMiB, diskMiB } };
}

/** What Dask's nanny would set (`distributed.nanny.pre-spawn-environ`). */
const NANNY_VARIABLES = {
    MALLOC_TRIM_THRESHOLD_: "65536",
    OMP_NUM_THREADS: "1",
    MKL_NUM_THREADS: "1",
    OPENBLAS_NUM_THREADS: "1",
    PYTHONHASHSEED: "6640",
};

export function describeWorkerTask(
    { user, owner, lease: { cluster, scheduler, threads, size } }: Cluster,
    worker: { readonly name: number; readonly port: number },
    retireSec: number,
): TaskDescription {
    const { software } = owner;
    const { image } = software;
    const variables = Object.entries({
        ...NANNY_VARIABLES,
        ...launchVariables(user, software),
        MESOS_DASK_WORKER: JSON.stringify({ ...worker, cluster, scheduler, threads, memMiB: size.memMiB }),
    }).map(([name, value]) => ({ name, value }));
    return {
        name: `Dask worker of ${user}`,
        command: {
            shell: true,
            value: launchCommand("worker", software),
            user: owner.user,
            environment: { variables },
        },
        kill_policy: killPolicy(retireSec),
        labels: { labels: [SERVICE_LABEL] },
        container: containerInfo(
            image === undefined ? undefined : { image, containerizer: "mesos", privileged: false },
            launchVolumes(software),
        ),
    };
}
