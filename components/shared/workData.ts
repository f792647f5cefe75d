/** The resources that bring the workloads' data to their hosts. */
import * as pulumi from "@pulumi/pulumi";
import { type DataHostArgs, WorkData } from "../../provider/sdk";
import type { SiteConfig } from "../../site/schema";
import { isBelow } from "../../site/plan/makeHostSpec";
import { listServices } from "../../site/plan/services";
import type { HostSpec, SitePlan } from "../../site/plan/types";
import { findDeployedHost, planWorkData, type WorkDataPlan } from "../../site/plan/workData";
import { hasEngine, readOwnResources } from "./ownState";
import { findScope, scopedName } from "./scope";
import { hostConnection, hostDependencies, orderDependencies, type SiteContext } from "./serviceHost";
import { readRecorded } from "./stackState";

const WITNESSES = 3;

export interface SiteDataArgs {
    readonly declaration: SiteConfig;
    readonly plan: SitePlan;
    readonly site: SiteContext;
    /** They create the owners of the apps' data. */
    readonly pools: readonly pulumi.Resource[];
    /** The services of `plan.services.dataBackup`, in the same order. */
    readonly timers: readonly pulumi.Resource[];
}

class SiteData extends pulumi.ComponentResource {
    public readonly byUser = new Map<string, pulumi.Resource>();

    public constructor(
        name: string,
        all: readonly WorkDataPlan[],
        args: SiteDataArgs,
        opts: pulumi.ComponentResourceOptions,
    ) {
        super("pulumi-mesos:shared:SiteData", name, {}, opts);
        const { plan, site, pools, timers } = args;
        const recorded = readRecorded(findScope(this));
        const isUnread = hasEngine() && readOwnResources() instanceof Error;
        const describe = (spec: HostSpec): DataHostArgs => ({
            host: spec.host,
            connection: hostConnection(spec, site),
            offline: spec.offline,
        });
        const offline = new Set(listServices(plan).flatMap((spec) => (spec.offline === true ? spec.host : [])));
        for (const data of all) {
            const { spec, path, service, app, backup } = data;
            const deployed = findDeployedHost(data, recorded);
            const timer = timers.filter((_, index) => plan.services.dataBackup[index]?.host === spec.host);
            const after = [...hostDependencies([spec], site), ...timer, ...(app === undefined ? [] : pools)];
            const instance = site.hosts.get(spec.host)?.machine?.instance;
            const isOnVolume = spec.mount !== undefined && isBelow(path, spec.mount);
            const resource = new WorkData(
                scopedName(this, `data-${data.name}`),
                {
                    cluster: plan.cluster,
                    name: data.name,
                    place: describe(spec),
                    instance,
                    path,
                    endsWithMachine: (instance !== undefined && !isOnVolume) || undefined,
                    deployed: deployed && {
                        host: deployed.host,
                        connection: deployed.connection,
                        offline: offline.has(deployed.host) || undefined,
                    },
                    mayBeDeployed: isUnread || undefined,
                    service,
                    app,
                    marathon: app === undefined ? undefined : site.marathon,
                    backup,
                    witnesses:
                        backup === undefined ? undefined : plan.services.backup.slice(0, WITNESSES).map(describe),
                },
                { parent: this, dependsOn: orderDependencies(spec.host, after, site) },
            );
            this.byUser.set(service?.unit ?? app ?? "", resource);
        }
        this.registerOutputs({});
    }
}

/** Returns what a unit or an app must wait for, given its name or id. */
export type DataLookup = (user: string) => pulumi.Resource[];

export function createWorkData(name: string, args: SiteDataArgs, opts: pulumi.ComponentResourceOptions): DataLookup {
    const all = planWorkData(args.declaration, args.plan);
    const byUser = all.length === 0 ? undefined : new SiteData(name, all, args, opts).byUser;
    return (user) => [byUser?.get(user) ?? []].flat();
}
