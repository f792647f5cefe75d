/**
 * What one service needs on one host, as plain data: the planner's output and the provider's input.
 *
 * Only secrets and values of other resources are filled in later, so a spec can be printed, compared and tested.
 */
import type { Connection } from "../../clients/ssh/connection";
import type { MesosTlsMode } from "../../clients/tls";
import type { CoreKindWith } from "../../common/serviceKind";

/** A file on a host. */
export interface ManagedFile {
    /** The complete text, with `secretMark(name)` in place of secrets and `valueMark(name)` in place of public values; the mark of a program; or a packed file. */
    readonly content: string;
    /** Octal, four digits, e.g. "0644". A file with secrets is always 0600 or 0640. */
    readonly mode: string;
    readonly owner: string;
    readonly group: string;
    /** Names of the secrets in `content`. */
    readonly secrets: readonly string[];
    /** Names of the public values in `content`. @default - none */
    readonly values?: readonly string[];
    /** Other services and tasks use it too, so it stays on the host when the service is removed, as packages do. @default false */
    readonly isShared?: boolean;
}

export interface ManagedDirectory {
    readonly mode: string;
    readonly owner: string;
    readonly group: string;
}

/** A system user that a service or a task runs as. */
export interface ManagedUser {
    readonly name: string;
    /** Needed if tasks share files between hosts. @default - chosen by the host */
    readonly uid?: number;
    readonly home?: string;
}

export interface ManagedUnit {
    readonly enabled: boolean;
    readonly active: boolean;
    /** Paths of managed files whose change restarts the unit. A new version of its packages does so too. */
    readonly restartOn: readonly string[];
    /**
     * Where the service presents a certificate that it reloads when the file changes. It is restarted only if it still presents
     * an old one.
     * @default - it has no certificate, or needs a restart for a new one
     */
    readonly shows?: { readonly address: string; readonly port: number; readonly file: string };
    /**
     * A command that gets the path of a copy of the new file. If it fails, none of the service's files is replaced.
     * @default - nothing is checked
     */
    readonly check?: { readonly file: string; readonly command: readonly string[] };
}

/** A package from the host's package manager. */
export interface ManagedPackage {
    readonly name: string;
    /** Exact version. @default - the installed version, or the newest if none is installed */
    readonly version?: string;
    /** The usual name of a package that has another one here, e.g. `mesos`. Policies know it by both. @default - its name */
    readonly provides?: string;
    /** The service only runs its commands, so installing or upgrading it restarts nothing. @default false */
    readonly isTool?: boolean;
}

/** The part of an image that is installed. */
export interface ImageFolder {
    /** Of the manifest or index, `sha256:…`. */
    readonly digest: string;
    readonly folder: string;
    /** A file that the folder must have, e.g. `bin/marathon`. @default - any */
    readonly program?: string;
    /** A file on the host with `USER:PASSWORD`. @default - no login */
    readonly loginFile?: string;
}

/** A package file, a tarball, a folder of an image, or the lock file of a Python environment. */
export interface Artifact {
    /** `http(s)://…` for the host to fetch, or a path on the machine that runs Pulumi, absolute or relative to the project's folder. For an image, `https://REGISTRY/v2/REPOSITORY:TAG`. */
    readonly source: string;
    /** Hex digest. A file with another digest is not installed. */
    readonly sha256: string;
    readonly kind: "package" | "tarball" | "image" | "python";
    /** @default - it is of another kind */
    readonly image?: ImageFolder;
    /** Directory that a tarball or an image is unpacked in, or that becomes the environment. */
    readonly prefix?: string;
    /** Everything in the tarball is in one folder, whose content is unpacked. @default false */
    readonly hasTopFolder?: boolean;
    /** The oldest Python with which an environment can be made, e.g. "3.11". @default - any */
    readonly minPython?: string;
    /** Commands of an environment that are linked into /usr/bin. @default - none */
    readonly commands?: readonly string[];
    /** Options of pip that say where an environment's wheels are. @default - as pip is configured on the host */
    readonly pipOptions?: readonly string[];
}

/** The key of an apt repository, which the host fetches before it installs packages. */
export interface RepositoryKey {
    readonly url: string;
    /** Where it is stored, in binary form. */
    readonly path: string;
}

