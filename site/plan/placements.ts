/** The hosts and ports of everything that a stack file declares. */
import { type Audience, type Page, type Placement, type Port, readOnly } from "../ports";
import type { PoolConfig, SiteConfig } from "../schema";
import { listNeeds } from "../workloads/workload";
import { planBalancerTls } from "./balancerTls";
import { rootMode } from "./zookeeperRoot";

const withTls = (protection: string, isRequired: boolean): string => (isRequired ? `${protection}; TLS` : protection);

/** @returns none if the stack file has no such list of hosts */
function placeOn(
    role: Placement["role"],
    section: readonly string[],
    [field, list]: readonly [string, readonly string[] | undefined],
    ports: readonly Port[],
): Placement[] {
    return list === undefined ? [] : [{ role, section, hosts: { field, list }, ports }];
}

function placeZooKeeper(site: SiteConfig): Placement[] {
    const { members = {}, clientPort, peerPort, electionPort, adminPort, tls } = site.zookeeper;
    const root = {
        exclusive: "passwords for writing",
        auto: "passwords for writing, unless other clients already keep nodes there",
        shared: "passwords for the site's nodes; everybody can create others",
        unmanaged: "passwords for the site's nodes; the root is not protected",
    }[rootMode(site) ?? "unmanaged"];
    const quorum = { title: "ZooKeeper quorum", protection: tls?.mode === "required" ? "certificates" : "no login" };
    const ports: Port[] = [
        { field: "clientPort", value: clientPort, audience: "everybody", protection: root },
        { field: "peerPort", value: peerPort, audience: "ensemble", ...quorum },
        // The exporter reads the expiry of the certificates that members present to each other.
        { field: "electionPort", value: electionPort, audience: tls ? "ensembleAndMonitors" : "ensemble", ...quorum },
        { field: "adminPort", value: adminPort, audience: "ownHost", title: "ZooKeeper admin", protection: "no login" },
    ];
    return Object.keys(members).map((name) => ({
        role: "zookeeper",
        section: ["zookeeper"],
        hosts: { field: ["members", name], name },
        ports,
    }));
}

function placeMasters({ masters, authentication }: SiteConfig): Placement[] {
    const open = (["http", "frameworks", "agents"] as const).filter((name) => authentication[name] !== true);
    const login = open.length === 0 ? "passwords" : `no login for ${open.join(", ")}`;
    const protection = withTls(login, masters.tls?.mode === "required");
    return placeOn(
        "mesosMaster",
        ["masters"],
        ["members", masters.members],
        [{ field: "port", value: masters.port, audience: "everybody", protection }],
    );
}

/** The masters connect back to schedulers, and agents forward the messages of executors. */
const driverPort = (title: string, value: number): Port => ({
    field: "libprocessPort",
    value,
    audience: "hosts",
    title: `${title} driver`,
    protection: "no login",
});

function placeMarathon({ marathon }: SiteConfig): Placement[] {
    if (marathon === undefined) return [];
    const login = marathon.authentication ? "password" : "no login: every client can run apps";
    const protection = withTls(login, marathon.tls !== undefined);
    return placeOn(
        "marathon",
        ["marathon"],
        ["members", marathon.members],
        [
            { field: "port", value: marathon.port, audience: "everybody", protection },
            driverPort("Marathon", marathon.libprocessPort),
        ],
    );
}

/** Without `tls`, Metronome still listens for HTTPS on the port in its application.conf, and tries to generate a certificate. */
const secondMetronomePort = ({ port, tls }: NonNullable<SiteConfig["metronome"]>): number | undefined =>
    tls !== undefined || port === 9942 ? undefined : 9942;

function placeMetronome({ metronome }: SiteConfig): Placement[] {
    if (metronome === undefined) return [];
    const { restricted, users } = metronome.access;
    const audience = restricted ? "metronomeClients" : "everybody";
    const excludesTasks = restricted ? { except: users } : undefined;
    const protection = withTls("no login: every client can run jobs", metronome.tls !== undefined);
    return placeOn(
        "metronome",
        ["metronome"],
        ["members", metronome.members],
        [
            { field: "port", value: metronome.port, audience, excludesTasks, protection },
            {
                field: "tls",
                // As a range, because no setting can move it away from another port.
                value: secondMetronomePort(metronome)?.toString(),
                audience: "ownHost",
                title: "Metronome's HTTPS",
                excludesTasks,
                protection,
            },
            driverPort("Metronome", metronome.libprocessPort),
        ],
    );
}

function placeDiscovery(site: SiteConfig): Placement[] {
    const { loadBalancer, discovery } = site;
    const served = (field: string, value: Port["value"], audience: Audience): Port => ({
        field,
        value,
        audience,
        protection: "up to each app",
    });
    return [
        ...placeOn(
            "loadBalancer",
            ["loadBalancer"],
            ["hosts", loadBalancer?.hosts],
            [
                served("httpPort", loadBalancer?.httpPort, "public"),
                served("tls.port", planBalancerTls(site)?.port, "public"),
                served("healthPort", loadBalancer?.healthPort, "web"),
                // They carry any protocol, such as that of a database.
                ...(loadBalancer?.servicePorts ?? []).map((range) => served("servicePorts", range, "everybody")),
            ],
        ),
        ...placeOn(
            "nameServer",
            ["discovery"],
            ["hosts", discovery?.hosts],
            [{ field: "port", value: discovery?.port, hasUdp: true, audience: "everybody", protection: readOnly }],
        ),
    ];
}

