/** Reads the state of a host through one SSH command, and compares it with the plan. */
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError, HostUnreachableError } from "../../common/errors";
import { contentDigest } from "../../common/programMark";
import { listDataFolders } from "../../site/plan/hostSpec";
import type { ManagedPackage } from "../../site/plan/types";
import { canTakeOver, type RunningServer } from "../../site/takeover/runningServer";
import { causesRestart, type HostConfigInputs } from "./config";
import { type DockerAccess, readDockerAccess } from "./dockerDaemon";
import { runOnHost, toPython } from "./library";
import { needsNode, type PackageManager, type RequestedPackage, requestPackages } from "./packages";
import { buildDriverRequest, type DriverRequest } from "./schedulerDriver";
import { buildSystemRequest, type SystemState } from "./system";

export interface FileState {
    readonly sha256: string;
    readonly mode: string;
    readonly owner: string;
    readonly group: string;
}

export interface UnitState {
    readonly enabled: boolean;
    readonly active: boolean;
    /** As systemd words it, e.g. "failed (Result: exit-code)". */
    readonly state: string;
    /** It runs with older files or packages than are on the disk. */
    readonly stale: boolean;
    /** It is stale because the HTTP scheduler driver on the host is not that of this release. @default false */
    readonly outdatedDriver?: boolean;
    /** It ends again after each start, and does not count as active. @default false */
    readonly crashLoop?: boolean;
}

export interface VolumeState {
    readonly state: "mounted" | "formatted" | "blank" | "foreign" | "missing";
    /** What the disk holds instead. */
    readonly detail: string;
}

/** The answer of `host_state.py`. */
export interface Observation {
    readonly os: string;
    readonly osVersion: string;
    readonly osName: string;
    /** `ID_LIKE` of /etc/os-release. */
    readonly osLike: readonly string[];
    readonly packageManager: PackageManager | null;
    readonly architecture: string;
    readonly uid: number;
    readonly systemd: boolean;
    /** Seconds since 1970 by the host's clock. */
    readonly time: number;
    readonly cgroup: "v1" | "v2";
    /** v2 is mounted, alone or beside v1. */
    readonly hasV2Mount?: boolean;
    readonly freeMiB: Readonly<Record<string, number>>;
    readonly packages: Readonly<Record<string, string>>;
    readonly files: Readonly<Record<string, FileState | null>>;
    /** Base64 of the files whose content differs from the plan. */
    readonly contents: Readonly<Record<string, string>>;
    readonly directories: Readonly<Record<string, Omit<FileState, "sha256">>>;
    readonly users: Readonly<Record<string, number>>;
    readonly units: Readonly<Record<string, UnitState>>;
    readonly artifacts: readonly string[];
    /** Digests of the artifacts that `restore` has brought from a backup. @default - none */
    readonly restored?: readonly string[];
    /** Those of the {@link dataPaths} that exist and are not empty. */
    readonly present: readonly string[];
    /** Whether a running Mesos executor uses TCP instead of the agent's own socket. Only for agents that require TLS. */
    readonly tcpExecutors?: boolean;
    readonly volume?: VolumeState;
    /** Mount points at or above the service's data on which nothing is mounted. @default - none */
    readonly missingMounts?: readonly string[];
    /** All that the kernel can use. @default - unknown */
    readonly memMiB?: number;
    /** The host went down during an installation. @default false */
    readonly wasInstallationCut?: boolean;
    /** Those of the request's rivals that run or are enabled. */
    readonly rivals?: readonly string[];
    /** Where the holds of packages differ from their pins, or needrestart is not held back; one line each. */
    readonly holdDrift?: readonly string[];
    /** Names of the setup steps that the host has recorded. @default - unknown */
    readonly setupSteps?: readonly string[];
    /** By unit: a program or library that was upgraded after the unit had loaded it. */
    readonly replacedCode?: Readonly<Record<string, string>>;
    readonly lacksNode?: boolean;
    readonly lacksDocker?: boolean;
    /** Why Docker's daemon does not answer. @default - it does, or the service does not need it */
    readonly dockerFault?: string | null;
    /** Only from {@link surveyHost}: names that the host cannot resolve. */
    readonly unresolved?: readonly string[];
    /** Likewise. */
    readonly system?: SystemState;
    /** Likewise, before the service's first start: servers that already run, and all ports in use. */
    readonly servers?: readonly RunningServer[];
    readonly ports?: readonly number[];
}

