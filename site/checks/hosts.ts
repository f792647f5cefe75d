/** `hosts` and `ssh`: names, addresses and bastions. */
import { isIP, isIPv4 } from "node:net";
import { sshAddressOf } from "../../clients/ssh/connection";
import { abbreviateList } from "../../common/wording";
import { formatPath, parsePath } from "../fieldPath";
import { expandRanges } from "../hostRanges";
import { isDnsName } from "../plan/addresses";
import type { Host } from "../plan/hosts";
import { sshSections } from "./hostUses";
import type { CheckInput, Report } from "./report";
import { formatList, splitList } from "./typeFixes";

/** Lower-case letters, digits and dashes, in labels of up to 63 (RFC 1123): accepted by DNS, certificates and Mesos alike. */
function isHostname(name: string): boolean {
    return name.length <= 253 && name.split(".").every((label) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(label));
}

const respell = (name: string): string => name.replaceAll("_", "-").toLowerCase();

/** Why other hosts cannot reach an address; undefined if they can. */
function findAddressFault(address: string): string | undefined {
    if (/^127\.|^localhost$|^::1$/i.test(address)) return "refers to the local machine on every host";
    if (address === "0.0.0.0" || address === "::") return "is not the address of a host";
    if (/^[\d.]+$/.test(address)) return isIPv4(address) ? undefined : "is not an IPv4 address";
    return isHostname(address) ? undefined : "is neither an IPv4 address nor a host name";
}

function suggestAddress(address: string): string | undefined {
    const extra = /^\w+:\/\/|\/[\d.]*$|\.$/.exec(address)?.[0];
    if (extra !== undefined) return `write it without ${extra === "." ? "the last dot" : extra}`;
    if (/^[^:]+:\d+$/.test(address)) return "write it without the port; set the SSH port in `ssh.port`";
    if (address.includes("@")) return "write it without the user; set the SSH user in `ssh.user`";
    if (/\s/.test(address)) return "write one address, without spaces";
    if (/^[\d.]+$/.test(address) && /\b0\d/.test(address)) return "write its numbers without leading zeros";
    if (/[A-Z]/.test(address) && isHostname(address.toLowerCase())) return "write it in lower case";
    return undefined;
}

function checkZoneList(path: string, zone: unknown, report: Report): void {
    const joined = [zone].flat().find((name) => typeof name === "string" && name.includes(","));
    if (typeof joined === "string")
        report.addWarning("ZONE_LIST", `${path}.zone`, "is one zone with commas in its name", {
            value: joined,
            fix: formatList(splitList(joined.replace(/[[\]{}]/g, ""))),
        });
}

function checkAddresses({ hosts }: CheckInput, report: Report): void {
    const owners = new Map<string, string>();
    for (const { name, address, path } of hosts.values()) {
        if (address === "") continue;
        const fault = findAddressFault(address);
        if (fault !== undefined)
            report.addError("ADDRESS_UNUSABLE", `${path}.address`, `the address of ${name} ${fault}`, {
                value: address,
                allowed: "an address at which the other hosts and this machine reach the host",
                fix:
                    suggestAddress(address) ??
                    "use the address of the host's network interface: ZooKeeper and Mesos announce it to each other",
            });
        const owner = owners.get(address);
        if (owner !== undefined)
            report.addError("ADDRESS_TWICE", `${path}.address`, `${owner} and ${name} have the same address`, {
                value: address,
            });
        owners.set(address, name);
    }
}

/** Only this machine uses it, so it may be a forwarded local port, or a `Host` of the SSH configuration. */
const isSshAddress = (address: string): boolean => isIP(address) !== 0 || /^(?![\d.]+$)\w[\w.-]*$/.test(address);

