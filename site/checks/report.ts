/** What checks get, and where they report what they find. */
import { groupBy } from "../../common/groupBy";
import { type Issue, type IssueDetails, makeIssue } from "../../common/issue";
import type { Host } from "../plan/hosts";
import type { HostUse } from "../ports";
import type { SiteConfig } from "../schema";

/** Collects errors, which stop everything, and warnings, which are shown with the plan. */
export class Report {
    readonly errors: Issue[] = [];
    readonly warnings: Issue[] = [];

    addError(code: string, path: string, message: string, details?: IssueDetails): void {
        this.errors.push(makeIssue(code, path, message, details));
    }

    addWarning(code: string, path: string, message: string, details?: IssueDetails): void {
        this.warnings.push(makeIssue(code, path, message, details));
    }
}

export interface CheckInput {
    readonly site: SiteConfig;
    readonly hosts: ReadonlyMap<string, Host>;
    /** Every use of a host, declared or not. */
    readonly uses: readonly HostUse[];
}

export type Check = (input: CheckInput, report: Report) => void;

/** Makes one issue of those at one path that differ only in their numbers, as those about the hosts of a range do. */
export function mergeRepeated(issues: readonly Issue[]): Issue[] {
    const groups = groupBy(issues, ({ code, path, line, message, value = "" }) =>
        JSON.stringify([code, path, line, `${message} ${value}`.replace(/\d+/g, "")]),
    );
    return [...groups.values()].map(([first, ...others]) =>
        others.length === 0 ? first : { ...first, message: `${first.message} (and ${others.length} more like it)` },
    );
}
