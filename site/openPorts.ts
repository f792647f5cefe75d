/** What is open to whom: the ports of a site, who can connect to them, and what protects them. */
import { groupBy } from "../common/groupBy";
import { hostUses, type HostUse } from "./checks/hostUses";
import { metronomeNetworks } from "./plan/firewall";
import type { SitePlan } from "./plan/types";
import type { SiteConfig } from "./schema";
import { serviceKinds } from "./serviceKinds";

export interface OpenPorts {
    readonly service: string;
    /** Numbers and ranges. */
    readonly ports: readonly string[];
    readonly openTo: string;
    readonly protection: string;
}

interface Listener {
    /** @default - the title of the kind of service */
    readonly title?: string;
    readonly ports: readonly (number | string | undefined)[];
    readonly protection: string;
    /** Who passes the site's security groups. @default - its hosts, administrators and clients */
    readonly groups?: string;
    /** Who can connect on a host without these groups. @default - everybody */
    readonly otherwise?: string;
}

type Role = Exclude<HostUse["role"], "bastion" | "notebook">;

const everybody = "everybody who can reach the hosts";
const readOnly = "no login, read-only";
const withTls = (protection: string, isRequired: boolean): string => (isRequired ? `${protection}; TLS` : protection);

function zookeeperListeners({ zookeeper }: SiteConfig, plan: SitePlan): Listener[] {
    const root = {
        exclusive: "passwords for writing",
        auto: "passwords for writing, unless other clients already keep nodes there",
        shared: "passwords for the site's nodes; everybody can create others",
        unmanaged: "passwords for the site's nodes; the root is not protected",
    }[plan.zookeeper.root?.mode ?? "unmanaged"];
    return [
        { ports: [zookeeper.clientPort], protection: root },
        {
            title: "ZooKeeper quorum",
            ports: [zookeeper.peerPort, zookeeper.electionPort],
            protection: zookeeper.tls?.mode === "required" ? "certificates" : "no login",
            groups: zookeeper.tls ? "ZooKeeper's members and monitors" : "ZooKeeper's members",
        },
        { title: "ZooKeeper admin", ports: [zookeeper.adminPort], protection: "no login", groups: "its own host" },
    ];
}

function masterListener({ masters, authentication }: SiteConfig): Listener {
    const open = (["http", "frameworks", "agents"] as const).filter((name) => authentication[name] !== true);
    const protection = open.length === 0 ? "passwords" : `no login for ${open.join(", ")}`;
    return { ports: [masters.port], protection: withTls(protection, masters.tls?.mode === "required") };
}

function agentListeners({ pools, masters, authentication }: SiteConfig): Listener[] {
    const offered = Object.values(pools).flatMap(({ resources, overrides }) => [
        ...resources.ports,
        ...Object.values(overrides).flatMap((override) => override.resources?.ports ?? []),
    ]);
    return [
        {
            ports: Object.values(pools).map(({ port }) => port),
            protection: withTls(
                authentication.http === false ? "no login" : "passwords",
                masters.tls?.mode === "required",
            ),
            groups: "masters, monitors and administrators",
        },
        { title: "tasks", ports: offered, protection: "up to each task", groups: "the site's hosts and clients" },
    ];
}

const driverListener = (title: string, port: number | undefined): Listener => ({
    title: `${title} driver`,
    ports: [port],
    protection: "no login",
    groups: "the site's hosts",
});

function metronomeListener(site: SiteConfig): Listener {
    const { port, tls, access } = site.metronome ?? {};
    const listener = { ports: [port], protection: withTls("no login: every client can run jobs", tls !== undefined) };
    if (access?.restricted !== true) return listener;
    const networks = metronomeNetworks(site);
    const admitted = (others: readonly string[]): string =>
        `${["the site's services that need it", ...others].join(", ")}, but not tasks`;
    return {
        ...listener,
        groups: admitted(networks ?? ["administrators and clients"]),
        otherwise: networks
            ? admitted(networks)
            : "everybody except the site's tasks (narrow it with metronome.access.networks)",
    };
}

