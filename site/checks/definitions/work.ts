/** Declared apps, pods and jobs, and where checks report what does not fit the rest of the stack file. */
import type { DeclaredApp, Demand } from "../../../definitions/marathon";
import { type Issue, type IssueDetails, makeIssue } from "../../../common/issue";
import { isObject, type Json, type JsonObject } from "../../../common/json";
import type { StackState } from "../../deployed/state";
import type { SiteConfig } from "../../schema";

export interface DeclaredItem extends DeclaredApp {
    /** Those on which it fits. */
    readonly pools?: readonly string[];
    /** Whether it would also fit with one more constraint. @default - it has errors */
    readonly fitsWith?: (constraint: Demand["constraints"][number]) => boolean;
}

export interface DeclaredJob {
    /** Normal form. */
    readonly definition: JsonObject & { readonly id: string };
    /** Where it is declared, for messages. */
    readonly source: string;
    /** Those on which it fits. */
    readonly pools?: readonly string[];
}

export interface DeclaredWork {
    readonly site: SiteConfig;
    readonly items: readonly DeclaredItem[];
    readonly jobs: readonly DeclaredJob[];
    /** @default - nothing is deployed */
    readonly state?: StackState | undefined;
}

export function listTexts(value: Json | undefined, path: string): { path: string; text: string }[] {
    if (Array.isArray(value)) return value.flatMap((item: Json, index) => listTexts(item, `${path}(${index})`));
    if (isObject(value)) return Object.entries(value).flatMap(([key, item]) => listTexts(item, `${path}/${key}`));
    return typeof value === "string" ? [{ path, text: value }] : [];
}

export class DefinitionReport {
    public constructor(
        private readonly issues: Issue[],
        private readonly warnings: Issue[],
    ) {}

    public refuse(code: string, path: string, message: string, details?: IssueDetails): void {
        this.addError(makeIssue(code, path, message, details));
    }

    public addError(issue: Issue): void {
        this.issues.push(issue);
    }

    /** For what the servers accept and somebody may want. */
    public warn(code: string, path: string, message: string, details?: IssueDetails): void {
        this.addWarning(makeIssue(code, path, message, details));
    }

    public addWarning(issue: Issue): void {
        this.warnings.push(issue);
    }
}
