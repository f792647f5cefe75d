/** The resources of planned monitoring. */
import type * as pulumi from "@pulumi/pulumi";
import type { HostSpec } from "../../site/plan/types";
import { createHostConfig, type SiteContext } from "../shared/serviceHost";

export interface MonitoringArgs {
    readonly monitors: readonly HostSpec[];
    /** The node exporters. */
    readonly nodes: readonly HostSpec[];
    readonly site: SiteContext;
    /** Services that must accept the credential of Prometheus before it starts. */
    readonly after: readonly pulumi.Resource[];
}

export function createMonitors(parent: pulumi.Resource, { monitors, nodes, site, after }: MonitoringArgs): void {
    for (const node of nodes) createHostConfig(node, site, { parent, dependsOn: [] });
    for (const monitor of monitors) createHostConfig(monitor, site, { parent, dependsOn: after });
}
