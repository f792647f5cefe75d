/** Ports, host names and DNS names of apps against each other, and against the services on the load balancers' hosts. */
import {
    appLabel,
    balancerPort,
    hostNamesOf,
    isInGroup,
    isPortServed,
    portLabel,
    servedPath,
} from "../../../clients/marathon/definitions/reach";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import { includesNumber, parseRange } from "../../../common/ranges";
import { formatPath } from "../../fieldPath";
import { expandRanges } from "../../hostRanges";
import { expandHosts } from "../../plan/hosts";
import type { SiteConfig } from "../../schema";
import { hostUses } from "../hostUses";
import { listenersOf } from "../ports";
import type { DeclaredWork, DefinitionReport } from "./work";

/** A port of an app that load balancers serve. */
interface ServedPort {
    readonly app: string;
    readonly source: string;
    /** Path of the field that decides the port of the load balancer. */
    readonly path: string;
    /** 0 if Marathon assigns it, NaN for an invalid label. */
    readonly port: number;
    readonly labels: Readonly<Record<string, string>>;
    readonly index: number;
}

function listServicePorts(definition: JsonObject): { readonly at: string; readonly port: number }[] {
    const mappings = objectsIn(asObject(definition["container"])["portMappings"]);
    return mappings.length > 0
        ? mappings.map(({ servicePort }, index) => ({
              at: `/container/portMappings(${index})/servicePort`,
              port: asNumber(servicePort),
          }))
        : objectsIn(definition["portDefinitions"]).map(({ port }, index) => ({
              at: `/portDefinitions(${index})/port`,
              port: asNumber(port),
          }));
}

function listServedPorts({ items }: DeclaredWork): ServedPort[] {
    return items.flatMap(({ kind, definition, source }) => {
        const entries = Object.entries(asObject(definition["labels"]));
        const labels = Object.fromEntries(entries.map(([name, value]) => [name, asString(value)]));
        if (kind === "pod" || labels["HAPROXY_GROUP"] === undefined) return [];
        return listServicePorts(definition).flatMap(({ at, port }, index) => {
            const label = portLabel(index, "PORT");
            const path = `${source}${labels[label] === undefined ? at : `/labels/${label}`}`;
            const served = { app: definition.id, source, path, port: balancerPort(labels, index, port), labels, index };
            return isPortServed(labels, index) ? [served] : [];
        });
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
    for (const { app, path, port, labels, index } of ports) {
        if (!isInGroup(labels, loadBalancer.group) || !(port > 0)) continue;
        const owner = owners.get(port);
        const hasName = hostNamesOf(labels, index).length > 0;
        if (owner !== undefined) {
            const message = `the load balancers cannot serve this port: ${owner} uses it`;
            const details = { value: port, fix: `use another port, or set the label ${portLabel(index, "PORT")}` };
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
    for (const { app, source, labels, index } of ports)
        for (const group of (labels["HAPROXY_GROUP"] ?? "").split(","))
            for (const host of hostNamesOf(labels, index)) {
                const route = `${host}${servedPath(labels, index)}`;
                const owner = owners.get(`${group.trim()} ${route}`);
                owners.set(`${group.trim()} ${route}`, owner ?? app);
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

export function checkReach(work: DeclaredWork, report: DefinitionReport): void {
    const ports = listServedPorts(work);
    checkPorts(work.site, ports, report);
    checkHostNames(ports, report);
    checkDnsNames(work, report);
}
