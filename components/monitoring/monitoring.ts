import type * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../schema/declaration";
import { type PartArgs, SitePart } from "../site/part";

/** The fields of the section [`monitoring`](../../docs/reference.md#monitoring). */
export type MonitoringSettings = PartArgs<SiteDeclaration["monitoring"]>;

/** Prometheus with the site's alert rules on `hosts`, and the node exporter on every host of the site. */
export class Monitoring extends SitePart {
    public constructor(name: string, args: MonitoringSettings, opts?: pulumi.ComponentResourceOptions) {
        super({ path: ["monitoring"], place: (hosts) => ({ hosts }) }, name, args, opts);
    }
}
