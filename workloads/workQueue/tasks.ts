/** What workers ask of an agent. */
import type { Demand } from "../../definitions/marathon";
import { listUsableRoles } from "../../definitions/mesos/roles";
import { demandOfContainer } from "../../programs/service/containers";
import { schedulerRole } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import type { DeclaredTask } from "../../site/workloads/needs";
import type { WorkQueueConfig } from "./plan";
import { OVERHEAD_MIB } from "./program/placing";

/** @param container the image of the worker; by default that of the site */
export function demandOfWorker(
    config: WorkQueueConfig,
    size: Omit<WorkQueueConfig["sizes"][number], "name">,
    role: string,
    container = config.container,
): Demand {
    return {
        instances: 1,
        cpus: size.cpus ?? size.cores,
        memMiB: size.memMiB + OVERHEAD_MIB,
        diskMiB: size.diskMiB,
        gpus: size.gpus,
        role,
        constraints: [],
        hostPorts: [],
        container: demandOfContainer(container, config.volumes.length > 0, size.gpus),
    };
}

const anySize = { cores: 0, memMiB: 0, diskMiB: 0, gpus: 0 };

/** Each container by itself, and then in each size. */
export function listWorkerTasks(site: SiteConfig, config: WorkQueueConfig): DeclaredTask[] {
    const section = "workloads.workQueue";
    const role = schedulerRole(site, config);
    const acceptedRoles = listUsableRoles([role, ...Object.keys(config.roles)]);
    const containers = [
        { path: config.container === undefined ? section : `${section}.container`, container: config.container },
        ...(config.projectWorkers ?? []).flatMap(({ container }, index) =>
            container === undefined ? [] : [{ path: `${section}.projectWorkers[${index}].container`, container }],
        ),
    ];
    const sizes = config.sizes.map((size, index) => ({ path: `${section}.sizes[${index}]`, size }));
    return containers.flatMap(({ path: containerPath, container }) =>
        [{ path: containerPath, size: anySize }, ...sizes].map(({ path, size }) => ({
            path,
            pools: config.pools,
            demand: { ...demandOfWorker(config, size, role, container), acceptedRoles },
        })),
    );
}
