/** Plans Prometheus with its exporter on the monitoring hosts, and the node exporter on every host. */
import { stringify } from "yaml";
import { omitUndefined } from "../../../common/json";
import type { ExporterFile, Target } from "../../../programs/exporter/settings";
import { toUserUrl } from "../../../programs/pages/settings";
import { listServices, type ServicesPlan } from "../../plan/services";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import { serviceKinds } from "../../serviceKinds";
import { listParts } from "../../workloads/workload";
import { alertingConfig, alertmanagerFiles, alertmanagerScrapes, listAlertingAlerts } from "./alertDelivery";
import { type Alert, alertRules, type MonitoredServices } from "./alerts";
import { listProbedCertificates } from "../discovery/balancerTls";
import type { PlanContext } from "../../plan/context";
import { listElasticPools, listPoolHosts } from "../../plan/elastic";
import { deferFile, enabledUnit, jsonFile, managedDirectory, managedFile, programFile } from "../../plan/files";
import { type Host, resolveHosts, resolveMembers } from "../../plan/hosts";
import { makeHostSpec } from "../../plan/makeHostSpec";
import { frontPageUrl } from "../../plan/pages";
import { monitorPrincipal, principalSecret } from "../../plan/principals";
import { secretMark } from "../../plan/secrets";
import { nodeCommand } from "../../plan/systems";
import type { AccessService, Endpoint, HostSpec, LoginPlan, ManagedFile } from "../../plan/types";
import { listDataSets } from "../backup/dataSets";
import { coreServices } from "../service";

type MonitoringConfig = NonNullable<SiteConfig["monitoring"]>;
/** APIs that may require a login. */
type Api = "mesos" | "marathon" | "metronome";
/** Targets of the exporter by Prometheus' job. */
type ExporterJobs = ExporterFile["jobs"];

const paths = {
    program: "/usr/local/lib/pulumi-mesos/exporter.js",
    settings: "/etc/pulumi-mesos/exporter.json",
    password: (api: string) => `/etc/pulumi-mesos/exporter-${api}`,
    authorities: (api: string) => `/etc/pulumi-mesos/exporter-authorities-${api}.pem`,
    config: "/etc/prometheus/prometheus.yml",
    rules: "/etc/prometheus/pulumi-mesos.rules.yml",
    /** Further metrics for the node exporter, such as those of backups. */
    notes: "/var/lib/prometheus/node-exporter",
};
const user = "pulumi-mesos";
const stateDirectory = "pulumi-mesos-exporter";
const exporterUnit = "pulumi-mesos-exporter.service";

/** Logins of the APIs that require one, with the names of their secrets. */
function apiLogins({ authentication }: SiteConfig, { schedulers }: ServicesPlan): Partial<Record<Api, LoginPlan>> {
    const mesos = { user: monitorPrincipal, secret: principalSecret(monitorPrincipal) };
    return omitUndefined({
        mesos: authentication.http ? mesos : undefined,
        marathon: schedulers.find(({ kind }) => kind === "marathon")?.login,
        metronome: schedulers.find(({ kind }) => kind === "metronome")?.login,
    });
}

/** Their agents and node exporters are not watched. Their other services are: the site lacks those until they are moved. */
const listOfflineHosts = (plan: ServicesPlan): Set<string> =>
    new Set(listServices(plan).flatMap(({ host, offline }) => (offline ? [host] : [])));