/** Units and files that the service no longer has. */
export interface Obsolete {
    readonly units: readonly string[];
    readonly files: readonly string[];
}

/** The request that `host_state.py` takes. It contains digests, never contents. */
export interface HostRequest {
    readonly files: Readonly<Record<string, FileState>>;
    readonly directories: HostConfigInputs["directories"];
    readonly dataFolders: readonly string[];
    readonly users: HostConfigInputs["users"];
    readonly packages: readonly RequestedPackage[];
    readonly needsNode: boolean;
    readonly docker?: DockerAccess;
    readonly driver?: DriverRequest;
    /** Units of packages that would take the service's port. */
    readonly rivals: readonly string[];
    readonly artifacts: readonly { readonly sha256: string }[];
    readonly units: HostConfigInputs["units"];
    readonly freeMiB: Readonly<Record<string, number>>;
    readonly probe: readonly string[];
    /** The folder of a master's replicated log. If it has no records, the master starts with the right to begin one. */
    readonly registry?: string | undefined;
    /** Whether to look for executors that use TCP, which reads a file of every process. */
    readonly executors: boolean;
    /** Removed while the unit is stopped, so that it starts as a new agent. */
    readonly forget: readonly string[];
    readonly left?: Obsolete | undefined;
    readonly volume?: HostConfigInputs["volume"];
}

/** What is removed with the service. */
export const withoutSharedFiles = (config: HostConfigInputs): HostConfigInputs => ({
    ...config,
    files: Object.fromEntries(Object.entries(config.files).filter(([, { isShared }]) => isShared !== true)),
});

/** @returns undefined when the service still has all of its units and files */
export function findObsolete(before: HostConfigInputs | undefined, after: HostConfigInputs): Obsolete | undefined {
    if (before === undefined) return undefined;
    const missingIn = (now: object, old: object): string[] => Object.keys(old).filter((name) => !(name in now));
    const obsolete = {
        units: missingIn(after.units, before.units),
        files: missingIn(after.files, withoutSharedFiles(before).files),
    };
    return obsolete.units.length + obsolete.files.length > 0 ? obsolete : undefined;
}

/** The link to an agent's checkpointed identity: without it the agent registers as a new one. */
export const agentIdentityPaths = ({ service }: HostConfigInputs): string[] =>
    service.kind === "mesosAgent" ? [`${service.workDir}/meta/slaves/latest`] : [];

/** Where a service keeps its data. */
export function dataPaths(config: HostConfigInputs): string[] {
    const { service, directories } = config;
    if (service.kind === "zookeeper") return Object.keys(directories).map((path) => `${path}/version-2`);
    return service.kind === "mesosMaster" ? [`${service.workDir}/replicated_log`] : agentIdentityPaths(config);
}

export function buildHostRequest(
    config: HostConfigInputs,
    forget: readonly string[] = [],
    left?: Obsolete,
): HostRequest {
    const files = Object.entries(config.files).map(
        ([path, { content, mode, owner, group }]) =>
            [path, { sha256: contentDigest(content), mode, owner, group }] as const,
    );
    return {
        files: Object.fromEntries(files),
        directories: config.directories,
        dataFolders: listDataFolders(config),
        users: config.users,
        packages: requestPackages(config.packages, config.siteVersions),
        needsNode: config.packages.some(needsNode),
        docker: readDockerAccess(config),
        driver: buildDriverRequest(config),
        rivals: config.service.kind === "mesosAgent" && config.service.port === 5051 ? ["mesos-slave.service"] : [],
        artifacts: config.artifacts.map(({ sha256 }) => ({ sha256 })),
        units: config.units,
        freeMiB: config.preflight.freeMiB,
        probe: dataPaths(config),
        registry: config.service.kind === "mesosMaster" ? dataPaths(config)[0] : undefined,
        executors: config.service.kind === "mesosAgent" && config.service.tlsMode === "required",
        forget,
        left,
        volume: config.volume,
    };
}

/** Includes the time for which a unit is watched after a crash. */
const TIMEOUT_SEC = 90;

type HostAccess = Pick<HostConfigInputs, "host" | "connection" | "offline">;

