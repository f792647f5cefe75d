import type * as pulumi from "@pulumi/pulumi";
import { ServiceGroup, type ServiceGroupArgs } from "../shared/serviceGroup";

/** The service that resizes elastic pools. */
export class Autoscaler extends ServiceGroup {
    public constructor(name: string, args: ServiceGroupArgs, opts?: pulumi.ComponentResourceOptions) {
        super("autoscale:Autoscaler", name, args, opts);
    }
}
