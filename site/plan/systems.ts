/** What lets one plan run on every operating system: release archives, Java and Node.js. */
import type { Artifact } from "./types";

/** The plugin installs the host's equivalent where there is no package of this name. */
export const javaPackage = "openjdk-17-jre-headless";

/** Docker on Debian 12 and Ubuntu. Its package only recommends the other two, which containers and downloads need. */
export const dockerPackages: readonly string[] = ["docker.io", "apparmor", "ca-certificates"];

/** Where a program's release archive is unpacked. */
export const releaseDir = (program: string): string => `/opt/pulumi-mesos/${program}`;

export const releaseArtifact = (
    program: string,
    { source, sha256 }: Pick<Artifact, "source" | "sha256">,
): Artifact => ({
    source,
    sha256,
    kind: "tarball",
    prefix: releaseDir(program),
    hasTopFolder: true,
});

/** Starts the Node.js that was installed because the system's is too old, or else the system's. */
export const nodeCommand = `/usr/bin/env PATH=${releaseDir("node")}/bin:/usr/sbin:/usr/bin:/sbin:/bin node --no-warnings`;

/** @param system `PRETTY_NAME` of /etc/os-release @returns the major version, if it is RHEL or one of its relatives */
export const findEnterpriseRelease = (system: string): string | undefined =>
    /^(?:AlmaLinux|CentOS|Oracle|Red Hat|Rocky)\D+(\d+)/.exec(system)?.[1];
