import type * as pulumi from "@pulumi/pulumi";
import { ServiceGroup, type ServiceGroupArgs } from "../shared/serviceGroup";
import { requireStoreAccess } from "./storeAccess";

export type HostBackupsArgs = Required<ServiceGroupArgs>;

/** Backup timers: on the hosts of ZooKeeper and the masters, or on those with data. */
export class HostBackups extends ServiceGroup {
    public constructor(name: string, args: HostBackupsArgs, opts?: pulumi.ComponentResourceOptions) {
        super("backup:HostBackups", name, { ...args, after: [...args.after, ...requireStoreAccess(args.site)] }, opts);
    }
}
