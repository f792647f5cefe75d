/** Renders HAProxy's configuration from apps and their labels. The same services always give the same text. */
import { createHash } from "node:crypto";
import { REPORT_PATH } from "../../clients/discoveryReport";
import { formatHttpsPort } from "../../common/formats/url";
import type { AddressHolders } from "./addressHolders";
import { type Backend, BackendList, type RoutedApp, type Server } from "./backends";
import { MAX_HEADER_BYTES } from "../service/connectionLimits";
import { renderPageRedirect, renderPageRoutes, renderPageSections, REQUEST_HOST } from "./pageRules";
import type { Service } from "./services";
import type { BalancerSettings, BalancerTls } from "./settings";

export interface HaproxyConfig {
    readonly text: string;
    /** A message for each port, host name or label that is not honoured, with the reason. */
    readonly faults: readonly string[];
    readonly apps: readonly RoutedApp[];
    readonly holders: AddressHolders;
}

/** Every port on which HAProxy listens with a configuration. */
export const listBoundPorts = (text: string): Set<number> =>
    new Set([...text.matchAll(/^ {4}bind \S*:(\d+)(?: |$)/gm)].map(([, port]) => Number(port)));

/** Servers that are added at run time do not inherit them. */
export const SERVER_OPTIONS =
    "inter 2s fastinter 500ms downinter 1s fall 2 rise 1 observe layer4 error-limit 1 on-error mark-down";
/** The runtime command after which `/healthy` fails. */
export const FAIL_HEALTH = "add acl #0 1";
/** A long connection keeps an old process of HAProxy alive. This limits their number. */
const MAX_RELOADS = 50;
/** Half a year, as in marathon-lb. */
const HSTS_SEC = 15_768_000;

const httpLines = [
    "    mode http",
    "    option forwardfor",
    // A client with an open connection learns of the reload from its next answer, not from a closed connection.
    "    option idle-close-on-response",
    "    http-request disable-l7-retry unless { method GET HEAD OPTIONS }",
];

const renderBind = (port: number, { address = "" }: BalancerSettings): string => `    bind ${address}:${port}`;

/** The certificate is chosen by the name that the client sends (SNI); without a match, it is the first one. */
function renderTlsOptions({ list, certificates }: BalancerTls, mode: Backend["mode"], first?: string): string {
    const file = first === undefined ? undefined : certificates[first];
    // Newer versions of HAProxy would offer HTTP/2, over which not all of them pass WebSockets.
    return ` ssl${file === undefined ? "" : ` crt ${file}`} crt-list ${list}${mode === "http" ? " alpn http/1.1" : ""}`;
}

/** Lines that open a port. @param tls set if the port speaks TLS */
function renderListener(
    port: number,
    { mode, tls }: Pick<Backend, "mode" | "tls">,
    settings: BalancerSettings,
): string[] {
    const options = tls && settings.tls ? renderTlsOptions(settings.tls, mode, tls.certificate) : "";
    const bind = `${renderBind(port, settings)}${options}`;
    if (mode === "tcp") return [bind, "    mode tcp"];
    return [bind, ...httpLines, ...(tls ? ["    http-request set-header X-Forwarded-Proto https"] : [])];
}

function renderFrontend(backend: Backend, settings: BalancerSettings): string[] {
    const { name, port } = backend;
    if (port === undefined) return [];
    // Since version 3.3, a frontend and a backend cannot have the same name.
    return ["", `frontend ${name}-port`, ...renderListener(port, backend, settings), `    default_backend ${name}`];
}

const renderUsers = ({ name, login }: Backend): string[] =>
    login === undefined ? [] : ["", `userlist ${name}`, `    user ${login.user} password ${login.hash}`];

function renderRedirects({ hosts }: Backend, httpsPort: number | undefined): string[] {
    const port = formatHttpsPort(httpsPort);
    const redirectTo = (host: string): string =>
        `    http-request redirect prefix https://${host}${port} code 301 if !{ ssl_fc }`;
    // At the app's own port, clients may use any name. They are sent to the first one.
    const further = hosts.slice(1).map((host) => `${redirectTo(host)} { ${REQUEST_HOST} -m str ${host} }`);
    return [...further, ...hosts.slice(0, 1).map(redirectTo)];
}

