/** The registry of workloads. Programs that read a stack file import it before they do. */
import { workloads } from "../site/workloads/workload";
import { analysis } from "./analysis";
import { builds } from "./builds";
import { campaigns } from "./campaigns";
import { dds } from "./dds";
import { workQueue } from "./workQueue";
import "./traits";

// The order shows in the files on hosts: add a new workload at the end.
workloads.register(() => [workQueue, dds, analysis, campaigns, builds]);
