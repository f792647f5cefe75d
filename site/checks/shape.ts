/** Errors in the shape of the stack file: what zod reports, in plain words. */
import type * as z from "zod";
import { type Issue, makeIssue } from "../../common/issue";
import { findNearest, suggestName } from "../../common/nearest";
import { stringifyForMessage } from "../../common/urlCredentials";
import { formatPath } from "../fieldPath";
import { describeBounds, type JsonSchema, listVariants, siteJsonSchema } from "../jsonSchema";
import { listRemovedFields } from "../upgrade/removedFields";
import { suggestType } from "./typeFixes";

export type FieldPath = readonly PropertyKey[];

/** All schemas that apply to a field: several if a union is on its path. */
export function schemasAt(path: FieldPath): JsonSchema[] {
    return path.reduce<JsonSchema[]>(
        (schemas, key) =>
            schemas.flatMap((schema) => {
                const item = typeof key === "number" ? schema.items : undefined;
                const inner = schema.properties?.[String(key)] ?? item ?? schema.additionalProperties;
                return typeof inner === "object" ? listVariants(inner as JsonSchema) : [];
            }),
        listVariants(siteJsonSchema()),
    );
}

export function valueAt(config: unknown, path: FieldPath): unknown {
    return path.reduce<unknown>(
        (value, key) =>
            typeof value === "object" && value !== null ? (value as Record<PropertyKey, unknown>)[key] : undefined,
        config,
    );
}

/** A value for a message: undefined if it may be a secret, shortened if it is long. */
function abbreviateValue(value: unknown, path: FieldPath): unknown {
    const isSecret = path.some((key) => /secret|password|token|credential/i.test(String(key)));
    if (isSecret || (typeof value === "object" && value !== null && "secure" in value)) return undefined;
    const text = stringifyForMessage(value);
    return text !== undefined && text.length > 120 ? `${text.slice(0, 117)}...` : value;
}

/** Types of zod and of JSON Schema. */
const typeNames: Readonly<Record<string, string>> = {
    array: "a list",
    boolean: "true or false",
    int: "a whole number",
    integer: "a whole number",
    number: "a number",
    object: "a map",
    record: "a map",
    string: "text",
    map: "a map",
};

/** The types of JSON Schema that a field allows. */
export const typesAt = (path: FieldPath): string[] => schemasAt(path).flatMap(({ type = [] }) => type);

function describeTypes(path: FieldPath): string {
    const types = typesAt(path);
    return [...new Set(types.map((type) => typeNames[type] ?? type))].join(" or ");
}

type Explanation = Pick<Issue, "code" | "message" | "allowed" | "fix">;

function explainChoice(value: unknown, allowed: readonly string[]): Explanation {
    return {
        code: "NOT_ALLOWED",
        message: "is not one of the allowed values",
        allowed: allowed.join(", "),
        fix: typeof value === "string" ? suggestName(value, allowed) : undefined,
    };
}

function suggestLogin(value: unknown, path: FieldPath): string | undefined {
    if (typeof value !== "string" || !/:.*@/.test(value)) return undefined;
    const hasFields = schemasAt([...path.slice(0, -2), "passwordSecret"]).length > 0;
    return `remove the login from the URL${hasFields ? ", and set `user` and `passwordSecret`" : ""}`;
}

