import type * as pulumi from "@pulumi/pulumi";
import { SchedulerService, type SchedulerServiceArgs } from "../../components/shared/schedulerService";
import { ServiceGroup, type ServiceGroupArgs } from "../../components/shared/serviceGroup";
import { hostDependencies } from "../../components/shared/serviceHost";
import type { CreateWorkload } from "../../components/workload";
import type { HostSpec } from "../../site/plan/types";

/** Catalog servers, where the managers of Work Queue projects register. */
export class WorkQueueCatalog extends ServiceGroup {
    public constructor(
        name: string,
        { members, site }: Omit<ServiceGroupArgs, "after">,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super("workloads:WorkQueueCatalog", name, { members, site, after: hostDependencies(members, site) }, opts);
    }
}

export interface WorkQueueArgs extends SchedulerServiceArgs {
    /** The plan of each catalog server. @default - the site runs none */
    readonly catalogs?: readonly HostSpec[];
}

/** The framework that starts workers for Work Queue projects, and its catalog servers. */
export class WorkQueue extends SchedulerService {
    public constructor(
        name: string,
        { catalogs = [], ...args }: WorkQueueArgs,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        const { site, after = [] } = args;
        const { ready } =
            catalogs.length === 0
                ? { ready: [] }
                : new WorkQueueCatalog(`${name}-catalog`, { members: catalogs, site }, { ...opts, aliases: undefined });
        super("pulumi-mesos:workloads:WorkQueue", name, { ...args, after: [...after, ...ready] }, opts);
    }
}

export const createWorkQueue: CreateWorkload = ({ plan, core, offered, options, scoped }) => {
    const { workQueue } = plan;
    if (workQueue === undefined) return {};
    offered.push(new WorkQueue(scoped("work-queue"), { ...workQueue, ...core }, options));
    const { catalogAddresses, urls, password } = workQueue;
    const outputs = { catalogs: catalogAddresses, workQueue: urls };
    return password === undefined ? outputs : { ...outputs, password: core.site.secrets.value(password) };
};
