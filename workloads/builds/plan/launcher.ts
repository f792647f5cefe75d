/** As whom the store launches builds. */
import type { SiteConfig } from "../../../site/schema";
import type { BuildsConfig } from "../schema";

export const launchTokenSecret = "builds-launch-token";
export const launcherPaths = {
    settings: "/etc/mesos-builds/launcher.json",
    secret: "/etc/mesos-builds/mesos-secret",
    authorities: "/etc/mesos-builds/mesos-authorities.pem",
    token: "/etc/mesos-builds/launch-token",
} as const;

/** Of the store's framework in Mesos, and the default of its principal and its role. */
export const FRAMEWORK_NAME = "builds";

export const principalOf = ({ principal = FRAMEWORK_NAME }: BuildsConfig): string => principal;

/** A store without releases and checks has nothing to launch, and needs no rights in Mesos. */
export function launchesBuilds(site: SiteConfig): boolean {
    const { releases, checks } = site.workloads.builds ?? {};
    return Object.keys({ ...releases, ...checks }).length > 0;
}

export const roleOf = ({ frameworks }: SiteConfig, builds: BuildsConfig): string =>
    frameworks[principalOf(builds)]?.roles[0] ?? FRAMEWORK_NAME;
