/** `loadBalancer` and `discovery`. */
import { isIP } from "node:net";
import { formatPath } from "../../fieldPath";
import { isWithin } from "../../plan/addresses";
import { listHttpsNames, SITE_CERTIFICATE } from "./balancerTls";
import { mesosDnsSettings } from "./mesosDns";
import { resolveFailureDomain } from "../../plan/openstack";
import type { SiteConfig } from "../../schema";
import { checkNamedCertificate } from "../../checks/certificates";
import type { CheckInput, Report } from "../../checks/report";

/** Fields of the stack file for settings of Mesos-DNS, by their names in lower case. */
const fields: Readonly<Record<string, string>> = {
    zk: "zookeeper",
    masters: "masters",
    mesoshttpson: "masters.tls",
    cacertfile: "masters.tls",
    mesosauthentication: "authentication.http",
    mesoscredentials: "authentication.http",
    listener: "discovery.hosts",
    ttl: "discovery.ttlSec",
    refreshseconds: "discovery.pollSec",
    domain: "discovery.domain",
    port: "discovery.port",
    soamname: "discovery.domain",
    soarname: "discovery.domain",
};

/** Planned settings that the stack file may override. */
const optional = ["ipsources", "httpon", "zkdetectiontimeout"];

/** Mesos-DNS ignores the letter case of its settings, and silently drops unknown ones. */
function checkMesosDns(site: SiteConfig, report: Report): void {
    const { discovery } = site;
    if (discovery?.mesosDns === undefined) return;
    const withoutSettings = { ...discovery, mesosDns: { ...discovery.mesosDns, settings: {} } };
    const authenticated = { ...site, authentication: { ...site.authentication, http: true } };
    const planned = Object.keys(
        mesosDnsSettings(withoutSettings, { site: authenticated, address: "", servers: [], masters: [] }),
    ).map((name) => name.toLowerCase());
    for (const [name, value] of Object.entries(discovery.mesosDns.settings)) {
        const key = name.toLowerCase();
        if (!planned.includes(key) || optional.includes(key)) continue;
        const field = fields[key];
        report.addError("FLAG_OWNED", `discovery.mesosDns.settings.${name}`, "cannot be set here", {
            value,
            fix: field === undefined ? "remove it" : `set \`${field}\``,
        });
    }
}

/** Mesos-DNS panics when it makes a record from a name (`rrsKindForIPStr` in its `records/generator.go`). */
function checkMesosDnsAddresses({ site, hosts, uses }: CheckInput, report: Report): void {
    if (site.discovery?.mesosDns === undefined) return;
    for (const [role, message] of [
        ["nameServer", "Mesos-DNS crashes if its host's address is a DNS name"],
        ["mesosMaster", "Mesos-DNS crashes when it starts without ZooKeeper if a master's address is a DNS name"],
    ] as const) {
        const named = uses
            .filter((use) => use.role === role)
            .flatMap((use) => hosts.get(use.host) ?? [])
            .find(({ address }) => isIP(address) === 0);
        if (named !== undefined)
            report.addWarning("DNS_NEEDS_ADDRESS", `${named.path}.address`, message, {
                value: named.address,
                fix: "write the IPv4 address, or remove `discovery.mesosDns` to use the built-in name server",
            });
    }
}

function checkBalancerCertificates(site: SiteConfig, report: Report): void {
    const { loadBalancer } = site;
    const [needed] = loadBalancer !== undefined && loadBalancer.tls === undefined ? listHttpsNames(site) : [];
    if (needed !== undefined)
        report.addError("TLS_NEEDED", "loadBalancer.tls", `${needed} is served only by HTTPS`, {
            value: false,
            fix: "remove `tls: false`; if its port is in use, set `tls.port`",
        });
    for (const [name, { certificate }] of Object.entries(loadBalancer?.tls?.certificates ?? {})) {
        const path = formatPath(["loadBalancer", "tls", "certificates", name]);
        if (!/^[a-z0-9][a-z0-9.-]*$/.test(name) || name === SITE_CERTIFICATE)
            report.addError("TLS_CERTIFICATE", path, "a certificate cannot have this name", {
                value: name,
                allowed: `lower-case letters, digits, dots and dashes; "${SITE_CERTIFICATE}" is reserved for the certificate that the site's own authority signs`,
                fix: "rename it",
            });
        checkNamedCertificate(`${path}.certificate`, certificate, report);
    }
}

function checkSharedAddress({ site, hosts, uses }: CheckInput, report: Report): void {
    const { sharedAddress: value, routerId } = site.loadBalancer ?? {};
    const path = "loadBalancer.sharedAddress";
    if (value === undefined) {
        if (routerId !== undefined)
            report.addError("SHARED_ADDRESS", "loadBalancer.routerId", "has no effect without `sharedAddress`", {
                value: routerId,
                fix: "set `sharedAddress` too, or remove `routerId`",
            });
        return;
    }
    const allowed = "a free address in the subnet of the load balancers";
    const owner = [...hosts.values()].find(({ address }) => address === value);
    if (owner !== undefined)
        report.addError("SHARED_ADDRESS", path, `is the address of ${owner.name}`, {
            value,
            allowed,
            fix: "choose another one",
        });
    const { openstack } = site;
    if (openstack === undefined) return;
    const machines = uses
        .flatMap(({ role, host }) => (role === "loadBalancer" ? (hosts.get(host) ?? []) : []))
        .filter(({ vm }) => vm !== undefined);
    for (const name of new Set(machines.flatMap(({ zone }) => resolveFailureDomain(openstack, zone)?.network ?? []))) {
        const { cidr, id, name: existing = id } = openstack.networks[name] ?? {};
        if (cidr !== undefined && !isWithin(`${value}/32`, [cidr]))
            report.addError("SHARED_ADDRESS", path, `is not in the network ${name} (${cidr})`, {
                value,
                allowed,
                fix: "choose an address there, and keep all load balancers in that network",
            });
        else if (existing !== undefined)
            report.addWarning(
                "SHARED_ADDRESS",
                path,
                `most clouds refuse a shared address unless the project owns the network ${existing}`,
                {
                    value,
                    fix: "if another project owns the network, remove `sharedAddress`, and let the cloud's own load balancer or a DNS alias watch /healthy",
                },
            );
    }
}

/** Checks `loadBalancer` and `discovery`. */
export function checkDiscovery(input: CheckInput, report: Report): void {
    const { site } = input;
    const { loadBalancer, discovery, marathon } = site;
    const followers = { loadBalancer, discovery: discovery?.mesosDns === undefined ? discovery : undefined };
    for (const [path, section] of Object.entries(followers))
        if (section !== undefined && marathon === undefined)
            report.addError("MARATHON_MISSING", path, "needs Marathon, which this site does not have", {
                fix: "declare `marathon`, with `members` or `existing`",
            });
    checkBalancerCertificates(site, report);
    checkSharedAddress(input, report);
    checkMesosDns(site, report);
    checkMesosDnsAddresses(input, report);
}
