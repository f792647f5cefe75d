/** The hosts and ports of everything that a stack file declares. */
import { type Page, type Placement, placeOn, type Port, readOnly } from "../ports";
import type { PoolConfig, SiteConfig } from "../schema";
import { listNeeds } from "../workloads/workload";
import { rootMode } from "./zookeeperRoot";
import { coreServices } from "../services/service";
import type { ServiceName } from "./types";

const withTls = (protection: string, isRequired: boolean): string => (isRequired ? `${protection}; TLS` : protection);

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

/** The node exporter has no placement: it runs on every host that has a service, if the site is monitored. */
export const nodeExporterPort = ({ monitoring }: SiteConfig): Port => ({
    field: "nodeExporterPort",
    value: monitoring?.nodeExporterPort,
    audience: "monitors",
    protection: readOnly,
});

/** Where people log in, browsers reach a page only through the load balancers. */
function closeToWebClients(placement: Placement): Placement {
    const isClosed = ({ page, audience }: Port): boolean =>
        audience === "web" && page !== undefined && page.publicPath !== "/";
    const ports = placement.ports.map((port): Port => (isClosed(port) ? { ...port, audience: "everybody" } : port));
    return { ...placement, ports };
}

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
                protection: "depends on the task",
            })),
        ],
    );
}

/** Their ports precede those of the workloads in the hosts' files. Another order would rewrite those files. */
const PLACED_EARLY: readonly ServiceName[] = ["autoscaler", "loadBalancer", "nameServer", "monitoring"];

/** Of two settings that claim the same host or port, the checks report the later one. */
export function listPlacements(site: SiteConfig): Placement[] {
    const registered = coreServices.list().flatMap(({ place }) => place?.(site) ?? []);
    const [autoscaler = [], ...early] = PLACED_EARLY.map((kind) => registered.filter(({ role }) => role === kind));
    const placements = [
        ...placeZooKeeper(site),
        ...autoscaler,
        ...placeMasters(site),
        ...placeMarathon(site),
        ...placeMetronome(site),
        ...early.flat(),
        ...listNeeds(site, "placements"),
        ...registered.filter(({ role }) => PLACED_EARLY.every((kind) => kind !== role)),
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