/** They are rules of the backend, so they hold on every way to the app. No password is asked for before the redirect to HTTPS. */
function renderRestrictions(backend: Backend, { tls }: BalancerSettings): string[] {
    const { name, mode, networks, redirectsToHttps, login } = backend;
    const lines = (networks ?? []).map((network) => `    acl admitted src ${network}`);
    if (networks !== undefined)
        lines.push(`    ${mode === "http" ? "http-request deny" : "tcp-request content reject"} unless admitted`);
    if (redirectsToHttps) lines.push(...renderRedirects(backend, tls?.port));
    if (login !== undefined) lines.push(`    http-request auth realm '${login.realm}' unless { http_auth(${name}) }`);
    return lines;
}

/** The exact path comes first: after the other rule, it would also match /shop/shop. The query stays. */
function renderPathRules({ strippedPath }: Backend): string[] {
    if (strippedPath === undefined) return [];
    return [
        `    http-request set-path / if { path -i ${strippedPath} }`,
        `    http-request set-path %[path,bytes(${strippedPath.length})] if { path_beg -i ${strippedPath}/ }`,
    ];
}

const hashText = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 12);

/** HAProxy refuses a whole configuration for one timeout of more than 24 days. */
const MAX_CHECK_SEC = 86_400;

/** By default, HAProxy would send HTTP/1.0 without a host, and wait only for the interval between two checks. */
function renderCheck({ check, taskName }: Backend): string[] {
    // Without `linger`, HAProxy resets the connection, for which a TLS server in Python logs a traceback.
    if (check === undefined)
        return taskName === undefined ? [] : ["    option tcp-check", "    tcp-check connect linger"];
    return [
        `    option httpchk GET ${check.path}`,
        `    http-check send ver HTTP/1.1 hdr Host ${check.isLocal ? "127.0.0.1" : "%[bc_dst]"}:%[bc_dst_port]`,
        `    timeout check ${Math.min(Math.max(1, Math.ceil(check.timeoutSec)), MAX_CHECK_SEC)}s`,
    ];
}

/** HAProxy verifies the name that it sends. A busy task is slow to shake hands, so a check that needs no answer only connects. */
function renderTaskTls({ taskName, check }: Backend, { taskAuthorities }: BalancerSettings): string {
    if (taskName === undefined) return "";
    const checkOption = check === undefined ? "no-check-ssl" : `verifyhost ${taskName}`;
    return ` ssl ca-file ${taskAuthorities} verify required sni str(${taskName}) ${checkOption}`;
}

function renderBackend(backend: Backend, settings: BalancerSettings): string[] {
    const { name, mode, balance, servers, spares, isSticky, usesHsts } = backend;
    const tls = renderTaskTls(backend, settings);
    // The cookie depends on the task only, so that it holds after a reload and at the other load balancers.
    const renderServer = (server: Server): string =>
        `    server ${server.name} ${server.address}:${server.port} check${tls}${isSticky ? ` cookie ${hashText(server.name)}` : ""}`;
    return [
        "",
        `backend ${name}`,
        `    mode ${mode}`,
        `    balance ${balance}`,
        ...renderRestrictions(backend, settings),
        ...renderPathRules(backend),
        ...(usesHsts ? [`    http-response set-header Strict-Transport-Security max-age=${HSTS_SEC}`] : []),
        // Apps that share a host name must not share the cookie.
        ...(isSticky ? [`    cookie task_${hashText(name)} insert indirect nocache httponly`] : []),
        ...renderCheck(backend),
        ...servers.map(renderServer),
        "    option allbackups",
        // A spare must be up before Marathon has found it healthy and has ended the task that it replaces.
        ...spares.map((server) => `${renderServer(server)} backup downinter 100ms`),
        ...(mode === "http" ? ["    retry-on conn-failure empty-response"] : []),
    ];
}

const renderReport = (socket: string): string[] => [
    `    use_backend report if { path ${REPORT_PATH} }`,
    "",
    "backend report",
    "    retries 0",
    "    timeout server 2s",
    ...[503, 504].map((status) => `    errorloc ${status} /not-running`),
    `    server program unix@${socket} observe none`,
];

/** Longer paths come first: /shop must not serve /shop/cart. */
function renderRoutes(backends: readonly Backend[]): string[] {
    const routes = backends.flatMap(({ name, routes: own, ignoresPathCase }) =>
        own.map((route) => ({ ...route, name, flag: ignoresPathCase ? "-i " : "" })),
    );
    routes.sort((a, b) => b.path.length - a.path.length || (a.host + a.name < b.host + b.name ? -1 : 1));
    return routes.flatMap(({ name, host, path, flag }) => {
        const rule = `    use_backend ${name} if { ${REQUEST_HOST} -m str ${host} }`;
        return path === "" ? [rule] : [`${rule} { path ${flag}${path} }`, `${rule} { path_beg ${flag}${path}/ }`];
    });
}

