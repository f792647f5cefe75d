/** Alert rules for Prometheus. */
import { ERROR_LIMIT } from "../../../clients/discoveryReport";
import { groupBy } from "../../../common/groupBy";
import { type Runbook, runbooks } from "./runbooks";

/** The services of a site that the rules compare with what Prometheus sees. */
export interface MonitoredServices {
    readonly cluster: string;
    /** Members of the ensemble; 0 if they are not monitored. */
    readonly zookeeper: number;
    readonly masters: number;
    /** Without drained agents. */
    readonly agents: number;
    /** Hosts whose agents run tasks with Docker. @default - none */
    readonly dockerHosts?: readonly string[];
    readonly schedulers: readonly ("marathon" | "metronome")[];
    /** Jobs of services that work independently, such as load balancers. */
    readonly access: readonly string[];
    readonly backups: boolean;
    /** @default - none */
    readonly dataSets?: readonly { readonly name: string; readonly hosts: readonly string[] }[];
    /** @default false */
    readonly autoscaler?: boolean;
    /** The alerts of jobs and workloads, and those about alerting. @default - none */
    readonly workloads?: readonly { readonly group: string; readonly alert: Alert }[];
    /** Some service uses TLS. */
    readonly certificates: boolean;
}

export interface Thresholds {
    /** How long a condition must hold, seconds. */
    readonly forSec: number;
    readonly diskFreePercent: number;
    readonly memoryFreePercent: number;
    /** Between a host's clock and that of the Prometheus host, milliseconds. */
    readonly clockOffsetMs: number;
    /** Allocated share of the agents' CPUs or memory. */
    readonly usedPercent: number;
    /** Failed tasks within ten minutes. */
    readonly failedTasks: number;
    readonly backupAgeHours: number;
    readonly certificateDays: number;
}

/** `none`: its firing is no problem. */
type Severity = "critical" | "warning" | "none";

export interface AlertRule {
    readonly alert: string;
    readonly expr: string;
    readonly for: string;
    readonly labels: { readonly severity: Severity; readonly cluster: string };
    readonly annotations: { readonly summary: string; readonly runbook: string; readonly page?: string | undefined };
}

export interface RuleGroup {
    readonly name: string;
    readonly rules: readonly AlertRule[];
}

/** A rule without what all rules of a site have in common. */
export interface Alert {
    readonly alert: string;
    readonly severity: Severity;
    readonly expr: string;
    /** With Prometheus' templates. */
    readonly summary: string;
    readonly runbook: Runbook;
    /** Address of the page that shows the cause, with Prometheus' templates. @default - none */
    readonly page?: string;
    /** They tell rules of the same name apart. @default - none */
    readonly labels?: Readonly<Record<string, string>>;
}

const warning = (alert: string, runbook: Runbook, expr: string, summary: string): Alert => ({
    alert,
    severity: "warning",
    expr,
    summary,
    runbook,
});

const critical = (alert: string, runbook: Runbook, expr: string, summary: string): Alert => ({
    ...warning(alert, runbook, expr, summary),
    severity: "critical",
});

const host = "{{ $labels.instance }}";
const value = "{{ $value }}";
const formatValue = (format: string): string => `{{ $value | printf "${format}" }}`;

/** Hosts of elastic pools may be absent. The autoscaler reports those that exist and are down. */
const permanentHosts = ({ autoscaler }: MonitoredServices): string => (autoscaler === true ? ',elastic!="true"' : "");

function hostAlerts(
    services: MonitoredServices,
    { diskFreePercent, memoryFreePercent, clockOffsetMs }: Thresholds,
): Alert[] {
    const disks = 'fstype!~"tmpfs|ramfs|squashfs|nsfs|proc"';
    const isShort = (free: string) => `min by (instance, mountpoint) (100 * ${free}) < ${diskFreePercent}`;
    const percent = `${formatValue("%.1f")} %`;
    return [
        warning(
            "HostDown",
            "servers",
            `up{job="node"${permanentHosts(services)}} == 0`,
            `the node exporter on ${host} is down`,
        ),
        warning(
            "DiskFilling",
            "storage",
            isShort(`node_filesystem_avail_bytes{${disks}} / node_filesystem_size_bytes`),
            `${host}: only ${percent} of {{ $labels.mountpoint }} is free`,
        ),
        warning(
            "InodesFilling",
            "storage",
            isShort(`node_filesystem_files_free{${disks}} / (node_filesystem_files > 0)`),
            `${host}: only ${percent} of the inodes of {{ $labels.mountpoint }} are free`,
        ),
        warning(
            "MemoryShort",
            "servers",
            `100 * node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes < ${memoryFreePercent}`,
            `${host}: only ${percent} of the memory is available`,
        ),
        warning(
            "ClockOff",
            "servers",
            `abs(node_time_seconds - timestamp(node_time_seconds)) > ${clockOffsetMs / 1000}`,
            `${host}: the clock is off by ${formatValue("%.3f")} s`,
        ),
        warning(
            "UnitFailed",
            "servers",
            'node_systemd_unit_state{state="failed"} == 1',
            `${host}: {{ $labels.name }} has failed`,
        ),
    ];
}

