/** A Dask worker as a Mesos task. It contains no secret: the worker reads its user's token on the agent. */
import { killPolicy } from "../../clients/scheduler";
import { containerInfo } from "../service/containers";
import type { TaskDescription } from "../service/framework";
import type { KnownTask } from "../service/tasks";
import { type Cluster, clusterKey } from "./cluster";
import { launchCommand, launchVariables, launchVolumes } from "./launch";

export interface Worker extends KnownTask {
    readonly user: string;
    /** The cluster's key. */
    readonly cluster: string;
    /** The worker's name in Dask. */
    readonly name: number;
}

export const createWorkerId = ({ key }: Cluster, name: number, suffix: string): string => `${key}.${name}.${suffix}`;

export function parseWorkerId(id: string): Omit<Worker, keyof KnownTask> | undefined {
    const [, user, cluster = "", name] = /^([a-z0-9-]+)\.([0-9a-f]+)\.(\d+)\.\w+$/.exec(id) ?? [];
    return user === undefined ? undefined : { user, cluster: clusterKey(user, cluster), name: Number(name) };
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
        container: containerInfo(
            image === undefined ? undefined : { image, containerizer: "mesos", privileged: false },
            launchVolumes(software),
        ),
    };
}
