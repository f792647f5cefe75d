/** The types that DDS adds to those of a site. */
import type { SchedulerPlan } from "../../site/plan/types";
import type { ddsFields } from "./schema";

export type DdsPlan = SchedulerPlan;

declare module "../../site/schema" {
    interface WorkloadSchemas {
        readonly dds: (typeof ddsFields)["dds"];
    }
}

declare module "../../site/plan/hostSpec" {
    interface SchedulerKinds {
        readonly dds: true;
    }
}

declare module "../../site/plan/types" {
    interface WorkloadsPlan {
        readonly dds?: DdsPlan;
    }
}

declare module "../../components/workload" {
    interface WorkloadOutputs {
        readonly dds?: readonly string[];
    }
}
