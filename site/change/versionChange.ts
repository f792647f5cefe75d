/** A service's version and configuration never change in the same run: if it then failed, the cause would be unclear. */
import { type Issue, makeIssue } from "../../common/issue";
import type { Artifact, HostSpec, ManagedPackage, ManagedUnit } from "../plan/types";

/** The parts of a service on a host that are compared. */
export interface VersionedService {
    readonly host: string;
    readonly rollout: Pick<HostSpec["rollout"], "tier">;
    readonly packages: readonly ManagedPackage[];
    readonly artifacts: readonly (Pick<Artifact, "source" | "sha256"> & Partial<Pick<Artifact, "kind">>)[];
    readonly files: Readonly<Record<string, { readonly content: unknown }>>;
    readonly units: Readonly<Record<string, Pick<ManagedUnit, "restartOn">>>;
}

/** A Python environment is for tasks, not for the service. */
const ownArtifacts = ({ artifacts }: VersionedService) => artifacts.filter(({ kind }) => kind !== "python");

/** Packages and artifacts with another version than before. Additional ones do not count. */
function findNewVersions(before: VersionedService, after: VersionedService): string[] {
    const packages = after.packages.flatMap(({ name, version }) => {
        const old = before.packages.find((item) => item.name === name)?.version;
        return old === undefined || version === undefined || old === version ? [] : [`${name} ${old} → ${version}`];
    });
    const known = ownArtifacts(before).map(({ sha256 }) => sha256);
    if (known.length === 0) return packages;
    const artifacts = ownArtifacts(after)
        .filter(({ sha256 }) => !known.includes(sha256))
        .map(({ source }) => source);
    return [...packages, ...artifacts];
}

/** Files that a unit reads when it starts, and whose text changes. Texts that the preview does not know yet do not count. */
function findChangedFiles(before: VersionedService, after: VersionedService, unknown: string): string[] {
    const filesOfUnits = new Set(Object.values(after.units).flatMap(({ restartOn }) => restartOn));
    return [...filesOfUnits].filter((path) => {
        const old = before.files[path]?.content;
        const next = after.files[path]?.content;
        return typeof old === "string" && typeof next === "string" && next !== unknown && old !== next;
    });
}

/**
 * Refuses a new version of a service's programs together with a new configuration.
 * @param mayMix both may change together
 * @param unknown stands for a text that the preview does not know yet
 */
export function checkVersionChange(
    before: VersionedService,
    after: VersionedService,
    mayMix: boolean,
    unknown: string,
): Issue[] {
    if (mayMix) return [];
    const versions = findNewVersions(before, after);
    const files = findChangedFiles(before, after, unknown);
    if (versions.length === 0 || files.length === 0) return [];
    return [
        makeIssue(
            "VERSION_MIXED",
            `${after.rollout.tier}, ${after.host}`,
            "the version and the configuration change in the same run",
            {
                value: { versions, files },
                allowed: "one of them",
                fix: "run up with the new version, then again with the new configuration",
            },
        ),
    ];
}
