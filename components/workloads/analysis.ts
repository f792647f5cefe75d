import * as pulumi from "@pulumi/pulumi";
import type { WorkPlan } from "../../site/plan/work";
import { createMarathonItem, type MarathonItemArgs } from "../marathon/marathonWork";
import { type IScheduler, SchedulerService, type SchedulerServiceArgs } from "../shared/schedulerService";

/** The framework that runs the workers of Dask clusters as Mesos tasks. */
export class DaskClusters extends SchedulerService {
    public constructor(name: string, args: SchedulerServiceArgs, opts?: pulumi.ComponentResourceOptions) {
        super("pulumi-mesos:workloads:DaskClusters", name, args, opts);
    }
}

export interface NotebooksArgs {
    readonly apps: WorkPlan["items"];
    readonly marathon: MarathonItemArgs & { readonly service: IScheduler };
    /** Agent pools whose hosts have the users, tokens and software. */
    readonly pools: readonly pulumi.Resource[];
}

/** A JupyterLab for each analyst. */
export class Notebooks extends pulumi.ComponentResource {
    public constructor(name: string, { apps, marathon, pools }: NotebooksArgs, opts?: pulumi.ComponentResourceOptions) {
        super("pulumi-mesos:workloads:Notebooks", name, {}, opts);
        const dependsOn = [...marathon.service.ready, ...pools];
        for (const app of apps) createMarathonItem(app, marathon, { parent: this, dependsOn });
        this.registerOutputs({});
    }
}