/** Conditions that are checked before anything on the host is changed. */
export interface Preflight {
    /**
     * Known systems by `ID` and `VERSION_ID` of /etc/os-release, e.g. {"debian": ["12"]}; an empty list means every version. Others get a warning.
     * @default - those of docs/systems.md
     */
    readonly os?: Readonly<Record<string, readonly string[]>>;
    /** Why the service cannot run on a kind of system: "apt", "dnf", or a release such as "el8" or "ubuntu20". @default - it runs on all */
    readonly unsupported?: Readonly<Record<string, string>>;
    /** Docker's client, by name or path, which the host must have. @default - Docker is not needed */
    readonly docker?: string;
    /** Commands and absolute paths that the host should have, each with the field that needs it. @default - none */
    readonly prerequisites?: Readonly<Record<string, string>>;
    /** Host names that the host should be able to resolve. @default - none */
    readonly names?: readonly string[];
    /** What other hosts connect to, e.g. "5050/tcp" or "31000-32000/tcp". @default - nothing */
    readonly ports?: readonly string[];
    /** Required free space by directory, MiB. If a directory does not exist, its nearest parent is measured. */
    readonly freeMiB: Readonly<Record<string, number>>;
    /** Of a master or an agent. @default - unknown */
    readonly flavour?: "apache" | "clusterd";
    /** Apache Mesos up to 1.11 supports only v1. */
    readonly cgroup: "v1" | "v2" | "any";
}

export interface Endpoint {
    readonly name: string;
    readonly address: string;
    readonly port: number;
}

export interface QuorumMember {
    readonly name: string;
    readonly address: string;
    readonly zone: string;
}

export interface ZooKeeperMember extends QuorumMember {
    /** Server id, 0..255, from the stack file. Never reused. */
    readonly id: number;
}

/** Whether members accept TLS connections, also open them, or refuse all others. */
export type EnsembleTlsMode = "accepted" | "offered" | "required";

export interface ZooKeeperService {
    readonly kind: "zookeeper";
    readonly clientPort: number;
    /** @default - plain text */
    readonly tlsMode?: EnsembleTlsMode;
    /** Tick, milliseconds. Health checks wait for some multiple of it. */
    readonly tickTimeMs: number;
    readonly members: readonly ZooKeeperMember[];
}

export interface MasterService {
    readonly kind: "mesosMaster";
    readonly port: number;
    /** @default - plain text */
    readonly tlsMode?: MesosTlsMode;
    /** Contains `replicated_log`, the log of the registry. */
    readonly workDir: string;
    readonly quorum: number;
    /** Agents have credentials, which are not required yet. @default - they are required, or agents have none */
    readonly offersAuthentication?: true;
    readonly members: readonly QuorumMember[];
    /** Names of the frameworks whose apps and jobs the stack declares. @default - not known: their default names */
    readonly managedFrameworks?: readonly string[];
}

/** A disk besides the one of the work directory. Only persistent volumes use it. */
export interface AgentDisk {
    /** One volume takes a `mount` disk as a whole. */
    readonly type: "mount" | "path";
    readonly path: string;
    readonly sizeMiB: number;
}

/** Scalar resources and port ranges that an agent offers. */
export interface AgentResources {
    readonly cpus: number;
    readonly memMiB: number;
    readonly diskMiB: number;
    /** @default - none */
    readonly disks?: readonly AgentDisk[];
    readonly gpus?: number;
    /** Inclusive ranges, e.g. [[31000, 32000]]. */
    readonly ports: readonly (readonly [number, number])[];
    /** Role that all of them are reserved for. @default "*" */
    readonly role?: string;
}

export interface FaultDomain {
    readonly region: string;
    readonly zone: string;
}

export interface AgentService {
    readonly kind: "mesosAgent";
    readonly pool: string;
    readonly port: number;
    readonly hostname: string;
    readonly workDir: string;
    /** In the order of the agent's flag. */
    readonly attributes: Readonly<Record<string, string>>;
    readonly resources: AgentResources;
    readonly domain?: FaultDomain;
    /** @default - plain text */
    readonly tlsMode?: MesosTlsMode;
    /** Endpoints of the operator API. */
    readonly masters: readonly Endpoint[];
    /** Time that a drain gives tasks to end, seconds. */
    readonly drainGraceSec: number;
    /** The agent runs, but its tasks have been ended and it gets no new ones. @default - it accepts tasks */
    readonly drained?: true;
}

/** The kinds of {@link SchedulerService}, as keys. Workloads add theirs. */
export interface SchedulerKinds {
    readonly marathon: true;
    readonly metronome: true;
}

/** The kinds of {@link AccessService} that speak HTTP, as keys. Workloads add theirs. */
// oxlint-disable-next-line typescript/no-empty-object-type
export interface AccessKinds extends Record<Exclude<CoreKindWith<"independent">, "nameServer">, true> {}

