/** Principals of the frameworks that this site runs. */
import { suggestName } from "../../common/nearest";
import { formatPath } from "../fieldPath";
import type { SiteConfig } from "../schema";
import type { Report } from "./report";

interface FrameworkConfig {
    readonly principal: string;
    readonly role?: string | undefined;
    readonly user?: string | undefined;
    /** Additional settings by role. */
    readonly roles?: Readonly<Record<string, unknown>>;
}

/** Checks that a framework's principal is declared and may use the framework's roles and user. */
export function checkPrincipal(path: string, config: FrameworkConfig, site: SiteConfig, report: Report): void {
    const { principal, role, user, roles = {} } = config;
    const declared = site.frameworks[principal];
    if (declared === undefined) {
        report.addError("SCHEDULER_PRINCIPAL", `${path}.principal`, "this principal is not declared", {
            value: principal,
            fix:
                suggestName(principal, Object.keys(site.frameworks)) ??
                `frameworks: { ${principal}: { roles: [services] } }`,
        });
        return;
    }
    const checkRight = (field: string, kind: "role" | "user", value: string | undefined): void => {
        const allowed = declared[`${kind}s`];
        if (value !== undefined && !allowed.includes(value))
            report.addError(
                "SCHEDULER_RIGHTS",
                `${path}.${field}`,
                `the principal ${principal} may not use this ${kind}: Mesos would refuse the framework or its tasks`,
                { value, allowed: allowed.join(", "), fix: `add it to frameworks.${principal}.${kind}s` },
            );
    };
    checkRight("role", "role", role);
    for (const name of Object.keys(roles)) checkRight(formatPath(["roles", name]), "role", name);
    checkRight("user", "user", user);
}