function checkSshAddresses({ hosts }: CheckInput, report: Report): void {
    const all = [...hosts.values()];
    const separate = all.filter(({ connection }) => connection.sshAddress !== undefined);
    if (separate.length === 0) return;
    const loginOf = ({ connection, bastion }: Host): string =>
        JSON.stringify([sshAddressOf(connection), connection.port, bastion ?? connection.proxyJump]);
    const owners = new Map(
        all.filter(({ connection }) => connection.sshAddress === undefined).map((host) => [loginOf(host), host.name]),
    );
    for (const host of separate) {
        const path = `${host.path}.ssh.address`;
        const value = sshAddressOf(host.connection);
        if (!isSshAddress(value))
            report.addError("ADDRESS_UNUSABLE", path, `SSH cannot connect to this address of ${host.name}`, {
                value,
                allowed: "an IP address, a DNS name, or a Host of your SSH configuration",
                fix: suggestAddress(value) ?? "correct it, or remove it to connect to `address`",
            });
        const owner = owners.get(loginOf(host));
        if (owner !== undefined)
            report.addError("ADDRESS_TWICE", path, `SSH would reach the same machine for ${owner} and ${host.name}`, {
                value,
                fix: "give each host its own `ssh.address` or `ssh.port`",
            });
        owners.set(loginOf(host), host.name);
    }
}

function checkNamesInGroups({ site }: CheckInput, report: Report): void {
    const entries = Object.entries(site.hosts);
    if (site.openstack?.security.manage !== true || entries.every(([, { kind }]) => kind !== "openstack")) return;
    for (const [key, { kind, address }] of entries)
        if (kind === "bareMetal" && isDnsName(expandRanges([address])[0] ?? ""))
            report.addWarning(
                "ADDRESS_GROUPS",
                formatPath(["hosts", key, "address"]),
                "the security groups of the virtual machines cannot admit a host by its name",
                {
                    value: address,
                    fix: "write the IP address here, and the name in `hostname`",
                },
            );
}

/** Checks `hosts`. */
export function checkHosts(input: CheckInput, report: Report): void {
    const { site, hosts, uses } = input;
    for (const { name, path } of hosts.values())
        if (!isHostname(name))
            report.addError("HOST_NAME", path, "is not a valid host name", {
                value: name,
                allowed: "lower-case letters, digits and dashes (RFC 1123)",
                fix: isHostname(respell(name)) ? `"${respell(String(parsePath(path).at(-1)))}"` : undefined,
            });
    checkAddresses(input, report);
    checkSshAddresses(input, report);
    checkNamesInGroups(input, report);
    const usedHosts = new Set(uses.map(({ host }) => host));
    for (const [key, { region, kind, setup, zone }] of Object.entries(site.hosts)) {
        const path = formatPath(["hosts", key]);
        checkZoneList(path, zone, report);
        const unused = expandRanges([key]).filter((name) => !usedHosts.has(name));
        const isOnlySetUp = kind === "bareMetal" && setup.length > 0;
        if (unused.length > 0 && !isOnlySetUp)
            report.addWarning("HOST_UNUSED", path, "is not in a pool and runs no service, so nothing is done with it", {
                value: abbreviateList(unused),
            });
        if (region !== undefined && site.domain === undefined)
            report.addError(
                "REGION_ALONE",
                `${path}.region`,
                "a region requires fault domains on all masters and agents",
                {
                    value: region,
                    fix: "set `domain.region`, or remove this setting",
                },
            );
    }
}

/** Checks bastions: a host has at most one, which is reached directly. */
export function checkBastions({ site, hosts }: CheckInput, report: Report): void {
    for (const { path, ssh } of sshSections(site)) {
        const { bastion = "none", proxyJump } = ssh;
        if (bastion === "none") continue;
        if (proxyJump !== undefined)
            report.addError("BASTION_TWICE", `${path}.bastion`, "`bastion` and `proxyJump` cannot both be set", {
                value: bastion,
                fix: "use `bastion` for a host of this site, and `proxyJump` for any other",
            });
        const next = hosts.get(bastion)?.bastion;
        if (next !== undefined)
            report.addError("BASTION_CHAIN", `${path}.bastion`, `${bastion} is itself reached through ${next}`, {
                value: bastion,
                fix: `set \`ssh: { bastion: none }\` for ${bastion}`,
            });
    }
}
