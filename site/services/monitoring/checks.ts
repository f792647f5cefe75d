/** `monitoring`: Prometheus and its alerts. */
import type { CheckInput, Report } from "../../checks/report";
import { formatPath } from "../../fieldPath";
import type { SiteConfig } from "../../schema";
import { checkAuthorities } from "../../checks/certificates";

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
        report.addError("MONITORING_LOGIN", path, "has a user without a password, or a password without a user", {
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
            report.addWarning(
                "MONITORING_PLAIN_LOGIN",
                at,
                "does not use HTTPS, so the credentials are sent unencrypted",
                {
                    value,
                    fix: "use https://…",
                },
            );
    }
}

type Rules = NonNullable<NonNullable<SiteConfig["monitoring"]>["rules"]>;

const NAME = /^(?!__)[A-Za-z_]\w*$/;
const NAME_FORM = "letters, digits and _, beginning with a letter";
const STRING_OR_COMMENT = /"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`[^`]*`|#.*/g;
const CLOSERS: Readonly<Record<string, string>> = { "(": ")", "[": "]", "{": "}" };
const OWN_LABELS = ["alertname", "cluster", "severity"];

function findSlip(expr: string): { readonly message: string; readonly fix: string } | undefined {
    const code = expr.replace(STRING_OR_COMMENT, (text) => (text.startsWith("#") ? "" : "_")).trim();
    const quote = /["'`]/.exec(code)?.[0];
    if (quote !== undefined) return { message: "has an unterminated string", fix: `add the closing ${quote}` };
    const open: string[] = [];
    for (const bracket of code.match(/[()[\]{}]/g) ?? []) {
        const closer = CLOSERS[bracket];
        if (closer !== undefined) open.push(closer);
        else if (open.pop() !== bracket) return { message: `has an unexpected ${bracket}`, fix: "pair the brackets" };
    }
    if (open.length > 0)
        return { message: "has an unclosed bracket", fix: `add the closing ${open.reverse().join(" and ")}` };
    if (/(?<![=!<>])=(?!=)/.test(code.replace(/\{[^}]*\}/g, "")))
        return { message: "has a single = outside a selector", fix: "compare with ==, >= or <=" };
    return /(^|[-+*/%^<>=,])$/.test(code)
        ? { message: "is incomplete", fix: "end it with a value, as in node_load1 > 50" }
        : undefined;
}

function checkRule(name: string, { expr, summary, page, labels = {} }: Rules[string], report: Report): void {
    const pathOf = (...keys: string[]): string => formatPath(["monitoring", "rules", name, ...keys]);
    if (!NAME.test(name))
        report.addError("RULE_NAME", pathOf(), "is not a valid alert name", {
            value: name,
            allowed: NAME_FORM,
            fix: "write it like LoadHigh",
        });
    const slip = findSlip(expr);
    if (slip !== undefined)
        report.addError("RULE_EXPRESSION", pathOf("expr"), slip.message, {
            value: expr,
            allowed: "an expression in PromQL",
            fix: slip.fix,
        });
    for (const [field, value] of Object.entries({ summary, page }))
        if (value !== undefined && value.lastIndexOf("{{") > value.lastIndexOf("}}"))
            report.addError("RULE_TEMPLATE", pathOf(field), "has an unclosed template", {
                value,
                allowed: "text with templates such as {{ $labels.instance }}",
                fix: "add the closing }}",
            });
    for (const label of Object.keys(labels).filter((key) => !NAME.test(key) || OWN_LABELS.includes(key)))
        report.addError("RULE_LABEL", pathOf("labels", label), "is not a label that a rule can set", {
            value: label,
            allowed: `${NAME_FORM}, except ${OWN_LABELS.join(", ")}`,
            fix: label === "severity" ? "move `severity` beside `expr`" : "rename the label",
        });
}

/** `monitoring.rules`: the slips that show without Prometheus. Its own parser checks the rest on the host. */
function checkAlertRules(rules: Rules, report: Report): void {
    for (const [name, rule] of Object.entries(rules)) checkRule(name, rule, report);
}

/** Checks `monitoring`. */
export function checkMonitoring({ site: { monitoring } }: CheckInput, report: Report): void {
    if (monitoring === undefined) return;
    const { everySec, alerts, alertmanagers, rules = {} } = monitoring;
    checkAlertRules(rules, report);
    checkAlertmanagers(monitoring, report);
    if (alerts.forSec < everySec)
        report.addError(
            "MONITORING_FOR",
            "monitoring.alerts.forSec",
            "is shorter than the interval at which metrics are collected",
            {
                value: alerts.forSec,
                allowed: `at least ${everySec}, the value of everySec`,
            },
        );
    if (alertmanagers.length === 0)
        report.addWarning("MONITORING_SILENT", "monitoring.alertmanagers", "alerts are not sent to anybody", {
            fix: "add the host:port or URL of each Alertmanager, or check Prometheus' page regularly",
        });
}
