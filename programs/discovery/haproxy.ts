/** Renders HAProxy's configuration from apps and their labels. The same services always give the same text. */
import {
    balancerPort,
    hostNamesOf,
    isInGroup,
    isPortServed,
    portLabel,
    servedPath,
} from "../../clients/marathon/definitions/reach";
import { addressOfPort } from "./endpoints";
import type { Service, Task } from "./services";

export interface BalancerSettings {
    /** Address to listen on. @default - all */
    readonly address?: string;
    /** Apps with this value of the label HAPROXY_GROUP are served. */
    readonly group: string;
    /** Port for apps with a host name. */
    readonly httpPort: number;
    /** Port of the load balancer's own health check: GET /healthy. */
    readonly healthPort: number;
    readonly connectTimeoutSec: number;
    readonly idleTimeoutSec: number;
    /** After a reload, existing connections may continue for this time. */
    readonly drainSec: number;
    readonly maxConnections: number;
}

interface Backend {
    readonly name: string;
    readonly mode: "http" | "tcp";
    /** Undefined if it can only be reached by host name. */
    readonly port: number | undefined;
    readonly hosts: readonly string[];
    /** Without a final slash; empty if any path is served. */
    readonly path: string;
    readonly balance: string;
    /** Path of the health check. */
    readonly check: string | undefined;
    readonly servers: readonly { readonly name: string; readonly address: string; readonly port: number }[];
    /** They get requests only when no other server is left. */
    readonly spares: Backend["servers"];
}

export interface HaproxyConfig {
    readonly text: string;
    /** A message for each port or host name that is not served, with the reason. */
    readonly faults: readonly string[];
}

/** Every port on which HAProxy listens with a configuration. */
export const listBoundPorts = (text: string): Set<number> =>
    new Set([...text.matchAll(/^ {4}bind \S*:(\d+)$/gm)].map(([, port]) => Number(port)));

const BALANCES = ["roundrobin", "leastconn", "source", "first"];

const listServers = (tasks: readonly Task[], index: number): Backend["servers"] =>
    tasks.flatMap((task) => {
        const port = task.ports[index] ?? 0;
        return port === 0
            ? []
            : [{ name: task.id.replace(/[^\w.-]/g, "_"), address: addressOfPort(task, index), port }];
    });

