/** The hosts of a stack file: ranges expanded, zones assigned, connections completed. */
import type { Connection } from "../../clients/ssh/connection";
import { type Issue, makeIssue } from "../../common/issue";
import { omitUndefined } from "../../common/json";
import { formatPath } from "../fieldPath";
import { expandRange, type RangeItem } from "../hostRanges";
import type { Distribution, HostConfigEntry, SiteConfig, SshConfig } from "../schema";
import { unassignedAddress } from "../unknownValues";
import type { HostSpec } from "./hostSpec";
import type { FaultDomain, QuorumMember } from "./types";

/** An entry of kind `openstack`. */
export type VirtualMachineEntry = Extract<HostConfigEntry, { kind: "openstack" }>;

/** One host of the stack file. */
export interface Host {
    readonly name: string;
    /** A placeholder until OpenStack has assigned one. */
    readonly address: string;
    /** Name under which it registers with Mesos. */
    readonly hostname: string;
    /** Its own, or its pool's. @default - the site's */
    readonly distribution?: Distribution;
    readonly nodejs?: SiteConfig["nodejs"];
    readonly zone: string;
    readonly region?: string;
    readonly protect: boolean;
    /** @default - it should answer */
    readonly offline?: true;
    readonly connection: Connection;
    /** Name of the host that it is reached through. The site may not have such a host: a check reports that. */
    readonly bastion?: string;
    /** The entry of a virtual machine; undefined for a registered host. */
    readonly vm?: VirtualMachineEntry;
    /** By kind of service, the ports that other hosts connect to, e.g. "5050/tcp". @default - not known before the plan */
    readonly ports?: Readonly<Record<string, readonly string[] | undefined>>;
    /** The files of each page that it serves, and the service that brings them. @default - none */
    readonly pageFiles?: readonly {
        readonly kind: string;
        readonly port?: number;
        readonly files: HostSpec["files"];
    }[];
    /** Position in its range, which selects the item of other ranges that pair with it. */
    readonly offset: number;
    /** Path of its entry in the stack file. */
    readonly path: string;
}

/**
 * The zone follows from the number in the host's name, not from the position in the range. So a host keeps its zone when
 * the range grows or shrinks. Of several lists, the last one that begins at or before the number applies: a new list for new
 * hosts does not move the others.
 */
export function assignedZone(zones: HostConfigEntry["zone"], number = 1): string {
    if (typeof zones === "string") return zones;
    const list = Array.isArray(zones) ? zones : listForNumber(zones, number);
    return list.at((number - 1) % list.length) ?? "default";
}

function listForNumber(lists: Readonly<Record<string, string[]>>, number: number): string[] {
    const ascending = Object.entries(lists)
        .map(([first, zones]) => ({ first: Number(first), zones }))
        .sort((a, b) => a.first - b.first);
    return (ascending.findLast(({ first }) => first <= number) ?? ascending[0])?.zones ?? [];
}

/** The key of a map with one entry, which is the default of settings that refer to an entry. */
export function onlyKey(map: Readonly<Record<string, unknown>> = {}): string | undefined {
    const names = Object.keys(map);
    return names.length === 1 ? names[0] : undefined;
}

/** Every zone that an entry's hosts may be in. */
export function possibleZones(zones: HostConfigEntry["zone"]): string[] {
    return typeof zones === "string" ? [zones] : Object.values<string | string[]>(zones).flat();
}

function completeConnection(address: string, site: SshConfig, host: SshConfig = {}): Connection {
    // A host with a bastion of its own does not use the site's proxy.
    const shared = host.bastion === undefined ? site : { ...site, proxyJump: undefined };
    const { user = "root", port = 22, privateKeyFile, knownHostsFile, proxyJump } = { ...shared, ...host };
    return omitUndefined({ address, user, port, privateKeyFile, knownHostsFile, proxyJump });
}

/** A bastion is reached directly, and a host with its own `proxyJump` does not use the site's bastion. */
function bastionOf(host: string, site: SshConfig, { bastion, proxyJump }: SshConfig = {}): string | undefined {
    const name = bastion ?? (proxyJump === undefined ? site.bastion : undefined);
    return name === host || name === "none" ? undefined : name;
}

/** @param mark for all hosts of a range, or the names of some */
const isMarked = (name: string, mark: boolean | readonly string[] = false): boolean =>
    typeof mark === "boolean" ? mark : mark.includes(name);

function makeHost(item: RangeItem, address: string, entry: HostConfigEntry, site: SiteConfig, path: string): Host {
    const name = item.text;
    const vm = entry.kind === "openstack" ? entry : undefined;
    const defaultZone = vm && entry.zone === "default" ? onlyKey(site.openstack?.failureDomains) : undefined;
    return {
        name,
        address,
        hostname: name,
        distribution: entry.distribution,
        nodejs: site.nodejs,
        zone: defaultZone ?? assignedZone(entry.zone, item.number),
        region: entry.region ?? site.domain?.region,
        protect: isMarked(name, entry.protect),
        offline: isMarked(name, entry.offline) ? true : undefined,
        connection: completeConnection(address, site.ssh, entry.ssh),
        bastion: bastionOf(name, site.ssh, entry.ssh),
        offset: item.offset,
        path,
        vm,
    };
}