function planExporterJobs(site: SiteConfig, plan: ServicesPlan): ExporterJobs {
    const logins = apiLogins(site, plan);
    const loginFor = (api: Api) => {
        const login = logins[api];
        return login && { user: login.user, passwordFile: paths.password(api) };
    };
    const { zookeeper, masters } = plan.endpoints;
    const offline = listOfflineHosts(plan);
    const agents = plan.endpoints.agents.filter(({ name }) => !offline.has(name));
    const mesosTls = plan.masters.tls && { mode: plan.masters.tls.mode, caFile: paths.authorities("mesos") };
    const mesosTarget = ({ name: host, address, port }: Endpoint): Target => {
        return { kind: "mesos", host, address, port, tls: mesosTls, login: loginFor("mesos") };
    };
    // Members present their certificates to each other. A single one does not listen for that.
    const hasElectionTls = site.zookeeper.tls !== undefined && zookeeper.length > 1;
    const electionTls = hasElectionTls ? { port: site.zookeeper.electionPort } : undefined;
    const jobs: Record<string, Target[]> = {
        zookeeper: zookeeper.map(({ name: host, address, port }) => {
            return { kind: "zookeeper", host, address, port, tls: electionTls };
        }),
        "mesos-master": masters.map(mesosTarget),
        "mesos-agent": agents.map(mesosTarget),
    };
    for (const { host, connection, service } of listServices(plan)) {
        const { job, servers } = serviceKinds()[service.kind];
        if (job?.from !== "exporter") continue;
        const { address } = connection;
        if (service.kind === "marathon" || service.kind === "metronome") {
            const { kind, port } = service;
            const tls = service.tls && { caFile: service.tls.ca && paths.authorities(kind) };
            (jobs[job.name] ??= []).push({ kind, host, address, port, tls, login: loginFor(kind) });
        } else if (servers === "independent") {
            const access: AccessService = { ...(service as AccessService), members: [] };
            const certificates = service.kind === "loadBalancer" ? listProbedCertificates(site) : undefined;
            const targets = (jobs[job.name] ??= []);
            targets.push({
                kind: "access",
                // A host can have the relays of several frameworks.
                host: targets.some((other) => other.host === host) ? `${host}:${access.port}` : host,
                address,
                port: access.port,
                service: access,
                certificates,
            });
        }
    }
    return Object.fromEntries(Object.entries(jobs).filter(([, targets]) => targets.length > 0));
}

/** Metronome's timer waits at least a minute, so a run may start that late (JobSpecSchedulerActor.scala). */
const LATE_SEC = 120;

/**
 * Alerts for Metronome's scheduled jobs.
 * @param frontPage its address, if the site has one
 */
function listJobAlerts(plan: ServicesPlan, frontPage: string | undefined): Alert[] {
    const server = plan.schedulers.find(({ kind }) => kind === "metronome")?.urls[0];
    if (server === undefined) return [];
    const id = "{{ $labels.id }}";
    const page =
        frontPage === undefined
            ? `${server}/v1/jobs/${id}?embed=history&embed=activeRuns`
            : `${frontPage}#work-job%20${id}`;
    const common = { severity: "warning", runbook: "work", page } as const;
    // Without `instance`, so that an alert stays the same when another server leads.
    return [
        {
            ...common,
            alert: "JobFailed",
            expr: 'max by (id) (metronome_job_failed{scheduled="true"}) == 1',
            summary: `the last run of the job ${id} has failed`,
        },
        {
            ...common,
            alert: "JobSkipped",
            expr: `max by (id) (metronome_job_overdue_seconds) > ${LATE_SEC}`,
            summary: `the job ${id} was due {{ $value | humanizeDuration }} ago, and has not started`,
        },
    ];
}

