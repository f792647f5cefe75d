/** The resources of planned masters. */
import type * as pulumi from "@pulumi/pulumi";
import type { HostSpec, StatePlan } from "../../site/plan/types";
import { findLeavingMembers } from "../shared/departures";
import { createHostConfig, hostDependencies, type SiteContext } from "../shared/serviceHost";
import type { IZooKeeperEnsemble } from "../zookeeper/ensemble";
import { createStateOwner } from "../zookeeper/stateOwner";

export interface MasterEndpoint {
    /** Name of the host. */
    readonly name: string;
    readonly address: string;
    readonly port: number;
}

/** Mesos masters that agents can join, managed by this stack or not. */
export interface IMesosMasters {
    readonly endpoints: readonly MasterEndpoint[];
    /** Resources that must exist before an agent registers; empty for masters that this stack does not manage. */
    readonly ready: readonly pulumi.Resource[];
}

export interface MesosMastersArgs {
    /** The plan of each master. */
    readonly members: readonly HostSpec[];
    /** The masters' nodes in ZooKeeper. @default - their access list does not change */
    readonly state?: StatePlan;
    readonly endpoints: readonly MasterEndpoint[];
    readonly zookeeper: IZooKeeperEnsemble;
    readonly site: SiteContext;
}

export function createMasters(
    parent: pulumi.Resource,
    { members, state, endpoints, zookeeper, site }: MesosMastersArgs,
): IMesosMasters {
    const dependsOn = [...zookeeper.ready, ...hostDependencies(members, site)];
    const leaving = findLeavingMembers(members, parent);
    const ready = members.map((member) => createHostConfig(member, site, { parent, dependsOn }, { leaving }));
    if (state !== undefined) createStateOwner("masters", state, members, site, { parent, dependsOn: ready });
    return { endpoints, ready };
}
