/** How alerts leave Prometheus: its Alertmanagers with their login, and the alerts about alerting itself. */
import type { SiteConfig } from "../../schema";
import type { Alert } from "./alerts";
import { managedFile } from "../../plan/files";
import { secretMark } from "../../plan/secrets";
import type { ManagedFile, SecretPlan } from "../../plan/types";

type MonitoringConfig = NonNullable<SiteConfig["monitoring"]>;

const SECRET_FILE = "/etc/prometheus/pulumi-mesos.alertmanager-secret";
const CA_FILE = "/etc/prometheus/pulumi-mesos.alertmanager-authorities.pem";

/** The name of the password's or the token's secret, if any Alertmanager needs it. */
const secretOf = ({ alertmanagers, alertmanagerAccess: access }: MonitoringConfig): string | undefined =>
    alertmanagers.length === 0 ? undefined : (access?.passwordSecret ?? access?.tokenSecret);

export function alertmanagerSecrets({ monitoring }: SiteConfig): SecretPlan[] {
    const name = monitoring && secretOf(monitoring);
    return name === undefined ? [] : [{ name, length: 0, given: true, format: "line" }];
}

/** Prometheus shows its configuration to everybody, so the secret has a file of its own. */
export function alertmanagerFiles(config: MonitoringConfig): Record<string, ManagedFile> {
    const [secret, ca] = [secretOf(config), config.alertmanagerAccess?.ca];
    const files: Record<string, ManagedFile> = {};
    if (secret !== undefined) files[SECRET_FILE] = managedFile(secretMark(secret), "0600", "prometheus");
    if (ca !== undefined) files[CA_FILE] = managedFile(ca);
    return files;
}

/** `host:port` has neither scheme nor path. */
function splitAddress(address: string): { scheme?: string; target: string; path: string } {
    const [, scheme, target = "", path = ""] = /^(?:(https?):\/\/)?([^/]+)(.*?)\/?$/.exec(address) ?? [];
    return { scheme, target, path };
}

function clientSettings({ alertmanagerAccess: access = {} }: MonitoringConfig): object {
    return {
        basic_auth: access.user && { username: access.user, password_file: SECRET_FILE },
        authorization: access.tokenSecret && { credentials_file: SECRET_FILE },
        tls_config: access.ca && { ca_file: CA_FILE },
    };
}

/** The section `alerting` of Prometheus' configuration. */
export function alertingConfig(config: MonitoringConfig): object | undefined {
    const alertmanagers = config.alertmanagers.map(splitAddress).map(({ scheme, target, path }) => ({
        scheme,
        path_prefix: path || undefined,
        ...clientSettings(config),
        static_configs: [{ targets: [target] }],
    }));
    return alertmanagers.length === 0 ? undefined : { alertmanagers };
}

/** On a quiet site nothing is sent, so nothing fails. A heartbeat tests the real way; without one, their metrics must do. */
const listWatched = ({ alertmanagers, heartbeat }: MonitoringConfig): string[] =>
    heartbeat === true ? [] : [...new Set(alertmanagers)];

export function alertmanagerScrapes(config: MonitoringConfig): object[] {
    const targets = listWatched(config).map((address) => {
        const { scheme = "http", target, path } = splitAddress(address);
        return {
            targets: [target],
            labels: { instance: address, __scheme__: scheme, __metrics_path__: `${path}/metrics` },
        };
    });
    return targets.length === 0
        ? []
        : [{ job_name: "alertmanager", ...clientSettings(config), static_configs: targets }];
}

export function listAlertingAlerts(config: MonitoringConfig): Alert[] {
    // Prometheus repeats a firing alert at the first evaluation after a minute. The window holds two such attempts.
    const window = `${2 * (60 + 2 * config.everySec)}s`;
    const runbook = "alerting";
    const alerts: Alert[] = [
        {
            alert: "RuleFailing",
            severity: "warning",
            expr: `increase(prometheus_rule_evaluation_failures_total[${window}]) > 0`,
            summary:
                'Prometheus on {{ $labels.instance }} cannot evaluate a rule of the group {{ reReplaceAll ".*;" "" $labels.rule_group }}',
            runbook,
        },
    ];
    if (config.alertmanagers.length > 0)
        alerts.push({
            alert: "AlertsUndelivered",
            severity: "critical",
            expr: `increase(prometheus_notifications_errors_total[${window}]) > 0`,
            summary:
                "Prometheus on {{ $labels.instance }} fails to send alerts to the Alertmanager {{ $labels.alertmanager }}",
            runbook,
        });
    if (listWatched(config).length > 0)
        alerts.push({
            alert: "AlertmanagerDown",
            severity: "critical",
            expr: 'up{job="alertmanager"} == 0',
            summary: "the Alertmanager {{ $labels.instance }} does not answer, or refuses the login",
            runbook,
        });
    if (config.heartbeat === true)
        alerts.push({
            alert: "Heartbeat",
            severity: "none",
            expr: "vector(1)",
            summary: "fires all the time, to show that alerts arrive",
            runbook,
        });
    return alerts;
}
