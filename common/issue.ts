/** What is wrong with something that the administrator wrote, and how it is printed. */
import { stringifyForMessage } from "./urlCredentials";

const MAX_SUMMARY_VALUE = 60;

/** A fault or a warning, in a stack file or in the definition of an app, pod, group or job. */
export interface Issue {
    /** Stable, for tests and documents, e.g. "ZK_EVEN". */
    readonly code: string;
    /** In a stack file `masters.members[1]`; in a definition `/container/portMappings(0)/containerPort`, as the servers write it. */
    readonly path: string;
    /** What is wrong; lower case, no full stop. */
    readonly message: string;
    /** The bad value as JSON, unless it may be a secret. */
    readonly value?: string;
    readonly allowed?: string;
    readonly fix?: string;
    /** The file in which it was written, where that is known. */
    readonly file?: string;
    /** From 1. */
    readonly line?: number;
}

/** The optional parts of an {@link Issue}. */
export interface IssueDetails {
    /** The bad value; printed as JSON. Never pass a secret. */
    readonly value?: unknown;
    readonly allowed?: string;
    readonly fix?: string;
}

export function makeIssue(code: string, path: string, message: string, details: IssueDetails = {}): Issue {
    const { value, allowed, fix } = details;
    return { code, path, message, value: stringifyForMessage(value), allowed, fix };
}

/**
 * Prints issues for a terminal, one paragraph each.
 * @param definition what the paths are in, e.g. `app /shop/web`; by default the stack file
 */
export function formatIssues(
    issues: readonly Issue[],
    severity: "error" | "warning" = "error",
    definition?: string,
): string {
    return issues.map((issue) => formatIssue(issue, `${severity} `, definition)).join("\n");
}

/** One line with code, place and text. */
export function summarizeIssue({ code, path, message, value, file, line }: Issue): string {
    const source = file === undefined ? [] : [line === undefined ? file : `${file}:${line}`];
    // The path of a definition begins with its file.
    const field = file !== undefined && path.startsWith(`${file}/`) ? path.slice(file.length + 1) : path;
    const place = [...source, ...(field === file || field === "" ? [] : [field])].join(", ");
    const isShort = value !== undefined && value.length <= MAX_SUMMARY_VALUE;
    return `${code} at ${place}${isShort ? ` = ${value}` : ""}: ${message}`;
}

/** One paragraph of {@link formatIssues}. @param prefix stands before the code */
export function formatIssue(issue: Issue, prefix: string, definition?: string): string {
    const { code, path, message, value, allowed, fix, file, line } = issue;
    const place = definition === undefined ? "" : ` in ${definition}`;
    return [
        ...(file === undefined ? [] : [`${file}${line === undefined ? "" : `:${line}`}`]),
        `${prefix}${code}${place} at ${path}: ${message}`,
        ...(value === undefined ? [] : [`    value:   ${value}`]),
        ...(allowed === undefined ? [] : [`    allowed: ${allowed}`]),
        ...(fix === undefined ? [] : [`    fix:     ${fix}`]),
    ].join("\n");
}
