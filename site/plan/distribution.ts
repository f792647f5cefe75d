/** Installation of Mesos: packages, artifacts, repositories and paths by `distribution`. */
import type { Distribution, PoolConfig, SiteConfig } from "../schema";
import { managedFile } from "./files";
import { type Host, resolveHosts } from "./hosts";
import type { HostSpec, ManagedPackage, Preflight } from "./types";

export interface MesosInstall extends Pick<HostSpec, "packages" | "artifacts" | "files" | "repositoryKey"> {
    readonly flavour: Distribution["flavour"];
    readonly binDir: string;
    readonly launcherDir: string;
    readonly preflight: Pick<Preflight, "unsupported" | "flavour">;
}

type Repository = Extract<Distribution, { kind: "apt" | "dnf" }>;
type RepositorySetup = Pick<MesosInstall, "files" | "repositoryKey">;

/** A host has one Mesos for all of its services: its own, its pool's, or the site's. */
export const distributionOf = (site: SiteConfig, host: Host | undefined): Distribution =>
    host?.distribution ?? site.distribution;

/** What a pool's settings are checked against: the distribution of its first host. */
export const poolDistribution = (site: SiteConfig, pool: PoolConfig, hosts: ReadonlyMap<string, Host>): Distribution =>
    distributionOf(site, resolveHosts(pool.hosts.slice(0, 1), hosts)[0]);

/** The version of Mesos, e.g. "1.11.0-2.0.1"; undefined if the stack file does not say it, or in a format of its own. */
export function declaredVersion(distribution: Distribution): string | undefined {
    switch (distribution.kind) {
        case "apt":
        case "dnf":
            return /^\d+\.\d/.test(distribution.version ?? "") ? distribution.version : undefined;
        case "package":
        case "tarball":
            return /mesos[-_](\d+\.\d+[^/]*?)(?:\.(?:deb|rpm|tar.*|tgz|zip))?$/.exec(distribution.source)?.[1];
        case "installed":
            return undefined;
    }
}

const isUrl = (key: string): boolean => key.startsWith("https://");

function planAptRepository(lines: string, key: string | undefined): RepositorySetup {
    const list = "/etc/apt/sources.list.d/mesos.list";
    if (key === undefined) return { files: { [list]: managedFile(`${lines}\n`) } };
    // apt tells an armored key from a binary one by the file's extension.
    const path = `/etc/apt/keyrings/mesos.${isUrl(key) ? "gpg" : "asc"}`;
    const signed = lines.replace(
        /^\s*(deb(?:-src)?)\s+(?:\[([^\]]*)\]\s*)?/gm,
        (_, type: string, options: string | undefined) => `${type} [${`${options ?? ""} signed-by=${path}`.trim()}] `,
    );
    const files = { [list]: managedFile(`${signed}\n`) };
    return isUrl(key)
        ? { files, repositoryKey: { url: key, path } }
        : { files: { ...files, [path]: managedFile(key) } };
}

function planDnfRepository(url: string, key: string | undefined): RepositorySetup {
    const path = "/etc/pki/rpm-gpg/RPM-GPG-KEY-mesos";
    const isInline = key !== undefined && !isUrl(key);
    const keyLine = key === undefined ? "" : `gpgkey=${isInline ? `file://${path}` : key}\n`;
    const repository = managedFile(`[mesos]\nname=Mesos\nbaseurl=${url}\nenabled=1\ngpgcheck=1\n${keyLine}`);
    return { files: { "/etc/yum.repos.d/mesos.repo": repository, ...(isInline && { [path]: managedFile(key) }) } };
}

function planRepository({ kind, repository, key }: Repository): RepositorySetup {
    if (repository === undefined) return { files: {} };
    return kind === "apt" ? planAptRepository(repository, key) : planDnfRepository(repository, key);
}

/** Hosts with the other package manager cannot install it. */
function findUnsupported(distribution: Distribution): Preflight["unsupported"] {
    const { kind } = distribution;
    const file = kind === "package" ? distribution.source : "";
    const explain = (format: string, other: string): string =>
        `its distribution of Mesos is ${format} package; give the host or its pool a \`distribution\` of kind ${other}`;
    if (kind === "apt" || file.endsWith(".deb")) return { dnf: explain("a Debian", "dnf") };
    return kind === "dnf" || file.endsWith(".rpm") ? { apt: explain("an RPM", "apt") } : undefined;
}

/** Marks a package that provides the software under another name. */
export const packageOf = (software: string, declared: ManagedPackage): ManagedPackage =>
    declared.name === software ? declared : { ...declared, provides: software };

export const prefixOf = (distribution: Distribution): string =>
    distribution.kind === "tarball" ? distribution.prefix : "/usr";

/** clusterd's own package has its programs in `bin`. Other builds of it may have them in `sbin`. */
export function hasUnknownBinDir(distribution: Distribution): boolean {
    if (distribution.flavour !== "clusterd" || distribution.binDir !== undefined || distribution.kind === "dnf")
        return false;
    return distribution.kind !== "apt" || (distribution.package ?? "aventer-mesos") !== "aventer-mesos";
}

/**
 * The program that a unit starts, and the one to start if that is missing; empty if there is no doubt. `sbin` comes second, because
 * Apache Mesos may have left its programs there.
 */
export function mesosProgram(
    site: SiteConfig,
    distribution: Distribution,
    name: string,
): { readonly program: string; readonly fallback: string } {
    const program = `${mesosInstall(distribution).binDir}/${name}`;
    return distribution === site.distribution && hasUnknownBinDir(distribution)
        ? { program, fallback: `${prefixOf(distribution)}/sbin/${name}` }
        : { program, fallback: "" };
}

/** clusterd's names and dependencies are those of CMakeLists.txt and cmake/CompilationConfigure.cmake in its sources. */
export function mesosInstall(distribution: Distribution): MesosInstall {
    const { flavour } = distribution;
    const isClusterd = flavour === "clusterd";
    const prefix = prefixOf(distribution);
    const installed: MesosInstall = {
        flavour,
        // Agents and frameworks authenticate with CRAM-MD5, which is one of these modules.
        packages: isClusterd && distribution.kind !== "installed" ? [{ name: "libsasl2-modules" }] : [],
        artifacts: [],
        files: {},
        preflight: { unsupported: findUnsupported(distribution), flavour },
        binDir: distribution.binDir ?? `${prefix}/${isClusterd ? "bin" : "sbin"}`,
        launcherDir: distribution.launcherDir ?? `${prefix}/libexec/mesos`,
    };
    switch (distribution.kind) {
        case "apt":
        case "dnf": {
            const { package: name = isClusterd ? "aventer-mesos" : "mesos", version } = distribution;
            return {
                ...installed,
                ...planRepository(distribution),
                packages: [packageOf("mesos", { name, version }), ...installed.packages],
            };
        }
        case "package": {
            const { kind, source, sha256 } = distribution;
            return { ...installed, artifacts: [{ source, sha256, kind }] };
        }
        case "tarball": {
            const { kind, source, sha256 } = distribution;
            return { ...installed, artifacts: [{ source, sha256, kind, prefix }] };
        }
        case "installed":
            return installed;
    }
}
