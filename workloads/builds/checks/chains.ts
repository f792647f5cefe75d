/** The links from a tag to a validated release: each must lead somewhere, or a run would wait for ever. */
import { reportUnknownName } from "../../../site/checks/names";
import type { CheckInput, Report } from "../../../site/checks/report";
import { formatPath } from "../../../site/fieldPath";
import type { SiteConfig } from "../../../site/schema";
import type { ReleaseUser } from "../../../site/workloads/needs";
import { listNeeds } from "../../../site/workloads/workload";
import { listReleaseNames, resolveRelease } from "../plan/chains";
import { buildName } from "../plan/definitions";
import type { BuildsConfig } from "../schema";

type Release = readonly [name: string, config: BuildsConfig["releases"][string]];

const pathOf = (...keys: string[]): string => formatPath(["workloads", "builds", "releases", ...keys]);

function checkUser({ path, release, givesVerdicts }: ReleaseUser, site: SiteConfig, report: Report): void {
    const named = resolveRelease(site, release);
    if (named === undefined)
        reportUnknownName("CAMPAIGN_RELEASE", path, "build", release, [...listReleaseNames(site).keys()], report);
    else if (named.source === undefined)
        report.addError("CAMPAIGN_RELEASE", path, "no delivery makes this release available to tasks", {
            value: release,
            fix: `add ${named.release} to the releases of a delivery that has \`cvmfs\` or \`tarballs: true\``,
        });
    else if (named.run !== undefined && givesVerdicts)
        report.addError("CAMPAIGN_RELEASE", path, "a validation follows a whole release, not one run", {
            value: release,
            fix: `release: ${named.build}`,
        });
}

function checkWaitFor(
    [name, { waitFor, builders }]: Release,
    users: readonly ReleaseUser[],
    site: SiteConfig,
    report: Report,
): void {
    if (waitFor === undefined || waitFor.length === 0) return;
    const validations = users.filter(({ givesVerdicts }) => givesVerdicts);
    const followed = new Map(validations.map((user) => [user.name, resolveRelease(site, user.release)]));
    const builds = waitFor.map((validation, index) => {
        const named = followed.get(validation);
        const isReported = followed.has(validation) && named === undefined;
        if (named?.release === name || isReported) return named?.build;
        const own = [...followed.keys()].filter((other) => followed.get(other)?.release === name);
        report.addError(
            "RELEASE_WAIT",
            `${pathOf(name, "waitFor")}[${index}]`,
            "no such validation follows this release",
            {
                value: validation,
                allowed: own.join(", ") || undefined,
                fix: `set \`release: ${name}\` in ${formatPath(["workloads", "validations", validation])}`,
            },
        );
        return undefined;
    });
    if (builds.includes(undefined)) return;
    for (const build of builders.map((builder) => buildName(name, builder)).filter((one) => !builds.includes(one)))
        report.addWarning(
            "RELEASE_UNVALIDATED",
            pathOf(name, "waitFor"),
            `none of these validations covers ${build}, so its runs are released at once`,
            {
                fix: `add a validation with \`release: ${build}\``,
            },
        );
}

export function checkChains({ site }: CheckInput, report: Report): void {
    const users = listNeeds(site, "releases");
    for (const user of users) checkUser(user, site, report);
    const { builds } = site.workloads;
    if (builds === undefined) return;
    const sources = Object.keys(builds.mirror.sources);
    for (const release of Object.entries(builds.releases)) {
        const [name, { follow }] = release;
        if (follow !== undefined && !sources.includes(follow.source))
            reportUnknownName(
                "FOLLOW_SOURCE",
                pathOf(name, "follow", "source"),
                "source in the mirror",
                follow.source,
                sources,
                report,
            );
        checkWaitFor(release, users, site, report);
    }
}
