/** Plans name packages as Debian 12 does. This is what they are on other systems. */
import { javaPackage, releaseArtifact } from "../../site/plan/systems";
import type { Artifact, ManagedPackage } from "../../site/plan/types";
import { workloadTraits } from "../../site/workloads/traits";

export type PackageManager = "apt" | "dnf";

export interface RequestedPackage extends ManagedPackage {
    /** The host takes the first name that is installed, or else the first that its repositories have. */
    readonly otherNames?: Partial<Record<PackageManager, readonly string[]>>;
    /** Installed in place of the newest version, if a repository has it. */
    readonly siteVersion?: string;
}

const otherNames = new Map<string, RequestedPackage["otherNames"]>([
    [javaPackage, { apt: ["openjdk-21-jre-headless"], dnf: ["java-17-openjdk-headless", "java-21-openjdk-headless"] }],
    ["libsasl2-modules", { dnf: ["cyrus-sasl-md5"] }],
    // EL 9 may have either, and they conflict.
    ["curl", { dnf: ["curl-minimal"] }],
    ["createrepo-c", { dnf: ["createrepo_c"] }],
    ["openssh-client", { dnf: ["openssh-clients"] }],
    ["gnupg", { dnf: ["gnupg2"] }],
    // Not by Debian's name: EL always has a package `rpm`, without these tools.
    ["rpm-build", { apt: ["rpm"] }],
    ["rpm-sign", { apt: ["rpm"] }],
    // EL has no CCTools. A site's own package of it includes the Python library.
    ["python3-workqueue", { dnf: ["coop-computing-tools"] }],
    ["prometheus", { dnf: ["golang-github-prometheus"] }],
    ["prometheus-node-exporter", { dnf: ["node-exporter", "golang-github-prometheus-node-exporter"] }],
]);

export const requestPackages = (
    packages: readonly ManagedPackage[],
    siteVersions: Readonly<Record<string, string>> = {},
): RequestedPackage[] =>
    packages.map((wanted) => ({
        ...wanted,
        otherNames: otherNames.get(wanted.name),
        siteVersion: siteVersions[wanted.name],
    }));

/** Whether the site's own programs come with this package, or run on it. */
export const needsNode = ({ name }: ManagedPackage): boolean =>
    name === "nodejs" || workloadTraits.list().some(({ program }) => program === name);

/** Its releases run with glibc 2.28, which EL 8 has. */
const NODE_VERSION = "v22.22.0";
const nodeReleases = new Map([
    ["x86_64", { name: "x64", sha256: "c33c39ed9c80deddde77c960d00119918b9e352426fd604ba41638d6526a4744" }],
    ["aarch64", { name: "arm64", sha256: "25ba95dfb96871fa2ef977f11f95ea90818c8fa15c0f2110771db08d4ba423be" }],
]);

/** @param architecture as `uname -m` prints it */
export function officialNode(architecture: string): Artifact | undefined {
    const release = nodeReleases.get(architecture);
    if (release === undefined) return undefined;
    const source = `https://nodejs.org/dist/${NODE_VERSION}/node-${NODE_VERSION}-linux-${release.name}.tar.gz`;
    return releaseArtifact("node", { source, sha256: release.sha256 });
}
