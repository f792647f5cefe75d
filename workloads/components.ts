/** The part of the registry that Pulumi programs need. */
import { workloadComponents } from "../components/workload";
import { createAnalysis } from "./analysis/component";
import { createBuilds } from "./builds/component";
import { createCampaigns } from "./campaigns/component";
import { createDds } from "./dds/component";
import { createWorkQueue } from "./workQueue/component";
import ".";

// The package's types reach the workloads' fields of the declaration through these.
export type * from "./analysis/types";
export type * from "./builds/types";
export type * from "./campaigns/types";
export type * from "./dds/types";
export type * from "./workQueue/types";

// Each after those whose components it uses.
workloadComponents.register(() => [createDds, createAnalysis, createWorkQueue, createCampaigns, createBuilds]);
