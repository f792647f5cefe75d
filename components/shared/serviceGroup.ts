import * as pulumi from "@pulumi/pulumi";
import type { HostSpec } from "../../site/plan/types";
import { createHostConfig, type SiteContext } from "./serviceHost";

export interface ServiceGroupArgs {
    /** The plan of the service on each host. */
    readonly members: readonly HostSpec[];
    readonly site: SiteContext;
    /** Resources that must exist before the services start. @default - none */
    readonly after?: readonly pulumi.Resource[];
}

export function createServices(
    parent: pulumi.Resource,
    { members, site, after = [] }: ServiceGroupArgs,
): pulumi.Resource[] {
    return members.map((member) => createHostConfig(member, site, { parent, dependsOn: after }));
}

/** A service on several hosts, with one resource for each. */
export class ServiceGroup extends pulumi.ComponentResource {
    /** Resources that must exist before a client connects. */
    public readonly ready: readonly pulumi.Resource[];

    public constructor(type: string, name: string, args: ServiceGroupArgs, opts?: pulumi.ComponentResourceOptions) {
        super(`pulumi-mesos:${type}`, name, {}, opts);
        this.ready = createServices(this, args);
        this.registerOutputs({});
    }
}
