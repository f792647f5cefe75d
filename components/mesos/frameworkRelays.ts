import type * as pulumi from "@pulumi/pulumi";
import { ServiceGroup, type ServiceGroupArgs } from "../shared/serviceGroup";

/** Relays that log in to the masters for frameworks on their hosts. */
export class FrameworkRelays extends ServiceGroup {
    public constructor(name: string, args: ServiceGroupArgs, opts?: pulumi.ComponentResourceOptions) {
        super("mesos:FrameworkRelays", name, args, opts);
    }
}