/** A redirect, so that the page sees each client's own address. An app that has the same host name keeps it. */
function renderFrontPage(backends: readonly Backend[], { frontPage }: BalancerSettings): string[] {
    if (frontPage === undefined) return [];
    const taken = new Set(
        backends.flatMap(({ routes }) => routes.flatMap(({ host, path }) => (path === "" ? host : []))),
    );
    return [
        `    acl front_page ${REQUEST_HOST} -m reg ^[0-9.]+$`,
        ...frontPage.names.map((name) => `    acl front_page ${REQUEST_HOST} -m str ${name}`),
        ...Array.from(taken, (host) => `    acl has_app ${REQUEST_HOST} -m str ${host}`),
        `    http-request redirect location ${frontPage.url} if { path / } front_page${taken.size > 0 ? " !has_app" : ""}`,
    ];
}

/**
 * Renders the configuration. A task that has just ended refuses connections until HAProxy learns of it: such a request goes to another task. A
 * request that a task has received, but not answered, is only repeated if that is safe.
 * @param takenPorts ports of other programs on this host: HAProxy would refuse the whole configuration
 * @param reportSocket where this program serves its report
 */
export function renderHaproxy(
    services: readonly Service[],
    settings: BalancerSettings,
    takenPorts: ReadonlySet<number> = new Set(),
    reportSocket?: string,
): HaproxyConfig {
    const { apps, faults, holders } = new BackendList(services, settings, takenPorts);
    const backends = apps.flatMap((app) => app.backends);
    const { httpPort, healthPort, connectTimeoutSec, idleTimeoutSec, drainSec, maxConnections } = settings;
    const { pages } = settings;
    const httpsPort = settings.tls?.port;
    const renderPages = (hasTls: boolean): string[] => {
        if (pages === undefined) return [];
        return hasTls ? renderPageRoutes(pages) : renderPageRedirect(pages, httpsPort);
    };
    const [redirects, routes] = [renderFrontPage(backends, settings), renderRoutes(backends)];
    const renderByName = (name: string, port: number, tls?: Backend["tls"]): string[] => [
        "",
        `frontend ${name}`,
        ...renderListener(port, { mode: "http", tls }, settings),
        ...redirects,
        ...renderPages(tls !== undefined),
        ...routes,
    ];
    const servesHttps = httpsPort !== undefined && !takenPorts.has(httpsPort);
    if (httpsPort !== undefined && !servesHttps)
        faults.push(`port ${httpsPort} is already used by another program on this host; HTTPS is not served there`);
    const lines = [
        "# Written by pulumi-mesos from Marathon's apps, at every change: changes by hand are undone.",
        "global",
        "    log stdout format raw local0 notice",
        "    user haproxy",
        "    group haproxy",
        `    maxconn ${maxConnections}`,
        drainSec === 0 ? `    mworker-max-reloads ${MAX_RELOADS}` : `    hard-stop-after ${drainSec}s`,
        ...(httpsPort === undefined ? [] : ["    ssl-default-bind-options ssl-min-ver TLSv1.2"]),
        // A request must fit into one buffer, with all the groups of its sender.
        ...(pages?.login === undefined ? [] : [`    tune.bufsize ${MAX_HEADER_BYTES}`]),
        "",
        "defaults",
        "    log global",
        "    mode http",
        `    timeout connect ${connectTimeoutSec}s`,
        `    timeout client ${idleTimeoutSec}s`,
        `    timeout server ${idleTimeoutSec}s`,
        // Without this limit, a client could keep a connection for ever by sending its headers slowly.
        `    timeout http-request ${idleTimeoutSec}s`,
        `    timeout queue ${connectTimeoutSec}s`,
        "    retries 8",
        "    option redispatch 1",
        "    option dontlognull",
        `    default-server ${SERVER_OPTIONS} init-addr last,libc,none`,
        "",
        "frontend health",
        renderBind(healthPort, settings),
        "    mode http",
        "    monitor-uri /healthy",
        "    acl stopping int(1) -u 0 -m int 0",
        "    monitor fail if stopping",
        ...(reportSocket === undefined ? [] : renderReport(reportSocket)),
        ...renderByName("by-name", httpPort),
        ...(servesHttps ? renderByName("by-name-tls", httpsPort, {}) : []),
        ...(pages === undefined ? [] : renderPageSections(pages)),
        ...backends.flatMap((backend) => renderFrontend(backend, settings)),
        ...backends.flatMap(renderUsers),
        ...backends.flatMap((backend) => renderBackend(backend, settings)),
        "",
    ];
    return { text: lines.join("\n"), faults, apps, holders };
}
