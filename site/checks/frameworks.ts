/** `frameworks`, `readers` and `authentication`: principals, their roles and users. */
import { formatPath } from "../fieldPath";
import {
    agentPrincipal,
    frontPagePrincipal,
    mesosDnsPrincipal,
    monitorPrincipal,
    operatorPrincipal,
} from "../plan/principals";
import type { SiteConfig } from "../schema";
import { listNeeds } from "../workloads/workload";
import { checkName, checkRoleName } from "./names";
import type { CheckInput, Report } from "./report";

function checkPrincipalName(site: SiteConfig, principal: string, path: string, report: Report): void {
    checkName("PRINCIPAL_NAME", path, principal, report);
    const reserved = [operatorPrincipal, agentPrincipal];
    if (site.monitoring !== undefined) reserved.push(monitorPrincipal);
    if (site.frontPage !== undefined) reserved.push(frontPagePrincipal);
    if (site.discovery?.mesosDns !== undefined) reserved.push(mesosDnsPrincipal);
    if (reserved.includes(principal))
        report.addError("PRINCIPAL_RESERVED", path, "the site itself uses this principal", {
            value: principal,
            allowed: `anything but ${reserved.join(", ")}`,
        });
}

function checkReader(site: SiteConfig, principal: string, report: Report): void {
    const path = formatPath(["readers", principal]);
    checkPrincipalName(site, principal, path, report);
    if (Object.hasOwn(site.frameworks, principal))
        report.addError("PRINCIPAL_TAKEN", path, "is also the principal of a framework", {
            value: principal,
            allowed: "a name that is not under `frameworks`",
            fix: "rename the reader; to let a framework read its tasks, set its `viewTasks: true`",
        });
}

function checkFramework(site: SiteConfig, principal: string, createdUsers: ReadonlySet<string>, report: Report): void {
    const { roles = [], users = [] } = site.frameworks[principal] ?? {};
    const path = formatPath(["frameworks", principal]);
    checkPrincipalName(site, principal, path, report);
    roles.forEach((role, index) => checkRoleName(`${path}.roles[${index}]`, role, report));
    // The agents of a stack without pools belong to another one.
    if (Object.keys(site.pools).length === 0) return;
    users.forEach((user, index) => {
        if (!createdUsers.has(user))
            report.addWarning(
                "FRAMEWORK_USER",
                `${path}.users[${index}]`,
                "no pool creates this user; tasks fail on hosts without it",
                { value: user, fix: "declare it under `users` of the pools" },
            );
    });
}

function checkAuthentication({ authentication }: SiteConfig, report: Report): void {
    const { http, frameworks, agents, executors } = authentication;
    for (const [name, value] of Object.entries({ http, frameworks, agents }))
        if (value !== true)
            report.addWarning(
                "AUTHENTICATION_OFF",
                `authentication.${name}`,
                "everybody who can reach the cluster has full access here",
                { value, fix: value === "offered" ? "after this up, remove the setting and run up again" : undefined },
            );
    if (http && !executors)
        report.addWarning(
            "EXECUTORS_OFF",
            "authentication.executors",
            "task groups (Marathon's pods) cannot start: their executor must authenticate to its agent",
            { value: false, fix: "remove this setting; the default is true" },
        );
}

/** Checks `frameworks`, `readers` and `authentication`. */
export function checkFrameworks({ site }: CheckInput, report: Report): void {
    const poolUsers = Object.values(site.pools).flatMap(({ users }) => users.map(({ name }) => name));
    const createdUsers = new Set(["root", "nobody", ...poolUsers, ...listNeeds(site, "createdUsers")]);
    for (const principal of Object.keys(site.frameworks)) checkFramework(site, principal, createdUsers, report);
    for (const principal of Object.keys(site.readers)) checkReader(site, principal, report);
    checkAuthentication(site, report);
}