function zookeeperAlerts(members: number): Alert[] {
    if (members === 0) return [];
    const followers = members - 1;
    const alerts = [
        warning("ZooKeeperDown", "masters", 'probe_success{job="zookeeper"} == 0', `ZooKeeper on ${host} is down`),
        critical(
            "ZooKeeperWithoutLeader",
            "rescue",
            '(count(zookeeper_role{role=~"leader|standalone"}) or vector(0)) != 1',
            `ZooKeeper has ${value} leaders among ${members} members`,
        ),
    ];
    const behind = warning(
        "ZooKeeperBehind",
        "masters",
        `zookeeper_synced_followers < ${followers}`,
        `only ${value} of ${followers} ZooKeeper followers are in sync: the quorum may not survive another loss`,
    );
    return members < 3 ? alerts : [...alerts, behind];
}

function mesosAlerts({ masters, agents }: MonitoredServices, { usedPercent, failedTasks }: Thresholds): Alert[] {
    if (masters === 0) return [];
    const atLeader = (expr: string) => `(${expr}) and on (instance) mesos_master_elected == 1`;
    return [
        warning("MasterDown", "masters", 'probe_success{job="mesos-master"} == 0', `the master on ${host} is down`),
        critical(
            "MesosWithoutLeader",
            "rescue",
            "(sum(mesos_master_elected) or vector(0)) != 1",
            `Mesos has ${value} leaders among ${masters} masters`,
        ),
        critical(
            "RegistryNotRecovered",
            "rescue",
            atLeader("mesos_registrar_log_recovered == 0"),
            `the leading master on ${host} has not recovered its registry`,
        ),
        warning(
            "AgentsMissing",
            "agents",
            atLeader(`mesos_master_slaves_active < ${agents}`),
            `only ${value} of ${agents} agents are active`,
        ),
        warning(
            "FrameworkLost",
            "tasks",
            // Disconnected frameworks are also counted as inactive.
            atLeader("mesos_master_frameworks_disconnected > 0"),
            `${value} frameworks are disconnected: Mesos ends their tasks after their failover timeouts`,
        ),
        warning(
            "TasksFailing",
            "tasks",
            atLeader(`increase(mesos_master_tasks_failed[10m]) > ${failedTasks}`),
            `${formatValue("%.0f")} tasks have failed within ten minutes`,
        ),
        warning(
            "TasksLost",
            "agents",
            // Lost tasks are a counter. Unreachable ones are a gauge, which falls when an agent returns or is forgotten.
            atLeader(
                "increase(mesos_master_tasks_lost[10m]) + clamp_min(delta(mesos_master_tasks_unreachable[10m]), 0) > 0",
            ),
            `${formatValue("%.0f")} tasks were lost within ten minutes`,
        ),
        warning(
            "ClusterFull",
            "agents",
            atLeader(
                `100 * clamp_min(mesos_master_cpus_percent, 0) > ${usedPercent} or 100 * mesos_master_mem_percent > ${usedPercent}`,
            ),
            `${formatValue("%.0f")} % of the agents' CPUs or memory is allocated`,
        ),
    ];
}

function schedulerAlerts(kind: "marathon" | "metronome"): Alert[] {
    const name = kind === "marathon" ? "Marathon" : "Metronome";
    const alerts = [
        warning(`${name}Down`, "masters", `probe_success{job="${kind}"} == 0`, `${name} on ${host} is down`),
        critical(
            `${name}WithoutLeader`,
            "masters",
            `(sum(${kind}_leads) or vector(0)) != 1`,
            `${name} has ${value} leaders`,
        ),
    ];
    const notServing = warning(
        "AppNotServing",
        "tasks",
        "marathon_app_tasks_serving < marathon_app_instances",
        `{{ $labels.app }}: only ${value} tasks are serving, fewer than declared`,
    );
    return kind === "marathon" ? [...alerts, notServing] : alerts;
}

const accessAlerts: Readonly<Record<string, string>> = {
    "load-balancer": "LoadBalancerDown",
    "name-server": "NameServerDown",
};

function accessAlert(job: string): Alert {
    const summary = `the ${job.replace("-", " ")} on ${host} is down`;
    return warning(accessAlerts[job] ?? "ServiceDown", "servers", `probe_success{job="${job}"} == 0`, summary);
}

function discoveryAlerts(jobs: readonly string[]): Alert[] {
    const outdated = critical(
        "DiscoveryOutdated",
        "oldData",
        "discovery_outdated == 1",
        `the {{ $labels.job }} on ${host} no longer follows Marathon, and uses old data`,
    );
    const failing = critical(
        "AppAnswersErrors",
        "serverErrors",
        `100 * (sum by (app) (balancer_errors_last_minute) >= ${ERROR_LIMIT.count}) / sum by (app) (balancer_responses_last_minute) >= ${ERROR_LIMIT.percent}`,
        `{{ $labels.app }}: ${formatValue("%.0f")} % of its requests get a server error`,
    );
    if (jobs.includes("load-balancer")) return [outdated, failing];
    return jobs.includes("name-server") ? [outdated] : [];
}

