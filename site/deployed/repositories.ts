/** Gives the repository of the site's `distribution` to hosts that install Marathon, Metronome or Mesos-DNS, but run no master. */
import { distributionOf, mesosInstall } from "../plan/distribution";
import type { Host } from "../plan/hosts";
import type { HostSpec, SitePlan } from "../plan/types";
import type { SiteConfig } from "../schema";
import type { Choices } from "./choices";
import { SERVICES } from "./resources";
import type { ReadResources } from "./state";

/** In the record of choices: version 1.2 or older has installed one of them on this host without the repository. */
const ownSourceName = (host: string): string => `hosts.${host}.repository`;

/** Such a host has a source of its own, and apt refuses a second entry for one repository with another key. */
function isDeployedWithout(
    { host }: HostSpec,
    name: string,
    paths: readonly string[],
    readResources: ReadResources,
): boolean {
    return SERVICES.list(readResources() ?? []).some(
        ({ files = {}, outputs: { packages = {} }, ...deployed }) =>
            deployed.host === host && name in packages && !paths.some((path) => path in files),
    );
}

export function addRepositories(
    plan: SitePlan,
    site: SiteConfig,
    hosts: ReadonlyMap<string, Host>,
    readResources: ReadResources,
    choices: Choices,
): SitePlan {
    const addRepository = (spec: HostSpec, name = ""): HostSpec => {
        const hasMaster = plan.masters.members.some(({ host }) => host === spec.host);
        if (hasMaster || !spec.packages.some((one) => one.name === name)) return spec;
        const { files, repositoryKey } = mesosInstall(distributionOf(site, hosts.get(spec.host)));
        const paths = Object.keys(files);
        const line = ownSourceName(spec.host);
        const hasOwnSource =
            (!choices.areRecorded || choices.has(line)) && isDeployedWithout(spec, name, paths, readResources);
        if (hasOwnSource) choices.set(line, true);
        if (hasOwnSource || paths.every((path) => path in spec.files)) return spec;
        const shared = Object.entries(files).map(([path, file]) => [path, { ...file, isShared: true }] as const);
        return { ...spec, repositoryKey, files: { ...spec.files, ...Object.fromEntries(shared) } };
    };
    return {
        ...plan,
        services: {
            ...plan.services,
            nameServer: plan.services.nameServer.map((spec) =>
                addRepository(spec, site.discovery?.mesosDns?.package.name),
            ),
        },
        schedulers: plan.schedulers.map((scheduler) => ({
            ...scheduler,
            members: scheduler.members.map((spec) =>
                addRepository(spec, (scheduler.kind === "marathon" ? site.marathon : site.metronome)?.package.name),
            ),
        })),
    };
}