/** Marathon, Metronome or one of the site's own frameworks: one server leads, the others stand by. */
export interface SchedulerService {
    readonly kind: keyof SchedulerKinds;
    readonly port: number;
    /** Set for HTTPS. `ca` contains the certificates of the authorities, PEM or a mark. @default - HTTP */
    readonly tls?: { readonly ca?: string };
    readonly members: readonly QuorumMember[];
    /** Endpoints of the operator API. */
    readonly masters: readonly Endpoint[];
    /** Name, principal and default user of tasks that it registers with. */
    readonly frameworkName: string;
    readonly principal: string;
    readonly user: string;
    /** Nodes with its state, including the framework id. */
    readonly zookeeper: { readonly servers: readonly string[]; readonly path: string };
}

/** A service whose servers work independently, such as a load balancer or Prometheus. */
export type AccessService = { readonly port: number; readonly members: readonly QuorumMember[] } & (
    | { readonly kind: keyof AccessKinds }
    /** `domain` is one that the server is responsible for. */
    | { readonly kind: "nameServer"; readonly domain: string }
);

type TimerKind = Exclude<CoreKindWith<"timer">, "firewall">;

/** A timer, such as the one that backs up what the host leads. */
export type TimerService = {
    [K in TimerKind]: { readonly kind: K; readonly members: readonly QuorumMember[] };
}[TimerKind];

/** The kinds that site/services plans. The others have fields of their own in the plan. */
export type ServiceName = CoreKindWith<"independent"> | TimerKind;

/** A host's own rules for the site's ports. */
export interface FirewallService {
    readonly kind: "firewall";
    /** Otherwise only the ports that exclude tasks. @default false */
    readonly filtersAll?: boolean;
    readonly members: readonly QuorumMember[];
}

export type Service =
    | ZooKeeperService
    | MasterService
    | AgentService
    | SchedulerService
    | AccessService
    | TimerService
    | FirewallService;

/** The rights with which a rollout runs short tasks on a changed agent. */
export interface TestTasks {
    /** Of one of the site's frameworks. */
    readonly principal: string;
    readonly roles: readonly string[];
    readonly user: string;
}

/** How the hosts of a tier are changed. */
export interface Rollout {
    /** The hosts that are changed together, e.g. "zookeeper", "masters", "marathon" or `pool/NAME`. */
    readonly tier: string;
    /** Hosts that may be out of service at the same time. */
    readonly maxUnavailable: number;
    /** Hosts of a pool that may be out of reach before a run fails. @default 1 */
    readonly maxUnreachable?: number;
    /** Time for a changed host to become healthy, seconds. */
    readonly healthTimeoutSec: number;
    /** @default - an agent is healthy when it has registered */
    readonly testTasks?: TestTasks;
}

/** Everything that one service needs on one host: the input of one HostConfig resource. */
export interface HostSpec {
    readonly host: string;
    /** Failure zone, from which the report derives the losses of a zone. @default - unknown */
    readonly zone?: string;
    readonly connection: Connection;
    /** The host is not contacted, and its changes stay pending. @default - it should answer */
    readonly offline?: true;
    readonly rollout: Rollout;
    readonly preflight: Preflight;
    readonly packages: readonly ManagedPackage[];
    readonly artifacts: readonly Artifact[];
    /** @default - none is fetched */
    readonly repositoryKey?: RepositoryKey;
    /** Installed if a package needs Node.js and the system's is too old. @default - an official release */
    readonly nodejs?: Artifact;
    readonly users: readonly ManagedUser[];
    readonly directories: Readonly<Record<string, ManagedDirectory>>;
    readonly files: Readonly<Record<string, ManagedFile>>;
    readonly units: Readonly<Record<string, ManagedUnit>>;
    readonly service: Service;
    /** Mount point of the data volume, which must be mounted before files are written. @default - none */
    readonly mount?: string;
    /** Kept by `pulumi destroy`, and when the host is removed from the stack file, until the mark is removed. */
    readonly protect: boolean;
}

/** Where a service runs, whatever its host is called. */
export const placeOf = ({ service, connection }: Pick<HostSpec, "service" | "connection">): string =>
    JSON.stringify([
        service.kind,
        connection.address,
        connection.port ?? 22,
        connection.jump?.address ?? connection.proxyJump,
    ]);

/** The folders in which a service or its tasks keep data: all but those for settings and programs. */
export function listDataFolders({ directories, service }: Pick<HostSpec, "directories" | "service">): string[] {
    const disks = service.kind === "mesosAgent" ? (service.resources.disks ?? []) : [];
    const folders = Object.keys(directories).filter((path) => !/^\/(etc|usr\/local\/lib)\//.test(path));
    return [...folders, ...disks.map(({ path }) => path)].sort();
}
