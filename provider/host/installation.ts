/** Packages for a host, with the sources that they need. */
import type { Artifact, ManagedPackage, Preflight } from "../../site/plan/types";
import type { HostConfigInputs } from "./config";
import { type Download, isRemote, listDownloads, listNodeReleases } from "./downloads";
import { type RequestedPackage, requestPackages } from "./packages";

export interface Installation
    extends Pick<HostConfigInputs, "host" | "connection" | "repositoryKey">, Pick<Preflight, "unsupported"> {
    readonly packages: readonly RequestedPackage[];
    /** Python environments that the host has yet to create. @default - none */
    readonly environments?: readonly Pick<Artifact, "prefix" | "minPython">[];
    /** What the host has yet to fetch. @default - nothing */
    readonly downloads?: readonly Download[];
    /** By architecture. @default - the host needs no Node.js */
    readonly nodeReleases?: Readonly<Record<string, Download>>;
    /** Texts of the planned repositories and their keys, by path. */
    readonly sources: Readonly<Record<string, string>>;
    /** A setup script or a package file may still bring what is missing. @default false */
    readonly isTentative?: boolean;
    /** A setup script may still open the way to a download, for example with a certificate authority. @default false */
    readonly hasSetup?: boolean;
}

type Service = Pick<
    HostConfigInputs,
    | "host"
    | "connection"
    | "repositoryKey"
    | "files"
    | "preflight"
    | "siteVersions"
    | "service"
    | "packages"
    | "artifacts"
    | "nodejs"
>;

const isSource = (path: string): boolean =>
    /^\/etc\/(apt\/(sources\.list\.d|keyrings)|yum\.repos\.d|pki\/rpm-gpg)\//.test(path);

export function describeInstallation(
    service: Service,
    packages: readonly ManagedPackage[],
    artifacts: readonly Artifact[],
): Installation {
    const { host, connection, repositoryKey, files, preflight, siteVersions } = service;
    const sources = Object.entries(files).filter(([path]) => isSource(path));
    return {
        host,
        connection,
        repositoryKey,
        unsupported: preflight.unsupported,
        packages: requestPackages(packages, siteVersions),
        environments: artifacts.flatMap(({ prefix, minPython }) =>
            minPython === undefined ? [] : { prefix, minPython },
        ),
        downloads: listDownloads(service, artifacts).filter(isRemote),
        nodeReleases: listNodeReleases(service),
        sources: Object.fromEntries(sources.map(([path, { content }]) => [path, content])),
    };
}

/** The services of a host are simulated together, because their packages may need or exclude each other. */
export function mergeInstallations(first: Installation, second: Installation): Installation {
    const added = second.packages.filter(({ name }) => !first.packages.some((one) => one.name === name));
    const downloads = [...(first.downloads ?? []), ...(second.downloads ?? [])];
    return {
        ...first,
        downloads: [...new Map(downloads.map((one) => [one.sha256, one])).values()],
        nodeReleases: first.nodeReleases ?? second.nodeReleases,
        repositoryKey: first.repositoryKey ?? second.repositoryKey,
        unsupported: { ...second.unsupported, ...first.unsupported },
        packages: [...first.packages, ...added],
        environments: [...(first.environments ?? []), ...(second.environments ?? [])],
        sources: { ...first.sources, ...second.sources },
    };
}
