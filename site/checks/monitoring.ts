/** `monitoring`: Prometheus and its alerts. */
import { checkAlertRules } from "./alertRules";
import type { CheckInput, Report } from "./report";

/** Checks `monitoring`. */
export function checkMonitoring({ site: { monitoring } }: CheckInput, report: Report): void {
    if (monitoring === undefined) return;
    const { everySec, alerts, alertmanagers, rules = {} } = monitoring;
    checkAlertRules(rules, report);
    if (alerts.forSec < everySec)
        report.addError("MONITORING_FOR", "monitoring.alerts.forSec", "is shorter than the interval between metrics", {
            value: alerts.forSec,
            allowed: `at least ${everySec}, the value of everySec`,
        });
    if (alertmanagers.length === 0)
        report.addWarning("MONITORING_SILENT", "monitoring.alertmanagers", "alerts are not sent to anybody", {
            fix: "add the host:port of each Alertmanager, or check Prometheus' page regularly",
        });
}
