/**
 * Installation of Marathon and Metronome. As published, neither depends on Mesos' library or starts on Java 17 by itself, and Marathon's
 * package puts the program where no other one does (`tools/packager` and `build.sbt` in Marathon's sources).
 */
import { createHash } from "node:crypto";
import { locateImage } from "../../common/imageName";
import type { Distribution, SiteConfig } from "../schema";
import type { PlanContext } from "./context";
import { distributionOf, mesosInstall, packageOf } from "./distribution";
import { type Flags, managedFile } from "./files";
import { type Host, resolveHosts } from "./hosts";
import { secretMark } from "./secrets";
import { javaPackage, releaseArtifact, releaseDir } from "./systems";
import type { Artifact, HostSpec, Preflight } from "./types";

type Kind = "marathon" | "metronome";
type Source = Pick<
    NonNullable<SiteConfig["metronome"]>,
    "package" | "packageFile" | "tarball" | "image" | "program" | "mesosLibrary" | "mesosDriver"
>;

/** As lines of a stack file. Mesosphere's downloads are gone, and only Marathon has an image (docs/systems.md). */
export const suggestedSources: Readonly<Record<Kind, string>> = {
    marathon: 'image: {source: "mesosphere/marathon:v1.11.24"}',
    metronome: "tarball: {source: vendor/metronome.tgz}",
};

const OFFICIAL = "/usr/share/marathon/bin/marathon";
/** Of packages that others have made. */
const LINKED = "/usr/bin/marathon";

/** Starts the official program, or the one that another package has linked. */
export const marathonCommand = `/bin/sh -c 'if [ -x ${OFFICIAL} ]; then exec ${OFFICIAL}; else exec ${LINKED}; fi'`;

/** @returns undefined for Marathon's package, which {@link marathonCommand} starts */
export function schedulerProgram(kind: Kind, { program, tarball, image }: Source): string | undefined {
    if (program !== undefined) return program;
    if ((tarball ?? image) !== undefined) return `${releaseDir(kind)}/bin/${kind}`;
    return kind === "metronome" ? "/usr/bin/metronome" : undefined;
}

/** A site's own package is expected to bring what it needs. */
const isAsPublished = (kind: Kind, { program, tarball, image }: Source): boolean =>
    (tarball ?? image) !== undefined || (kind === "marathon" && program === undefined);

/**
 * With `auto` the host decides (provider/host/schedulerDriver.ts). clusterd's own package is known to have no bindings, and saying so
 * updates the scheduler in the same run that moves its host to it.
 */
function driverVariable(
    { mesosDriver, mesosLibrary, program }: Source,
    distribution: Distribution,
): string | undefined {
    if (mesosDriver !== "auto") return mesosDriver;
    const isClusterd = mesosInstall(distribution).packages.some(({ name }) => name === "aventer-mesos");
    return isClusterd && mesosLibrary === undefined && program === undefined ? "http" : undefined;
}

export function javaVariables(kind: Kind, source: Source, site: SiteConfig, host: Host): Flags {
    const distribution = distributionOf(site, host);
    const driver = { PULUMI_MESOS_DRIVER: driverVariable(source, distribution) };
    if (!isAsPublished(kind, source)) return { ...driver, MESOS_NATIVE_JAVA_LIBRARY: source.mesosLibrary };
    // Java itself looks in /usr/lib.
    const library = distribution.kind === "tarball" ? `${distribution.prefix}/lib/libmesos.so` : undefined;
    return {
        ...driver,
        // Java 8 ignores this variable. It does not know the option that later versions need.
        JDK_JAVA_OPTIONS: "--add-opens=java.base/java.lang=ALL-UNNAMED",
        MESOS_NATIVE_JAVA_LIBRARY: source.mesosLibrary ?? library,
    };
}

/** Masters and agents install Mesos themselves. */
function hasMesos({ site, hosts }: PlanContext, host: Host): boolean {
    const members = [...(site.masters.members ?? []), ...Object.values(site.pools).flatMap((pool) => pool.hosts)];
    return resolveHosts(members, hosts).some(({ name }) => name === host.name);
}

const loginFile = (kind: Kind): string => `/etc/${kind}/registry-login`;

function imageArtifact(kind: Kind, image: NonNullable<Source["image"]>, program: string | undefined): Artifact {
    const { source, sha256, folder, loginSecret } = image;
    const { url, tag } = locateImage(source);
    return {
        source: `${url}:${tag}`,
        // Hosts know an artifact by this, and another folder of the same image is another release.
        sha256: folder === `/${kind}` ? sha256 : createHash("sha256").update(`${sha256}${folder}`).digest("hex"),
        kind: "image",
        prefix: releaseDir(kind),
        image: {
            digest: `sha256:${sha256}`,
            folder,
            program: program === undefined ? `bin/${kind}` : undefined,
            loginFile: loginSecret && loginFile(kind),
        },
    };
}

/** @returns undefined for a package from a repository */
export function schedulerArtifact(kind: Kind, { image, tarball, packageFile, program }: Source): Artifact | undefined {
    if (image !== undefined) return imageArtifact(kind, image, program);
    if (tarball !== undefined) return releaseArtifact(kind, tarball);
    return packageFile && { ...packageFile, kind: "package" };
}

function findUnsupported(kind: Kind, file = ""): Preflight["unsupported"] {
    const explain = (format: string): string =>
        `${kind}.packageFile is ${format} package; \`image\` and \`tarball\` work on every system`;
    if (file.endsWith(".deb")) return { dnf: explain("a Debian") };
    return file.endsWith(".rpm") ? { apt: explain("an RPM") } : undefined;
}

export function schedulerInstall(
    kind: Kind,
    source: Source,
    context: PlanContext,
    host: Host,
): Pick<HostSpec, "packages" | "artifacts" | "files" | "repositoryKey"> & Pick<Preflight, "unsupported"> {
    const artifact = schedulerArtifact(kind, source);
    const java = isAsPublished(kind, source) ? [{ name: javaPackage }] : [];
    const loginSecret = source.image?.loginSecret;
    const login = loginSecret === undefined ? {} : { [loginFile(kind)]: managedFile(secretMark(loginSecret)) };
    const unsupported = findUnsupported(kind, source.packageFile?.source);
    const needsLibrary = source.mesosDriver !== "http" && source.mesosLibrary === undefined;
    const needsMesos = isAsPublished(kind, source) && needsLibrary && !hasMesos(context, host);
    const mesos = needsMesos ? mesosInstall(distributionOf(context.site, host)) : undefined;
    return {
        packages: [...(mesos?.packages ?? []), ...(artifact ? java : [packageOf(kind, source.package)])],
        artifacts: [...(mesos?.artifacts ?? []), ...(artifact ? [artifact] : [])],
        files: { ...mesos?.files, ...login },
        repositoryKey: mesos?.repositoryKey,
        unsupported: unsupported ? { ...mesos?.preflight.unsupported, ...unsupported } : mesos?.preflight.unsupported,
    };
}