function explainError(error: z.core.$ZodIssue, value: unknown): Explanation {
    const { path } = error;
    if (value === undefined || value === null) {
        const name = String(path.at(-1) ?? "pulumi-mesos:site");
        const fix =
            name === "sha256" && value === undefined ? "pulumi-mesos pin reads the source and adds it" : undefined;
        return { code: "MISSING", message: `"${name}" is missing`, allowed: describeTypes(path), fix };
    }
    switch (error.code) {
        case "invalid_type":
            return { code: "TYPE", message: `must be ${typeNames[error.expected] ?? error.expected}` };
        case "invalid_value":
            return explainChoice(value, error.values.map(String));
        case "invalid_union": {
            const { discriminator } = error;
            if (discriminator === undefined)
                return { code: "TYPE", message: "has the wrong type", allowed: describeTypes(path) };
            const fields = schemasAt(path.slice(0, -1)).map(({ properties = {} }) => properties[discriminator]);
            const kinds = (fields as (JsonSchema | undefined)[]).flatMap((field) => field?.const ?? []);
            return explainChoice(value, kinds.map(String));
        }
        case "too_small":
        case "too_big":
            return typeof value === "number"
                ? {
                      code: "OUT_OF_RANGE",
                      message: "is out of range",
                      allowed: describeBounds(schemasAt(path)[0] ?? {}),
                  }
                : { code: "EMPTY", message: "must not be empty" };
        default:
            return { code: "FORMAT", message: error.message, fix: suggestLogin(value, path) };
    }
}

const keysAt = (path: FieldPath): string[] => [
    ...new Set(schemasAt(path).flatMap(({ properties = {} }) => Object.keys(properties))),
];

const withoutUnit = (key: string): string =>
    key.replace(/(?<=[a-z])([KMGT]i?[Bb]|Ms|Sec(ond)?s?|Min(ute)?s?|Hours|Days|Percent)$/, "");

function findMeantKey(key: string, known: readonly string[]): string | undefined {
    return findNearest(key, known) ?? known.find((name) => withoutUnit(name) === withoutUnit(key));
}

/** For these fields, which are a boolean or a map, zod reports only that neither fits. This takes the errors inside the map instead. */
export const listShapeErrors = ({ issues }: Pick<z.core.$ZodError, "issues">): z.core.$ZodIssue[] =>
    issues.flatMap((error) => {
        const inner =
            error.code === "invalid_union" && /^(tls|backup|timer)$/.test(String(error.path.at(-1)))
                ? (error.errors[1] ?? [])
                : [];
        const isMap = inner.some(({ code, path }) => path.length > 0 || code === "unrecognized_keys");
        return isMap
            ? listShapeErrors({ issues: inner.map((one) => ({ ...one, path: [...error.path, ...one.path] })) })
            : error;
    });

/** Translates the errors of zod. Several unknown keys become an issue each; a misspelt key is not also reported as missing. */
export function translateErrors(errors: readonly z.core.$ZodIssue[], config: unknown): Issue[] {
    const meantPaths = new Set<string>();
    const issues = errors.flatMap((error) => {
        if (error.code !== "unrecognized_keys") return [translateValueError(error, config)];
        const known = keysAt(error.path);
        return error.keys.map((key) => {
            const path = formatPath([...error.path, key]);
            const fix = listRemovedFields().get(path);
            if (fix !== undefined) return makeIssue("KEY_REMOVED", path, "this setting no longer exists", { fix });
            const meant = findMeantKey(key, known);
            if (meant !== undefined) meantPaths.add(formatPath([...error.path, meant]));
            const details =
                meant === undefined ? { allowed: known.toSorted().join(", ") } : { fix: `did you mean "${meant}"?` };
            return makeIssue("KEY_UNKNOWN", path, `there is no such setting as "${key}"`, details);
        });
    });
    return issues.filter(({ code, path }) => code !== "MISSING" || !meantPaths.has(path));
}

function translateValueError(error: z.core.$ZodIssue, config: unknown): Issue {
    const value = valueAt(config, error.path);
    const { code, message, allowed, fix } = explainError(error, value);
    const shown = abbreviateValue(value, error.path);
    const hasTypeFix = code === "TYPE" && (typeof value !== "string" || shown === value);
    return makeIssue(code, formatPath(error.path) || "pulumi-mesos:site", message, {
        value: shown,
        allowed,
        fix: hasTypeFix ? suggestType(String(error.path.at(-1)), value, typesAt(error.path)) : fix,
    });
}
