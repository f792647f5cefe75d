/**
 * The labels of marathon-lb (config.py of its last version) that the load balancer does not implement. A port is served without them,
 * unless they may keep somebody out.
 */
import type { LabelReader } from "./labelReader";

/** Labels of a whole app, for marathon-lb's blue-green deployments. */
export const DEPLOYMENT_LABELS = ["GROUP", "ALT_PORT", "COLOUR", "STARTED_AT", "TARGET_INSTANCES", "NEW_INSTANCES"].map(
    (name) => `HAPROXY_DEPLOYMENT_${name}`,
);

/** With the reason for each. */
const HARMLESS: Readonly<Record<string, string>> = {
    BACKEND_WEIGHT: "a request goes to the app with the longest matching path",
    BACKEND_HEALTHCHECK_PORT_INDEX: "the load balancers check the port that they serve",
    HTTP_BACKEND_PROXYPASS_GLUE: "the app gets the path as the client has sent it",
    HTTP_BACKEND_REVPROXY_PATH: "the app's redirects are passed on unchanged",
    HTTP_BACKEND_REVPROXY_GLUE: "the app's redirects are passed on unchanged",
    HTTP_BACKEND_REDIR: "the load balancers do not redirect the root path",
};

/** Templates that are mostly replaced for the sake of timeouts, health checks and headers. */
const TUNING_TEMPLATES = [
    "FRONTEND_HEAD",
    "FRONTEND_BACKEND_GLUE",
    "BACKEND_HEAD",
    "BACKEND_HTTP_OPTIONS",
    "BACKEND_HSTS_OPTIONS",
    "BACKEND_STICKY_OPTIONS",
    "BACKEND_HTTP_HEALTHCHECK_OPTIONS",
    "BACKEND_TCP_HEALTHCHECK_OPTIONS",
    "BACKEND_SERVER_OPTIONS",
    "BACKEND_SERVER_HTTP_HEALTHCHECK_OPTIONS",
    "BACKEND_SERVER_TCP_HEALTHCHECK_OPTIONS",
];

/** Templates that decide which requests reach an app. Even an empty one is a restriction. */
const ACCESS_TEMPLATES = [
    "USERLIST_HEAD",
    "BACKEND_REDIRECT_HTTP_TO_HTTPS",
    "BACKEND_REDIRECT_HTTP_TO_HTTPS_WITH_PATH",
    "HTTP_BACKEND_NETWORK_ALLOWED_ACL",
    "TCP_BACKEND_NETWORK_ALLOWED_ACL",
    ...["", "_WITH_AUTH", "_WITH_PATH", "_WITH_AUTH_AND_PATH", "_ONLY_WITH_PATH"].flatMap((suffix) => [
        `HTTP_FRONTEND_ACL${suffix}`,
        `HTTPS_FRONTEND_ACL${suffix}`,
    ]),
    ...["", "_WITH_AUTH", "_WITH_PATH", "_WITH_PATH_AND_AUTH"].map((suffix) => `HTTP_FRONTEND_ROUTING_ONLY${suffix}`),
    "HTTP_FRONTEND_ACL_ONLY",
    "HTTP_FRONTEND_ACL_ONLY_WITH_PATH_AND_AUTH",
    "HTTPS_FRONTEND_AUTH_ACL_ONLY",
    "HTTPS_FRONTEND_AUTH_REQUEST_ONLY",
    "MAP_HTTP_FRONTEND_ACL",
    "MAP_HTTP_FRONTEND_ACL_ONLY",
    "MAP_HTTPS_FRONTEND_ACL",
];

/** They concern marathon-lb's port for the header `X-Marathon-App-Id`, which the load balancer does not have. */
const APP_ID_TEMPLATES = ["HTTP_FRONTEND_APPID_ACL", "MAP_HTTP_FRONTEND_APPID_ACL"];

export const UNSUPPORTED_LABELS = [
    "BIND_ADDR",
    "BIND_OPTIONS",
    ...Object.keys(HARMLESS),
    ...TUNING_TEMPLATES,
    ...ACCESS_TEMPLATES,
    ...APP_ID_TEMPLATES,
];

/** Lines of HAProxy's configuration that are known to keep nobody out. */
const HARMLESS_LINES = [
    /^(#|$)/,
    /^(backend|frontend|mode|balance|hash-type|timeout|retries|maxconn|fullconn|log|cookie|compression)\b/,
    /^((no )?option|server|default-server|check|inter|fall|rise|port|http-check|tcp-check|http-reuse)\b/,
    /^(rspadd|http-response (set|add)-header)\b/,
    /^(reqadd|http-request (set|add)-header) X-Forwarded-/i,
    /^(use_backend|default_backend) \{backend\}$/,
    /^bind (\{bindAddr\}|\*|0\.0\.0\.0)?:\{servicePort\}(\{sslCert\})?(\{bindOptions\})?$/,
];

const ENFORCE_OTHERWISE = "remove the label; AUTH, BACKEND_NETWORK_ALLOWED_ACL and REDIRECT_TO_HTTPS restrict a port";

/** A template may hold passwords, so messages never quote it. */
function judgeTemplates(reader: LabelReader): void {
    const refuse = (name: string, what: string): void =>
        reader.refuse(name, `${what} may restrict access, and the load balancers do not apply templates`, {
            value: undefined,
            fix: ENFORCE_OTHERWISE,
        });
    const ignore = (name: string): void =>
        reader.ignore(name, "the load balancers do not apply templates", { value: undefined, fix: "remove it" });
    const isSet = (name: string): boolean => reader.text(name) !== undefined;
    ACCESS_TEMPLATES.filter(isSet).forEach((name) => refuse(name, "this template"));
    APP_ID_TEMPLATES.filter(isSet).forEach(ignore);
    for (const name of TUNING_TEMPLATES.filter(isSet)) {
        const lines = (reader.text(name) ?? "").split("\n").map((line) => line.trim().replace(/\s+/g, " "));
        const index = lines.findIndex((line) => !HARMLESS_LINES.some((pattern) => pattern.test(line)));
        if (index >= 0) refuse(name, `line ${index + 1} of this template`);
        // Without this text, the service port would be closed.
        else if (name.startsWith("FRONTEND_") && lines.join("") === "") refuse(name, "an empty template");
        else ignore(name);
    }
}

export function judgeUnsupported(reader: LabelReader): void {
    if (!["*", "0.0.0.0"].includes(reader.nonEmptyText("BIND_ADDR") ?? "*"))
        reader.refuse("BIND_ADDR", "the load balancers listen on all their addresses", { fix: ENFORCE_OTHERWISE });
    if (reader.nonEmptyText("BIND_OPTIONS") !== undefined)
        reader.refuse("BIND_OPTIONS", "these options may restrict access, and the load balancers do not apply them", {
            fix: ENFORCE_OTHERWISE,
        });
    for (const [name, reason] of Object.entries(HARMLESS))
        if (reader.text(name) !== undefined) reader.ignore(name, reason, { fix: "remove it" });
    judgeTemplates(reader);
}