/** @returns a message if a label is invalid */
function createBackend(
    { app, labels, servicePorts, checks, tasks, starting = [] }: Service,
    index: number,
): Backend | string {
    const readLabel = (name: string): string | undefined => labels[portLabel(index, name)];
    const refuse = (name: string, reason: string): string =>
        `${app}: ${portLabel(index, name)} is "${readLabel(name) ?? ""}": ${reason}; the port is not served`;
    const hosts = hostNamesOf(labels, index);
    const path = readLabel("PATH");
    const port = balancerPort(labels, index, servicePorts[index] ?? 0);
    const hasWebCheck = checks[index] !== undefined;
    const mode = readLabel("MODE") ?? (readLabel("VHOST") === undefined && !hasWebCheck ? "tcp" : "http");
    const balance = readLabel("BALANCE") ?? "roundrobin";
    if (!hosts.every((host) => /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(host)))
        return refuse("VHOST", "it must be a list of host names, separated by commas");
    if (path !== undefined && !/^\/[\w./~%-]*$/.test(path)) return refuse("PATH", "it must be a path such as /shop");
    if (Number.isNaN(port)) return refuse("PORT", "it must be 1 to 65535");
    if (mode !== "http" && mode !== "tcp") return refuse("MODE", "it must be http or tcp");
    if (!BALANCES.includes(balance)) return refuse("BALANCE", `it must be one of ${BALANCES.join(", ")}`);
    if (mode === "tcp" && hosts.length > 0) return refuse("VHOST", "host names need HTTP; remove the label MODE");
    const check = mode === "http" ? checks[index] : undefined;
    const isSafe = check !== undefined && /^[\x21-\x7e]+$/.test(check) && !/["'\\#]/.test(check);
    return {
        name: `${app.slice(1).replaceAll("/", "_")}_${index}`,
        mode,
        port: port || undefined,
        hosts,
        path: servedPath(labels, index),
        balance,
        check: isSafe ? check : undefined,
        servers: listServers(tasks, index),
        spares: listServers(starting, index),
    };
}

/** Collects the ports of all apps. The first app keeps a port, or a path of a host name, that several apps want. */
class BackendList {
    public readonly backends: Backend[] = [];
    public readonly faults: string[] = [];
    private readonly portOwners: Map<number, string>;
    private readonly routeOwners = new Map<string, string>();

    public constructor(
        { httpPort, healthPort }: BalancerSettings,
        private readonly takenPorts: ReadonlySet<number>,
    ) {
        this.portOwners = new Map([
            [httpPort, "host names"],
            [healthPort, "the load balancer's health check"],
        ]);
    }

    public add(service: Service, index: number): void {
        const backend = createBackend(service, index);
        if (typeof backend === "string") {
            this.faults.push(backend);
            return;
        }
        const hosts = backend.hosts.filter((host) => this.claimRoute(host, backend.path, service.app));
        const port = this.claimPort(backend.port, service.app) ? backend.port : undefined;
        if (hosts.length > 0 || port !== undefined) this.backends.push({ ...backend, hosts, port });
    }

    private claimPort(port: number | undefined, app: string): boolean {
        if (port === undefined) return false;
        const owner = this.portOwners.get(port);
        const holder = owner ?? (this.takenPorts.has(port) ? "another program on this host" : undefined);
        if (holder === undefined) this.portOwners.set(port, app);
        else this.faults.push(`${app}: port ${port} is already used by ${holder}; the app is not served there`);
        return holder === undefined;
    }

    private claimRoute(host: string, path: string, app: string): boolean {
        const route = `${host}${path}`;
        const owner = this.routeOwners.get(route);
        if (owner === undefined) this.routeOwners.set(route, app);
        else this.faults.push(`${app}: ${route} is already served by ${owner}; the app is not served there`);
        return owner === undefined;
    }
}

const httpLines = [
    "    mode http",
    "    option forwardfor",
    // A client with an open connection learns of the reload from its next answer, not from a closed connection.
    "    option idle-close-on-response",
    "    http-request disable-l7-retry unless { method GET HEAD OPTIONS }",
];

const renderBind = (port: number, { address = "" }: BalancerSettings): string => `    bind ${address}:${port}`;

const renderFrontend = ({ name, mode, port }: Backend, settings: BalancerSettings): string[] =>
    port === undefined
        ? []
        : [
              "",
              `frontend ${name}`,
              renderBind(port, settings),
              ...(mode === "http" ? httpLines : ["    mode tcp"]),
              `    default_backend ${name}`,
          ];

const renderBackend = ({ name, mode, balance, check, servers, spares }: Backend): string[] => [
    "",
    `backend ${name}`,
    `    mode ${mode}`,
    `    balance ${balance}`,
    ...(check === undefined ? [] : [`    option httpchk GET ${check}`]),
    ...servers.map((server) => `    server ${server.name} ${server.address}:${server.port} check`),
    ...(spares.length === 0 ? [] : ["    option allbackups"]),
    // A spare must be up before Marathon has found it healthy and has ended the task that it replaces.
    ...spares.map(
        (server) => `    server ${server.name} ${server.address}:${server.port} check backup downinter 100ms`,
    ),
    ...(mode === "http" ? ["    retry-on conn-failure empty-response"] : []),
];

/** Longer paths come first: /shop must not serve /shop/cart. */
function renderRoutes(backends: readonly Backend[]): string[] {
    const routes = backends.flatMap(({ name, hosts, path }) => hosts.map((host) => ({ name, host, path })));
    routes.sort((a, b) => b.path.length - a.path.length || (a.host + a.name < b.host + b.name ? -1 : 1));
    return routes.flatMap(({ name, host, path }) => {
        const rule = `    use_backend ${name} if { req.hdr(host),field(1,:),lower -m str ${host} }`;
        return path === "" ? [rule] : [`${rule} { path ${path} }`, `${rule} { path_beg ${path}/ }`];
    });
}

/**
 * Renders the configuration. A task that has just ended refuses connections until the next reload: such a request goes to another task. A
 * request that a task has received, but not answered, is only repeated if that is safe.
 * @param takenPorts ports of other programs on this host: HAProxy would refuse the whole configuration
 */
export function renderHaproxy(
    services: readonly Service[],
    settings: BalancerSettings,
    takenPorts: ReadonlySet<number> = new Set(),
): HaproxyConfig {
    const list = new BackendList(settings, takenPorts);
    for (const service of services.filter(({ labels }) => isInGroup(labels, settings.group)))
        service.servicePorts.forEach((_, index) => {
            if (isPortServed(service.labels, index)) list.add(service, index);
        });
    const { backends, faults } = list;
    const { httpPort, healthPort, connectTimeoutSec, idleTimeoutSec, drainSec, maxConnections } = settings;
    const lines = [
        "# Written by pulumi-mesos from Marathon's apps, at every change: changes by hand are undone.",
        "global",
        "    log stdout format raw local0 notice",
        "    user haproxy",
        "    group haproxy",
        `    maxconn ${maxConnections}`,
        `    hard-stop-after ${drainSec}s`,
        "",
        "defaults",
        "    log global",
        "    mode http",
        `    timeout connect ${connectTimeoutSec}s`,
        `    timeout client ${idleTimeoutSec}s`,
        `    timeout server ${idleTimeoutSec}s`,
        `    timeout queue ${connectTimeoutSec}s`,
        "    retries 8",
        "    option redispatch 1",
        "    option dontlognull",
        "    default-server inter 2s fastinter 500ms downinter 1s fall 2 rise 1 observe layer4 error-limit 1 on-error mark-down init-addr last,libc,none",
        "",
        "frontend health",
        renderBind(healthPort, settings),
        "    mode http",
        "    monitor-uri /healthy",
        "",
        "frontend by-name",
        renderBind(httpPort, settings),
        ...httpLines,
        ...renderRoutes(backends),
        ...backends.flatMap((backend) => renderFrontend(backend, settings)),
        ...backends.flatMap(renderBackend),
        "",
    ];
    return { text: lines.join("\n"), faults };
}
