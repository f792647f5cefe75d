/** Whether the hosts can get Marathon, Metronome and Docker from anywhere. */
import { formatPath } from "../fieldPath";
import { distributionOf } from "../plan/distribution";
import { resolveHosts } from "../plan/hosts";
import { suggestedSources } from "../plan/schedulerInstall";
import { listSetupSections } from "../plan/setup";
import { dockerPackages } from "../plan/systems";
import type { Distribution } from "../schema";
import type { CheckInput, Report } from "./report";

/** A repository of the site's own may have any package, and so may hosts that were prepared in another way. */
function bringsOnlyMesos(distribution: Distribution): boolean {
    if (distribution.kind !== "apt") return distribution.kind === "package" || distribution.kind === "tarball";
    const lines = distribution.repository?.trim().split("\n");
    return lines?.every((line) => line.includes("//rpm.aventer.biz/")) === true;
}

function checkSchedulerSource(kind: "marathon" | "metronome", { site, hosts }: CheckInput, report: Report): void {
    const config = site[kind];
    if (config === undefined) return;
    const hasPackage = config.package.name !== kind || config.package.version !== undefined;
    const sources = (["image", "packageFile", "tarball"] as const).filter((field) => config[field] !== undefined);
    const [first] = sources;
    const given = [...sources, ...(hasPackage ? ["package"] : []), ...(config.existing ? ["existing"] : [])];
    if (first !== undefined && given.length > 1)
        report.addError("SCHEDULER_SOURCE", `${kind}.${first}`, "a server has only one source", {
            value: given,
            allowed: "one of `image`, `tarball`, `packageFile`, `package` and `existing`",
            fix: "remove the others",
        });
    if (given.length > 0 || config.program !== undefined) return;
    if (resolveHosts(config.members ?? [], hosts).some((host) => bringsOnlyMesos(distributionOf(site, host))))
        report.addWarning("SCHEDULER_SOURCE", kind, `no repository is known to have the package ${kind}`, {
            fix: `add \`${suggestedSources[kind]}\`${kind === "metronome" ? " with an archive of your own," : ""} and run pulumi-mesos pin; if your hosts can install the package, set \`package.version\`. See docs/systems.md#where-the-programs-come-from`,
        });
}

const mentionsDocker = (text: string): boolean => /docker|moby/.test(text);

function checkDockerSource({ site, hosts }: CheckInput, report: Report): void {
    const pools = Object.entries(site.pools).filter(
        ([, { containerizers, packages, flags }]) =>
            containerizers.includes("docker") && !packages.some(mentionsDocker) && flags["docker"] === undefined,
    );
    if (pools.length === 0) return;
    // The files of scripts have not been read yet, so each of them may install it.
    const prepared = new Set(
        listSetupSections(site)
            .filter(({ steps }) => steps.some(({ script }) => script === undefined || mentionsDocker(script)))
            .flatMap((section) => section.hosts),
    );
    const poolsByFix = new Map<string, string[]>();
    for (const [name, pool] of pools) {
        const kinds = resolveHosts(pool.hosts, hosts)
            .filter((host) => !prepared.has(host.name))
            .map((host) => distributionOf(site, host).kind);
        if (kinds.every((kind) => kind === "installed")) continue;
        const packages = [...new Set([...pool.packages, ...dockerPackages])].join(", ");
        const fix = kinds.includes("dnf")
            ? "install and start docker-ce in the pool's `setup`"
            : `on Debian 12 and Ubuntu, set the pool's \`packages: [${packages}]\``;
        poolsByFix.set(fix, [...(poolsByFix.get(fix) ?? []), name]);
    }
    for (const [fix, [name = "", ...others]] of poolsByFix) {
        const also = others.length === 0 ? "" : `; the same goes for ${others.join(", ")}`;
        report.addWarning(
            "DOCKER_SOURCE",
            formatPath(["pools", name, "containerizers"]),
            `nothing installs Docker, and the agents do not start without it${also}`,
            { value: site.pools[name]?.containerizers, fix: `${fix}; see docs/recipes.md#run-apps-with-docker` },
        );
    }
}

export function checkSources(input: CheckInput, report: Report): void {
    checkSchedulerSource("marathon", input, report);
    checkSchedulerSource("metronome", input, report);
    checkDockerSource(input, report);
}