function backupAlerts(hours: number): Alert[] {
    const metric = "mesos_backup_last_success_timestamp_seconds";
    return [
        critical(
            "BackupOld",
            "backup",
            `time() - max by (part) (${metric}) > ${hours * 3600}`,
            "the last successful backup of {{ $labels.part }} is {{ $value | humanizeDuration }} old",
        ),
        warning(
            "BackupMissing",
            "backup",
            ["registry", "zookeeper"].map((part) => `absent(${metric}{part="${part}"})`).join(" or "),
            "no host reports a backup of {{ $labels.part }}",
        ),
    ];
}

/** Only for the declared hosts: one that no longer saves the data keeps its last sample. */
function dataAlerts({ dataSets = [] }: MonitoredServices, hours: number): Alert[] {
    if (dataSets.length === 0) return [];
    const select = (metric: string): string[] =>
        dataSets.map(({ name, hosts }) => `mesos_data_backup_${metric}{data="${name}",instance=~"${hosts.join("|")}"}`);
    const series = select("last_success_timestamp_seconds");
    return [
        critical(
            "DataBackupOld",
            "backup",
            `time() - (${series.join(" or ")}) > ${hours * 3600}`,
            `the data {{ $labels.data }} on ${host} has had no successful backup for more than ${hours} h`,
        ),
        critical(
            "DataBackupDamaged",
            "data",
            `(${select("check_failed").join(" or ")}) == 1`,
            `the repository of the data {{ $labels.data }} on ${host} failed its check`,
        ),
        warning(
            "DataBackupMissing",
            "backup",
            series.map((one) => `absent(${one})`).join(" or "),
            "no host reports a backup of the data {{ $labels.data }}",
        ),
    ];
}

const exporterAlert = warning(
    "ExporterDown",
    "servers",
    'up{job!~"node|alertmanager"} == 0',
    `the exporter for {{ $labels.job }} on ${host} is down`,
);

const autoscalerAlert = warning(
    "AutoscalerTrouble",
    "agents",
    "autoscaler_troubles > 0",
    `the autoscaler on ${host} has a problem; see pulumi-mesos status`,
);

const agentAlert = (services: MonitoredServices): Alert =>
    warning(
        "AgentDown",
        "agents",
        `probe_success{job="mesos-agent"${permanentHosts(services)}} == 0`,
        `the agent on ${host} is down`,
    );

function dockerAlerts({ dockerHosts = [] }: MonitoredServices): Alert[] {
    if (dockerHosts.length === 0) return [];
    const expr = `node_systemd_unit_state{name="docker.service",state="active",instance=~"${dockerHosts.join("|")}"} == 0`;
    return [warning("DockerDown", "agents", expr, `Docker on ${host} is down, so the agent's Docker tasks fail`)];
}

const certificateAlert = (days: number): Alert =>
    warning(
        "CertificateExpiring",
        "secrets",
        `certificate_not_after_seconds - time() < ${days * 86_400}`,
        `the certificate {{ with $labels.certificate }}{{ . }} {{ end }}of {{ $labels.job }} on ${host} expires in {{ $value | humanizeDuration }}`,
    );

/** The rules for the services that a site has. */
export function alertRules(services: MonitoredServices, thresholds: Thresholds): RuleGroup[] {
    const { cluster, zookeeper, schedulers, access, backups, certificates } = services;
    const ofWorkloads = groupBy(services.workloads ?? [], ({ group }) => group);
    const groups: Readonly<Record<string, readonly Alert[]>> = {
        monitoring: [exporterAlert],
        hosts: hostAlerts(services, thresholds),
        zookeeper: zookeeperAlerts(zookeeper),
        mesos: mesosAlerts(services, thresholds),
        agents: [
            agentAlert(services),
            ...dockerAlerts(services),
            ...(services.autoscaler === true ? [autoscalerAlert] : []),
        ],
        ...Object.fromEntries(schedulers.map((kind) => [kind, schedulerAlerts(kind)])),
        access: [...access.map(accessAlert), ...discoveryAlerts(access)],
        ...Object.fromEntries([...ofWorkloads].map(([name, entries]) => [name, entries.map(({ alert }) => alert)])),
        backup: backups ? backupAlerts(thresholds.backupAgeHours) : [],
        data: dataAlerts(services, thresholds.backupAgeHours),
        certificates: certificates ? [certificateAlert(thresholds.certificateDays)] : [],
    };
    return Object.entries(groups)
        .filter(([, alerts]) => alerts.length > 0)
        .map(([name, alerts]) => ({
            name,
            rules: alerts.map(({ alert, expr, severity, summary, runbook, page, labels }) => ({
                alert,
                expr,
                for: `${thresholds.forSec}s`,
                labels: { ...labels, severity, cluster },
                annotations: { summary, runbook: runbooks[runbook], page },
            })),
        }));
}