function workloadListeners({ workloads: { workQueue, dds, analysis, builds, validations, productions } }: SiteConfig) {
    const campaigns = [...Object.values(validations), ...Object.values(productions)];
    const submitters = dds?.submissions?.from.join(", ");
    return {
        workQueueCatalog: [
            { ports: [workQueue?.catalog.port], protection: "no login: every client can announce a project" },
        ],
        workQueue: [{ ports: [workQueue?.port], protection: readOnly }],
        campaign: [
            {
                ports: campaigns.map(({ port }) => port),
                protection: workQueue?.authentication === true ? "password" : "no login",
                groups: "the site's hosts and clients",
            },
            { title: "campaign page", ports: campaigns.map(({ statusPort }) => statusPort), protection: readOnly },
        ],
        dds: [
            {
                ports: [dds?.port],
                protection: submitters === undefined ? readOnly : `no login; submissions from ${submitters}`,
            },
        ],
        delivery: [
            {
                ports: Object.values(builds?.deliveries ?? {}).map(({ statusPort }) => statusPort),
                protection: readOnly,
            },
        ],
        analysis: [
            { ports: [analysis?.port], protection: "requests are signed with a user's token; the page is public" },
        ],
        buildStore: [
            {
                ports: [builds?.store.port, builds?.store.statusPort, builds?.store.gitPort],
                protection: "password for uploads and private sources; packages and logs are public",
            },
        ],
    };
}

function listenersByRole(site: SiteConfig, plan: SitePlan): Record<Role, Listener[]> {
    const { marathon, metronome, loadBalancer, discovery, monitoring } = site;
    const marathonLogin = marathon?.authentication === true ? "password" : "no login: every client can run apps";
    return {
        zookeeper: zookeeperListeners(site, plan),
        mesosMaster: [masterListener(site)],
        mesosAgent: agentListeners(site),
        marathon: [
            { ports: [marathon?.port], protection: withTls(marathonLogin, marathon?.tls !== undefined) },
            driverListener("Marathon", marathon?.libprocessPort),
        ],
        metronome: [metronomeListener(site), driverListener("Metronome", metronome?.libprocessPort)],
        loadBalancer: [
            {
                ports: [loadBalancer?.httpPort, loadBalancer?.healthPort, ...(loadBalancer?.servicePorts ?? [])],
                protection: "up to each app",
            },
        ],
        nameServer: [{ ports: [discovery?.port], protection: readOnly }],
        ...workloadListeners(site),
        monitoring: [
            { ports: [monitoring?.port], protection: readOnly, groups: "administrators and clients" },
            {
                title: "exporter",
                ports: [monitoring?.exporterPort],
                protection: readOnly,
                groups: "its own host",
                otherwise: "its own host",
            },
        ],
        nodeExporter: [
            { ports: [monitoring?.nodeExporterPort], protection: readOnly, groups: "monitors and administrators" },
        ],
        autoscaler: [{ ports: [site.autoscaler?.port], protection: readOnly }],
        backup: [],
        firewall: [],
    };
}

/** A service that runs both with and without the site's security groups is listed for each. */
export function listOpenPorts(site: SiteConfig, plan: SitePlan): OpenPorts[] {
    const grouped = new Set(
        plan.instances.filter(({ securityGroups }) => securityGroups.length > 0).map(({ host }) => host),
    );
    const uses = groupBy(hostUses(site), ({ role }) => role);
    const anybody = grouped.size === 0 ? everybody : "everybody who can reach the bare-metal hosts";
    return (Object.entries(listenersByRole(site, plan)) as [Role, Listener[]][]).flatMap(([role, listeners]) =>
        listeners.flatMap((listener) => {
            const {
                protection,
                groups = "the site's hosts, administrators and clients",
                otherwise = anybody,
            } = listener;
            const service = listener.title ?? (role === "buildStore" ? "build store" : serviceKinds[role].title);
            const ports = [...new Set(listener.ports.filter((port) => port !== undefined).map(String))];
            const audiences = new Set(uses.get(role)?.map(({ host }) => (grouped.has(host) ? groups : otherwise)));
            return ports.length === 0 ? [] : [...audiences].map((openTo) => ({ service, ports, openTo, protection }));
        }),
    );
}

/** Text for a terminal, grouped by who can connect. */
export function formatOpenPorts(list: readonly OpenPorts[]): string {
    const label = ({ service, ports }: OpenPorts): string => `${service} ${ports.join(", ")}`;
    const width = Math.max(...list.map((entry) => label(entry).length));
    return [...groupBy(list, ({ openTo }) => openTo)]
        .flatMap(([openTo, entries]) => [
            `open to ${openTo}:`,
            ...entries.map((entry) => `  ${label(entry).padEnd(width)}  ${entry.protection}`),
        ])
        .join("\n");
}
