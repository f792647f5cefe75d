/** What a rehearsal does with a field of the stack file: it keeps it, drops it, or refuses it. */
import { isDeepStrictEqual } from "node:util";
import { type Issue, makeIssue } from "../../common/issue";
import { isObject, type Json } from "../../common/json";
import { formatPath } from "../fieldPath";

interface Refusal {
    readonly reason: string;
    readonly fix: string;
    /** Only text that matches is refused. @default - every value */
    readonly pattern?: RegExp;
}

export type FieldClass =
    | { readonly kind: "kept" }
    | { readonly kind: "dropped"; readonly empty?: Json }
    | ({ readonly kind: "refused" } & Refusal)
    | { readonly kind: "section"; readonly fields: FieldClasses }
    | { readonly kind: "each"; readonly entry: FieldClass }
    | { readonly kind: "settings"; readonly droppedNames: RegExp };

export type FieldClasses = Readonly<Record<string, FieldClass>>;

/** @param empty the value that turns off a field with a default; an optional field is removed */
export const dropped = (empty?: Json): FieldClass => ({ kind: "dropped", empty });

export const refused = (refusal: Refusal): FieldClass => ({ kind: "refused", ...refusal });

/**
 * A section that stays, with a class for each of its fields.
 * @param names of the kept fields that have no fields of their own, separated by white space
 */
export function keep(names: string, others: FieldClasses = {}): FieldClass {
    const kept = (names.match(/\S+/g) ?? []).map((name) => [name, { kind: "kept" }] as const);
    return { kind: "section", fields: { ...Object.fromEntries(kept), ...others } };
}

/** A list, or a map by names of the user's choice. */
export const each = (entry: FieldClass): FieldClass => ({ kind: "each", entry });

/** Another program's settings, which the schema does not list. */
export const settingsWithout = (droppedNames: RegExp): FieldClass => ({ kind: "settings", droppedNames });

function classOfChild(parent: FieldClass, key: string | number): FieldClass | undefined {
    if (parent.kind === "each") return parent.entry;
    if (parent.kind === "section") return parent.fields[key];
    return parent.kind === "settings" && parent.droppedNames.test(String(key)) ? dropped() : undefined;
}

export interface Classified<T> {
    /** Without the dropped fields. */
    readonly copy: T;
    /** Only of fields that had an effect. */
    readonly droppedPaths: readonly string[];
    readonly refusals: readonly Issue[];
}

export function applyClasses<T>(root: T, rootClass: FieldClass): Classified<T> {
    const droppedPaths: string[] = [];
    const refusals: Issue[] = [];

    function visit(value: unknown, own: FieldClass | undefined, path: readonly PropertyKey[]): unknown {
        if (value === undefined || own === undefined || own.kind === "kept") return value;
        if (own.kind === "dropped") {
            if (!isDeepStrictEqual(value, own.empty)) droppedPaths.push(formatPath(path));
            return own.empty;
        }
        if (own.kind === "refused") {
            if (own.pattern === undefined || (typeof value === "string" && own.pattern.test(value)))
                refusals.push(makeIssue("REHEARSAL_SHARED", formatPath(path), own.reason, { fix: own.fix }));
            return value;
        }
        const visitChild = (child: unknown, key: string | number) =>
            visit(child, classOfChild(own, key), [...path, key]);
        if (Array.isArray(value)) return value.map(visitChild);
        if (!isObject(value)) return value;
        const entries = Object.entries(value).map(([key, child]) => [key, visitChild(child, key)] as const);
        return Object.fromEntries(entries.filter(([, child]) => child !== undefined));
    }

    return { copy: visit(root, rootClass, []) as T, droppedPaths, refusals };
}
