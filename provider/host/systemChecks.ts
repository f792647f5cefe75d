/** What of a host's system keeps a service from working, with the commands that change it. */
import { containsRanges, mergeRanges, type NumberRange } from "../../common/ranges";
import { HAPROXY_DIR } from "../../site/plan/paths";
import type { HostConfigInputs } from "./config";
import { missingArtifacts, missingPackages, type Observation } from "./inspect";
import { abortsOnV1, boundKinds, type HostAddresses, listNeededControllers } from "./system";

/** From systemd's NEWS: the first version that boots with cgroup v1 only if it is forced to, and the first that cannot. */
const [FORCES_V1, LACKS_V1] = [256, 258];

const WITHOUT_V1 =
    "use clusterd (docs/systems.md), or give up limits for tasks with `launcher: posix` and `isolation: [posix/cpu, posix/mem]`";

/** clusterd's agent exits while it reads its flags if v2 is mounted anywhere but on /sys/fs/cgroup (`cgroups2::mounted`). */
function hasMixedCgroups(config: HostConfigInputs, seen: Observation): boolean {
    if (config.preflight.flavour !== "clusterd" || seen.cgroup === "v2" || seen.hasV2Mount !== true) return false;
    // A master's new package is also that of an agent beside it.
    const isInstalling = missingPackages(config, seen).length + missingArtifacts(config, seen).length > 0;
    return config.service.kind === "mesosAgent" || (isInstalling && seen.system?.hasAgent === true);
}

/** clusterd falls back to v1 where nothing else is mounted. */
const fallsBackToV1 = (config: HostConfigInputs, { hasV2Mount }: Observation): boolean =>
    config.preflight.cgroup === "v2" && hasV2Mount === false && !abortsOnV1(config);

function checkDockerOnV1(config: HostConfigInputs, seen: Observation): string[] {
    if (!fallsBackToV1(config, seen) || config.preflight.docker === undefined) return [];
    return [
        "the host has only cgroup v1, on which clusterd up to 1.11.0-0.9.0 cannot measure or resize Docker containers",
    ];
}

export function checkCgroups(config: HostConfigInputs, seen: Observation): string[] {
    const { cgroup: mounted, system } = seen;
    if (hasMixedCgroups(config, seen))
        return [
            "the host has both cgroup v1 and v2 mounted, with which clusterd's agent does not start; add systemd.unified_cgroup_hierarchy=1 to the kernel command line and reboot into cgroup v2",
        ];
    const needed = fallsBackToV1(config, seen) ? "v1" : config.preflight.cgroup;
    if (needed === "any") return [];
    const { systemdVersion = 0, [needed]: present } = system?.cgroups ?? {};
    // The controllers of v2 are listed only while it is mounted.
    const isKnown = present !== undefined && (needed === "v1" || mounted === "v2");
    const missing = isKnown ? listNeededControllers(config, needed).filter((name) => !present.includes(name)) : [];
    if (missing.length > 0) {
        const fix =
            config.preflight.cgroup === "v1"
                ? WITHOUT_V1
                : "remove the isolators that need it from the pool's `isolation`";
        return [`the host's kernel has no cgroup ${needed} controller for ${missing.join(", ")}; ${fix}`];
    }
    if (needed === mounted) return [];
    const fault = `the host has cgroup ${mounted}, this Mesos needs ${needed}`;
    if (needed === "v1" && systemdVersion >= LACKS_V1)
        return [`${fault}, which systemd ${systemdVersion} no longer supports; ${WITHOUT_V1}`];
    const force = needed === "v1" && systemdVersion >= FORCES_V1 ? " SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1" : "";
    const argument = `systemd.unified_cgroup_hierarchy=${needed === "v1" ? 0 : 1}${force}`;
    return [`${fault}; add ${argument} to the kernel command line and reboot`];
}

function checkMesosAddress({ service, connection }: HostConfigInputs, { system }: Observation): string[] {
    const found = system?.ownName;
    if (!found || found.isLocal || (service.kind !== "mesosAgent" && service.kind !== "mesosMaster")) return [];
    const result = found.address ?? found.first;
    const fault = result === null ? "cannot resolve its own name" : `resolves its own name to ${result}`;
    return [
        `the host ${fault}, so Mesos cannot listen on the address that other hosts connect to; add its address for ${connection.address} to DNS or to its /etc/hosts, or use the IP address as \`address\``,
    ];
}

export const describeLackedAddress = (address: string, { all }: HostAddresses): string =>
    `no interface of the host has its address ${address}${all.length === 0 ? "" : ` (it has ${all.join(", ")})`}`;

export const ADDRESS_FIX =
    "set `address` to the address of one of the host's interfaces, and put an address that only SSH uses in `ssh.address`";

function checkOwnAddress({ connection }: HostConfigInputs, { system }: Observation): string[] {
    if (system?.addresses?.lacksOwn !== true) return [];
    return [
        `${describeLackedAddress(connection.address, system.addresses)}, so the service cannot listen there; ${ADDRESS_FIX}`,
    ];
}

