/**
 * The package's interface for Pulumi programs: a whole site, its parts, and the resources of running clusters.
 *
 * @example
 * import { MesosSite } from "pulumi-mesos";
 * const site = new MesosSite(); // the site in the stack's configuration
 */
export * from "../provider/sdk";
export type * from "../site/plan/types";
export type { SiteDeclaration } from "../site/schema";
export { HostBackups, type HostBackupsArgs } from "./backup/hostBackups";
export { BareMetalHost } from "./baremetal/bareMetalHost";
export { Discovery, type DiscoveryArgs, LoadBalancer } from "./discovery/discovery";
export { MarathonService } from "./marathon/marathonService";
export { MarathonWork, type MarathonWorkArgs } from "./marathon/marathonWork";
export { AgentPool, type AgentPoolArgs } from "./mesos/agentPool";
export { type IMesosMasters, type MasterEndpoint, MesosMasters, type MesosMastersArgs } from "./mesos/mesosMasters";
export { OperatorSettings, type OperatorSettingsArgs } from "./mesos/operatorSettings";
export { MesosSite, type MesosSiteArgs, type WorkloadOutputs } from "./mesosSite";
export { MetronomeService } from "./metronome/metronomeService";
export { MetronomeWork, type MetronomeWorkArgs } from "./metronome/metronomeWork";
export { Monitoring, type MonitoringArgs } from "./monitoring/monitoring";
export type { IHost } from "./shared/host";
export type { SiteContext } from "./shared/serviceHost";
export type { IScheduler, SchedulerServiceArgs } from "./shared/schedulerService";
export { type CampaignArgs, MonteCarlo, ReleaseValidation } from "./workloads/campaign";
export { DaskClusters, Notebooks, type NotebooksArgs } from "./workloads/analysis";
export { DdsSession } from "./workloads/ddsSession";
export { ReleaseDelivery } from "./workloads/delivery";
export { ReleaseBuilder, type ReleaseBuilderArgs } from "./workloads/releaseBuilder";
export { WorkQueue, type WorkQueueArgs } from "./workloads/workQueue";
export { type IZooKeeperEnsemble, ZooKeeperEnsemble, type ZooKeeperEnsembleArgs } from "./zookeeper/zooKeeperEnsemble";
