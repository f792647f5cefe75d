import type * as pulumi from "@pulumi/pulumi";
import { ServiceGroup, type ServiceGroupArgs } from "../shared/serviceGroup";

/** The servers of the site's front page. */
export class FrontPages extends ServiceGroup {
    public constructor(name: string, args: ServiceGroupArgs, opts?: pulumi.ComponentResourceOptions) {
        super("monitoring:FrontPages", name, args, opts);
    }
}
