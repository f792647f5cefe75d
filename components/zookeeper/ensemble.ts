/** The resources of a planned ZooKeeper ensemble. */
import type * as pulumi from "@pulumi/pulumi";
import { ZooKeeperRoot } from "../../provider/sdk";
import type { HostSpec, LoginPlan, RootPlan } from "../../site/plan/types";
import { findLeavingMembers } from "../shared/departures";
import { scopedName } from "../shared/scope";
import { createHostConfig, hostConnection, hostDependencies, type SiteContext } from "../shared/serviceHost";

/** A ZooKeeper ensemble for masters and schedulers, managed by this stack or not. */
export interface IZooKeeperEnsemble {
    /** `host:port,host:port,…` */
    readonly connect: string;
    /** Resources that must exist before a client connects; empty for an ensemble that this stack does not manage. */
    readonly ready: readonly pulumi.Resource[];
    /** Must exist before a framework can create its node. @default - the stack does not manage the root */
    readonly root?: pulumi.Resource;
}

export interface ZooKeeperEnsembleArgs {
    /** The plan of each server. */
    readonly members: readonly HostSpec[];
    /** `host:port,host:port,…` */
    readonly connect: string;
    /** Who may use the root. @default - its permissions are left alone */
    readonly root?: RootPlan;
    readonly site: SiteContext;
}

export function createEnsemble(
    parent: pulumi.Resource,
    { members, connect, root, site }: ZooKeeperEnsembleArgs,
): IZooKeeperEnsemble {
    const dependsOn = hostDependencies(members, site);
    const leaving = findLeavingMembers(members, parent);
    const ready = members.map((member) => createHostConfig(member, site, { parent, dependsOn }, { leaving }));
    const [first] = members;
    if (root === undefined || first === undefined) return { connect, ready };
    const login = ({ user, secret }: LoginPlan) => ({ principal: user, secret: site.secrets.value(secret) });
    const args = {
        ...root,
        owner: login(root.owner),
        users: root.users.map(login),
        servers: connect.split(","),
        connection: hostConnection(first, site),
        machine: members.length === 1 ? site.hosts.get(first.host)?.machine?.instance : undefined,
    };
    const rootResource = new ZooKeeperRoot(scopedName(parent, "zookeeper"), args, { parent, dependsOn: ready });
    return { connect, ready, root: rootResource };
}
