/** Declared apps, pods and jobs, and where checks report what does not fit the rest of the stack file. */
import type { DeclaredApp } from "../../../clients/marathon/definitions";
import { type Issue, type IssueDetails, makeIssue } from "../../../common/issue";
import type { JsonObject } from "../../../common/json";
import type { SiteConfig } from "../../schema";

export interface DeclaredJob {
    /** Normal form. */
    readonly definition: JsonObject & { readonly id: string };
    /** Where it is declared, for messages. */
    readonly source: string;
}

export interface DeclaredWork {
    readonly site: SiteConfig;
    /** `pools`: those on which it fits. */
    readonly items: readonly (DeclaredApp & { readonly pools?: readonly string[] })[];
    readonly jobs: readonly DeclaredJob[];
}

export class DefinitionReport {
    public constructor(
        private readonly issues: Issue[],
        private readonly warnings: Issue[],
    ) {}

    public refuse(code: string, path: string, message: string, details?: IssueDetails): void {
        this.issues.push(makeIssue(code, path, message, details));
    }

    /** For what the servers accept and somebody may want. */
    public warn(code: string, path: string, message: string, details?: IssueDetails): void {
        this.warnings.push(makeIssue(code, path, message, details));
    }
}
