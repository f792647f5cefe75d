/** The part of the registry that the plugin needs. */
import { workloadTraits } from "../site/workloads/traits";
import { analysisTraits } from "./analysis/traits";
import { buildsTraits } from "./builds/traits";
import { campaignTraits } from "./campaigns/traits";
import { ddsTraits } from "./dds/traits";
import { workQueueTraits } from "./workQueue/traits";

workloadTraits.register(() => [workQueueTraits, campaignTraits, ddsTraits, buildsTraits, analysisTraits]);