export function refuseOffline({ host, offline }: HostAccess, step: string): void {
    if (offline === true)
        throw new HostUnreachableError(
            host,
            step,
            "it is declared offline",
            "when it is back, remove its `offline` mark",
        );
}

/** @returns undefined if the host answers, even with a refusal, or if the fault is on the way there */
export async function findUnreachable(ssh: Ssh, access: HostAccess): Promise<HostUnreachableError | undefined> {
    const options = { step: "preflight", stdin: "", timeoutSec: 30 };
    try {
        refuseOffline(access, options.step);
        await ssh.runCommand(access.host, access.connection, "true", options);
        return undefined;
    } catch (error) {
        return error instanceof HostUnreachableError ? error : undefined;
    }
}

/** @throws {HostError} when the host is out of reach or has no Python */
export async function inspectHost(ssh: Ssh, config: HostConfigInputs, step: string): Promise<Observation> {
    refuseOffline(config, step);
    const code = `print(json.dumps(inspect(${toPython(buildHostRequest(config))})))`;
    return (await runOnHost(ssh, config.host, config.connection, {
        code,
        step,
        timeoutSec: TIMEOUT_SEC,
        isBrief: true,
    })) as Observation;
}

/** Like {@link inspectHost}, with what only matters before a change. */
export async function surveyHost(ssh: Ssh, config: HostConfigInputs): Promise<Observation> {
    refuseOffline(config, "preflight");
    if (config.awaitsSetup === true)
        throw new HostUnreachableError(config.host, "preflight", "one of its setup steps is pending");
    const units = canTakeOver(config.service) ? Object.keys(config.units) : [];
    const code = `seen = inspect(${toPython(buildHostRequest(config))})
seen["system"] = inspect_system(${toPython(buildSystemRequest(config))})
print(json.dumps({**seen, **survey(${toPython(units)}, ${toPython(config.preflight.names ?? [])})}))`;
    const program = {
        modules: ["host_survey", "host_system"],
        code,
        step: "preflight",
        timeoutSec: TIMEOUT_SEC,
    } as const;
    return (await runOnHost(ssh, config.host, config.connection, program)) as Observation;
}

/** dnf accepts a version without its epoch and its release, and rpm reports it without the epoch. */
export function isInstalled(
    { name, version }: ManagedPackage,
    seen: Pick<Observation, "packages" | "packageManager">,
): boolean {
    const installed = seen.packages[name];
    if (installed === undefined || version === undefined) return installed !== undefined;
    if (seen.packageManager !== "dnf") return installed === version;
    return `${installed}-`.startsWith(`${version.replace(/^\d+:/, "")}-`);
}

export const missingPackages = (config: HostConfigInputs, seen: Observation): ManagedPackage[] =>
    config.packages.filter((wanted) => !isInstalled(wanted, seen));

export const formatPackage = ({ name, version }: ManagedPackage): string =>
    version === undefined ? name : `${name}=${version}`;

export function missingArtifacts(config: HostConfigInputs, seen: Observation): HostConfigInputs["artifacts"] {
    return config.artifacts.filter(({ sha256 }) => !seen.artifacts.includes(sha256));
}

const formatAccess = ({ owner, group, mode }: Omit<FileState, "sha256">): string => `${owner}:${group} ${mode}`;

function findFileDrift(path: string, wanted: FileState, seen: FileState | null | undefined): string[] {
    if (seen === undefined || seen === null) return [`${path} is missing`];
    if (seen.sha256 !== wanted.sha256) return [`${path} has different content`];
    const [is, should] = [formatAccess(seen), formatAccess(wanted)];
    return is === should ? [] : [`${path} is ${is}, not ${should}`];
}

function findUnitDrift(name: string, wanted: HostConfigInputs["units"][string], seen: UnitState | undefined): string[] {
    const lines = seen?.enabled === wanted.enabled ? [] : [`${name} is ${seen?.enabled === true ? "" : "not "}enabled`];
    if (seen?.active !== wanted.active) return [...lines, `${name} is ${seen?.state ?? "missing"}`];
    if (seen.outdatedDriver === true) return [...lines, `${name} has a different scheduler driver than this release`];
    return seen.stale ? [...lines, `${name} runs with an older configuration than its files`] : lines;
}

