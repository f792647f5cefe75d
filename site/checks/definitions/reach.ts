/** Ports, host names and DNS names of apps against each other, and against the services on the load balancers' hosts. */
import {
    ALL_GROUPS,
    type BalancedPort,
    listGroups,
    NO_PORT,
    portLabel,
    readBalancerLabels,
} from "../../../definitions/balancer/labels";
import { portMappingsOf, readLabelledApp } from "../../../definitions/balancer/ports";
import { appLabel } from "../../../definitions/marathon/dnsLabels";
import { includesNumber, parseRange } from "../../../common/ranges";
import { formatPath } from "../../fieldPath";
import { expandRanges } from "../../hostRanges";
import { listCertificateNames, planBalancerTls } from "../../services/discovery/balancerTls";
import { expandHosts } from "../../plan/hosts";
import { findMesosDnsSetting } from "../../services/discovery/mesosDns";
import type { SiteConfig } from "../../schema";
import { hostUses } from "../hostUses";
import { listenersOf } from "../ports";
import type { DeclaredWork, DefinitionReport } from "./work";

/** A port of an app that a group of load balancers serves. */
interface ServedPort extends BalancedPort {
    readonly app: string;
    readonly source: string;
    readonly group: string;
    /** Path of the field that decides the port of the load balancer. */
    readonly path: string;
}

function listServedPorts({ site, items }: DeclaredWork): ServedPort[] {
    const certificates = listCertificateNames(planBalancerTls(site));
    return items.flatMap(({ kind, definition, source }) => {
        if (kind === "pod") return [];
        const app = readLabelledApp(definition);
        const fieldOf = (index: number): string => {
            if (portLabel(index, "PORT") in app.labels) return `/labels/${portLabel(index, "PORT")}`;
            return portMappingsOf(definition).length > 0
                ? `/container/portMappings(${index})/servicePort`
                : `/portDefinitions(${index})/port`;
        };
        const groups = site.loadBalancer?.group === ALL_GROUPS ? [ALL_GROUPS] : listGroups(app);
        return groups.flatMap((group) =>
            readBalancerLabels(app, { group, certificates }).ports.map((port) => ({
                ...port,
                app: definition.id,
                source,
                group,
                path: `${source}${fieldOf(port.index)}`,
            })),
        );
    });
}

/** Who listens on the ports of the load balancers' hosts. */
function listOwners(site: SiteConfig): Map<number, string> {
    const members = new Set(expandRanges(site.loadBalancer?.hosts ?? []));
    const owners = new Map<number, string>();
    const { hosts } = expandHosts(site);
    for (const name of members) owners.set(hosts.get(name)?.connection.port ?? 22, `SSH on ${name}`);
    for (const use of hostUses(site).filter(({ host }) => members.has(host)))
        for (const { port, name } of listenersOf(use)) owners.set(port, `${name} on ${use.host}`);
    return owners;
}

/** A load balancer leaves out ports that other programs have. An app with a host name is still served by that name. */
function checkPorts(site: SiteConfig, ports: readonly ServedPort[], report: DefinitionReport): void {
    const { loadBalancer } = site;
    if (loadBalancer === undefined) return;
    const owners = listOwners(site);
    const members = new Set(expandRanges(loadBalancer.hosts));
    const offers = Object.entries(site.pools).filter(([, pool]) =>
        expandRanges(pool.hosts).some((name) => members.has(name)),
    );
    for (const { app, path, port, group, hosts, index } of ports) {
        if (group !== loadBalancer.group || port === undefined) continue;
        const owner = owners.get(port);
        const hasName = hosts.length > 0;
        if (owner !== undefined) {
            const message = `the load balancers cannot serve this port: ${owner} uses it`;
            const fix = `use another port, or set the label ${portLabel(index, "PORT")}${hasName ? ` to ${NO_PORT}` : ""}`;
            const details = { value: port, fix };
            const effect = hasName ? "; the app is served only by its host name" : "";
            report.warn("PORT_CLASH", path, `${message}${effect}`, details);
            continue;
        }
        owners.set(port, app);
        for (const [pool, { resources }] of offers)
            if (includesNumber(resources.ports.map(parseRange), port))
                report.warn(
                    "PORT_OFFERED",
                    path,
                    `a load balancer is also an agent of the pool ${pool}, which may give this port to a task`,
                    {
                        value: port,
                        fix: `exclude it from ${formatPath(["pools", pool, "resources", "ports"])}, or use another port`,
                    },
                );
    }
}

/** Only one app gets the requests. Two may be intended for a while, when one replaces the other. */
function checkHostNames(ports: readonly ServedPort[], report: DefinitionReport): void {
    const owners = new Map<string, string>();
    for (const { app, source, group, hosts, paths, index } of ports)
        for (const route of hosts.flatMap((host) => paths.map((path) => `${host}${path}`))) {
            const owner = owners.get(`${group} ${route}`);
            owners.set(`${group} ${route}`, owner ?? app);
            if (owner !== undefined)
                report.warn(
                    "VHOST_TWICE",
                    `${source}/labels/${portLabel(index, "VHOST")}`,
                    `${owner} has the same host name and path: only one of them gets requests`,
                    { value: route, fix: `use another host name, or add ${portLabel(index, "PATH")}` },
                );
        }
}

function checkDnsNames({ site: { discovery }, items }: DeclaredWork, report: DefinitionReport): void {
    if (discovery === undefined) return;
    const owners = new Map<string, string>();
    for (const { kind, definition, source } of items) {
        if (kind === "pod") continue;
        const label = appLabel(definition.id);
        const owner = owners.get(label);
        if (owner === undefined) owners.set(label, definition.id);
        else if (owner !== definition.id)
            report.warn("DNS_NAME_TWICE", `${source}/id`, `${owner} has the same DNS name: clients reach either app`, {
                value: `${label}.marathon.${discovery.domain}`,
                fix: "rename one of them",
            });
    }
}

/** Mesos-DNS combines a port of the agent with the first address that `IPSources` yields. */
function checkForwardedPorts({ site: { discovery }, items }: DeclaredWork, report: DefinitionReport): void {
    if (discovery?.mesosDns === undefined) return;
    const sources = findMesosDnsSetting(discovery.mesosDns.settings, "IPSources");
    if (Array.isArray(sources) && sources[0] === "host") return;
    for (const { definition, source } of items)
        if (portMappingsOf(definition).some(({ hostPort }) => hostPort !== undefined))
            report.warn(
                "DNS_CONTAINER_ADDRESS",
                `${source}/container`,
                "Mesos-DNS answers with the container's address and the agent's port, where nothing listens",
                {
                    fix: `write \`IPSources: [host]\` in discovery.mesosDns.settings, or let clients use ${appLabel(definition.id)}.marathon.slave.${discovery.domain}`,
                },
            );
}

export function checkReach(work: DeclaredWork, report: DefinitionReport): void {
    const ports = listServedPorts(work);
    checkPorts(work.site, ports, report);
    checkHostNames(ports, report);
    checkDnsNames(work, report);
    checkForwardedPorts(work, report);
}
