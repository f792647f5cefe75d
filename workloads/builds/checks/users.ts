/** Tasks that run as the same user can read each other's files, and those of builds include the store's password. */
import * as z from "zod";
import type { DeclaredWork, DefinitionReport } from "../../../site/checks/definitions/work";
import type { CheckInput, Report } from "../../../site/checks/report";
import { describeNobody } from "../../../site/checks/taskUsers";
import { formatPath } from "../../../site/fieldPath";
import { schedulerUser } from "../../../site/plan/schedulers";
import type { SiteConfig } from "../../../site/schema";
import { listNeeds } from "../../../site/workloads/workload";
import { storeAppId } from "../plan/definitions";
import { principalOf } from "../plan/launcher";
import { reservedUsers, storeUserOf } from "../plan/users";

const buildUserRisk = "could read the store's password and replace released packages";

const userSchema = z.object({ user: z.string().optional() });
/** The checks of definitions report those that do not fit. */
const usersSchema = userSchema.extend({ containers: z.array(userSchema).default([]), run: userSchema.optional() });

/** Apps, pods and jobs must not run as the users of release builds. */
export function checkBuildUsers({ site, items, jobs }: DeclaredWork, report: DefinitionReport): void {
    const reserved = reservedUsers(site);
    const checkUser = (user: string | undefined, path: string): void => {
        if (user === undefined || !reserved.includes(user)) return;
        const message = `builds use this user: the task ${buildUserRisk}`;
        const details = { value: user, fix: "use another user" };
        if (site.taskUsers === "separate") report.refuse("BUILDS_USER_SHARED", path, message, details);
        else report.warn("BUILDS_USER_SHARED", path, message, details);
    };
    for (const { definition, source } of [...items, ...jobs]) {
        const users = usersSchema.safeParse(definition).data;
        if (users === undefined || definition.id === storeAppId) continue;
        checkUser(users.user, `${source}/user`);
        users.containers.forEach(({ user }, index) => checkUser(user, `${source}/containers(${index})/user`));
        checkUser(users.run?.user, `${source}/run/user`);
    }
}

function checkNobody(site: SiteConfig, report: Report): void {
    const { builds } = site.workloads;
    if (builds === undefined || ![builds.user, storeUserOf(builds)].includes("nobody")) return;
    const path = builds.user === "nobody" ? "workloads.builds.user" : "workloads.builds.store.user";
    report.addWarning("USER_NOBODY", path, `every task of this user ${buildUserRisk}`, describeNobody(site));
}

/** Only Marathon and the store need the users of builds, and not for tasks that name none. */
function checkReservedUsers(site: SiteConfig, report: Report): void {
    const { marathon, metronome, taskUsers } = site;
    const reserved = reservedUsers(site);
    const { builds } = site.workloads;
    // Also without releases, as in a rehearsal.
    const ofStore = builds && principalOf(builds);
    const reportUser = (path: string, user: string, fix: string): void => {
        const message = `builds use this user: other tasks ${buildUserRisk}`;
        if (taskUsers === "separate") report.addError("BUILDS_USER_SHARED", path, message, { value: user, fix });
        else report.addWarning("BUILDS_USER_SHARED", path, message, { value: user, fix });
    };
    for (const [principal, { users }] of Object.entries(site.frameworks)) {
        if ([marathon?.principal, ofStore].includes(principal)) continue;
        for (const user of users.filter((name) => reserved.includes(name)))
            reportUser(formatPath(["frameworks", principal, "users"]), user, "give the framework another user");
    }
    const schedulers = [
        { path: "marathon", config: marathon },
        { path: "metronome", config: metronome },
        ...listNeeds(site, "frameworks").filter(({ hasOwnUsers }) => hasOwnUsers !== true),
    ];
    for (const { path, config } of schedulers) {
        if (config?.members === undefined) continue;
        const user = schedulerUser(site, config);
        if (reserved.includes(user))
            reportUser(
                `${path}.user`,
                user,
                "give builds a user of their own: remove workloads.builds.user and `taskUsers: shared`",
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

/** Checks which tasks share a system user with builds. */
export function checkSharedUsers(input: CheckInput, report: Report): void {
    checkNobody(input.site, report);
    checkReservedUsers(input.site, report);
    checkSwitchUser(input, report);
}