/** One line for each difference from the plan. */
export function findDrift(config: HostConfigInputs, seen: Observation): string[] {
    const isMounted = config.volume === undefined || seen.volume?.state === "mounted";
    const directories = Object.entries(config.directories).flatMap(([path, wanted]) => {
        const directory = seen.directories[path];
        if (directory === undefined) return [`${path} is missing`];
        const access = formatAccess(directory);
        return access === formatAccess(wanted) ? [] : [`${path} is ${access}`];
    });
    return [
        ...(isMounted ? [] : [`the data volume is not mounted on ${config.volume.mount}`]),
        ...Object.entries(buildHostRequest(config).files).flatMap(([path, wanted]) =>
            findFileDrift(path, wanted, seen.files[path]),
        ),
        ...directories,
        ...config.users
            .filter(({ name }) => seen.users[name] === undefined)
            .map(({ name }) => `user ${name} is missing`),
        ...missingPackages(config, seen).map((wanted) => `package ${formatPackage(wanted)} is not installed`),
        ...(seen.wasInstallationCut === true ? ["an installation was interrupted"] : []),
        ...(seen.holdDrift ?? []),
        ...(seen.lacksNode === true ? ["Node.js 18 or newer is not installed"] : []),
        ...(seen.dockerFault ? [`Docker is down: ${seen.dockerFault}`] : []),
        ...(seen.rivals ?? []).map((name) => `${name} runs or is enabled, and competes for the agent's port`),
        ...missingArtifacts(config, seen).map(({ source }) => `${source} is not installed, or is damaged`),
        ...Object.entries(config.units).flatMap(([name, wanted]) => findUnitDrift(name, wanted, seen.units[name])),
    ];
}

/** @returns the entries of `setupSteps` of which the host has no record */
export const findLostSteps = ({ setupSteps = {} }: HostConfigInputs, seen: Observation): [string, number][] =>
    Object.entries(setupSteps).filter(([name]) => seen.setupSteps?.includes(name) === false);

/** Not drift: `up` does not restart a service for the system's own upgrades. */
export const listDueRestarts = ({ replacedCode = {} }: Observation): string[] =>
    Object.entries(replacedCode).map(
        ([unit, file]) =>
            `${unit} needs a restart, because ${file} was replaced or removed; run pulumi-mesos reboot --all --if-needed`,
    );

/** Whether something must be installed for which the service restarts. */
export const lacksSoftware = (config: HostConfigInputs, seen: Observation): boolean =>
    missingPackages(config, seen).some(causesRestart) || missingArtifacts(config, seen).length > 0;

/** Whether bringing the host to its plan stops a unit for a moment. Owners and modes are corrected while it runs. */
export function requiresRestart(config: HostConfigInputs, seen: Observation): boolean {
    const isInstalling = lacksSoftware(config, seen);
    const isReplaced = (path: string): boolean => {
        const wanted = config.files[path];
        return wanted !== undefined && seen.files[path]?.sha256 !== contentDigest(wanted.content);
    };
    return Object.entries(config.units).some(([name, { active, restartOn }]) => {
        const unit = seen.units[name];
        return active && (unit?.active !== true || unit.stale || isInstalling || restartOn.some(isReplaced));
    });
}

/** Whether none of the service's units runs, starts at boot or has a file of ours. */
export const lacksService = ({ units }: HostConfigInputs, seen: Observation): boolean =>
    Object.keys(units).every(
        (name) => !seen.units[name]?.active && !seen.units[name]?.enabled && !seen.files[`/etc/systemd/system/${name}`],
    );

/**
 * The state of a host after its change.
 * @throws {HostError} when a unit is in a crash loop, or a server still uses its previous certificate
 */
export async function inspectAfterChange(ssh: Ssh, config: HostConfigInputs): Promise<Observation> {
    const seen = await inspectHost(ssh, config, "final check");
    for (const [name, { crashLoop, state }] of Object.entries(seen.units))
        if (crashLoop === true) throw new HostError(config.host, "health", `${name} is ${state}`);
    const late = Object.entries(config.units).find(([name, { shows }]) => shows && seen.units[name]?.stale === true);
    if (late !== undefined)
        throw new HostError(
            config.host,
            "health",
            `${late[0]} has not read its new certificate`,
            "run again: the host is restarted in its turn",
        );
    return seen;
}
