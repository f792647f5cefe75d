/** A ZooKeeper server, master or agent that somebody else has started, as host_survey.py reports it. */
import { posix } from "node:path";
import { formatRanges } from "../../common/ranges";
import type {
    AgentDisk,
    AgentResources,
    AgentService,
    FaultDomain,
    MasterService,
    Service,
    ZooKeeperService,
} from "../plan/types";

export type TakeoverService = ZooKeeperService | MasterService | AgentService;
type Value = number | string | AgentResources["ports"];

/** What an agent has registered with, and compares its flags with when it restarts. */
export interface Registration {
    readonly hostname: string;
    readonly resources: readonly {
        readonly name: string;
        readonly value: Value;
        readonly role: string;
        /** @default - it is not a disk of its own */
        readonly disk?: Omit<AgentDisk, "sizeMiB"> | null;
    }[];
    readonly attributes: Readonly<Record<string, Value>>;
    readonly domain: FaultDomain | null;
}

export interface RunningServer {
    readonly kind: TakeoverService["kind"];
    readonly pid: number;
    /** Tells the process from a later one with the same id. */
    readonly started: number;
    readonly program: string;
    /** @default - it has no unit of its own */
    readonly unit?: string;
    /** A program other than systemd that has started it, and may do so again. @default - none */
    readonly supervisor?: string;
    /** Flags of Mesos, or settings of zoo.cfg with `myid`. */
    readonly flags: Readonly<Record<string, string>>;
    /** Names of the other flags, whose values may be secret. */
    readonly otherFlags: readonly string[];
    readonly hasTls: boolean;
    /** SHA-256 of `zk://USER:PASSWORD`, if a master logs in to ZooKeeper. */
    readonly loginDigest?: string | null;
    readonly loginUser?: string | null;
    readonly classPath?: string;
    readonly registration?: Registration | null;
    readonly hasExecutors?: boolean;
}

const defaultPorts = { zookeeper: 2181, mesosMaster: 5050, mesosAgent: 5051 };

export const canTakeOver = (service: Service): service is TakeoverService => service.kind in defaultPorts;

export const isOn = (flag: string | undefined): boolean => flag === "true" || flag === "1";

export const portOf = ({ kind, flags }: RunningServer): number =>
    Number(flags["port"] ?? flags["clientPort"] ?? defaultPorts[kind]);

/** One spelling for each directory; /var/run is a link to /run. */
export const normalizeDir = (path: string): string => posix.resolve("/", path).replace(/^\/var\/run\//, "/run/");

export const dataDirOf = ({ flags }: RunningServer): string =>
    normalizeDir(flags["work_dir"] ?? flags["dataDir"] ?? "");

/** Where ZooKeeper keeps its transaction logs. */
export const logDirOf = (flags: RunningServer["flags"]): string =>
    normalizeDir(flags["dataLogDir"] ?? flags["dataDir"] ?? "");

/** The masters' path in a URL such as zk://a:2181,b:2181/mesos. */
export const zkPathOf = (url = ""): string | undefined => /^zk:\/\/(?:.*@)?[^/]+(\/.*?)\/?$/.exec(url)?.[1];

/** The flag has a second, older name. */
export const requiresAgents = ({ flags }: RunningServer): boolean =>
    isOn(flags["authenticate_agents"] ?? flags["authenticate_slaves"]);

/** Likewise. */
export const requiresFrameworks = ({ flags }: RunningServer): boolean =>
    isOn(flags["authenticate_frameworks"] ?? flags["authenticate"]);

/** Mesos' defaults for the settings by which a restarted agent finds its containers. */
export const recoverySettings = (
    flags: RunningServer["flags"],
): Record<"runtimeDir" | "launcher" | "cgroupsRoot", string> => ({
    runtimeDir: normalizeDir(flags["runtime_dir"] ?? "/run/mesos"),
    launcher: flags["launcher"] ?? "linux",
    cgroupsRoot: flags["cgroups_root"] ?? "mesos",
});

/** The ports between ZooKeeper's members; a single server has none. */
export function peerPortsOf(flags: RunningServer["flags"]): { peerPort?: number; electionPort?: number } {
    const match = /:(\d+):(\d+)/.exec(flags[`server.${flags["myid"] ?? ""}`] ?? "");
    return match === null ? {} : { peerPort: Number(match[1]), electionPort: Number(match[2]) };
}

export const memberIdsOf = (flags: RunningServer["flags"]): string[] =>
    Object.keys(flags)
        .flatMap((name) => /^server\.(\d+)$/.exec(name)?.[1] ?? [])
        .sort();

/** Why a stack file cannot declare the agent's resources; undefined if it can. */
export function explainUndeclarable({ resources }: Registration): string | undefined {
    const custom = resources.find(({ name }) => !["cpus", "mem", "disk", "gpus", "ports"].includes(name));
    if (custom !== undefined) return `it offers the custom resource ${custom.name}`;
    return new Set(resources.map(({ role }) => role)).size > 1
        ? "its resources are reserved for several roles"
        : undefined;
}

/** A registration in the terms of a plan. */
export function registeredService({
    hostname,
    resources,
    attributes,
    domain,
}: Registration): Pick<AgentService, "hostname" | "resources" | "attributes" | "domain"> {
    const values = new Map(resources.filter(({ disk }) => !disk).map(({ name, value }) => [name, value]));
    const disks = resources.flatMap(({ disk, value }) => (disk ? [{ ...disk, sizeMiB: Number(value) }] : []));
    const amount = (name: string): number => Number(values.get(name) ?? 0);
    const ports = values.get("ports");
    const format = (value: Value): string =>
        typeof value === "object" ? `[${formatRanges(value).replaceAll(" ", "")}]` : String(value);
    return {
        hostname,
        resources: {
            cpus: amount("cpus"),
            memMiB: amount("mem"),
            diskMiB: amount("disk"),
            disks: disks.length === 0 ? undefined : disks,
            gpus: values.has("gpus") ? amount("gpus") : undefined,
            ports: typeof ports === "object" ? ports : [],
            role: resources.find(({ role }) => role !== "*")?.role,
        },
        attributes: Object.fromEntries(Object.entries(attributes).map(([name, value]) => [name, format(value)])),
        domain: domain ?? undefined,
    };
}
