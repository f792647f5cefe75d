/** The part of the registry that Pulumi programs need. */
import { workloadComponents } from "../components/workload";
import { createAnalysis } from "./analysis/component";
import { createBuilds } from "./builds/component";
import { createCampaigns } from "./campaigns/component";
import { createDds } from "./dds/component";
import { createWorkQueue } from "./workQueue/component";
import ".";

// Each after those whose components it uses.
workloadComponents.register(() => [createDds, createAnalysis, createWorkQueue, createCampaigns, createBuilds]);
