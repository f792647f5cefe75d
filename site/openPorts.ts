/** What is open to whom: the ports of a site, who can connect to them, and what protects them. */
import { groupBy } from "../common/groupBy";
import { hostUses } from "./checks/hostUses";
import { effectiveAudience } from "./plan/audiences";
import { metronomeNetworks } from "./plan/firewall";
import { formatPort, listFurtherPorts } from "./plan/furtherPorts";
import type { SitePlan } from "./plan/types";
import { type Audience, valueOf } from "./ports";
import type { SiteConfig } from "./schema";
import { serviceKinds } from "./serviceKinds";

export interface OpenPorts {
    readonly service: string;
    /** Numbers and ranges. */
    readonly ports: readonly string[];
    readonly openTo: string;
    readonly protection: string;
}

/** Who passes the site's security groups. */
const audiences: Readonly<Record<Exclude<Audience, "metronomeClients" | "frontPage">, string>> = {
    everybody: "the site's hosts, administrators and clients",
    web: "the site's hosts, administrators, clients and web clients",
    hosts: "the site's hosts",
    hostsAndClients: "the site's hosts and clients",
    people: "administrators and clients",
    monitors: "monitors and administrators",
    agentClients: "masters, monitors and administrators",
    ensemble: "ZooKeeper's members",
    ensembleAndMonitors: "ZooKeeper's members and monitors",
    ownHost: "its own host",
    loopback: "its own host",
};

/** Its own firewall guards it, also on a host without security groups. */
const describeMetronomeClients = (site: SiteConfig): string =>
    `${["the site's services that need it", ...metronomeNetworks(site)].join(", ")}, but not tasks`;

/** A service that runs both with and without the site's security groups is listed for each. */
export function listOpenPorts(site: SiteConfig, plan: SitePlan): OpenPorts[] {
    const grouped = new Set(
        plan.instances.filter(({ securityGroups }) => securityGroups.length > 0).map(({ host }) => host),
    );
    const anybody = `everybody who can reach the ${grouped.size === 0 ? "hosts" : "bare-metal hosts"}`;
    const describeAudience = (audience: Audience, host: string): string => {
        if (audience === "metronomeClients") return describeMetronomeClients(site);
        if (audience === "frontPage") return site.frontPage?.from.join(", ") ?? "";
        return grouped.has(host) || audience === "loopback" ? audiences[audience] : anybody;
    };
    const entries = hostUses(site).flatMap(({ host, role, ports }) =>
        ports
            .filter(({ value }) => value !== undefined)
            .map((port) => ({
                service: port.title ?? (role === "task" || role === "bastion" ? role : serviceKinds()[role].title),
                port: String(valueOf(port)),
                openTo: describeAudience(effectiveAudience(site, port.audience), host),
                protection: port.protection,
            })),
    );
    for (const { name, ports, hosts, from } of listFurtherPorts(site)) {
        if (![...hosts].some((host) => grouped.has(host))) continue;
        const openTo = from.map((source) => (source === "hosts" ? audiences.hosts : source)).join(", ");
        for (const port of ports)
            entries.push({ service: name, port: formatPort(port), openTo, protection: "up to its program" });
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