const placeMonitors = ({ monitoring }: SiteConfig): Placement[] =>
    placeOn(
        "monitoring",
        ["monitoring"],
        ["hosts", monitoring?.hosts],
        [
            { field: "port", value: monitoring?.port, audience: "people", protection: readOnly },
            {
                field: "exporterPort",
                value: monitoring?.exporterPort,
                audience: "loopback",
                title: "exporter",
                protection: readOnly,
            },
        ],
    );

/** The node exporter has no placement: it runs on every host that has a service, if the site is monitored. */
export const nodeExporterPort = ({ monitoring }: SiteConfig): Port => ({
    field: "nodeExporterPort",
    value: monitoring?.nodeExporterPort,
    audience: "monitors",
    protection: readOnly,
});

function placeAutoscaler({ autoscaler }: SiteConfig): Placement[] {
    if (autoscaler === undefined) return [];
    const port: Port = {
        field: "port",
        value: autoscaler.port,
        audience: "everybody",
        protection: readOnly,
        page: { title: "autoscaler", name: "autoscaler", user: autoscaler.user },
    };
    return [
        { role: "autoscaler", section: ["autoscaler"], hosts: { field: "host", name: autoscaler.host }, ports: [port] },
    ];
}

export const FRONT_PAGE_USER = "mesos-front-page";

const placeFrontPages = ({ frontPage }: SiteConfig): Placement[] =>
    placeOn(
        "frontPage",
        ["frontPage"],
        ["hosts", frontPage?.hosts],
        [
            {
                field: "port",
                value: frontPage?.port,
                audience: "frontPage",
                protection: `${readOnly}; others can read only its health`,
                page: { title: "front page", name: "front", user: FRONT_PAGE_USER, isFront: true },
            },
        ],
    );

const placeLogins = ({ pages, loadBalancer }: SiteConfig): Placement[] =>
    pages?.login === undefined || loadBalancer === undefined
        ? []
        : [
              {
                  role: "login",
                  section: ["pages", "login"],
                  hosts: { section: ["loadBalancer"], field: "hosts", list: loadBalancer.hosts },
                  ports: [{ field: "port", value: pages.login.port, audience: "monitors", protection: readOnly }],
              },
          ];

/** Where people log in, browsers reach a page only through the load balancers. */
function closeToWebClients(placement: Placement): Placement {
    const isClosed = ({ page, audience }: Port): boolean =>
        audience === "web" && page !== undefined && page.publicPath !== "/";
    const ports = placement.ports.map((port): Port => (isClosed(port) ? { ...port, audience: "everybody" } : port));
    return { ...placement, ports };
}

const placeRelays = ({ frameworks }: SiteConfig): Placement[] =>
    Object.entries(frameworks).flatMap(([principal, { relay }]) =>
        placeOn(
            "relay",
            ["frameworks", principal, "relay"],
            ["hosts", relay?.hosts],
            [
                {
                    field: "port",
                    value: relay?.port,
                    audience: "monitors",
                    protection: "other hosts can only read its health",
                },
                ...(relay?.schedulerPorts ?? []).map((value): Port => ({
                    field: "schedulerPorts",
                    value,
                    audience: "hosts",
                    title: `scheduler of ${principal}`,
                    protection: "up to the framework",
                })),
            ],
        ),
    );

function placePool({ masters, authentication }: SiteConfig, name: string, pool: PoolConfig): Placement[] {
    const login = authentication.http === false ? "no login" : "passwords";
    const protection = withTls(login, masters.tls?.mode === "required");
    const offered = [pool, ...Object.values(pool.overrides)].flatMap(({ resources }) => resources?.ports ?? []);
    return placeOn(
        "mesosAgent",
        ["pools", name],
        ["hosts", pool.hosts],
        [
            { field: "port", value: pool.port, audience: "agentClients", protection },
            ...offered.map((value): Port => ({
                field: "resources",
                value,
                isOffered: true,
                audience: "hostsAndClients",
                title: "tasks",
                protection: "up to each task",
            })),
        ],
    );
}

/** Of two settings that claim the same host or port, the checks report the later one. */
export function listPlacements(site: SiteConfig): Placement[] {
    const placements = [
        ...placeZooKeeper(site),
        ...placeAutoscaler(site),
        ...placeMasters(site),
        ...placeMarathon(site),
        ...placeMetronome(site),
        ...placeDiscovery(site),
        ...placeMonitors(site),
        ...listNeeds(site, "placements"),
        ...placeRelays(site),
        ...placeFrontPages(site),
        ...placeLogins(site),
        ...Object.entries(site.pools).flatMap(([name, pool]) => placePool(site, name, pool)),
    ];
    return site.pages?.login === undefined ? placements : placements.map(closeToWebClients);
}

export interface PlacedPage extends Page, Pick<Placement, "role" | "section"> {
    /** Names and ranges. */
    readonly hostNames: readonly string[];
    readonly port: number;
}

export const listPlacedPages = (site: SiteConfig): PlacedPage[] =>
    listPlacements(site).flatMap(({ role, section, hosts, ports }) =>
        ports.flatMap(({ page, value, preferred }) => {
            const hostNames = "list" in hosts ? hosts.list : [hosts.name];
            return page === undefined ? [] : { ...page, role, section, hostNames, port: Number(value ?? preferred) };
        }),
    );
