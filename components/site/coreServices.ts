/** Registers the resources of the services in site/services. */
import type * as pulumi from "@pulumi/pulumi";
import type { SitePlan } from "../../site";
import type { ServiceName } from "../../site/plan/types";
import { type CoreService, coreServices, type ServicePart } from "../../site/services/service";
import { requireStoreAccess } from "../backup/storeAccess";
import { createServices, ServiceGroup } from "../shared/serviceGroup";
import type { SiteContext } from "../shared/serviceHost";

type Stage = NonNullable<CoreService["waitsFor"]>;

export interface CoreServicesArgs {
    readonly plan: SitePlan["services"];
    readonly site: SiteContext;
    readonly scoped: (name: string) => string;
    readonly optionsFor: (parent: "site" | "masters") => pulumi.ComponentResourceOptions;
    /** Called once for each part. */
    readonly createPart: (part: ServicePart) => pulumi.Resource;
}

export class CoreServices {
    /** The resources of the services that have been created, by kind. */
    public readonly ready: Partial<Record<ServiceName, readonly pulumi.Resource[]>> = {};
    private readonly parts: Partial<Record<ServicePart, pulumi.Resource>> = {};

    public constructor(private readonly args: CoreServicesArgs) {}

    /** Creates the services that wait for one stage. @param resources of that stage */
    public createAfter(stage: Stage, resources: readonly pulumi.Resource[]): void {
        const { plan, site, scoped, optionsFor, createPart } = this.args;
        for (const { kind, component, waitsFor = "quorum", usesBackupStore } of coreServices.list()) {
            const members = plan[kind];
            if (waitsFor !== stage || members.length === 0) continue;
            const args = {
                members,
                site,
                after: [...resources, ...(usesBackupStore ? requireStoreAccess(site) : [])],
            };
            this.ready[kind] =
                typeof component === "string"
                    ? createServices((this.parts[component] ??= createPart(component)), args)
                    : new ServiceGroup(
                          component.type,
                          scoped(component.name),
                          args,
                          optionsFor(component.parent ?? "masters"),
                      ).ready;
        }
    }
}
