/** What is open to whom: the ports of a site, who can connect to them, and what protects them. */
import { groupBy } from "../common/groupBy";
import { hostUses } from "./checks/hostUses";
import { effectiveAudience } from "./plan/audiences";
import { formatPort, listFurtherPorts } from "./plan/furtherPorts";
import type { SitePlan } from "./plan/types";
import { type Audience, type Port, valueOf } from "./ports";
import type { SiteConfig } from "./schema";
import { serviceKinds } from "./serviceKinds";

export interface OpenPorts {
    readonly service: string;
    /** Numbers and ranges. */
    readonly ports: readonly string[];
    readonly openTo: string;
    readonly protection: string;
}

const HOSTS = "the site's hosts";

/** Names only the networks that the site has. */
function describeAudience(site: SiteConfig, { audience: declared, excludesTasks }: Port): string {
    const { firewall, frontPage, metronome } = site;
    const ifListed = (networks: readonly string[] = [], title: string) => (networks.length === 0 ? [] : [title]);
    const admins = ifListed(firewall.admins, "administrators");
    const clients = ifListed(firewall.clients, "clients");
    const jobNetworks = new Set([...(metronome?.access.networks ?? []), ...firewall.admins]);
    const members: Readonly<Record<Audience, readonly string[]>> = {
        public: ["everybody"],
        everybody: [HOSTS, ...admins, ...clients],
        web: [HOSTS, ...admins, ...clients, "web clients"],
        hosts: [HOSTS],
        hostsAndClients: [HOSTS, ...clients],
        people: [...admins, ...clients],
        monitors: ["monitors", ...admins],
        agentClients: ["masters", "monitors", ...admins],
        frontPage: [frontPage?.from.join(", ") ?? ""],
        metronomeClients: [["the site's services that need it", ...jobNetworks].join(", ")],
        ensemble: ["ZooKeeper's members"],
        ensembleAndMonitors: ["ZooKeeper's members", "monitors"],
        ownHost: ["its own host"],
        loopback: ["its own host"],
    };
    const names = members[effectiveAudience(site, declared)];
    const text =
        names.length === 0
            ? "SSH tunnels"
            : [names.slice(0, -1).join(", "), names.at(-1)].filter(Boolean).join(" and ");
    return excludesTasks === undefined ? text : `${text}, but not tasks`;
}

/** A service that runs both on filtered and on open hosts is listed for each. */
export function listOpenPorts(site: SiteConfig, plan: SitePlan): OpenPorts[] {
    const machines = new Map(plan.instances.map(({ host, securityGroups }) => [host, securityGroups.length > 0]));
    const isEnforced = (host: string): boolean => machines.get(host) ?? site.firewall.bareMetal === "filtered";
    const describeAccess = (port: Port, host: string): string => {
        // The front page checks addresses itself.
        const isClosed = port.excludesTasks !== undefined || ["frontPage", "loopback"].includes(port.audience);
        if (isClosed || isEnforced(host)) return describeAudience(site, port);
        if (machines.has(host)) return "whoever your own security groups admit";
        return `everybody who can reach the ${machines.size === 0 ? "hosts" : "bare-metal hosts"}`;
    };
    const entries = hostUses(site).flatMap(({ host, role, ports }) =>
        ports
            .filter(({ value }) => value !== undefined)
            .map((port) => ({
                service: port.title ?? (role === "task" || role === "bastion" ? role : serviceKinds()[role].title),
                port: String(valueOf(port)),
                openTo: describeAccess(port, host),
                protection: port.protection,
            })),
    );
    for (const { name, ports, hosts, from } of listFurtherPorts(site)) {
        if (![...hosts].some(isEnforced)) continue;
        const openTo = from.map((source) => (source === "hosts" ? HOSTS : source)).join(", ");
        for (const port of ports)
            entries.push({ service: name, port: formatPort(port), openTo, protection: "depends on the program" });
    }
    const lines = groupBy(entries, ({ service, openTo, protection }) => [service, openTo, protection].join("\n"));
    return [...lines.values()].map((line) => {
        const { service, openTo, protection } = line[0];
        return { service, ports: [...new Set(line.map(({ port }) => port))], openTo, protection };
    });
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
