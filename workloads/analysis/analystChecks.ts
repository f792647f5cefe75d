/** Analysts run arbitrary code. Nothing in the stack file may let them act as each other, or as a service. */
import { groupBy } from "../../common/groupBy";
import type { Report } from "../../site/checks/report";
import { listMissingLogins } from "../../site/checks/taskUsers";
import { schedulerRole, schedulerUser } from "../../site/plan/schedulers";
import type { SiteConfig } from "../../site/schema";
import { listNeeds } from "../../site/workloads/workload";
import { type AnalysisConfig, listAnalysts } from "./analysts";
import { USER_NAME } from "./program/settings";

function checkNames(site: SiteConfig, analysis: AnalysisConfig, report: Report): void {
    const analysts = listAnalysts(site);
    if (analysts.length === 0)
        report.addError("EMPTY", "workloads.analysis.users", "must not be empty", { fix: "alice: {host: AGENT}" });
    for (const { name, path } of analysts.filter((analyst) => !USER_NAME.test(analyst.name)))
        report.addError("ANALYSIS_USER", path, "cannot be part of a host name and a login name", {
            value: name,
            allowed: "up to 23 lower-case letters, digits and inner hyphens, beginning with a letter",
        });
    if (analysis.principal in site.frameworks && schedulerRole(site, analysis) === "*")
        report.addError("ROLE_EVERYBODY", "workloads.analysis.role", "the role * has no quota and no roles below it", {
            value: "*",
            fix: `make another role the first of frameworks.${analysis.principal}.roles`,
        });
    for (const field of ["user", "uid", "home", "role"] as const) {
        const given = analysts.filter((analyst) => analyst[field] !== undefined);
        for (const [value, [first, ...others]] of groupBy(given, (analyst) => String(analyst[field])))
            for (const { path } of others)
                report.addError("ANALYSIS_SHARED", `${path}.${field}`, `${first.name} has the same ${field}`, {
                    value,
                    fix: "use another one; for a group that shares everything, declare a single user",
                });
    }
}

function checkSystemUsers(site: SiteConfig, analysis: AnalysisConfig, report: Report): void {
    const { marathon, metronome, frameworks } = site;
    const others = listNeeds(site, "frameworks").flatMap(({ hasOwnUsers, config }) => (hasOwnUsers ? [] : config));
    const services = [marathon, metronome, ...others].filter((one) => one !== undefined);
    const taken = [
        ...["root", "nobody", site.ssh.user, analysis.systemUser, ...listNeeds(site, "reservedUsers")],
        ...services.flatMap((service) => [service.systemUser, schedulerUser(site, service)]),
        ...Object.entries(frameworks).flatMap(([principal, { users }]) =>
            principal === analysis.principal || principal === marathon?.principal ? [] : users,
        ),
    ];
    for (const { user, path } of listAnalysts(site).filter((analyst) => taken.includes(analyst.user)))
        report.addError("ANALYSIS_SHARED", `${path}.user`, "services or other tasks also run as this user", {
            value: user,
            fix: "use a system user that only this analyst has",
        });
}

function checkLogins(site: SiteConfig, analysis: AnalysisConfig, report: Report): void {
    const { marathon, metronome } = site;
    for (const [path, value] of listMissingLogins(site))
        report.addError("ANALYSIS_LOGIN", path, "every analyst could run code as another user", {
            value,
            allowed: "true, with workloads.analysis",
        });
    if (metronome?.members === undefined) return;
    if (![analysis.principal, marathon?.principal].includes(metronome.principal)) return;
    const message = "Metronome has no password, so all its clients can run jobs as any analyst";
    const details = { value: metronome.principal, fix: "give Metronome a principal of its own" };
    // Without its firewall, the analysts themselves are among these clients.
    if (metronome.access.restricted) report.addWarning("ANALYSIS_LOGIN", "metronome.principal", message, details);
    else report.addError("ANALYSIS_LOGIN", "metronome.principal", message, details);
}

export function checkAnalysts(site: SiteConfig, analysis: AnalysisConfig, report: Report): void {
    checkNames(site, analysis, report);
    checkSystemUsers(site, analysis, report);
    checkLogins(site, analysis, report);
}
