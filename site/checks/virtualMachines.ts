/** Hosts of kind `openstack`: what they refer to, their addresses and volumes. */
import { abbreviateList } from "../../common/wording";
import { formatPath } from "../fieldPath";
import { expandRange } from "../hostRanges";
import { addressToNumber, isHostIn, parseCidr } from "../plan/addresses";
import { type Host, type VirtualMachineEntry, possibleZones } from "../plan/hosts";
import { isBelow } from "../plan/makeHostSpec";
import { pairedAddress, resolveFailureDomain, resolveName } from "../plan/openstack";
import type { HostUse } from "../ports";
import type { SiteConfig } from "../schema";
import { listNeeds } from "../workloads/workload";
import { checkFirstBoot } from "./firstBoot";
import { poolOf } from "./hostUses";
import { checkReference, type OpenStackConfig } from "./openstack";
import type { CheckInput, Report } from "./report";
import { hasPlaceholder } from "../unknownValues";

/** An entry of `hosts`, which stands for one or more virtual machines. */
interface MachineGroup {
    readonly key: string;
    readonly path: string;
    readonly entry: VirtualMachineEntry;
    readonly members: readonly Host[];
}

/** The setting with the directory that a service must not lose. All others keep such data in ZooKeeper. */
function findDataSetting(
    site: SiteConfig,
    use: HostUse,
): { readonly setting: string; readonly directory: string } | undefined {
    if (use.role === "zookeeper") return { setting: "zookeeper.dataDir", directory: site.zookeeper.dataDir };
    if (use.role === "mesosMaster") return { setting: "masters.workDir", directory: site.masters.workDir };
    const pool = site.pools[poolOf(use) ?? ""];
    return pool && { setting: formatPath([...use.section, "dataDir"]), directory: pool.dataDir };
}

function checkMountPoint(path: string, mount: string, report: Report): void {
    const isSystemPath = /^\/(|boot|dev|etc|lib|lib64|proc|root|run|sbin|bin|sys|tmp|usr|var)\/?$/.test(mount);
    if (isSystemPath || mount.includes("..") || /\/\/|.\/$/.test(mount))
        report.addError("MOUNT_POINT", path, "is a system directory, or not a plain path", {
            value: mount,
            allowed: "a directory of its own, e.g. /data",
        });
}

function checkDataVolume(
    { path, entry, members }: MachineGroup,
    input: CheckInput,
    config: OpenStackConfig,
    report: Report,
): void {
    if (entry.dataVolume === undefined) return;
    const { mount } = entry.dataVolume;
    const mountPath = `${path}.dataVolume.mount`;
    checkMountPoint(mountPath, mount, report);
    const names = new Set(members.map(({ name }) => name));
    const uses = input.uses.filter(({ host }) => names.has(host));
    const directories = new Map([
        ...uses
            .flatMap((use) => findDataSetting(input.site, use) ?? [])
            .map(({ setting, directory }) => [setting, directory] as const),
        ...listNeeds(input.site, "data")
            .filter(({ host }) => names.has(host))
            .map(({ setting, path: directory }) => [setting, directory] as const),
    ]);
    for (const [setting, directory] of directories)
        if (!isBelow(directory, mount))
            report.addWarning(
                "DATA_VOLUME_UNUSED",
                mountPath,
                `${setting} (${directory}) is not on the volume, and is lost with the machine`,
                { value: mount, fix: `set ${setting} to a directory below ${mount}` },
            );
    for (const zone of new Set(members.map((member) => member.zone)))
        if (config.failureDomains[zone] !== undefined && config.failureDomains[zone].volumeZone === undefined)
            report.addError(
                "VOLUME_ZONE",
                formatPath(["openstack", "failureDomains", zone, "volumeZone"]),
                `must be set, because hosts in ${zone} have data volumes, and only volumes of the right zone can be attached`,
                { fix: "`openstack availability zone list --volume` lists the zones" },
            );
}

/** Reports the addresses of an entry that are outside their network, all of them together. */
function checkAddressesInside(
    path: string,
    addresses: readonly (string | undefined)[],
    network: string,
    config: OpenStackConfig,
    report: Report,
): void {
    const cidr = config.networks[network]?.cidr ?? "";
    const range = parseCidr(cidr);
    if (range === undefined) return;
    const outside = addresses.flatMap((address = "") =>
        address === "" || hasPlaceholder(address) || isHostIn(range, address) ? [] : [address],
    );
    if (outside.length > 0)
        report.addError("ADDRESS_OUTSIDE", path, `is not in the network ${network}`, {
            value: abbreviateList(outside),
            allowed: `addresses of hosts in ${cidr}`,
        });
}

function checkExtraNetworks(
    { key, path, entry, members }: MachineGroup,
    config: OpenStackConfig,
    report: Report,
): void {
    entry.extraNetworks.forEach(({ network, address }, index) => {
        const networkPath = `${path}.extraNetworks[${index}]`;
        checkReference("networks", `${networkPath}.network`, network, config, report);
        if (address === undefined) return;
        const { span, fault } = expandRange(key);
        const addresses = expandRange(address);
        if (fault === undefined && (addresses.fault !== undefined || addresses.span !== span))
            report.addError("RANGE_LENGTH", `${networkPath}.address`, "does not have one address for each host", {
                value: address,
                allowed: `a range of ${span}, as in "${key}"`,
            });
        const paired = members.map(({ offset }) => pairedAddress(address, offset));
        checkAddressesInside(`${networkPath}.address`, paired, network, config, report);
    });
}