function monitoredServices(
    { site, hosts }: PlanContext,
    config: MonitoringConfig,
    plan: ServicesPlan,
    jobs: ExporterJobs,
): MonitoredServices {
    const activeAgents = plan.pools
        .flatMap(({ agents, autoscale }) => agents.slice(0, autoscale?.min))
        .filter(({ service, offline }) => service.kind === "mesosAgent" && service.drained !== true && !offline);
    const independentJobs = Object.values(serviceKinds()).flatMap(({ servers, job }) =>
        servers === "independent" && job !== undefined ? [job.name] : [],
    );
    return {
        cluster: site.cluster,
        zookeeper: jobs["zookeeper"]?.length ?? 0,
        masters: jobs["mesos-master"]?.length ?? 0,
        agents: activeAgents.length,
        dockerHosts: plan.pools
            .flatMap(({ agents }) => agents)
            .filter(
                ({ preflight, service }) =>
                    preflight.docker !== undefined && !("drained" in service && service.drained),
            )
            .map(({ host }) => host),
        schedulers: (["marathon", "metronome"] as const).filter((kind) => jobs[kind] !== undefined),
        access: independentJobs.filter((name) => jobs[name] !== undefined),
        autoscaler: plan.services.autoscaler.length > 0,
        workloads: [
            ...listJobAlerts(plan, frontPageUrl(site, hosts)).map((alert) => ({ group: "jobs", alert })),
            ...listParts(plan, "alerts").map(({ group, alert }) => ({
                group,
                alert: {
                    ...alert,
                    page: alert.page?.replace(/http:\/\/[\w.:-]+\//g, (url) => toUserUrl(url, plan.pages?.userUrls)),
                },
            })),
            ...coreServices
                .list()
                .flatMap(({ kind, alerts = [] }) =>
                    plan.services[kind].length === 0 ? [] : alerts.map((alert) => ({ group: kind, alert })),
                ),
            ...listAlertingAlerts(config).map((alert) => ({ group: "alerting", alert })),
        ],
        backups: plan.services.backup.length > 0,
        dataSets: listDataSets(site),
        certificates: Object.values(jobs)
            .flat()
            .some((target) => (target.kind === "access" ? target.certificates : target.tls) !== undefined),
    };
}

/** A target with the host's name from the stack file as its instance. */
const staticTarget = (address: string, host: string, labels: Readonly<Record<string, string>> = {}) => ({
    targets: [address],
    labels: { instance: host, ...labels },
});

/** Scrape configurations of services that serve Prometheus' metrics themselves. */
function directScrapes(plan: ServicesPlan): object[] {
    const targets: Record<string, object[]> = {};
    for (const { host, connection, service } of listServices(plan)) {
        const { job } = serviceKinds()[service.kind];
        if (job?.from === "service" && "port" in service)
            (targets[job.name] ??= []).push(staticTarget(`${connection.address}:${service.port}`, host));
    }
    for (const { job, name, address, port } of listParts(plan, "scrapes"))
        (targets[job] ??= []).push(staticTarget(`${address}:${port}`, name));
    return Object.entries(targets).map(([job, configs]) => ({ job_name: job, static_configs: configs }));
}

function prometheusConfig(config: MonitoringConfig, plan: ServicesPlan, jobs: ExporterJobs, self: Host): object {
    const { everySec, exporterPort, nodeExporterPort, port } = config;
    const ownScrape = { job_name: "prometheus", static_configs: [staticTarget(`${self.address}:${port}`, self.name)] };
    const elastic = new Set(listElasticPools(plan).flatMap(listPoolHosts));
    const labelsOf = (host: string): Record<string, string> => (elastic.has(host) ? { elastic: "true" } : {});
    const nodeScrape = {
        job_name: "node",
        static_configs: plan.services.nodeExporter
            .filter(({ offline }) => !offline)
            .map(({ host, connection }) =>
                staticTarget(`${connection.address}:${nodeExporterPort}`, host, labelsOf(host)),
            ),
    };
    const exporterScrapes = Object.entries(jobs).map(([job, targets]) => ({
        job_name: job,
        metrics_path: "/probe",
        params: { job: [job] },
        static_configs: targets.map(({ host }) =>
            staticTarget(`127.0.0.1:${exporterPort}`, host, { __param_host: host, ...labelsOf(host) }),
        ),
    }));
    return {
        global: {
            scrape_interval: `${everySec}s`,
            scrape_timeout: `${Math.min(10, everySec)}s`,
            evaluation_interval: `${everySec}s`,
            external_labels: { cluster: plan.cluster },
        },
        rule_files: [paths.rules],
        alerting: alertingConfig(config),
        scrape_configs: [
            nodeScrape,
            ...exporterScrapes,
            ...directScrapes(plan),
            ownScrape,
            ...alertmanagerScrapes(config),
        ],
    };
}

function ownRuleGroups(cluster: string, { rules = {}, alerts }: MonitoringConfig): object[] {
    const own = Object.entries(rules).map(([alert, rule]) => ({
        alert,
        expr: rule.expr,
        for: `${rule.forSec ?? alerts.forSec}s`,
        labels: { ...rule.labels, severity: rule.severity, cluster },
        annotations: { summary: rule.summary, runbook: rule.runbook, page: rule.page },
    }));
    return own.length === 0 ? [] : [{ name: "monitoring.rules", rules: own }];
}

function yamlFile(value: object): ManagedFile {
    const text = stringify(value, { lineWidth: 0, aliasDuplicateObjects: false });
    return managedFile(`# Written by pulumi-mesos from the stack file: changes by hand are undone.\n${text}`);
}

/** Their restart interrupts no service. The limit only keeps a new host from changing the inputs of all others. */
const MAX_EXPORTERS_AT_ONCE = 64;

export function planNodeExporters({ site: { monitoring }, hosts }: PlanContext, plan: ServicesPlan): HostSpec[] {
    if (monitoring === undefined) return [];
    const { nodeExporterPort: port, healthTimeoutSec } = monitoring;
    const monitored = listServices(plan).map(({ host }) => host);
    const monitors = resolveHosts(monitoring.hosts, hosts).map(({ name }) => name);
    const nodes = resolveHosts([...new Set([...monitored, ...monitors])].sort(), hosts);
    const maxUnavailable = Math.min(nodes.length, MAX_EXPORTERS_AT_ONCE);
    const unitFile = "/etc/systemd/system/prometheus-node-exporter.service";
    const launcher = "/usr/local/lib/pulumi-mesos/node-exporter-launch";
    const script = managedFile(renderTemplate("node-exporter-launch", {}), "0755");
    return nodes.map((host) => {
        const unit = renderTemplate("node-exporter.service", {
            launcher,
            address: host.address,
            port,
            notes: paths.notes,
        });
        // With all hosts in each exporter's inputs, the state would grow with the square of the site.
        const members = [{ name: host.name, address: host.address, zone: host.zone }];
        // It does not wait for the data volume: it also has to report that the volume is missing.
        return makeHostSpec(
            { ...host, vm: undefined },
            {
                rollout: { tier: "nodeExporter", maxUnavailable, healthTimeoutSec },
                packages: [{ name: "prometheus-node-exporter" }],
                users: [{ name: "prometheus" }],
                directories: { [paths.notes]: managedDirectory() },
                files: { [unitFile]: managedFile(unit), [launcher]: script },
                units: { "prometheus-node-exporter.service": enabledUnit([unitFile, launcher]) },
                service: { kind: "nodeExporter", port, members },
            },
        );
    });
}

function exporterFiles(site: SiteConfig, plan: ServicesPlan, settings: ExporterFile): Record<string, ManagedFile> {
    const passwords = Object.entries(apiLogins(site, plan)).map(([api, { secret }]) => [
        paths.password(api),
        managedFile(secretMark(secret), "0600", user),
    ]);
    const authorities = [...plan.schedulers, { kind: "mesos", ca: plan.masters.tls?.ca }].flatMap(({ kind, ca }) =>
        ca === undefined ? [] : [[paths.authorities(kind), managedFile(ca)]],
    );
    return {
        [paths.program]: programFile("bin/host/exporter.js"),
        [paths.settings]: jsonFile(settings),
        ...(Object.fromEntries([...passwords, ...authorities]) as Record<string, ManagedFile>),
        [`/etc/systemd/system/${exporterUnit}`]: managedFile(
            renderTemplate("program.service", {
                description: "Prometheus exporter for Mesos, ZooKeeper and the schedulers",
                after: "",
                user,
                lowPort: false,
                stateDirectory: settings.dueRunsFile && stateDirectory,
                command: `${nodeCommand} ${paths.program} ${paths.settings}`,
            }),
        ),
    };
}

export function planPrometheus(context: PlanContext, plan: ServicesPlan): HostSpec[] {
    const { site, hosts } = context;
    const config = site.monitoring;
    if (config === undefined) return [];
    const { port, exporterPort, keepDays, maxDiskPercent, healthTimeoutSec } = config;
    const members = resolveMembers(config.hosts, hosts);
    const jobs = planExporterJobs(site, plan);
    const dueRunsFile = jobs["metronome"] && `/var/lib/${stateDirectory}/due-runs.json`;
    const exporter = exporterFiles(site, plan, {
        listen: { address: "127.0.0.1", port: exporterPort },
        jobs,
        dueRunsFile,
    });
    const own = ownRuleGroups(site.cluster, config);
    const groups = [...alertRules(monitoredServices(context, config, plan, jobs), config.alerts), ...own];
    const check = own.length === 0 ? undefined : { file: paths.rules, command: ["promtool", "check", "rules"] };
    const access = alertmanagerFiles(config);
    const shared = { [paths.rules]: yamlFile({ groups }), ...access };
    return resolveHosts(config.hosts, hosts).map((host) => {
        const settings = {
            address: host.address,
            port,
            keepDays,
            maxDiskPercent,
            isLimited: maxDiskPercent < 100,
            config: paths.config,
        };
        const prometheus = {
            [paths.config]: deferFile(() => yamlFile(prometheusConfig(config, plan, jobs, host))),
            ...shared,
            "/etc/systemd/system/prometheus.service": managedFile(renderTemplate("prometheus.service", settings)),
        };
        return makeHostSpec(host, {
            rollout: { tier: "monitoring", healthTimeoutSec },
            preflight: { freeMiB: { "/var/lib/prometheus": 1024 } },
            packages: [{ name: "prometheus" }, { name: "nodejs" }],
            users: [{ name: user }, ...(Object.keys(access).length > 0 ? [{ name: "prometheus" }] : [])],
            directories: { "/etc/pulumi-mesos": managedDirectory(), "/usr/local/lib/pulumi-mesos": managedDirectory() },
            files: { ...exporter, ...prometheus },
            units: {
                [exporterUnit]: enabledUnit(Object.keys(exporter)),
                "prometheus.service": omitUndefined({ ...enabledUnit(Object.keys(prometheus)), check }),
            },
            service: { kind: "monitoring", port, members },
        });
    });
}
