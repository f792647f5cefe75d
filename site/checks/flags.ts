/** `flags` of masters and pools: those that the plan sets itself are refused. */
import { type MesosProgram, presentName } from "../../clients/mesos/flags";
import { formatPath } from "../fieldPath";
import { agentFlags } from "../plan/agents";
import { mesosInstall, poolDistribution } from "../plan/distribution";
import type { Host } from "../plan/hosts";
import { masterFlags } from "../plan/masters";
import type { PoolConfig, SiteConfig } from "../schema";
import { mastersSchema } from "../schema/masters";
import { poolSchema } from "../schema/pools";
import { checkIsolators, checkMesosFlags } from "./mesosFlags";
import type { CheckInput, Report } from "./report";
import { checkSettings } from "./settings";

/** Fields of the stack file for flags of Mesos, where the names differ. */
const fields: Readonly<Record<string, string>> = {
    acls: "frameworks",
    authenticate_agents: "authentication.agents",
    authenticate_frameworks: "authentication.frameworks",
    authenticate_http_executors: "authentication.executors",
    authenticate_http_readonly: "authentication.http",
    authenticate_http_readwrite: "authentication.http",
    credentials: "frameworks",
    docker_store_dir: "dataDir",
    domain_socket_location: "runtimeDir",
    enforce_container_disk_quota: "enforceDiskQuota",
    fetcher_cache_dir: "dataDir",
    fetcher_cache_size: "fetcherCacheMiB",
    hostname: "hosts",
    hostname_lookup: "hosts",
    http_command_executor: "masters.tls",
    http_executor_domain_sockets: "masters.tls",
    http_framework_authenticators: "authentication.frameworks",
    ip: "hosts",
    launcher_dir: "distribution",
    master: "zookeeper",
    systemd_enable_support: "systemdSupport",
    zk: "zookeeper",
    zk_session_timeout: "masters.zkSessionTimeoutSec",
};

/** These flags would break what the plan guarantees, or write secrets to logs. */
const refused: Readonly<Record<string, string>> = {
    advertise_ip: "set the host's address under `hosts`",
    advertise_port: "set `port`",
    authenticate_http_frameworks: "set authentication.frameworks",
    credential: "remove it: credentials are generated",
    domain: "set `domain` and the hosts' zones",
    http_authenticators: "remove it: credentials are generated",
    http_credentials: "remove it: credentials are generated",
    image_providers: "set `imageProviders`",
    attributes: "set `attributes`",
    ip_discovery_command: "set the host's address under `hosts`",
    jwt_secret_key: "remove it: keys are generated",
    recover: "remove it: a restarted agent must find its running tasks",
    master_contender: "remove it: masters are elected in ZooKeeper",
    master_detector: "remove it: masters are found in ZooKeeper",
    reconfiguration_policy: "remove it: a restarted agent must keep its id",
    strict: "remove it: a restarted agent must find its running tasks",
    log_dir: "remove it: Mesos would write passwords to these files; the journal has the logs, without passwords",
    roles: "remove it: Mesos no longer uses this list; set the roles of each principal under `frameworks`",
    version: "remove it: the program would only print its version",
    weights: "set `weights`: Mesos ignores the flag once weights have been set by its API",
};

/** The plan sets these flags of agents only if the pool does not, or builds on the pool's value. */
const overridable = [
    "docker",
    "executor_reregistration_timeout",
    "image_gc_config",
    "network_cni_config_dir",
    "network_cni_plugins_dir",
];

const anyHost: Host = {
    name: "",
    hostname: "",
    address: "",
    zone: "",
    protect: false,
    connection: { address: "" },
    offset: 0,
    path: "",
};

function listMasterFlags(site: SiteConfig): string[] {
    return Object.keys(masterFlags({ ...site, masters: { ...site.masters, flags: {} } }, anyHost, 0));
}

function listAgentFlags(site: SiteConfig, pool: PoolConfig): string[] {
    const service = {
        kind: "mesosAgent",
        pool: "",
        port: 0,
        hostname: "",
        workDir: "",
        attributes: { any: "x" },
        resources: { cpus: 0, memMiB: 0, diskMiB: 0, ports: [] },
        domain: { region: "", zone: "" },
        masters: [],
        drainGraceSec: 0,
    } as const;
    const install = mesosInstall(site.distribution);
    const flags = agentFlags(site, { ...pool, flags: {}, registries: {} }, anyHost, service, install);
    return Object.keys(flags).filter((name) => !overridable.includes(name));
}

/** Agents read each of these flags only if they provide such images (`Fetcher::create` and `Puller::create` in Mesos' provisioner). */
const imageSources = {
    appc: { flag: "appc_simple_discovery_uri_prefix", pattern: /^(http|\/)/ },
    docker: { flag: "docker_registry", pattern: /^(\/|hdfs:\/\/|https?:\/\/[^/:]|\w+:\/\/[^/:]+:\d)/i },
};

function checkImageSources(name: string, { flags, imageProviders, containerizers }: PoolConfig, report: Report): void {
    if (!containerizers.includes("mesos")) return;
    for (const provider of imageProviders) {
        const { flag, pattern } = imageSources[provider];
        const value = flags[flag];
        const isIndirect = /^(file:\/\/|\$\{)/.test(String(value));
        if (value === undefined || isIndirect || pattern.test(String(value))) continue;
        report.addError(
            "FLAG_VALUE",
            formatPath(["pools", name, "flags", flag]),
            "agents would not start with this value",
            {
                value,
                allowed: "a text that begins with http://, https:// or /",
                fix: "give the server's whole URL, or the folder that has the images",
            },
        );
    }
}

/** Checks `masters.flags` and every pool's `flags`. */
export function checkFlags({ site, hosts }: CheckInput, report: Report): void {
    const checkProgram = (
        program: MesosProgram,
        path: readonly string[],
        values: PoolConfig["flags"],
        planned: readonly string[],
        knownFields: readonly string[],
        distribution = site.distribution,
    ): void => {
        checkSettings({ path, values, planned, refused, fields, knownFields, presentName, fillsSecrets: true }, report);
        const own = new Set([...planned, ...Object.keys(refused)]);
        checkMesosFlags(program, path, values, own, distribution, report);
    };
    const mastersFields = Object.keys(mastersSchema.shape);
    checkProgram("masters", ["masters", "flags"], site.masters.flags, listMasterFlags(site), mastersFields);
    for (const [name, pool] of Object.entries(site.pools)) {
        const distribution = poolDistribution(site, pool, hosts);
        const poolFields = Object.keys(poolSchema.shape);
        checkProgram(
            "agents",
            ["pools", name, "flags"],
            pool.flags,
            listAgentFlags(site, pool),
            poolFields,
            distribution,
        );
        checkImageSources(name, pool, report);
        checkIsolators(formatPath(["pools", name]), pool, distribution, report);
    }
}