export function findSystemFaults(config: HostConfigInputs, seen: Observation): string[] {
    const disks = (seen.system?.unmounted ?? []).map(
        (path) =>
            `nothing is mounted on ${path}, so the agent does not start; mount the disk, for example in the pool's \`setup\`, or give it \`type: path\``,
    );
    return [
        ...checkCgroups(config, seen),
        ...checkMesosAddress(config, seen),
        ...checkOwnAddress(config, seen),
        ...disks,
    ];
}

function checkLoopbackName({ service, connection }: HostConfigInputs, { system }: Observation): string[] {
    const first = system?.ownName?.first;
    if (first?.startsWith("127.") !== true || !boundKinds.includes(service.kind)) return [];
    return [
        `the host resolves ${connection.address} to ${first}, where other hosts cannot reach the service; remove the name from that line of its /etc/hosts`,
    ];
}

/** The file's name is that of the module, by which host_system.py finds it. */
const HAPROXY_MODULE = "/etc/selinux/pulumi_mesos_haproxy.cil";
const HAPROXY_RULES = [
    // To the sockets of our programs, which start through /usr/bin/env. It can open only those in a folder with its label.
    "(allow haproxy_t unconfined_service_t (unix_stream_socket (connectto)))",
    // Its master runs as root, and creates the socket of the pages in a folder of the user haproxy.
    "(allow haproxy_t self (capability (dac_override)))",
];

/** From policy/modules/contrib/rhcs.te of the SELinux policy of Fedora and EL. */
function checkSeLinux({ system }: Observation): string[] {
    const { mayUsePorts = true, mayReadFiles = true, mayUseSockets = true } = system?.haproxyPolicy ?? {};
    const label = [
        "dnf install -y policycoreutils-python-utils",
        `semanage fcontext -a -t haproxy_var_lib_t '${HAPROXY_DIR}(/.*)?'`,
        `mkdir -p ${HAPROXY_DIR}`,
        `restorecon -R ${HAPROXY_DIR}`,
    ];
    const install = [`echo '${HAPROXY_RULES.join(" ")}' >${HAPROXY_MODULE}`, `semodule -i ${HAPROXY_MODULE}`];
    const commands = [
        ...(mayUsePorts ? [] : ["setsebool -P haproxy_connect_any 1"]),
        ...(mayReadFiles ? [] : label),
        ...(mayUseSockets ? [] : install),
    ];
    if (commands.length === 0) return [];
    return [`SELinux keeps HAProxy from working; run on the host, or in its \`setup\`: ${commands.join(" && ")}`];
}

/** @param ports e.g. "22/tcp" or "31000-32000/tcp" */
const rangesOf = (ports: readonly string[], protocol: string): NumberRange[] =>
    ports.flatMap((port): NumberRange[] => {
        const [, low, high = low, own] = /^(\d+)(?:-(\d+))?\/(\w+)$/.exec(port) ?? [];
        return own === protocol ? [[Number(low), Number(high)]] : [];
    });

function listClosedPorts({ preflight: { ports = [] } }: HostConfigInputs, open?: readonly string[] | null): string[] {
    if (!open) return [];
    return ports.filter((port) => {
        const protocol = port.slice(-3);
        return !containsRanges(mergeRanges(rangesOf(open, protocol)), rangesOf([port], protocol));
    });
}

function checkUfw(config: HostConfigInputs, { system }: Observation): string[] {
    const commands = listClosedPorts(config, system?.ufwPorts).map((port) => `ufw allow ${port.replace("-", ":")}`);
    if (commands.length === 0) return [];
    return [`ufw closes ports of the service; run on the host, or in its \`setup\`: ${commands.join(" && ")}`];
}

function checkFirewalld(config: HostConfigInputs, { system }: Observation): string[] {
    const closed = listClosedPorts(config, system?.openPorts);
    if (closed.length === 0) return [];
    const options = closed.map((port) => `--add-port=${port}`).join(" ");
    return [
        `firewalld closes ports of the service; run on the host, or in its \`setup\`: firewall-cmd --permanent ${options} && firewall-cmd --reload`,
    ];
}

function checkCurl({ packages }: HostConfigInputs, { system }: Observation): string[] {
    if (system?.lacksCurl !== true || packages.some(({ name }) => name === "curl")) return [];
    return [
        "the host has no curl, with which Mesos runs HTTP checks and pulls images; add it to the pool's `packages`",
    ];
}

const checkAbsent = ({ preflight: { prerequisites = {} } }: HostConfigInputs, { system }: Observation): string[] =>
    (system?.absent ?? []).map(
        (target) =>
            `the host has no ${target}, which ${prerequisites[target]} needs; provide it in the pool's \`packages\` or \`setup\``,
    );

/** Only warnings: a host can allow the same in other ways, such as a policy module or direct rules. */
export const findSystemWarnings = (config: HostConfigInputs, seen: Observation): string[] => [
    ...checkLoopbackName(config, seen),
    ...checkSeLinux(seen),
    ...checkFirewalld(config, seen),
    ...checkUfw(config, seen),
    ...checkCurl(config, seen),
    ...checkAbsent(config, seen),
    ...checkDockerOnV1(config, seen),
];
