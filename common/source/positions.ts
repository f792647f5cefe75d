/** Where the entries of maps and lists were written. */
import type { Issue } from "../issue";
import { QUOTE_VALUE } from "./slips";
import type { Cause } from "./text";

export type Key = string | number;

/** An entry that aliases repeat has the same object everywhere. */
export interface Position {
    /** From 1. */
    readonly line: number;
    /** Why the entry probably does not say what was meant. */
    readonly slip?: Cause;
    /** How its number is written, if that is not how it is printed: `1.10`, `0644`. */
    readonly numberText?: string;
}

export class Positions {
    private readonly collections = new Map<unknown, Position & { readonly entries: ReadonlyMap<string, Position> }>();

    public record(collection: object, line: number, entries: ReadonlyMap<string, Position>): void {
        this.collections.set(collection, { line, entries });
    }

    /** The position of the entry at a path below `root`; if it is missing, that of the nearest entry around it. */
    public find(root: unknown, keys: readonly Key[]): Position | undefined {
        let position: Position | undefined = this.collections.get(root);
        let value = root;
        for (const key of keys) {
            const entry = this.collections.get(value)?.entries.get(String(key));
            if (entry === undefined) break;
            position = entry;
            value = (value as Record<Key, unknown>)[key];
        }
        return position;
    }
}

export interface SourcePlace {
    readonly file?: string;
    readonly position?: Position;
    /** The last key of the path. It distinguishes missing entries, which share the position of their map. */
    readonly key?: Key;
}

/** A check sees only the value. How it was written may be the real cause. */
function addCause(issue: Issue, { slip, numberText }: Position): Issue {
    if (slip !== undefined) return { ...issue, message: `${issue.message}; ${slip.message}`, fix: slip.fix };
    // An issue without a value may be about a secret.
    if (numberText === undefined || issue.value === undefined || issue.fix !== QUOTE_VALUE) return issue;
    return {
        ...issue,
        message: `${issue.message}; YAML reads ${numberText} as a number`,
        fix: `${issue.fix}: "${numberText}"`,
    };
}

/** Adds file and line to the issues that have no file yet. A fault in a value that aliases repeat is reported once. */
export function locateIssues(issues: readonly Issue[], findPlace: (path: string) => SourcePlace | undefined): Issue[] {
    const reported = new Map<Position, Set<string>>();
    return issues.flatMap((issue) => {
        const place = issue.file === undefined ? findPlace(issue.path) : undefined;
        if (place === undefined) return [issue];
        const { file, position, key } = place;
        if (position === undefined || issue.line !== undefined) return [{ ...issue, file }];
        const identity = JSON.stringify([key, issue.code, issue.message, issue.value]);
        const earlier = reported.get(position) ?? new Set<string>();
        if (earlier.has(identity)) return [];
        reported.set(position, earlier.add(identity));
        return [{ ...addCause(issue, position), file, line: position.line }];
    });
}