/** Hosts by name, and the faults of their ranges. */
export interface ExpandedHosts {
    readonly hosts: ReadonlyMap<string, Host>;
    readonly issues: readonly Issue[];
}

/** Expands every entry of `hosts`. Names and addresses are paired by number, so both ranges must have the same length. */
export function expandHosts(site: SiteConfig): ExpandedHosts {
    const hosts = new Map<string, Host>();
    const issues: Issue[] = [];
    for (const [range, entry] of Object.entries(site.hosts)) {
        const path = formatPath(["hosts", range]);
        issues.push(...checkRanges(range, entry, path));
        const addresses = new Map(expandRange(entry.address ?? "").items.map((item) => [item.offset, item.text]));
        const addressOf = ({ text, offset }: RangeItem): string =>
            entry.address === undefined
                ? (site.place?.addresses[text] ?? unassignedAddress(hosts.size))
                : (addresses.get(offset) ?? "");
        for (const item of expandRange(range).items)
            if (hosts.has(item.text))
                issues.push(
                    makeIssue("HOST_TWICE", path, "a host is declared twice", {
                        value: item.text,
                        fix: "remove it from one of the entries",
                    }),
                );
            else hosts.set(item.text, makeHost(item, addressOf(item), entry, site, path));
    }
    assignHostnames(site, hosts);
    assignSshAddresses(site, hosts);
    assignDistributions(site, hosts);
    const bastions = new Set(Array.from(hosts.values(), ({ bastion }) => bastion));
    const connect = (host: Host): Host => addJump(bastions.has(host.name) ? markBastion(host) : host, hosts);
    return { hosts: withGateways(site, new Map([...hosts].map(([name, host]) => [name, connect(host)]))), issues };
}

const MAX_STAND_INS = 3;

/**
 * The registered hosts through which `up` and the verbs reach a port that refuses their own machine: the masters, which control the
 * site anyway, or else a few others. A host behind a bastion gives way to that. Virtual machines need `admins` for SSH itself.
 */
export function listGateways(site: SiteConfig, hosts: ReadonlyMap<string, Host>): Host[] {
    const { masters, metronome, marathon, monitoring, pools } = site;
    const isRegistered = ({ vm }: Host): boolean => vm === undefined;
    const listStandIns = (): Host[] => {
        const servers = [
            metronome?.members,
            marathon?.members,
            monitoring?.hosts,
            Object.keys(site.zookeeper.members ?? {}),
        ];
        const used = [...servers, ...Object.values(pools).map((pool) => pool.hosts)].flatMap((list) => list ?? []);
        const candidates = used.length === 0 ? hosts.values() : resolveHosts(used, hosts);
        return [...new Set(candidates)].filter(isRegistered).slice(0, MAX_STAND_INS);
    };
    const chosen = masters.members === undefined ? listStandIns() : resolveHosts(masters.members, hosts);
    return [...new Set(chosen.map((host) => hosts.get(host.bastion ?? "") ?? host))].filter(isRegistered);
}

function withGateways(site: SiteConfig, hosts: Map<string, Host>): Map<string, Host> {
    const gateways = listGateways(site, hosts)
        .filter(({ offline }) => offline !== true)
        .map(({ name, connection }) => ({ host: name, ...connection }));
    // The site's bastions are admitted themselves.
    const needsGateways = ({ vm, connection }: Host): boolean => !(vm ?? connection.jump ?? connection.isBastion);
    for (const host of gateways.length === 0 ? [] : [...hosts.values()].filter(needsGateways))
        hosts.set(host.name, { ...host, connection: { ...host.connection, gateways } });
    return hosts;
}

/** Names that do not pair up with their hosts are left out: a check reports them. */
function assignHostnames(site: SiteConfig, hosts: Map<string, Host>): void {
    for (const [range, { hostname }] of Object.entries(site.hosts)) {
        if (hostname === undefined) continue;
        const { items } = expandRange(hostname);
        const names = new Map(items.map(({ offset, text }) => [offset, text]));
        for (const host of resolveHosts([range], hosts))
            hosts.set(host.name, {
                ...host,
                hostname: hostname === "address" ? host.address : (names.get(host.offset) ?? host.name),
            });
    }
}

const declaredSshAddress = (entry: HostConfigEntry): string | undefined =>
    entry.kind === "bareMetal" ? entry.ssh?.address : undefined;

