import * as pulumi from "@pulumi/pulumi";
import type { ConnectionArgs } from "./connection";

export interface BackupGrantArgs {
    /** Public, as `type key`. */
    readonly key: pulumi.Input<string>;
    /** `site` changes the backups of ZooKeeper and the masters, `write` one host's data, and `read` nothing. */
    readonly mode: string;
    /** The key opens nothing outside it. */
    readonly folder: string;
    /** The cluster or host whose backups it may change. */
    readonly owner: string;
}

export interface BackupAccessArgs {
    /** Marks its lines in `authorized_keys`. */
    readonly name: string;
    /** `ssh://[user@]host[:port]/folder` */
    readonly location: string;
    /** The ways to log in there, the preferred one first. The user's own SSH configuration is tried too. */
    readonly connections: readonly ConnectionArgs[];
    /** It fails if the machine does not tell its host keys. */
    readonly needsHostKeys: boolean;
    readonly grants: readonly BackupGrantArgs[];
}

/** The keys with which a site's hosts write to an SSH store of backups, each confined to its own. No backup is deleted with it. */
export class BackupAccess extends pulumi.CustomResource {
    /** Of the store's machine, as `type key`. */
    declare public readonly hostKeys: pulumi.Output<string[]>;

    public constructor(name: string, args: BackupAccessArgs, opts?: pulumi.CustomResourceOptions) {
        super("mesos:index:BackupAccess", name, { ...args, hostKeys: undefined }, opts);
    }
}
