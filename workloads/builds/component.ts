import * as pulumi from "@pulumi/pulumi";
import { createMarathonItem, type MarathonItemArgs } from "../../components/marathon/marathonWork";
import type { IScheduler } from "../../components/shared/schedulerService";
import { ServiceGroup, type ServiceGroupArgs } from "../../components/shared/serviceGroup";
import type { SiteContext } from "../../components/shared/serviceHost";
import type { CreateWorkload } from "../../components/workload";
import { createStateOwner } from "../../components/zookeeper/stateOwner";
import type { WorkloadsPlan } from "../../site/plan/types";
import type { WorkItem } from "../../site/plan/work";
import { releaseTokenSecret } from "./plan/agents";
import { launchTokenSecret } from "./plan/launcher";

export interface ReleaseBuilderArgs {
    readonly store: WorkItem;
    /** Runs the store. */
    readonly marathon: MarathonItemArgs & { readonly service: IScheduler };
    readonly ledger: NonNullable<WorkloadsPlan["releaseLedger"]>;
    readonly site: SiteContext;
    /** What the store needs first, such as the pools whose hosts have its files. */
    readonly after: readonly pulumi.Resource[];
}

/** Release builds: an app that launches them and stores their packages. */
export class ReleaseBuilder extends pulumi.ComponentResource {
    public constructor(
        name: string,
        { store, marathon, ledger, site, after }: ReleaseBuilderArgs,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super("pulumi-mesos:workloads:ReleaseBuilder", name, {}, opts);
        const options = { parent: this, dependsOn: [...marathon.service.ready, ...after] };
        // The store depends on it, so that it has ended when its nodes are deleted.
        const owner = createStateOwner("builds", ledger.state, ledger.agents, site, options, true);
        createMarathonItem(store, marathon, { parent: this, dependsOn: options.dependsOn.concat(owner ?? []) });
        this.registerOutputs({});
    }
}

/** The services that take published releases to CVMFS, tarballs and package repositories. */
export class ReleaseDelivery extends ServiceGroup {
    public constructor(name: string, args: ServiceGroupArgs, opts?: pulumi.ComponentResourceOptions) {
        super("workloads:ReleaseDelivery", name, args, opts);
    }
}

export const createBuilds: CreateWorkload = ({ plan, core, work, marathon, pools, dataOf, options, scoped }) => {
    const { site, zookeeper, masters } = core;
    const { builds, buildMetrics, deliveries, releaseLedger } = plan;
    if (builds === undefined) return {};
    const store = work["builds"]?.items[0];
    if (store !== undefined && marathon !== undefined && releaseLedger !== undefined) {
        const after = pools.concat(dataOf(store.id), zookeeper.root ?? []);
        new ReleaseBuilder(scoped("builds"), { store, marathon, ledger: releaseLedger, site, after }, options);
    }
    const releaseToken = site.secrets.value(releaseTokenSecret);
    const tokens = {
        releaseToken,
        ...(buildMetrics?.launchesBuilds === true && { launchToken: site.secrets.value(launchTokenSecret) }),
    };
    if (deliveries === undefined) return { builds, ...tokens };
    const after = [...zookeeper.ready, ...masters.ready];
    new ReleaseDelivery(scoped("deliveries"), { members: deliveries.members, site, after }, options);
    return { builds, ...tokens, deliveries: deliveries.urls };
};
