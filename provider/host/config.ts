/** The inputs of a HostConfig: the plan of one service on one host, with its secrets filled in. */
import type { Credential } from "../../clients/credential";
import type { Endpoint } from "../../clients/http/group";
import type { MesosTls } from "../../clients/tls";
import { asObject, asString, UNKNOWN } from "../../common/json";
import { isSameContent } from "../../common/programMark";
import type { Artifact, HostSpec, ManagedFile, ManagedPackage } from "../../site/plan/types";
import type { Path, Properties } from "../wire";

export interface HostConfigInputs extends Omit<HostSpec, "files" | "protect"> {
    readonly files: Readonly<Record<string, Omit<ManagedFile, "secrets">>>;
    /** For the operator API. @default - none: the site has no HTTP authentication */
    readonly operator?: Credential;
    /** For the operator API. @default - plain text */
    readonly mastersTls?: MesosTls;
    /** For a scheduler's own API. */
    readonly login?: Credential;
    /** For an agent: the secret of the principal in `rollout.testTasks`. */
    readonly testSecret?: string;
    /** The site's Marathon. It starts an agent's tasks elsewhere before a drain, and its updates hold up the servers that it needs. */
    readonly marathon?: Endpoint;
    /** For Marathon and Metronome: the owner of their state in ZooKeeper. */
    readonly stateOwner?: Credential;
    /** For Marathon and Metronome: SHA-256 of the HTTP scheduler driver. Versions before 1.4 did not record it. */
    readonly driver?: string;
    /** For masters and schedulers: their password for ZooKeeper, before it was renewed for a lost server that is being removed. */
    readonly formerPassword?: string;
    /** For the members of a quorum, and for Marathon: the servers that this run removes. @default - none */
    readonly leaving?: readonly LeavingMember[];
    /** For an agent: when a run last began to remove it. @default - none has */
    readonly removalBegun?: string;
    /** A setup script of the host is pending. @default false */
    readonly awaitsSetup?: boolean;
    /** The setup steps that the host has recorded, each with the number of its reruns. @default - none */
    readonly setupSteps?: Readonly<Record<string, number>>;
    /** Only after a refresh: those of them whose record is gone. The program runs them again. */
    readonly lostSteps?: Readonly<Record<string, number>>;
    /** The quorum or scheduler has served before, and is not started without its data. @default - only if this host has served */
    readonly established?: boolean;
    /** Versions that the site runs, by package. A host that lacks the package gets that one. @default - the newest */
    readonly siteVersions?: Readonly<Record<string, string>>;
    /** The cluster's name, for messages. */
    readonly cluster: string;
    /** The virtual machine: another instance is a new host. @default - a registered machine */
    readonly machine?: { readonly instance: string; readonly zone: string };
    /** Mounted before anything is written below its mount point. */
    readonly volume?: DataVolume;
    /** Only in the previous inputs of a pending change: the host may have missed several runs. @default false */
    readonly isBehind?: boolean;
    /** Only during a restore: the agent still looks for its masters at their old addresses. @default false */
    readonly isStranded?: boolean;
    /** Only after a refresh: where the holds of packages differ from their pins, or needrestart is not held back. */
    readonly holdDrift?: readonly string[];
    /** Only after a refresh: the agent's Docker does not answer. @default false */
    readonly isDockerDown?: boolean;
    /** Never an input: what this run replaces. Servers that have not been updated yet still need it. */
    readonly previous?: PreviousAccess;
}

export interface LeavingMember extends Pick<HostSpec, "host" | "connection" | "service"> {
    readonly units: readonly string[];
}

export interface PreviousAccess {
    readonly operator?: Credential;
    readonly login?: Credential;
    /** Authorities that may have signed the certificates that masters still use, PEM. */
    readonly mastersCa?: string;
}

/** A data volume, attached to the host. */
export interface DataVolume {
    /** Cinder's id, a UUID, which is also the UUID of the filesystem. */
    readonly id: string;
    /** The device that Nova reports. What the host reports takes precedence. */
    readonly device?: string;
    readonly mount: string;
    readonly filesystem: "ext4" | "xfs";
}

export const parseHostConfig = (properties: Properties): HostConfigInputs => properties as unknown as HostConfigInputs;

const isSameCredential = (a: Credential | undefined, b: Credential | undefined): boolean =>
    a?.principal === b?.principal && a?.secret === b?.secret;

/** Adds the credentials and authorities that a change replaces, if it replaces any. */
export function withPreviousAccess(config: HostConfigInputs, before: HostConfigInputs): HostConfigInputs {
    const previous = {
        operator: isSameCredential(before.operator, config.operator) ? undefined : before.operator,
        login: isSameCredential(before.login, config.login) ? undefined : before.login,
        mastersCa: before.mastersTls?.ca === config.mastersTls?.ca ? undefined : before.mastersTls?.ca,
    };
    return Object.values(previous).some((value) => value !== undefined) ? { ...config, previous } : config;
}

/** Trusts both old and new certificates during a change. @returns undefined for plain text, or while no authority is known */
export function resolveMastersTls({ mastersTls: tls, previous }: HostConfigInputs): MesosTls | undefined {
    const known = [tls?.ca, previous?.mastersCa].filter((ca) => ca !== undefined && ca !== UNKNOWN);
    return tls === undefined || known.length === 0 ? undefined : { ...tls, ca: known.join("") };
}

