/**
 * Installation of Marathon and Metronome. As published, neither depends on Mesos' library or starts on Java 17 by itself, and Marathon's
 * package puts the program where no other one does (`tools/packager` and `build.sbt` in Marathon's sources).
 */
import type { Distribution, SiteConfig } from "../schema";
import type { PlanContext } from "./context";
import { distributionOf, mesosInstall, packageOf } from "./distribution";
import type { Flags } from "./files";
import { type Host, resolveHosts } from "./hosts";
import { javaPackage, releaseArtifact, releaseDir } from "./systems";
import type { HostSpec, Preflight } from "./types";

type Kind = "marathon" | "metronome";
type Source = Pick<
    NonNullable<SiteConfig["metronome"]>,
    "package" | "tarball" | "program" | "mesosLibrary" | "mesosDriver"
>;

const OFFICIAL = "/usr/share/marathon/bin/marathon";
/** Of packages that others have made. */
const LINKED = "/usr/bin/marathon";

/** Starts the official program, or the one that another package has linked. */
export const marathonCommand = `/bin/sh -c 'if [ -x ${OFFICIAL} ]; then exec ${OFFICIAL}; else exec ${LINKED}; fi'`;

/** @returns undefined for Marathon's package, which {@link marathonCommand} starts */
export function schedulerProgram(kind: Kind, { program, tarball }: Source): string | undefined {
    if (program !== undefined) return program;
    if (tarball !== undefined) return `${releaseDir(kind)}/bin/${kind}`;
    return kind === "metronome" ? "/usr/bin/metronome" : undefined;
}

/** A site's own package is expected to bring what it needs. */
const isAsPublished = (kind: Kind, { program, tarball }: Source): boolean =>
    tarball !== undefined || (kind === "marathon" && program === undefined);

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

export function schedulerInstall(
    kind: Kind,
    source: Source,
    context: PlanContext,
    host: Host,
): Pick<HostSpec, "packages" | "artifacts" | "files" | "repositoryKey"> & Pick<Preflight, "unsupported"> {
    const { tarball } = source;
    const needsLibrary = source.mesosDriver !== "http" && source.mesosLibrary === undefined;
    const needsMesos = isAsPublished(kind, source) && needsLibrary && !hasMesos(context, host);
    const mesos = needsMesos ? mesosInstall(distributionOf(context.site, host)) : undefined;
    return {
        packages: [...(mesos?.packages ?? []), tarball ? { name: javaPackage } : packageOf(kind, source.package)],
        artifacts: [...(mesos?.artifacts ?? []), ...(tarball ? [releaseArtifact(kind, tarball)] : [])],
        files: mesos?.files ?? {},
        repositoryKey: mesos?.repositoryKey,
        unsupported: mesos?.preflight.unsupported,
    };
}
