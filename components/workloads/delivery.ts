import type * as pulumi from "@pulumi/pulumi";
import { ServiceGroup, type ServiceGroupArgs } from "../shared/serviceGroup";

/** The services that take published releases to CVMFS, tarballs and package repositories. */
export class ReleaseDelivery extends ServiceGroup {
    public constructor(name: string, args: ServiceGroupArgs, opts?: pulumi.ComponentResourceOptions) {
        super("workloads:ReleaseDelivery", name, args, opts);
    }
}
