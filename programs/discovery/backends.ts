/** Decides which ports of which apps the load balancer serves, and where. */
import { formatPortAddress } from "../../definitions/balancer/addresses";
import {
    type BalancedPort,
    type BalancerFacts,
    type LabelFinding,
    portLabel,
    readBalancerLabels,
} from "../../definitions/balancer/labels";
import { type CheckOptions, DEFAULT_CHECK } from "../../definitions/balancer/ports";
import type { Obstacle } from "../../clients/marathon/serving";
import { type AddressHolders, assignAddresses } from "./addressHolders";
import { addressOfPort } from "./endpoints";
import type { Service, Task } from "./services";
import type { BalancerSettings } from "./settings";

export interface Server {
    readonly name: string;
    readonly address: string;
    readonly port: number;
    /** Its task runs an earlier version of the app. */
    readonly isOld: boolean;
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
    /** False for a further port that only `HAPROXY_GROUP` brings here, on which the app need not listen. */
    readonly isWanted: boolean;
}

/** What the configuration gives an app. */
export interface RoutedApp {
    readonly app: string;
    readonly changedAt: string;
    readonly backends: readonly Backend[];
    readonly obstacles: readonly Obstacle[];
}

const listServers = (tasks: readonly Task[], index: number): Server[] =>
    tasks.flatMap((task) => {
        const port = task.ports[index] ?? 0;
        return port === 0
            ? []
            : [
                  {
                      name: task.id.replace(/[^\w.-]/g, "_"),
                      address: addressOfPort(task, index),
                      port,
                      isOld: task.isOld === true,
                  },
              ];
    });

function describeFinding({ label, value, message, allowed, fix }: LabelFinding): string {
    const subject = value === undefined ? label : `${label} is ${JSON.stringify(value)}`;
    return [`${subject}: ${message}`, allowed && `allowed: ${allowed}`, fix && `fix: ${fix}`]
        .filter(Boolean)
        .join("; ");
}

const isSafeCheck = (path: string): boolean => /^[\x21-\x7e]+$/.test(path) && !/["'\\#]/.test(path);

/** The message and the fix may quote the value, which may be a secret. */
const toObstacle = ({ label, message, fix, isAboutValue }: LabelFinding): Obstacle =>
    isAboutValue
        ? { kind: "refused", text: `${label} has an invalid value`, fix: "correct it (docs/load-balancer.md#labels)" }
        : { kind: "refused", text: `${label}: ${message}`, fix: fix ?? "remove the label" };

export const factsOf = ({ group, tls, pages, taskAuthorities }: BalancerSettings): BalancerFacts => ({
    group,
    pagesDomain: pages?.domain,
    verifiesTasks: taskAuthorities !== undefined,
    certificates: Object.keys(tls?.certificates ?? {}),
});

/** Collects the ports of all apps. */
export class BackendList {
    public readonly apps: RoutedApp[] = [];
    /** A message for each port, host name or label that is not honoured, with the reason. */
    public readonly faults: string[] = [];
    public readonly holders: AddressHolders;
    /** Why ports are not for apps. */
    private readonly reserved: Map<number, string>;
    /** One app can ask for an address twice. */
    private readonly given = new Set<string>();

    /** @param takenPorts ports of other programs on this host */
    public constructor(
        services: readonly Service[],
        private readonly settings: BalancerSettings,
        takenPorts: ReadonlySet<number>,
    ) {
        this.reserved = new Map([
            ...Array.from(takenPorts, (port) => [port, "another program on this host"] as const),
            [settings.httpPort, "host names"],
            [settings.healthPort, "the load balancer's health check"],
        ]);
        if (settings.tls !== undefined) this.reserved.set(settings.tls.port, "host names");
        this.holders = assignAddresses(services, factsOf(settings));
        services.forEach((service) => this.add(service));
    }

    private add(service: Service): void {
        const { app, changedAt = "", labels, checks, tasks, starting = [] } = service;
        const { ports, findings } = readBalancerLabels(service, factsOf(this.settings));
        this.faults.push(...findings.map((finding) => `${app}: ${describeFinding(finding)}`));
        const obstacles = findings.filter(({ kind }) => kind === "refused").map(toObstacle);
        // A port without an address keeps its backend, so that HAProxy checks the tasks of an app that stands by.
        const backends = ports.map((wanted, position): Backend => {
            const { index, hosts, paths, mode } = wanted;
            const check = mode === "http" ? checks[index] : undefined;
            const options = service.checkOptions?.[index] ?? DEFAULT_CHECK;
            const hasLabel = Object.keys(labels).some((name) => name.startsWith(portLabel(index, "")));
            return {
                ...wanted,
                name: `${app.slice(1).replaceAll("/", "_")}_${index}`,
                routes: hosts
                    .flatMap((host) => paths.map((path) => ({ host, path })))
                    .filter((route) => this.claimRoute(route, app, obstacles)),
                port: this.claimPort(wanted, app, obstacles),
                check: check !== undefined && isSafeCheck(check) ? { ...options, path: check } : undefined,
                servers: listServers(tasks, index),
                spares: listServers(starting, index),
                isWanted: position === 0 || hasLabel || checks[index] !== undefined,
            };
        });
        this.apps.push({ app, changedAt, backends, obstacles });
    }

    /** @returns the app that has the address instead; undefined if this one gets it */
    private claim(address: string, app: string): string | undefined {
        const holder = this.holders.get(address);
        if (holder !== app || this.given.has(address)) return holder;
        this.given.add(address);
        return undefined;
    }

    private claimPort({ port, hosts }: BalancedPort, app: string, obstacles: Obstacle[]): number | undefined {
        if (port === undefined) return undefined;
        const address = formatPortAddress(port);
        const user = this.reserved.get(port);
        const holder = user ?? this.claim(address, app);
        if (holder === undefined) return port;
        const text = `${address} is already used by ${holder}`;
        this.faults.push(`${app}: ${text}; the app is not served there`);
        if (user === undefined && holder !== app) obstacles.push({ kind: "taken", text, holder });
        else if (hosts.length === 0) obstacles.push({ kind: "refused", text, fix: "use another port" });
        return undefined;
    }

    private claimRoute({ host, path }: Route, app: string, obstacles: Obstacle[]): boolean {
        const holder = this.claim(`${host}${path}`, app);
        if (holder === undefined) return true;
        const text = `${host}${path} is already served by ${holder}`;
        this.faults.push(`${app}: ${text}; the app is not served there`);
        if (holder !== app) obstacles.push({ kind: "taken", text, holder });
        return false;
    }
}
