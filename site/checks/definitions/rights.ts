/**
 * Roles and users of apps, pods and jobs against the rights of the framework that starts them. A role that Mesos does not grant is worse
 * than a failed task: the master answers 403, on which Marathon's driver ends the whole process.
 */
import { formatPath } from "../../fieldPath";
import { isStackOfApps } from "../../plan/appStack";
import type { SiteConfig } from "../../schema";
import type { DeclaredWork, DefinitionReport } from "./work";
import { parseApp } from "../../../definitions/marathon/parsed";
import { parseJob } from "../../../definitions/metronome/parsed";

interface Rights {
    readonly roles: readonly string[];
    readonly users: readonly string[];
    /** The principal of the site's own server. That of an existing one is unknown: it has at most the rights of all principals. */
    readonly principal?: string;
}

/** @returns undefined if everything is allowed, or the rights are unknown */
function rightsOf(kind: "marathon" | "metronome", site: SiteConfig): Rights | undefined {
    const { masters, authentication, frameworks, [kind]: server } = site;
    // A stack of apps has no frameworks of its own, so those that it declares repeat the site's.
    const isKnown = masters.existing === undefined || isStackOfApps(site);
    if (!isKnown || !authentication.frameworks || server === undefined) return undefined;
    if (server.members !== undefined) {
        const declared = frameworks[server.principal];
        return declared && { ...declared, principal: server.principal };
    }
    const all = Object.values(frameworks);
    const [roles, users] = [all.flatMap((framework) => framework.roles), all.flatMap((framework) => framework.users)];
    return all.length === 0 ? undefined : { roles, users };
}

const consequences = {
    role: "Mesos would reject the framework, and Marathon would stop",
    user: "Mesos would refuse every task",
} as const;

class RightsCheck {
    public constructor(
        private readonly rights: Rights,
        private readonly report: DefinitionReport,
    ) {}

    public check(right: "role" | "user", value: unknown, path: string): void {
        if (typeof value !== "string" || value === "") return;
        const { principal, [`${right}s` as const]: allowed } = this.rights;
        if (allowed.includes(value)) return;
        const details = { value, allowed: allowed.join(", ") };
        if (principal === undefined)
            this.report.warn("RIGHTS", path, `no principal may use this ${right}: ${consequences[right]}`, {
                ...details,
                fix: `add it to the ${right}s of a principal under \`frameworks\``,
            });
        else
            this.report.refuse(
                "RIGHTS",
                path,
                `the principal ${principal} may not use this ${right}: ${consequences[right]}`,
                { ...details, fix: `add it to frameworks.${principal}.${right}s` },
            );
    }
}

function checkApps({ site, items }: DeclaredWork, check: RightsCheck): void {
    for (const { kind, definition, source } of items) {
        const app = parseApp(definition);
        // The role of an existing Marathon may be unknown, and counts as *.
        if (app.role !== "*") check.check("role", app.role, `${source}/role`);
        // Mesos checks the user only when a task starts.
        if ((kind === "app" ? app : app.scaling)?.instances === 0) continue;
        check.check("user", app.user, `${source}/user`);
        app.containers?.forEach(({ user }, index) => check.check("user", user, `${source}/containers(${index})/user`));
    }
    // Apps that are not declared get the role of their group, too.
    for (const [id, { enforceRole }] of Object.entries(site.marathon?.groups ?? {}))
        if (enforceRole === true && !items.some(({ definition }) => definition.id.startsWith(`${id}/`)))
            check.check("role", id.slice(1), formatPath(["marathon", "groups", id, "enforceRole"]));
}

export function checkRights(work: DeclaredWork, report: DefinitionReport): void {
    const ofApps = rightsOf("marathon", work.site);
    if (ofApps !== undefined) checkApps(work, new RightsCheck(ofApps, report));
    const ofJobs = rightsOf("metronome", work.site);
    if (ofJobs === undefined) return;
    const check = new RightsCheck(ofJobs, report);
    for (const { definition, source } of work.jobs)
        check.check("user", parseJob(definition).run?.user, `${source}/run/user`);
}
