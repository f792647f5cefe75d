/** `workloads.builds.checks`: their repositories, and that their code is kept away from releases and tokens. */
import { reportUnknownName } from "../../../site/checks/names";
import type { Report } from "../../../site/checks/report";
import { listMissingLogins } from "../../../site/checks/taskUsers";
import { formatPath } from "../../../site/fieldPath";
import type { SiteConfig } from "../../../site/schema";
import { hasChecks, listCheckPools, locateRepository } from "../plan/pullChecks";
import { checkUser, storeUserOf } from "../plan/users";
import type { BuildsConfig } from "../schema";

function checkLogins(site: SiteConfig, report: Report): void {
    const missing = listMissingLogins(site);
    if (site.metronome?.members !== undefined && !site.metronome.access.restricted)
        missing.push(["metronome.access.restricted", false]);
    for (const [path, value] of missing)
        report.addError("CHECK_LOGIN", path, "a pull request could run code as the user of releases or of the store", {
            value,
            allowed: "true, with workloads.builds.checks",
        });
}

function checkIsolation(site: SiteConfig, builds: BuildsConfig, storePool: string, report: Report): void {
    if (site.taskUsers !== "separate") {
        report.addError("CHECK_USER", "workloads.builds.checks", "the code of pull requests needs a user of its own", {
            fix: "remove `taskUsers: shared`; for a running site, see docs/security.md#users-of-tasks",
        });
        return;
    }
    const fix = "remove this setting";
    if (builds.user === checkUser)
        report.addError(
            "CHECK_USER",
            "workloads.builds.user",
            "pull requests run as this user, and could publish releases",
            { value: builds.user, fix },
        );
    const storeUser = storeUserOf(builds);
    if ([checkUser, "nobody"].includes(storeUser))
        report.addError(
            "CHECK_USER",
            "workloads.builds.store.user",
            "other tasks of this user could read the tokens of the checks",
            { value: storeUser, fix },
        );
    for (const pool of new Set([storePool, ...listCheckPools(builds)]))
        if (site.pools[pool]?.switchUser === false)
            report.addError(
                "CHECK_USER",
                formatPath(["pools", pool, "switchUser"]),
                "checks of pull requests and their store need separate users",
                { value: false, fix },
            );
}

export function checkPullChecks(site: SiteConfig, builds: BuildsConfig, storePool: string, report: Report): void {
    if (!hasChecks(builds)) return;
    checkIsolation(site, builds, storePool, report);
    checkLogins(site, report);
    const { sources } = builds.mirror;
    for (const [name, check] of Object.entries(builds.checks)) {
        const path = formatPath(["workloads", "builds", "checks", name]);
        const url = sources[check.source];
        const location = locateRepository(check, url ?? "");
        if (url === undefined)
            reportUnknownName(
                "CHECK_SOURCE",
                `${path}.source`,
                "source in the mirror",
                check.source,
                Object.keys(sources),
                report,
            );
        else if (location === undefined)
            report.addError("CHECK_REPOSITORY", `${path}.source`, "its URL does not name a repository on a server", {
                value: url,
                fix: "set api and repository in this check",
            });
        else if (location.api.startsWith("http:"))
            report.addWarning("CHECK_PLAIN_HTTP", `${path}.api`, "the token would be sent without encryption", {
                value: location.api,
                fix: "set api to an https URL",
            });
    }
}
