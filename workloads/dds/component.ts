import type * as pulumi from "@pulumi/pulumi";
import { SchedulerService, type SchedulerServiceArgs } from "../../components/shared/schedulerService";
import type { CreateWorkload } from "../../components/workload";

/** The framework that runs the agents of DDS sessions as Mesos tasks. */
export class DdsSession extends SchedulerService {
    public constructor(name: string, args: SchedulerServiceArgs, opts?: pulumi.ComponentResourceOptions) {
        super("pulumi-mesos:workloads:DdsSession", name, args, opts);
    }
}

export const createDds: CreateWorkload = ({ plan, core, options, scoped }) => {
    const { dds } = plan;
    if (dds === undefined) return {};
    new DdsSession(scoped("dds"), { ...dds, ...core }, options);
    return { dds: dds.urls };
};
