import type * as pulumi from "@pulumi/pulumi";
import type { CampaignPlan } from "../../site/plan/types";
import { ServiceGroup, type ServiceGroupArgs } from "../shared/serviceGroup";
import { hostDependencies, type SiteContext } from "../shared/serviceHost";
import type { WorkQueue } from "./workQueue";

export interface CampaignArgs extends Pick<CampaignPlan, "member"> {
    /** Starts the workers for the campaign's tasks. */
    readonly queue: WorkQueue;
    /** Pools and quotas. Workers that start earlier fail for lack of their package, or keep resources that are guaranteed to others. */
    readonly after?: readonly pulumi.Resource[];
    readonly site: SiteContext;
}

const groupArgs = ({ member, queue, after = [], site }: CampaignArgs): ServiceGroupArgs => ({
    members: [member],
    site,
    after: [...queue.ready, ...after, ...hostDependencies([member], site)],
});

/** Validates a software release: pre-checks, stages over a list of inputs (reconstruction, merge, QA), and a summary. */
export class ReleaseValidation extends ServiceGroup {
    public constructor(name: string, args: CampaignArgs, opts?: pulumi.ComponentResourceOptions) {
        super("workloads:ReleaseValidation", name, groupArgs(args), opts);
    }
}

/** Simulation jobs that differ only in their seed. */
export class MonteCarlo extends ServiceGroup {
    public constructor(name: string, args: CampaignArgs, opts?: pulumi.ComponentResourceOptions) {
        super("workloads:MonteCarlo", name, groupArgs(args), opts);
    }
}
