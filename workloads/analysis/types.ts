/** The types that interactive analysis adds to those of a site. */
import type * as pulumi from "@pulumi/pulumi";
import type { SchedulerPlan } from "../../site/plan/types";
import type { analysisFields } from "./schema";

export interface AnalysisPlan extends SchedulerPlan {
    /** Each user's JupyterLab, with the name of the secret that is its token. */
    readonly notebooks: readonly { readonly name: string; readonly url: string; readonly secret: string }[];
}

declare module "../../site/schema" {
    interface WorkloadSchemas {
        readonly analysis: (typeof analysisFields)["analysis"];
    }
}

declare module "../../site/plan/hostSpec" {
    interface SchedulerKinds {
        readonly analysis: true;
    }
}

declare module "../../site/plan/types" {
    interface WorkloadsPlan {
        readonly analysis?: AnalysisPlan;
    }
}

declare module "../../components/workload" {
    interface WorkloadOutputs {
        readonly analysis?: readonly string[];
        /** Each analyst's JupyterLab, and the token to log in with. */
        readonly notebooks?: Readonly<Record<string, { readonly url: string; readonly token: pulumi.Output<string> }>>;
    }
}
