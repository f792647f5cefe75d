/** What the preflight asks about a host's system, and the answer of `host_system.py`. */
import { isIPv4 } from "node:net";
import { listControllers } from "../../clients/mesos/cgroups";
import { readFlags } from "../../site/change/plannedFlags";
import { isDnsName } from "../../site/plan/addresses";
import { agentPaths, HAPROXY_DIR } from "../../site/plan/paths";
import type { HostConfigInputs } from "./config";

export interface SystemRequest {
    readonly cgroups: boolean;
    /** Paths that must be mount points. */
    readonly mounts: readonly string[];
    readonly curl: boolean;
    /** Commands and absolute paths. */
    readonly prerequisites: readonly string[];
    /** The host's `address`, if that is a DNS name. */
    readonly ownName: string | undefined;
    /** The same, if it is an IP address on which the service listens. */
    readonly ownAddress: string | undefined;
    readonly haproxyDirectory: string | undefined;
    readonly firewall: boolean;
}

export interface HostAddresses {
    /** IPv4, without loopback. */
    readonly all: readonly string[];
    /** Nothing can listen on the address that was asked for. */
    readonly lacksOwn: boolean;
}

/** `null` stands for what was not asked, or does not apply to the host. */
export interface SystemState {
    /** The kernel's controllers for each version. */
    readonly cgroups: {
        readonly v1: readonly string[];
        readonly v2: readonly string[];
        readonly systemdVersion: number;
    } | null;
    /** The host has the unit of an agent. */
    readonly hasAgent?: boolean;
    readonly unmounted: readonly string[];
    readonly lacksCurl: boolean;
    /** The prerequisites that the host lacks. */
    readonly absent?: readonly string[];
    readonly ownName: {
        /** The address that most programs take. */
        readonly first: string | null;
        /** The one that Mesos gets, which is never a loopback address. */
        readonly address: string | null;
        /** An interface of the host has `address`. */
        readonly isLocal: boolean;
    } | null;
    readonly addresses?: HostAddresses;
    /** What an enforcing SELinux allows HAProxy. */
    readonly haproxyPolicy: Readonly<Record<"mayUsePorts" | "mayReadFiles" | "mayUseSockets", boolean>> | null;
    /** What a running firewalld opens, e.g. "22/tcp" or "31000-32000/tcp". */
    readonly openPorts: readonly string[] | null;
    /** The same for an active ufw. */
    readonly ufwPorts?: readonly string[] | null;
}

/** The flags of an agent with the Mesos containerizer; none for other services. */
function readContainerizerFlags({ files }: HostConfigInputs): Readonly<Record<string, string | undefined>> {
    const flags = readFlags(files, agentPaths.env);
    return flags["containerizers"]?.includes("mesos") === true ? flags : {};
}

/** With the launcher `linux`, clusterd always creates its cgroup isolator, which aborts on v1 if it has no controller. */
export function abortsOnV1(config: HostConfigInputs): boolean {
    const { launcher, isolation = "" } = readContainerizerFlags(config);
    return launcher === "linux" && !isolation.includes("cgroups/");
}

export function listNeededControllers(config: HostConfigInputs, cgroup = config.preflight.cgroup): string[] {
    const { launcher, isolation = "" } = readContainerizerFlags(config);
    return cgroup === "any" || launcher !== "linux" ? [] : listControllers(cgroup, isolation.split(","));
}

/** These services listen on the host's `address` alone, as masters and agents do. */
export const boundKinds: readonly string[] = ["zookeeper", "nameServer", "monitoring", "nodeExporter"];

export const bindsAddress = (kind: string): boolean => [...boundKinds, "mesosMaster", "mesosAgent"].includes(kind);

export function buildSystemRequest(config: HostConfigInputs): SystemRequest {
    const { service, connection, preflight, volume } = config;
    // The connection to a virtual machine may have its floating address.
    const isBound = config.machine === undefined && bindsAddress(service.kind) && isIPv4(connection.address);
    const disks = service.kind === "mesosAgent" ? (service.resources.disks ?? []) : [];
    return {
        cgroups: preflight.cgroup !== "any",
        // The data volume is mounted after the preflight.
        mounts: disks.filter(({ type, path }) => type === "mount" && path !== volume?.mount).map(({ path }) => path),
        curl: service.kind === "mesosAgent",
        prerequisites: Object.keys(preflight.prerequisites ?? {}),
        ownName: isDnsName(connection.address) ? connection.address : undefined,
        ownAddress: isBound ? connection.address : undefined,
        haproxyDirectory: service.kind === "loadBalancer" ? HAPROXY_DIR : undefined,
        firewall: (preflight.ports ?? []).length > 0,
    };
}
