/** Tasks that run as the same user can read each other's files. */
import type { IssueDetails } from "../../common/issue";
import type { SiteConfig } from "../schema";
import type { CheckInput, Report } from "./report";

/** Settings that let a task start another one as a different user, each with its path and value. */
export function listMissingLogins({ authentication, marathon }: SiteConfig): [path: string, value: boolean | string][] {
    const logins = {
        "authentication.frameworks": authentication.frameworks,
        "authentication.http": authentication.http,
        "marathon.authentication": marathon?.members === undefined || marathon.authentication,
    };
    return Object.entries(logins).filter(([, isRequired]) => isRequired !== true);
}

/** The details of a warning about tasks that run as `nobody`. */
export function describeNobody({ taskUsers }: SiteConfig): IssueDetails {
    const change =
        taskUsers === "separate"
            ? "remove the user `nobody`"
            : "remove `taskUsers: shared`, and the user `nobody` wherever it is set";
    return { value: "nobody", fix: `${change}; for a running site, see docs/security.md#users-of-tasks` };
}

/** Checks which frameworks share a system user. */
export function checkTaskUsers({ site }: CheckInput, report: Report): void {
    const sharing = Object.keys(site.frameworks).filter((principal) =>
        site.frameworks[principal]?.users.includes("nobody"),
    );
    if (sharing.length > 1)
        report.addWarning(
            "USER_NOBODY",
            "frameworks",
            `the tasks of ${sharing.join(", ")} share a user, and can read each other's files`,
            describeNobody(site),
        );
}
