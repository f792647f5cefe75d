/** How a site creates the components of its workloads, without naming any. */
import type * as pulumi from "@pulumi/pulumi";
import { Registry } from "../common/registry";
import type { ServerArgs } from "../provider/sdk";
import type { WorkloadsPlan } from "../site/plan/types";
import type { WorkPlan } from "../site/plan/work";
import type { MarathonItemArgs } from "./marathon/marathonWork";
import type { IScheduler, SchedulerServiceArgs } from "./shared/schedulerService";
import type { DataLookup } from "./shared/workData";

/** URLs of the site's frameworks, and what their clients need. Each workload adds its fields to this interface. */
export interface WorkloadOutputs {
    /** With the login. */
    readonly marathon?: ServerArgs;
    readonly metronome?: ServerArgs;
}

/** The parts of a site that a workload builds on. */
export interface WorkloadSite {
    readonly plan: WorkloadsPlan;
    /** What the component of a framework takes besides its plan. */
    readonly core: Pick<SchedulerServiceArgs, "zookeeper" | "masters" | "site">;
    readonly work: WorkPlan["workloads"];
    readonly marathon: (MarathonItemArgs & { readonly service: IScheduler }) | undefined;
    /** Without elastic pools, on which nothing may depend. */
    readonly pools: readonly pulumi.Resource[];
    readonly dataOf: DataLookup;
    /** Quotas, weights and reservations. */
    readonly settings: readonly pulumi.Resource[];
    /** The components that earlier workloads of the registry have offered to later ones. */
    readonly offered: pulumi.Resource[];
    readonly options: pulumi.ComponentResourceOptions;
    /** The resource name of a component in this site. */
    readonly scoped: (name: string) => string;
}

/** Also called for sites that do not declare the workload. @returns its outputs */
export type CreateWorkload = (site: WorkloadSite) => Partial<WorkloadOutputs>;

export const workloadComponents = new Registry<CreateWorkload>("workloads/components");
