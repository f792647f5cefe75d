/** The types that Work Queue adds to those of a site. */
import type * as pulumi from "@pulumi/pulumi";
import type { HostSpec, SchedulerPlan } from "../../site/plan/types";
import type { workQueueFields } from "./schema";

export interface WorkQueuePlan extends SchedulerPlan {
    /** Catalogs that the site runs. */
    readonly catalogs: readonly HostSpec[];
    /** `host:port` of every catalog, including existing ones. */
    readonly catalogAddresses: readonly string[];
    /** Name of the secret that managers and workers share. @default - no authentication */
    readonly password?: string;
}

declare module "../../site/schema" {
    interface WorkloadSchemas {
        readonly workQueue: (typeof workQueueFields)["workQueue"];
    }
}

declare module "../../site/plan/hostSpec" {
    interface SchedulerKinds {
        readonly workQueue: true;
    }
    interface AccessKinds {
        readonly workQueueCatalog: true;
    }
}

declare module "../../site/plan/types" {
    interface WorkloadsPlan {
        readonly workQueue?: WorkQueuePlan;
    }
}

declare module "../../components/workload" {
    interface WorkloadOutputs {
        /** `host:port` of the catalog servers. */
        readonly catalogs?: readonly string[];
        readonly workQueue?: readonly string[];
        /** Of Work Queue's managers and workers. */
        readonly password?: pulumi.Output<string>;
    }
}