function assignSshAddresses(site: SiteConfig, hosts: Map<string, Host>): void {
    for (const [range, entry] of Object.entries(site.hosts)) {
        const declared = declaredSshAddress(entry);
        if (declared === undefined) continue;
        const addresses = new Map(expandRange(declared).items.map(({ offset, text }) => [offset, text]));
        for (const host of resolveHosts([range], hosts)) {
            const sshAddress = addresses.get(host.offset) ?? host.address;
            if (sshAddress !== host.address)
                hosts.set(host.name, { ...host, connection: { ...host.connection, sshAddress } });
        }
    }
}

function assignDistributions(site: SiteConfig, hosts: Map<string, Host>): void {
    for (const { hosts: members, distribution } of Object.values(site.pools))
        for (const host of distribution === undefined ? [] : resolveHosts(members, hosts))
            hosts.set(host.name, { ...host, distribution: host.distribution ?? distribution });
}

const MAX_SAMPLED_NAMES = 100;

/** The first of the agents' names that differ only in their numbers, because these are resolved alike. Of many, one for each domain. */
export function sampleAgentNames(site: SiteConfig, hosts: ReadonlyMap<string, Host>): string[] {
    const agents = Object.values(site.pools).flatMap((pool) => resolveHosts(pool.hosts, hosts));
    const lastFirst = agents.map(({ hostname }) => hostname).reverse();
    const sample = (ignored: RegExp): string[] =>
        [...new Map(lastFirst.map((name) => [name.replace(ignored, ""), name])).values()].sort();
    const names = sample(/\d+/g);
    return names.length <= MAX_SAMPLED_NAMES ? names : sample(/^[^.]*|\d+/g);
}

function checkRanges(range: string, entry: HostConfigEntry, path: string): Issue[] {
    const { protect, offline } = entry;
    const names = expandRange(range);
    if (names.fault !== undefined)
        return [
            makeIssue("RANGE_SYNTAX", path, `the range cannot be read: ${names.fault}`, {
                value: range,
                allowed: "e.g. bm[1-3] or bm[1-2,4]",
            }),
        ];
    const issues: Issue[] = [];
    for (const [field, address] of Object.entries({
        address: entry.address,
        "ssh.address": declaredSshAddress(entry),
    })) {
        if (address === undefined) continue;
        const addresses = expandRange(address);
        if (addresses.fault !== undefined)
            issues.push(
                makeIssue("RANGE_SYNTAX", `${path}.${field}`, `the range cannot be read: ${addresses.fault}`, {
                    value: address,
                    allowed: "e.g. 10.1.2.[101-120]",
                }),
            );
        else if (names.span !== addresses.span)
            issues.push(
                makeIssue("RANGE_LENGTH", `${path}.${field}`, "the ranges of hosts and addresses differ in length", {
                    value: address,
                    allowed: `a range over ${names.span} number${names.span === 1 ? "" : "s"}, as in "${range}"; this one spans ${addresses.span}`,
                }),
            );
    }
    const known = new Set(names.items.map((item) => item.text));
    const checkNames = (field: string, mark: typeof offline, code: string, subject: string): void => {
        for (const [index, name] of (Array.isArray(mark) ? mark : []).entries())
            if (!known.has(name))
                issues.push(
                    makeIssue(code, `${path}.${field}[${index}]`, `${subject} is not in this range`, {
                        value: name,
                        allowed: range,
                    }),
                );
    };
    checkNames("protect", protect, "PROTECT_UNKNOWN", "the host to protect");
    checkNames("offline", offline, "OFFLINE_UNKNOWN", "the offline host");
    return issues;
}

const markBastion = (host: Host): Host => ({ ...host, connection: { ...host.connection, isBastion: true } });

/** Completes the connection of a host behind a bastion. */
function addJump(host: Host, hosts: ReadonlyMap<string, Host>): Host {
    const bastion = hosts.get(host.bastion ?? "");
    if (bastion === undefined) return host;
    return { ...host, connection: { ...host.connection, jump: { host: bastion.name, ...bastion.connection } } };
}

/** Expands a list of names and ranges; each name has the path of its item in the stack file. */
export function expandNames(
    names: readonly string[],
    path: string,
): { readonly name: string; readonly path: string }[] {
    return names.flatMap((text, index) =>
        expandRange(text).items.map((item) => ({ name: item.text, path: `${path}[${index}]` })),
    );
}

/** The hosts in a list of names and ranges. Unknown names are left out: a check reports them. */
export function resolveHosts(names: readonly string[], hosts: ReadonlyMap<string, Host>): Host[] {
    return expandNames(names, "").flatMap(({ name }) => hosts.get(name) ?? []);
}

/** The same hosts as members of a service. */
export function resolveMembers(names: readonly string[], hosts: ReadonlyMap<string, Host>): QuorumMember[] {
    return resolveHosts(names, hosts).map(({ name, address, zone }) => ({ name, address, zone }));
}

/** @returns undefined if the site does not use fault domains */
export function faultDomain(host: Host, site: SiteConfig): FaultDomain | undefined {
    return site.domain && { region: host.region ?? site.domain.region, zone: host.zone };
}
