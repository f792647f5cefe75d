import type * as pulumi from "@pulumi/pulumi";
import { ZooKeeperRoot } from "../../provider/sdk";
import type { HostSpec, LoginPlan, RootPlan } from "../../site/plan/types";
import { ServiceGroup } from "../shared/serviceGroup";
import { hostConnection, hostDependencies, type SiteContext } from "../shared/serviceHost";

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

/** A ZooKeeper server on each member, in one quorum. */
export class ZooKeeperEnsemble extends ServiceGroup implements IZooKeeperEnsemble {
    public readonly connect: string;
    public readonly root?: pulumi.Resource;

    public constructor(
        name: string,
        { members, connect, root, site }: ZooKeeperEnsembleArgs,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        const group = { members, site, after: hostDependencies(members, site) };
        super("zookeeper:ZooKeeperEnsemble", name, group, opts, { connect });
        this.connect = connect;
        const [first] = members;
        if (root === undefined || first === undefined) return;
        const login = ({ user, secret }: LoginPlan) => ({ principal: user, secret: site.secrets.value(secret) });
        const args = {
            ...root,
            owner: login(root.owner),
            users: root.users.map(login),
            servers: connect.split(","),
            connection: hostConnection(first, site),
        };
        this.root = new ZooKeeperRoot(name, args, { parent: this, dependsOn: [...this.ready] });
        site.turns?.addAfterQuorum(this.root);
    }

    /**
     * An ensemble that this stack does not manage.
     *
     * @param connect `host:port,host:port,…`
     */
    public static fromExisting(connect: string): IZooKeeperEnsemble {
        return { connect, ready: [] };
    }
}
