/** The inputs of a HostConfig: the plan of one service on one host, with its secrets filled in. */
import type { Credential } from "../../clients/credential";
import type { Endpoint } from "../../clients/http/group";
import type { MesosTls } from "../../clients/tls";
import { UNKNOWN } from "../../common/json";
import { isSameContent } from "../../common/programMark";
import type { HostSpec, ManagedFile } from "../../site/plan/types";
import type { Path, Properties } from "../wire";

export interface HostConfigInputs extends Omit<HostSpec, "files" | "protect"> {
    readonly files: Readonly<Record<string, Omit<ManagedFile, "secrets">>>;
    /** For the operator API. @default - none: the site has no HTTP authentication */
    readonly operator?: Credential;
    /** For the operator API. @default - plain text */
    readonly mastersTls?: MesosTls;
    /** For a scheduler's own API. */
    readonly login?: Credential;
    /** For an agent: the site's Marathon, which starts tasks elsewhere before a drain ends them. */
    readonly marathon?: Endpoint;
    /** For Marathon and Metronome: the owner of their state in ZooKeeper. */
    readonly stateOwner?: Credential;
    /** The stack file repeats the cluster's name, which allows changes that lose data. */
    readonly confirmed: boolean;
    /** The cluster's name, for messages. */
    readonly cluster: string;
    /** The virtual machine: another instance is a new host. @default - a registered machine */
    readonly machine?: { readonly instance: string; readonly zone: string };
    /** Mounted before anything is written below its mount point. */
    readonly volume?: DataVolume;
    /** Never an input: what this run replaces. Servers that have not been updated yet still need it. */
    readonly previous?: PreviousAccess;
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
    "rollout",
    "preflight",
    "repositoryKey",
    "nodejs",
    "operator",
    "mastersTls",
    "login",
    "marathon",
    "stateOwner",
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
    if (path[0] === "artifacts" && path[2] === "pipOptions") return true;
    return CONTROL_ONLY.includes(String(path[0])) || CONTROL_ONLY.includes(path.slice(0, 2).join("."));
}

/** The units that restart when `before` becomes `after`, and why. */
export function planRestarts(before: HostConfigInputs, after: HostConfigInputs): { unit: string; because: string[] }[] {
    const newPackages = after.packages
        .filter(({ name, version }) => !before.packages.some((old) => old.name === name && old.version === version))
        .map(({ name, version }) => `package ${name} ${version ?? "(newest)"}`);
    const newArtifacts = after.artifacts
        .filter(({ sha256 }) => !before.artifacts.some((old) => old.sha256 === sha256))
        .map(({ kind, source, prefix = "" }) =>
            kind === "python" ? `Python environment ${prefix}` : `package file ${source}`,
        );
    return Object.entries(after.units).flatMap(([unit, { active, restartOn }]) => {
        const files = restartOn.filter(
            (path) => !isSameContent(before.files[path]?.content, after.files[path]?.content),
        );
        // A refresh reports a unit as inactive when it is stopped, or still runs with its old configuration.
        const isStopped = before.units[unit]?.active === false;
        const because = [
            ...(isStopped ? ["it does not run as configured"] : []),
            ...files,
            ...newPackages,
            ...newArtifacts,
        ];
        return active && because.length > 0 ? [{ unit, because }] : [];
    });
}
