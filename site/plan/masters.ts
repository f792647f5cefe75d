/** Plans the Mesos masters. */
import { omitUndefined } from "../../common/json";
import type { SiteConfig } from "../schema";
import { masterDefaults } from "../schema/masters";
import { listNeeds } from "../workloads/workload";
import { isDnsName } from "./addresses";
import type { PlanContext } from "./context";
import { distributionOf, mesosInstall } from "./distribution";
import {
    enabledUnit,
    environmentFile,
    type Flags,
    jsonFile,
    managedDirectory,
    managedFile,
    mesosDuration,
} from "./files";
import { faultDomain, type Host, resolveHosts, resolveMembers } from "./hosts";
import { makeHostSpec } from "./makeHostSpec";
import { plainFlags } from "./mesosSecrets";
import { tlsEnvironment, tlsFiles } from "./mesosTls";
import { mesosUnitFiles } from "./mesosUnit";
import { masterPaths as paths } from "./paths";
import { masterAcls, masterPrincipals, mesosCredential, requiredByMasters } from "./principals";
import { majority } from "./quorum";
import type { Endpoint, FaultDomain, HostSpec, ManagedFile, QuorumMember } from "./types";
import { mesosZkUrl } from "./zookeeper";

/** Masters in the order of the stack file. */
export function masterMembers(site: SiteConfig, hosts: ReadonlyMap<string, Host>): QuorumMember[] {
    return resolveMembers(site.masters.members ?? [], hosts);
}

/** Addresses of the operator API: of existing masters, or of the site's own. */
export function masterEndpoints(site: SiteConfig, members: readonly QuorumMember[]): Endpoint[] {
    const { existing, port } = site.masters;
    if (existing) return Object.entries(existing.addresses).map(([name, address]) => ({ name, address, port }));
    return members.map(({ name, address }) => ({ name, address, port }));
}

export function quorumSize({ masters }: SiteConfig, count: number): number {
    return masters.quorum ?? majority(count);
}

/** The flag `domain` of masters and agents. */
export function formatFaultDomain(domain: FaultDomain | undefined): string | undefined {
    if (domain === undefined) return undefined;
    return JSON.stringify({ fault_domain: { region: { name: domain.region }, zone: { name: domain.zone } } });
}

/** All flags of a master that the plan sets; `flags` in the stack file may add others. */
export function masterFlags(site: SiteConfig, host: Host, quorum: number): Flags {
    const config = site.masters;
    const authentication = requiredByMasters(site);
    return omitUndefined({
        ...plainFlags(config.flags),
        cluster: site.cluster,
        ip: host.address,
        port: config.port,
        hostname: host.hostname,
        hostname_lookup: false,
        zk: `file://${paths.zk}`,
        zk_session_timeout: mesosDuration(config.zkSessionTimeoutSec),
        quorum,
        work_dir: config.workDir,
        log_auto_initialize: config.logAutoInitialize,
        registry_fetch_timeout: mesosDuration(config.registryFetchTimeoutSec ?? masterDefaults.registryFetchTimeoutSec),
        registry_store_timeout: mesosDuration(config.registryStoreTimeoutSec),
        agent_ping_timeout: mesosDuration(config.agentPingTimeoutSec),
        max_agent_ping_timeouts: config.maxAgentPingTimeouts,
        agent_reregister_timeout: mesosDuration(config.agentReregisterTimeoutSec),
        recovery_agent_removal_limit: `${config.recoveryAgentRemovalLimitPercent ?? masterDefaults.recoveryAgentRemovalLimitPercent}%`,
        max_completed_frameworks: config.maxCompletedFrameworks,
        max_completed_tasks_per_framework: config.maxCompletedTasksPerFramework,
        filter_gpu_resources: config.filterGpuResources,
        credentials: `file://${paths.credentials}`,
        acls: `file://${paths.acls}`,
        authenticate_agents: authentication.agents,
        authenticate_frameworks: authentication.frameworks,
        authenticate_http_frameworks: authentication.frameworks,
        authenticate_http_readonly: authentication.http,
        authenticate_http_readwrite: authentication.http,
        http_framework_authenticators: authentication.frameworks ? "basic" : undefined,
        domain: formatFaultDomain(faultDomain(host, site)),
    });
}

function serviceFiles(site: SiteConfig, servers: readonly string[], host: Host): Record<string, ManagedFile> {
    return {
        [paths.zk]: managedFile(mesosZkUrl(site, servers), "0600"),
        [paths.credentials]: jsonFile({ credentials: masterPrincipals(site).map(mesosCredential) }),
        [paths.acls]: managedFile(masterAcls(site, listNeeds(site, "frameworks"))),
        ...mesosUnitFiles(site, {
            kind: "master",
            distribution: distributionOf(site, host),
            flags: site.masters.flags,
            hasDnsName: isDnsName(host.address),
        }),
    };
}

export function planMasters({ site, hosts, servers }: PlanContext): HostSpec[] {
    const config = site.masters;
    const members = masterMembers(site, hosts);
    const quorum = quorumSize(site, members.length);
    return resolveHosts(config.members ?? [], hosts).map((host) => {
        const install = mesosInstall(distributionOf(site, host));
        const flags = masterFlags(site, host, quorum);
        const files = {
            [paths.env]: environmentFile("mesos-master", "mesos", flags, tlsEnvironment(site, paths.tls)),
            ...tlsFiles(site, host.name, paths.tls),
            ...serviceFiles(site, servers, host),
        };
        return makeHostSpec(host, {
            rollout: { tier: "masters", healthTimeoutSec: config.healthTimeoutSec },
            preflight: { ...install.preflight, freeMiB: { [config.workDir]: 1024 } },
            packages: install.packages,
            artifacts: install.artifacts,
            repositoryKey: install.repositoryKey,
            directories: {
                "/etc/mesos": managedDirectory(),
                "/usr/local/lib/pulumi-mesos": managedDirectory(),
                [config.workDir]: managedDirectory("root", "0700"),
            },
            files: { ...files, ...install.files },
            units: { "mesos-master.service": enabledUnit(Object.keys(files)) },
            service: {
                kind: "mesosMaster",
                port: config.port,
                tlsMode: config.tls?.mode,
                workDir: config.workDir,
                quorum,
                offersAuthentication: site.authentication.agents === "offered" ? true : undefined,
                members,
                managedFrameworks: [site.marathon, site.metronome].flatMap(
                    (scheduler) => scheduler?.frameworkName ?? [],
                ),
            },
        });
    });
}