/** Inputs whose change alters nothing on the host: they say how it is reached, checked and rolled out. */
const CONTROL_ONLY: readonly string[] = [
    "zone",
    "connection",
    "offline",
    "awaitsSetup",
    "setupSteps",
    "isBehind",
    "rollout",
    "preflight",
    "repositoryKey",
    "siteVersions",
    "nodejs",
    "operator",
    "mastersTls",
    "login",
    "testSecret",
    "marathon",
    "stateOwner",
    "formerPassword",
    "leaving",
    "established",
    // Only states up to 1.4 have it.
    "confirmed",
    "cluster",
    "service.masters",
    "service.managedFrameworks",
    "service.drainGraceSec",
    "service.tickTimeMs",
];

export function isControlOnly(path: Path): boolean {
    // Only policies read it.
    if (path[0] === "packages" && path[2] === "provides") return true;
    // The lock file decides what is installed, wherever it comes from.
    if (path[0] === "artifacts" && (path[2] === "pipOptions" || path[2] === "minPython")) return true;
    return CONTROL_ONLY.includes(String(path[0])) || CONTROL_ONLY.includes(path.slice(0, 2).join("."));
}

/** What is on a host that has missed a change: the previous inputs, with the current ways to reach it and the cluster. */
export function withCurrentAccess(before: Properties, after: Properties): Properties {
    const merge = (old: Properties, next: Properties, prefix: Path): Properties =>
        Object.fromEntries([
            ...Object.entries(old).filter(([key]) => !isControlOnly([...prefix, key])),
            ...Object.entries(next).filter(([key]) => isControlOnly([...prefix, key])),
        ]);
    const service = merge(asObject(before["service"]), asObject(after["service"]), ["service"]);
    return { ...merge(before, after, []), service, isBehind: true };
}

/** Pinning a package at its installed version restarts nothing. @param outputs of the last run */
export function withInstalledVersions(before: HostConfigInputs, outputs: unknown): HostConfigInputs {
    const installed = asObject(asObject(outputs)["packages"]);
    const packages = before.packages.map((one) => ({
        ...one,
        version: one.version ?? (asString(installed[one.name]) || undefined),
    }));
    return { ...before, packages };
}

export const causesRestart = ({ isTool }: ManagedPackage): boolean => isTool !== true;

/** A host also restarts a unit when the lists of its files and packages change: see `config_digest` in host_units.py. */
function findListChanges(before: HostConfigInputs, after: HostConfigInputs, unit: string): string[] {
    const listInputs = ({ units, packages, artifacts }: HostConfigInputs): string[] => [
        ...[...(units[unit]?.restartOn ?? [])].sort(),
        ...packages.filter(causesRestart).map(({ name }) => `package ${name}`),
        ...artifacts.map(({ sha256 }) => `package file ${sha256.slice(0, 12)}`),
    ];
    const [old, next] = [listInputs(before), listInputs(after)];
    if (old.join("\n") === next.join("\n")) return [];
    const changes = [
        ...old.filter((item) => !next.includes(item)).map((item) => `without ${item}`),
        ...next.filter((item) => !old.includes(item)),
    ];
    return changes.length > 0 ? changes : ["its packages are in another order"];
}

/** The units that restart when `before` becomes `after`, and why. */
export function planRestarts(before: HostConfigInputs, after: HostConfigInputs): { unit: string; because: string[] }[] {
    // Without a version, the installed one stays.
    const isInstalled = ({ name, version }: ManagedPackage): boolean =>
        before.packages.some((old) => old.name === name && (version === undefined || old.version === version));
    const newPackages = after.packages
        .filter((wanted) => causesRestart(wanted) && !isInstalled(wanted))
        .map(({ name, version }) => `package ${name} ${version ?? "(newest)"}`);
    const describeArtifact = ({ kind, source, prefix = "" }: Artifact): string =>
        kind === "python" ? `Python environment ${prefix}` : `${kind === "image" ? "image" : "package file"} ${source}`;
    const newArtifacts = after.artifacts
        .filter(({ sha256 }) => !before.artifacts.some((old) => old.sha256 === sha256))
        .map(describeArtifact);
    const hasNewDriver = before.driver !== undefined && after.driver !== undefined && before.driver !== after.driver;
    const installed = [
        ...newPackages,
        ...newArtifacts,
        ...(hasNewDriver ? ["the HTTP driver, if the service uses it"] : []),
    ];
    return Object.entries(after.units).flatMap(([unit, { active, restartOn }]) => {
        const files = restartOn.filter(
            (path) => !isSameContent(before.files[path]?.content, after.files[path]?.content),
        );
        // A refresh reports a unit as inactive when it is stopped, or still runs with its old configuration.
        const isStopped = before.units[unit]?.active === false;
        const because = [...(isStopped ? ["it does not run as configured"] : []), ...files, ...installed];
        if (because.length === 0) because.push(...findListChanges(before, after, unit));
        return active && because.length > 0 ? [{ unit, because }] : [];
    });
}
