/** Apps, pods and jobs must not run as the users of release builds. */
import { asObject, objectsIn } from "../../../common/json";
import type { DeclaredWork, DefinitionReport } from "../../../site/checks/definitions/work";
import { storeAppId } from "../plan/definitions";
import { reservedUsers } from "../plan/users";
import { buildUserRisk } from "./users";

export function checkBuildUsers({ site, items, jobs }: DeclaredWork, report: DefinitionReport): void {
    const reserved = reservedUsers(site);
    const checkUser = (user: unknown, path: string): void => {
        if (typeof user !== "string" || !reserved.includes(user)) return;
        const message = `builds use this user: the task ${buildUserRisk}`;
        const details = { value: user, fix: "use another user" };
        if (site.taskUsers === "separate") report.refuse("BUILDS_USER_SHARED", path, message, details);
        else report.warn("BUILDS_USER_SHARED", path, message, details);
    };
    for (const { definition, source } of items) {
        if (definition.id === storeAppId) continue;
        checkUser(definition["user"], `${source}/user`);
        objectsIn(definition["containers"]).forEach(({ user }, index) =>
            checkUser(user, `${source}/containers(${index})/user`),
        );
    }
    for (const { definition, source } of jobs) checkUser(asObject(definition["run"])["user"], `${source}/run/user`);
}
