/** Tasks that run as the same user can read each other's files, and those of builds include the store's password. */
import { formatPath } from "../fieldPath";
import { schedulerUser } from "../plan/schedulers";
import { storeUserOf } from "../plan/taskUsers";
import type { SiteConfig } from "../schema";
import type { CheckInput, Report } from "./report";

export const buildUserRisk = "could read the store's password and replace released packages";

/** The users of builds and store, except `nobody`, which has a warning of its own. */
export function reservedUsers({ workloads: { builds } }: SiteConfig): string[] {
    return builds === undefined ? [] : [builds.user, storeUserOf(builds)].filter((user) => user !== "nobody");
}

/** Settings that let a task start another one as a different user, each with its path and value. */
export function listMissingLogins({ authentication, marathon }: SiteConfig): [path: string, value: boolean | string][] {
    const logins = {
        "authentication.frameworks": authentication.frameworks,
        "authentication.http": authentication.http,
        "marathon.authentication": marathon?.members === undefined || marathon.authentication,
    };
    return Object.entries(logins).filter(([, isRequired]) => isRequired !== true);
}

function checkNobody({ frameworks, workloads: { builds }, taskUsers }: SiteConfig, report: Report): void {
    const change =
        taskUsers === "separate" ? "remove nobody" : "set taskUsers: separate, and remove nobody where it is named";
    const details = { value: "nobody", fix: `${change}; for a running site, see docs/security.md#users-of-tasks` };
    if (builds !== undefined && [builds.user, storeUserOf(builds)].includes("nobody")) {
        const path = builds.user === "nobody" ? "workloads.builds.user" : "workloads.builds.store.user";
        report.addWarning("USER_NOBODY", path, `every task of this user ${buildUserRisk}`, details);
    }
    const sharing = Object.keys(frameworks).filter((principal) => frameworks[principal]?.users.includes("nobody"));
    if (sharing.length > 1)
        report.addWarning(
            "USER_NOBODY",
            "frameworks",
            `the tasks of ${sharing.join(", ")} share a user, and can read each other's files`,
            details,
        );
}

/** Only Marathon and Metronome need the users of builds, and not for tasks that name none. */
function checkReservedUsers(site: SiteConfig, report: Report): void {
    const { marathon, metronome, workloads, taskUsers } = site;
    const reserved = reservedUsers(site);
    const reportUser = (path: string, user: string, fix: string): void => {
        const message = `builds use this user: other tasks ${buildUserRisk}`;
        if (taskUsers === "separate") report.addError("BUILDS_USER_SHARED", path, message, { value: user, fix });
        else report.addWarning("BUILDS_USER_SHARED", path, message, { value: user, fix });
    };
    for (const [principal, { users }] of Object.entries(site.frameworks)) {
        if (principal === marathon?.principal || principal === metronome?.principal) continue;
        for (const user of users.filter((name) => reserved.includes(name)))
            reportUser(formatPath(["frameworks", principal, "users"]), user, "give the framework another user");
    }
    const schedulers = {
        marathon,
        metronome,
        "workloads.workQueue": workloads.workQueue,
        "workloads.dds": workloads.dds,
    };
    for (const [path, config] of Object.entries(schedulers)) {
        if (config?.members === undefined) continue;
        const user = schedulerUser(site, config);
        if (reserved.includes(user))
            reportUser(
                `${path}.user`,
                user,
                "give builds a user of their own: taskUsers: separate, without workloads.builds.user",
            );
    }
}

function checkSwitchUser({ site, uses }: CheckInput, report: Report): void {
    const { builds } = site.workloads;
    if (builds === undefined) return;
    const storePools = uses
        .filter(({ host, role }) => host === builds.store.host && role === "mesosAgent")
        .map(({ section }) => section[1] ?? "");
    for (const pool of new Set([...storePools, ...Object.values(builds.builders).map((builder) => builder.pool)]))
        if (site.pools[pool]?.switchUser === false)
            report.addWarning(
                "BUILDS_USER_SHARED",
                formatPath(["pools", pool, "switchUser"]),
                `all tasks of this pool run as root, and ${buildUserRisk}`,
                { value: false, fix: "remove this setting" },
            );
}

/** Checks which tasks share a system user. */
export function checkTaskUsers(input: CheckInput, report: Report): void {
    checkNobody(input.site, report);
    checkReservedUsers(input.site, report);
    checkSwitchUser(input, report);
}
