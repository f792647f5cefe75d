/** Decides which ports of which apps the load balancer serves, and where. */
import { type BalancedPort, type LabelFinding, readBalancerLabels } from "../../clients/marathon/balancer/labels";
import { type CheckOptions, DEFAULT_CHECK } from "../../clients/marathon/balancer/ports";
import { addressOfPort } from "./endpoints";
import type { Service, Task } from "./services";
import type { BalancerSettings } from "./settings";

export interface Server {
    readonly name: string;
    readonly address: string;
    readonly port: number;
}

export interface Route {
    readonly host: string;
    /** Without a final slash; empty if any path is served. */
    readonly path: string;
}

export interface Backend extends BalancedPort {
    readonly name: string;
    /** Those of its host names and paths that no other app has. */
    readonly routes: readonly Route[];
    readonly check: (CheckOptions & { readonly path: string }) | undefined;
    readonly servers: readonly Server[];
    /** They get requests only when no other server is left. */
    readonly spares: readonly Server[];
}

const listServers = (tasks: readonly Task[], index: number): Server[] =>
    tasks.flatMap((task) => {
        const port = task.ports[index] ?? 0;
        return port === 0
            ? []
            : [{ name: task.id.replace(/[^\w.-]/g, "_"), address: addressOfPort(task, index), port }];
    });

function describeFinding({ label, value, message, allowed, fix }: LabelFinding): string {
    const subject = value === undefined ? label : `${label} is ${JSON.stringify(value)}`;
    return [`${subject}: ${message}`, allowed && `allowed: ${allowed}`, fix && `fix: ${fix}`]
        .filter(Boolean)
        .join("; ");
}

const isSafeCheck = (path: string): boolean => /^[\x21-\x7e]+$/.test(path) && !/["'\\#]/.test(path);

/** Collects the ports of all apps. The first app keeps a port, or a path of a host name, that several apps want. */
export class BackendList {
    public readonly backends: Backend[] = [];
    /** A message for each port, host name or label that is not honoured, with the reason. */
    public readonly faults: string[] = [];
    private readonly portOwners: Map<number, string>;
    private readonly routeOwners = new Map<string, string>();

    /** @param takenPorts ports of other programs on this host */
    public constructor(
        private readonly settings: BalancerSettings,
        private readonly takenPorts: ReadonlySet<number>,
    ) {
        this.portOwners = new Map([
            [settings.httpPort, "host names"],
            [settings.healthPort, "the load balancer's health check"],
        ]);
        if (settings.tls !== undefined) this.portOwners.set(settings.tls.port, "host names");
    }

    public add(service: Service): void {
        const { app, checks, tasks, starting = [] } = service;
        const { group, tls } = this.settings;
        const certificates = Object.keys(tls?.certificates ?? {});
        const { ports, findings } = readBalancerLabels(service, { group, certificates });
        this.faults.push(...findings.map((finding) => `${app}: ${describeFinding(finding)}`));
        for (const wanted of ports) {
            const { index, hosts, paths, mode } = wanted;
            const routes = hosts
                .flatMap((host) => paths.map((path) => ({ host, path })))
                .filter((route) => this.claimRoute(route, app));
            const port = this.claimPort(wanted.port, app) ? wanted.port : undefined;
            if (routes.length === 0 && port === undefined) continue;
            const check = mode === "http" ? checks[index] : undefined;
            const options = service.checkOptions?.[index] ?? DEFAULT_CHECK;
            this.backends.push({
                ...wanted,
                name: `${app.slice(1).replaceAll("/", "_")}_${index}`,
                port,
                routes,
                check: check !== undefined && isSafeCheck(check) ? { ...options, path: check } : undefined,
                servers: listServers(tasks, index),
                spares: listServers(starting, index),
            });
        }
    }

    private claimPort(port: number | undefined, app: string): boolean {
        if (port === undefined) return false;
        const owner = this.portOwners.get(port);
        const holder = owner ?? (this.takenPorts.has(port) ? "another program on this host" : undefined);
        if (holder === undefined) this.portOwners.set(port, app);
        else this.faults.push(`${app}: port ${port} is already used by ${holder}; the app is not served there`);
        return holder === undefined;
    }

    private claimRoute({ host, path }: Route, app: string): boolean {
        const route = `${host}${path}`;
        const owner = this.routeOwners.get(route);
        if (owner === undefined) this.routeOwners.set(route, app);
        else this.faults.push(`${app}: ${route} is already served by ${owner}; the app is not served there`);
        return owner === undefined;
    }
}