/** A new network belongs to one project, and only machines of this project can use it. */
function checkNetworkProject(
    { path, entry }: MachineGroup,
    name: string,
    config: OpenStackConfig,
    report: Report,
): void {
    const network = config.networks[name];
    if (network === undefined || network.id !== undefined || network.name !== undefined) return;
    const project = resolveName(entry.project, config.projects);
    const owner = resolveName(network.project, config.projects);
    if (owner !== "" && project !== "" && owner !== project)
        report.addError("NETWORK_PROJECT", `${path}.project`, `the network ${name} is created in another project`, {
            value: project,
            allowed: owner,
        });
}

/** A network that the site creates has no other way in than those that the site declares. */
function checkPrivateNetwork(
    { path, entry, members }: MachineGroup,
    name: string,
    config: OpenStackConfig,
    report: Report,
): void {
    const network = config.networks[name];
    if (network === undefined || network.id !== undefined || network.name !== undefined) return;
    const { floatingIp } = entry;
    // Only a warning: a deployed site may have a router that was attached by hand.
    if (floatingIp !== undefined && network.router === undefined)
        report.addWarning(
            "FLOATING_IP_ROUTER",
            `${path}.floatingIp`,
            `needs a router, and the network ${name} has none`,
            {
                value: floatingIp.pool,
                fix: `set \`router: {external: ${floatingIp.pool}}\` in ${formatPath(["openstack", "networks", name])}`,
            },
        );
    const direct = members.filter(
        ({ bastion, connection }) => bastion === undefined && connection.proxyJump === undefined,
    );
    // Only a warning: the cloud may route its projects' networks, or ~/.ssh/config may name a proxy.
    if (floatingIp === undefined && direct.length > 0)
        report.addWarning(
            "NETWORK_UNREACHABLE",
            path,
            `has no floating IP and no bastion, so SSH may not reach it in the private network ${name}`,
            {
                value: abbreviateList(direct.map((host) => host.name)),
                fix: "give one host a `floatingIp`, and name it in `ssh.bastion`; or set `ssh.proxyJump`",
            },
        );
    const range = parseCidr(network.cidr ?? "");
    if (range === undefined) return;
    const gateway = addressToNumber(network.gateway ?? "") ?? range.first + 1;
    const dhcp = range.first + (gateway === range.first + 1 ? 2 : 1);
    for (const { address } of members) {
        const number = addressToNumber(address);
        if (number !== gateway && number !== dhcp) continue;
        const owner = number === gateway ? "the gateway" : "Neutron's DHCP port";
        report.addWarning(
            "ADDRESS_RESERVED",
            `${path}.address`,
            `is usually taken by ${owner} in the network ${name}`,
            {
                value: address,
                fix: "use another address, and leave the network's first four free",
            },
        );
    }
}

function checkGroup(group: MachineGroup, input: CheckInput, config: OpenStackConfig, report: Report): void {
    const { path, entry, members } = group;
    checkReference("projects", `${path}.project`, entry.project, config, report);
    checkReference("images", `${path}.image`, entry.image, config, report);
    if (entry.keyPair !== undefined || Object.keys(config.keyPairs).length > 0)
        checkReference("keyPairs", `${path}.keyPair`, entry.keyPair, config, report);
    else if (input.site.ssh.authorizedKeys === undefined)
        report.addError("KEY_PAIR_MISSING", `${path}.keyPair`, "no key is declared, so nobody could log in", {
            fix: "add your public key to ssh.authorizedKeys",
        });
    checkFirstBoot(group.key, entry, entry.ssh?.user ?? input.site.ssh.user ?? "root", report);
    const domains = Object.keys(config.failureDomains);
    const zones = entry.zone === "default" && domains.length === 1 ? domains : possibleZones(entry.zone);
    for (const zone of new Set(zones)) checkReference("failureDomains", `${path}.zone`, zone, config, report);
    const networkOf = ({ zone }: Host): string | undefined => resolveFailureDomain(config, zone)?.network;
    for (const network of new Set(members.flatMap((host) => networkOf(host) ?? []))) {
        const attached = members.filter((host) => networkOf(host) === network);
        const addresses = attached.map(({ address }) => address);
        checkAddressesInside(`${path}.address`, addresses, network, config, report);
        checkNetworkProject(group, network, config, report);
        checkPrivateNetwork({ ...group, members: attached }, network, config, report);
    }
    checkExtraNetworks(group, config, report);
    checkDataVolume(group, input, config, report);
}

/** Checks the hosts of kind `openstack`. */
export function checkVirtualMachines(input: CheckInput, report: Report): void {
    const { openstack: config } = input.site;
    if (config === undefined) return;
    for (const [key, entry] of Object.entries(input.site.hosts)) {
        if (entry.kind !== "openstack") continue;
        const path = formatPath(["hosts", key]);
        const members = [...input.hosts.values()].filter((host) => host.path === path);
        checkGroup({ key, path, entry, members }, input, config, report);
    }
}
