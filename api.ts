/**
 * The package's interface for Pulumi programs: a whole site, its parts, and the resources of running clusters.
 *
 * @example
 * import { MesosSite } from "pulumi-mesos";
 * const site = new MesosSite(); // the site in the stack's configuration
 */
import "./workloads/components";
import { correctErrorStacks } from "./components/errorStacks";

correctErrorStacks();

export * from "./provider/sdk";
export type * from "./site/plan/types";
export type { SiteDeclaration } from "./site/schema";
export { HostBackups, type HostBackupsArgs } from "./components/backup/hostBackups";
export { BareMetalHost, type BareMetalHostArgs, type BareMetalHostOptions } from "./components/baremetal/bareMetalHost";
export { ComponentSite, type ComponentSiteArgs } from "./components/componentSite";
export type { DiscoverySettings, LoadBalancerSettings } from "./components/discovery/discovery";
export type { MarathonSettings } from "./components/marathon/marathonService";
export { MarathonWork, type MarathonWorkArgs } from "./components/marathon/marathonWork";
export type { PoolSettings } from "./components/mesos/agentPool";
export type { AgentPoolArgs } from "./components/mesos/agents";
export type { IMesosMasters, MasterEndpoint, MesosMastersArgs } from "./components/mesos/masters";
export type { MastersSettings } from "./components/mesos/mesosMasters";
export { OperatorSettings, type OperatorSettingsArgs } from "./components/mesos/operatorSettings";
export { MesosSite, type MesosSiteArgs, type MesosSiteDeclaration } from "./components/mesosSite";
export type { MetronomeSettings } from "./components/metronome/metronomeService";
export { MetronomeWork, type MetronomeWorkArgs } from "./components/metronome/metronomeWork";
export type { MonitoringSettings } from "./components/monitoring/monitoring";
export type { MonitoringArgs } from "./components/monitoring/monitors";
export { type OpenStackDeclaration, OpenStackHost, type OpenStackHostArgs } from "./components/openstack/openStackHost";
export * from "./components/releasedForms";
export type { DeclaredHost, IHost } from "./components/shared/host";
export type { SiteContext } from "./components/shared/serviceHost";
export type { IScheduler, SchedulerServiceArgs } from "./components/shared/schedulerService";
export type { IZooKeeperEnsemble, ZooKeeperEnsembleArgs } from "./components/zookeeper/ensemble";
export type { ZooKeeperSettings } from "./components/zookeeper/zooKeeperEnsemble";
export type { WorkloadOutputs } from "./components/workload";

export { DaskClusters, Notebooks, type NotebooksArgs } from "./workloads/analysis/component";
export type * from "./workloads/analysis/types";
export { ReleaseBuilder, type ReleaseBuilderArgs, ReleaseDelivery } from "./workloads/builds/component";
export type * from "./workloads/builds/types";
export { type CampaignArgs, MonteCarlo, ReleaseValidation } from "./workloads/campaigns/component";
export type * from "./workloads/campaigns/types";
export { DdsSession } from "./workloads/dds/component";
export type * from "./workloads/dds/types";
export { WorkQueue, type WorkQueueArgs } from "./workloads/workQueue/component";
export type * from "./workloads/workQueue/types";
