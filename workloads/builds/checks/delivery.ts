/** `workloads.builds.deliveries`: each has something to deliver, and a folder and a user of its own. */
import { checkName, reportUnknownName } from "../../../site/checks/names";
import type { CheckInput, Report } from "../../../site/checks/report";
import { formatPath } from "../../../site/fieldPath";
import { isBelow } from "../../../site/plan/makeHostSpec";
import type { SiteConfig } from "../../../site/schema";
import type { DeclaredDelivery } from "../deliverySchema";
import { deliveryDir, listDeliveries } from "../plan/delivery";
import { hasTarget } from "../program/delivery/settings";
import type { BuildsConfig } from "../schema";

type Entry = readonly [name: string, config: DeclaredDelivery];

const pathOf = (...keys: string[]): string => formatPath(["workloads", "builds", "deliveries", ...keys]);

function checkUser([name, { user, cvmfs }]: Entry, { frameworks }: SiteConfig, report: Report): void {
    if (cvmfs !== undefined && user === undefined)
        report.addError("DELIVERY_USER", pathOf(name, "cvmfs"), "only the repository's owner can publish", {
            value: cvmfs.repository,
            fix: `set ${pathOf(name, "user")} to CVMFS_USER from the repository's server.conf`,
        });
    if (user !== undefined && Object.values(frameworks).some(({ users }) => users.includes(user)))
        report.addWarning(
            "DELIVERY_TASK_USER",
            pathOf(name, "user"),
            "tasks on this host could change releases and read keys",
            {
                value: user,
                fix: "use a user that runs no tasks",
            },
        );
}

/** @param earlier the deliveries before this one on the same host */
function checkFolder([name, config]: Entry, earlier: readonly Entry[], builds: BuildsConfig, report: Report): void {
    const dir = deliveryDir(name, config);
    const taken = ["/cvmfs", builds.mirror.dir, ...earlier.map((entry) => deliveryDir(...entry))];
    if (config.host === builds.store.host) taken.push(builds.store.dir);
    const clash = taken.find((other) => isBelow(dir, other) || isBelow(other, dir));
    if (clash !== undefined)
        report.addError("DELIVERY_DIR", pathOf(name, "dir"), `overlaps with ${clash}`, {
            value: dir,
            fix: `use a folder of its own, such as /srv/delivery-${name}`,
        });
    const key = config.packages?.signingKeyFile;
    if (key !== undefined && isBelow(key, dir))
        report.addError(
            "DELIVERY_KEY",
            pathOf(name, "packages", "signingKeyFile"),
            `is in ${dir}, where files are served and deleted`,
            {
                value: key,
                fix: "move the key, for example below /etc",
            },
        );
}

/** Two deliveries with different `keep` would add and remove the same release forever. */
function checkRepository([name, { cvmfs, releases }]: Entry, earlier: readonly Entry[], report: Report): void {
    if (cvmfs === undefined) return;
    releases.forEach((release, index) => {
        const first = earlier.find(
            ([, other]) => other.cvmfs?.repository === cvmfs.repository && other.releases.includes(release),
        );
        if (first !== undefined)
            report.addError(
                "DELIVERY_TWICE",
                `${pathOf(name, "releases")}[${index}]`,
                `${first[0]} already delivers this release to ${cvmfs.repository}`,
                {
                    value: release,
                    fix: "remove the release from one of the two deliveries",
                },
            );
    });
}

export function checkDeliveries({ site }: CheckInput, report: Report): void {
    const { builds } = site.workloads;
    if (builds === undefined) return;
    const known = Object.keys(builds.releases);
    listDeliveries(site).forEach((entry, position, all) => {
        const [name, config] = entry;
        checkName("DELIVERY_NAME", pathOf(name), name, report);
        if (!hasTarget(config))
            report.addError("DELIVERY_EMPTY", pathOf(name), "delivers nothing", {
                allowed: "at least one of `cvmfs`, `tarballs` and `packages`",
                fix: "tarballs: true",
            });
        for (const [index, release] of config.releases.entries())
            if (!known.includes(release))
                reportUnknownName(
                    "DELIVERY_RELEASE",
                    `${pathOf(name, "releases")}[${index}]`,
                    "release",
                    release,
                    known,
                    report,
                );
        const earlier = all.slice(0, position);
        const neighbours = earlier.filter(([, { host }]) => host === config.host);
        checkUser(entry, site, report);
        checkFolder(entry, neighbours, builds, report);
        checkRepository(entry, earlier, report);
    });
}
