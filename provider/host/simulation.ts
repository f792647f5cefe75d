/** Asks a host's package manager whether an installation would work, and its sources whether they answer, without changing the host. */
import type { Ssh } from "../../clients/ssh/ssh";
import { HostError } from "../../common/errors";
import { hideUrlCredentials } from "../../common/urlCredentials";
import { findEnterpriseRelease } from "../../site/plan/systems";
import type { HostConfigInputs } from "./config";
import { type Download, explainUnreachable, suggestSchedulerSource } from "./downloads";
import { type Installation, describeInstallation } from "./installation";
import { formatPackage, missingArtifacts, missingPackages, type Observation } from "./inspect";
import { runOnHost, toPython } from "./library";

/** The answer of `host_simulate.py`. */
export type Simulation = {
    readonly system: string;
    readonly unreachable?: readonly { readonly download: Download; readonly reason: string }[];
} & (
    | {
          readonly kind: "possible";
          /** Packages whose `siteVersion` no source has. */ readonly unmatched: readonly string[];
      }
    | { readonly kind: "removes"; readonly packages: readonly string[] }
    | { readonly kind: "fails" | "unsupported" | "unknown"; readonly reason: string }
);

export interface Finding {
    /** `unchecked`: the simulation itself could not run. */
    readonly level: "fault" | "warning" | "unchecked";
    readonly text: string;
    readonly fix?: string;
}

/** Includes the download of the package lists. */
const TIMEOUT_SEC = 600;

const KEY_FIX = "configure the publisher's current key for that repository; for Mesos, set `distribution.key`";
const SOURCE_FIX =
    "check the names and versions, and that the host's `distribution` is made for its system (docs/systems.md)";

const EPEL_FIX = "enable EPEL on the host or in its `setup`; on AlmaLinux and Rocky Linux: dnf install -y epel-release";

function suggestFix(system: string, reason: string): string {
    if (/EXPKEYSIG|NO_PUBKEY|is not signed|OpenPGP|cannot fetch/.test(reason)) return KEY_FIX;
    const isFromEpel = /\b(age|prometheus|restic|xrootd-client)\b/.test(reason);
    return isFromEpel && findEnterpriseRelease(system) !== undefined ? EPEL_FIX : SOURCE_FIX;
}

/** @returns undefined if the installation works as planned */
function explainPackages({ packages }: Installation, simulation: Simulation): Finding | undefined {
    const names = packages.map(formatPackage).join(", ");
    switch (simulation.kind) {
        case "unknown":
            return { level: "unchecked", text: simulation.reason };
        case "unsupported":
            return { level: "fault", text: `the host runs ${simulation.system}: ${simulation.reason}` };
        case "removes":
            return {
                level: "fault",
                text: `installing ${names} would remove ${simulation.packages.join(", ")}`,
                fix: `if the host does not need these packages, run on the host or in its \`setup\`: dpkg --remove ${simulation.packages.join(" ")}`,
            };
        case "fails": {
            const reason = hideUrlCredentials(simulation.reason).replaceAll("\n", "\n    ");
            const fix = [suggestFix(simulation.system, reason), suggestSchedulerSource(reason) ?? []]
                .flat()
                .join("\n  fix: ");
            return { level: "fault", text: `cannot install ${names} on ${simulation.system}:\n    ${reason}`, fix };
        }
        case "possible": {
            const versions = packages
                .filter(({ name }) => simulation.unmatched.includes(name))
                .map(({ name, siteVersion = "" }) => `${name} ${siteVersion}`);
            if (versions.length === 0) return undefined;
            return {
                level: "warning",
                text: `the site runs ${versions.join(", ")}, which the host's repositories lack, so it gets their newest version`,
                fix: "add the site's version to the repository, or set `version` to move the whole site to one that it has",
            };
        }
    }
}

function explainSimulation(installation: Installation, simulation: Simulation): Finding[] {
    const soften = (finding: Finding, isSoft: boolean | undefined, cause: string): Finding =>
        finding.level === "fault" && isSoft === true
            ? { ...finding, level: "warning", text: `unless the host's ${cause} change it, ${finding.text}` }
            : finding;
    const packages = explainPackages(installation, simulation);
    return [
        ...(packages === undefined
            ? []
            : [soften(packages, installation.isTentative, "setup scripts or package files")]),
        ...(simulation.unreachable ?? []).map(({ download, reason }) =>
            soften({ level: "fault", ...explainUnreachable(download, reason) }, installation.hasSetup, "setup scripts"),
        ),
    ];
}

export class InstallationSimulator {
    /** The operating system of each host that has answered. */
    public readonly systems: Record<string, string> = {};
    /** Packages on hosts that have passed in this run. */
    private readonly passed = new Set<string>();

    public constructor(private readonly ssh: Ssh) {}

    /** @throws {HostError} when the host is out of reach or has no Python */
    public async simulate(installation: Installation): Promise<Finding[]> {
        const { host, connection, ...request } = installation;
        const names = [
            ...request.packages.map(formatPackage),
            ...(request.environments ?? []).map(({ prefix }) => prefix),
            ...(request.downloads ?? []).map(({ sha256 }) => sha256),
        ];
        const keys = names.map((name) => `${host} ${connection.address} ${name}`);
        if (keys.every((key) => this.passed.has(key))) return [];
        const simulation = (await runOnHost(this.ssh, host, connection, {
            modules: ["host_install", "host_simulate"],
            code: `report_simulation(${toPython(request)})`,
            step: "preflight",
            timeoutSec: TIMEOUT_SEC,
        })) as Simulation;
        this.systems[host] = simulation.system;
        const hasPassed = simulation.kind === "possible" && (simulation.unreachable ?? []).length === 0;
        if (hasPassed && request.isTentative !== true) keys.forEach((key) => this.passed.add(key));
        return explainSimulation(installation, simulation);
    }

    /**
     * For hosts that the check before the run could not judge, such as new machines.
     * @returns warnings
     * @throws {HostError} when the service's software cannot be installed
     */
    public async checkService(config: HostConfigInputs, seen: Observation): Promise<string[]> {
        const findings = await this.simulate(
            describeInstallation(config, missingPackages(config, seen), missingArtifacts(config, seen)),
        );
        const faults = findings.filter(({ level }) => level === "fault");
        if (faults.length > 0) {
            const fixes = faults.flatMap(({ fix }) => fix ?? []).join("\n  fix: ");
            throw new HostError(
                config.host,
                "preflight",
                faults.map(({ text }) => text).join("\n"),
                fixes || undefined,
            );
        }
        return findings.filter(({ level }) => level === "warning").map(({ text, fix = "" }) => `${text}; ${fix}`);
    }
}
