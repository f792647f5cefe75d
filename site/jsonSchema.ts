/** The schema of a site as JSON Schema, for editors, the reference and messages. */
import * as z from "zod";
import { siteSchema } from "./workloads/siteSchema";

export type JsonSchema = z.core.JSONSchema.JSONSchema;

/** zod writes the limits of JavaScript's integers as bounds of every integer. */
function removeIntegerLimits(value: unknown): unknown {
    if (Array.isArray(value)) return value.map(removeIntegerLimits);
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(
        Object.entries(value)
            .filter(([, bound]) => Math.abs(Number(bound)) !== Number.MAX_SAFE_INTEGER)
            .map(([key, item]) => [key, removeIntegerLimits(item)]),
    );
}

let schema: JsonSchema | undefined;

/** Describes a site as written in the stack file: fields with defaults are optional. */
export function siteJsonSchema(): JsonSchema {
    schema ??= removeIntegerLimits({
        ...z.toJSONSchema(siteSchema(), { io: "input" }),
        $schema: undefined,
    }) as JsonSchema;
    return schema;
}

/** The variants of a union; any other schema is its own only variant. */
export function listVariants(value: JsonSchema): JsonSchema[] {
    const variants = value.anyOf ?? value.oneOf;
    return variants === undefined ? [value] : variants.flatMap(listVariants);
}

/** @returns undefined if every number is allowed */
export function describeBounds({ minimum, maximum, exclusiveMinimum }: JsonSchema): string | undefined {
    if (exclusiveMinimum !== undefined) return `more than ${exclusiveMinimum}`;
    if (minimum === undefined) return maximum === undefined ? undefined : `up to ${maximum}`;
    return maximum === undefined ? `${minimum} or more` : `${minimum}..${maximum}`;
}
