/** `monitoring`: Prometheus and its alerts. */
import type { SiteConfig } from "../../schema";
import { checkAlertRules } from "./ruleChecks";
import { checkAuthorities } from "../../checks/certificates";
import type { CheckInput, Report } from "../../checks/report";

function checkAlertmanagers(
    { alertmanagers, alertmanagerAccess = {} }: NonNullable<SiteConfig["monitoring"]>,
    report: Report,
): void {
    const path = "monitoring.alertmanagerAccess";
    const { user, passwordSecret, tokenSecret, ca } = alertmanagerAccess;
    if (tokenSecret !== undefined && (user ?? passwordSecret) !== undefined)
        report.addError("MONITORING_LOGIN", path, "has both a token and a user's login", {
            fix: "keep either `tokenSecret`, or `user` and `passwordSecret`",
        });
    else if ((user === undefined) !== (passwordSecret === undefined))
        report.addError("MONITORING_LOGIN", path, "has only half of a login", {
            fix: "set both `user` and `passwordSecret`",
        });
    if (ca !== undefined) checkAuthorities(`${path}.ca`, ca, report);
    for (const [index, value] of alertmanagers.entries()) {
        const at = `monitoring.alertmanagers[${index}]`;
        const api = /\/api\/v\d(\/alerts)?\/?$/.exec(value)?.[0];
        if (api !== undefined)
            report.addError("MONITORING_PATH", at, "ends with the path of the API, which Prometheus adds itself", {
                value,
                fix: `remove ${api}`,
            });
        if (value.startsWith("https:")) continue;
        if (ca !== undefined)
            report.addError("TLS_WHICH", at, "`ca` is set, but this address does not use HTTPS", {
                value,
                fix: "use https://…, or remove `ca`",
            });
        else if ((passwordSecret ?? tokenSecret) !== undefined)
            report.addWarning("MONITORING_PLAIN_LOGIN", at, "gets the login without encryption", {
                value,
                fix: "use https://…",
            });
    }
}

/** Checks `monitoring`. */
export function checkMonitoring({ site: { monitoring } }: CheckInput, report: Report): void {
    if (monitoring === undefined) return;
    const { everySec, alerts, alertmanagers, rules = {} } = monitoring;
    checkAlertRules(rules, report);
    checkAlertmanagers(monitoring, report);
    if (alerts.forSec < everySec)
        report.addError("MONITORING_FOR", "monitoring.alerts.forSec", "is shorter than the interval between metrics", {
            value: alerts.forSec,
            allowed: `at least ${everySec}, the value of everySec`,
        });
    if (alertmanagers.length === 0)
        report.addWarning("MONITORING_SILENT", "monitoring.alertmanagers", "alerts are not sent to anybody", {
            fix: "add the host:port or URL of each Alertmanager, or check Prometheus' page regularly",
        });
}
