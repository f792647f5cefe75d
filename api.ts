/**
 * The package's interface for Pulumi programs: a whole site, its parts, and the resources of running clusters.
 *
 * @example
 * import { MesosSite } from "pulumi-mesos";
 * const site = new MesosSite(); // the site in the stack's configuration
 */
import "./workloads/components";
import { tuneSdk } from "./components/sdkTuning";

tuneSdk();

// The plugin's other resources are parts of a site, which only its components can fill in.
export type * from "./provider/sdk/connection";
export type * from "./provider/sdk/definitions/app";
export type * from "./provider/sdk/definitions/inputs";
export type * from "./provider/sdk/definitions/job";
export type * from "./provider/sdk/definitions/pod";
export type * from "./provider/sdk/definitions/schedule";
export * from "./provider/sdk/provider";
export { GeneratedSecret, type GeneratedSecretArgs } from "./provider/sdk/secrets";
export type * from "./provider/sdk/servers";
export * from "./provider/sdk/services";
export type { SiteDeclaration } from "./schema/declaration";
export { BareMetalHost, type BareMetalHostArgs, type BareMetalHostOptions } from "./components/baremetal/bareMetalHost";
export { ComponentSite, type ComponentSiteArgs } from "./components/componentSite";
export {
    Discovery,
    type DiscoverySettings,
    LoadBalancer,
    type LoadBalancerSettings,
} from "./components/discovery/discovery";
export { MarathonService, type MarathonSettings } from "./components/marathon/marathonService";
export { AgentPool, type PoolSettings } from "./components/mesos/agentPool";
export { type MastersSettings, MesosMasters } from "./components/mesos/mesosMasters";
export { MesosSite, type MesosSiteArgs, type MesosSiteDeclaration } from "./components/mesosSite";
export { MetronomeService, type MetronomeSettings } from "./components/metronome/metronomeService";
export { Monitoring, type MonitoringSettings } from "./components/monitoring/monitoring";
export { OpenStackHost, type OpenStackHostArgs } from "./components/openstack/openStackHost";
export type { DeclaredHost } from "./components/shared/host";
export type { StackOutputs } from "./components/site/outputs";
export type { WorkloadOutputs } from "./components/workload";
export { ZooKeeperEnsemble, type ZooKeeperSettings } from "./components/zookeeper/zooKeeperEnsemble";
