/** Repairs a faulty stack file so far that its other parts can be checked in the same run. */
import type * as z from "zod";
import type { SiteConfig } from "../schema";
import { siteSchema } from "../workloads/siteSchema";
import { type FieldPath, listShapeErrors, schemasAt, valueAt } from "./shape";

type ZodIssues = z.core.$ZodError["issues"];

/** For each pattern in the schema, at least one of these texts matches. */
const sampleTexts = ["x", "/x", "1-2", "x:1", "0".repeat(64)];

/** A value of the right type for a missing field; undefined if there is none. */
function makePlaceholder(path: FieldPath): unknown {
    const [schema] = schemasAt(path);
    if (schema?.const !== undefined) return schema.const;
    if (schema?.enum) return schema.enum[0];
    switch (schema?.type) {
        case "string":
            return sampleTexts.find((text) => new RegExp(schema.pattern ?? "").test(text));
        case "integer":
        case "number":
            return Math.max(schema.minimum ?? 1, 1);
        case "array":
            return [];
        case "object":
            return {};
        default:
            return undefined;
    }
}

/** @param value undefined to delete the field */
function setValue(config: unknown, path: FieldPath, value: unknown): void {
    const parent = valueAt(config, path.slice(0, -1));
    const key = path.at(-1);
    if (typeof parent !== "object" || parent === null || key === undefined) return;
    if (value === undefined) Reflect.deleteProperty(parent, key);
    else Reflect.set(parent, key, value);
}

/** Deletes faulty values and adds placeholders for missing ones. Where there is no placeholder, the whole entry is deleted. */
function repairOnce(config: unknown, errors: ZodIssues): unknown {
    const copy: unknown = structuredClone(config);
    for (const error of errors) {
        if (error.code === "unrecognized_keys") {
            for (const key of error.keys) setValue(copy, [...error.path, key], undefined);
            continue;
        }
        const isMissing = valueAt(copy, error.path) === undefined;
        const value = isMissing ? makePlaceholder(error.path) : undefined;
        setValue(copy, isMissing && value === undefined ? error.path.slice(0, -1) : error.path, value);
    }
    return copy;
}

/** @returns undefined if the file cannot be repaired */
export function repairSite(config: unknown, errors: ZodIssues): SiteConfig | undefined {
    let repaired = config;
    let remaining = errors;
    // A deleted value of a required field is a missing one in the next round.
    for (let round = 0; round < 4; round++) {
        repaired = repairOnce(repaired, remaining);
        const parsed = siteSchema().safeParse(repaired);
        if (parsed.success) return parsed.data;
        remaining = listShapeErrors(parsed.error);
    }
    return undefined;
}
