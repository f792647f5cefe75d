/** Decides from the state of a host whether a service can be set up there. */
import type { HostConfigInputs } from "./config";
import { missingArtifacts, missingPackages, type Observation, type VolumeState } from "./inspect";
import { findSystemFaults, findSystemWarnings } from "./systemChecks";

const enterprise = ["8", "9", "10"];

/** docs/systems.md says what was tried on which. */
const knownSystems: Readonly<Record<string, readonly string[]>> = {
    debian: ["12", "13"],
    ubuntu: ["20.04", "22.04", "24.04"],
    almalinux: enterprise,
    rocky: enterprise,
    rhel: enterprise,
    centos: enterprise,
    ol: enterprise,
};

const tooOld = "packages cannot be installed without dnf; use EL 8 or newer";

/** For example "el9" for RHEL 9.4 and its relatives, or "ubuntu22". */
function releaseOf({ os, osLike, osVersion }: Observation): string {
    const isEnterprise = ["rhel", "centos", "ol"].includes(os) || osLike.includes("rhel");
    return `${isEnterprise ? "el" : os}${Number.parseInt(osVersion, 10)}`;
}

function explainUnsupported(config: HostConfigInputs, seen: Observation): string | undefined {
    const { preflight, packages, artifacts } = config;
    const release = releaseOf(seen);
    const isInstalling =
        missingPackages(config, seen).length > 0 ||
        missingArtifacts(config, seen).some(({ kind }) => kind === "package");
    if (isInstalling && /^el[0-7]$/.test(release)) return tooOld;
    if (seen.packageManager !== null)
        return preflight.unsupported?.[release] ?? preflight.unsupported?.[seen.packageManager];
    const needsManager = packages.length > 0 || artifacts.some(({ kind }) => kind === "package");
    return needsManager ? "packages can be installed only with apt or dnf" : undefined;
}

/** The pool's own packages may be about to install it. */
export function checkDocker(config: HostConfigInputs, seen: Observation): string[] {
    if (seen.lacksDocker !== true || missingPackages(config, seen).some(({ name }) => /docker|moby/.test(name)))
        return [];
    return [
        "the agent does not start with the containerizer docker, because the host has no Docker; add it to the pool's `packages` or `setup`",
    ];
}

function checkSystem(config: HostConfigInputs, seen: Observation): string[] {
    const { connection } = config;
    const unsupported = explainUnsupported(config, seen);
    const faults = unsupported === undefined ? [] : [`the host runs ${seen.osName}: ${unsupported}`];
    if (seen.uid !== 0)
        faults.push(
            `user ${connection.user ?? "root"} is not root and cannot become it without a password; allow it in sudoers`,
        );
    if (!seen.systemd) faults.push("the host's init system is not systemd");
    return [...faults, ...findSystemFaults(config, seen)];
}

function checkVolume({ volume }: HostConfigInputs, seen: VolumeState | undefined): string[] {
    if (volume === undefined) return [];
    if (seen === undefined || seen.state === "missing")
        return [
            `the data volume ${volume.id} is attached, but the host has no such disk (${volume.device ?? "of unknown name"})`,
        ];
    if (seen.state !== "foreign") return [];
    return [
        `the data volume ${volume.id} contains other data, so it will not be formatted: ${seen.detail}; wipe it yourself (wipefs -a) or remove dataVolume`,
    ];
}

/** The data volume is mounted after the preflight. */
const checkMounts = ({ volume }: HostConfigInputs, { missingMounts = [] }: Observation): string[] =>
    missingMounts
        .filter((path) => path !== volume?.mount)
        .map(
            (path) =>
                `${path} is not mounted, and the service keeps data there; mount it, or see docs/runbooks/power-cut.md`,
        );

/** All reasons why this host must not be changed. */
export function findPreflightFaults(config: HostConfigInputs, seen: Observation): string[] {
    // A firewall checks the space for the services that follow it. Later, a full disk must not keep the other hosts' rules from changing.
    const isLoaded = config.service.kind === "firewall" && Object.values(seen.units).some(({ active }) => active);
    const space = Object.entries(isLoaded ? {} : config.preflight.freeMiB).flatMap(([path, needed]) => {
        const free = seen.freeMiB[path] ?? 0;
        return free >= needed
            ? []
            : [`${path} has ${free} MiB free, ${needed} MiB are needed; free some space or add a disk`];
    });
    return [
        ...checkSystem(config, seen),
        ...checkDocker(config, seen),
        ...checkVolume(config, seen.volume),
        ...checkMounts(config, seen),
        ...space,
    ];
}

/** What may go wrong on this host, but need not. */
export function findPreflightWarnings(config: HostConfigInputs, seen: Observation): string[] {
    const { preflight, service } = config;
    const { os, osVersion, osName, unresolved = [], memMiB = Infinity } = seen;
    const versions = (preflight.os ?? knownSystems)[os];
    const isKnown = versions?.length === 0 || versions?.some((version) => `${osVersion}.`.startsWith(`${version}.`));
    const warnings = isKnown === true ? [] : [`${osName} is not one of the known systems (docs/systems.md)`];
    if (unresolved.length > 0)
        warnings.push(
            `cannot resolve the names of agents such as ${unresolved.slice(0, 3).join(", ")}, so Marathon's own HTTP and TCP health checks fail there; add them to DNS, or set \`hostname\` of these hosts to their DNS names or to \`address\``,
        );
    if (service.kind === "mesosAgent" && service.resources.memMiB > memMiB)
        warnings.push(
            `the pool ${service.pool} offers ${service.resources.memMiB} MiB of memory, but the host has only ${memMiB}, so the kernel may kill tasks that stay within their limits; lower resources.memMiB, and leave some for the system`,
        );
    return [...warnings, ...findSystemWarnings(config, seen)];
}
