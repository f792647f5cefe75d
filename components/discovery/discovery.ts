import type * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../schema/declaration";
import { type PartArgs, SitePart } from "../site/part";

/** The fields of the section [`loadBalancer`](../../docs/reference.md#loadbalancer). */
export type LoadBalancerSettings = PartArgs<SiteDeclaration["loadBalancer"]>;

/** HAProxy, configured from the labels of Marathon apps. */
export class LoadBalancer extends SitePart {
    public constructor(name: string, args: LoadBalancerSettings, opts?: pulumi.ComponentResourceOptions) {
        super({ path: ["loadBalancer"], place: (hosts) => ({ hosts }) }, name, args, opts);
    }
}

/** The fields of the section [`discovery`](../../docs/reference.md#discovery). */
export type DiscoverySettings = PartArgs<SiteDeclaration["discovery"]>;

/** Name servers that resolve apps and the leading master. */
export class Discovery extends SitePart {
    public constructor(name: string, args: DiscoverySettings, opts?: pulumi.ComponentResourceOptions) {
        super({ path: ["discovery"], place: (hosts) => ({ hosts }) }, name, args, opts);
    }
}
