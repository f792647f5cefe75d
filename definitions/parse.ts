/**
 * Types for definitions, derived from the field tables.
 *
 * A definition is stored, compared and sent as JSON, in which any value can be unknown before `up`, or hidden as a secret. Code that
 * reads its fields parses it first.
 */
import { isObject, type Json, type JsonObject, UNKNOWN } from "../common/json";
import type { Field, Fields } from "./fields";

/** The type of a field's value. */
export type ValueOf<F> = F extends { type: "text" | "enum" }
    ? string
    : F extends { type: "number" | "integer" }
      ? number
      : F extends { type: "boolean" }
        ? boolean
        : F extends { type: "numberOrWord" }
          ? number | string
          : ContentOf<F>;

type ContentOf<F> = F extends { type: "list"; items: infer Item }
    ? ValueOf<Item>[]
    : F extends { type: "map"; items: infer Item }
      ? Record<string, ValueOf<Item>>
      : F extends { type: infer Type; fields: infer Table }
        ? Parsed<Table> | (Type extends "textOrObject" ? string : never)
        : Json;

/** Every field is optional: the rules also run on definitions from which refused fields are missing. */
export type Parsed<Table> = { readonly [Key in keyof Table]?: ValueOf<Table[Key]> };

function parseValue(field: Field, value: Json): Json | undefined {
    switch (field.type) {
        case "any":
            return value;
        case "text":
        case "enum":
            return typeof value === "string" ? value : UNKNOWN;
        case "numberOrWord":
            return typeof value === "string" || typeof value === "number" ? value : NaN;
        case "number":
        case "integer":
            return typeof value === "number" ? value : NaN;
        case "boolean":
            return typeof value === "boolean" ? value : undefined;
        case "list": {
            const items = Array.isArray(value) ? value : [];
            const known = field.items.type === "object" ? items.filter(isObject) : items;
            return known.map((item) => parseValue(field.items, item) ?? null);
        }
        case "map":
            return parseMembers(value, () => field.items);
        case "textOrObject":
        case "object":
            if (field.type === "textOrObject" && typeof value === "string") return value;
            return parseMembers(value, (key) => field.fields[key]);
    }
}

function parseMembers(object: unknown, findField: (key: string) => Field | undefined): JsonObject {
    const parsed: JsonObject = {};
    if (!isObject(object)) return parsed;
    for (const [key, value = null] of Object.entries(object)) {
        const field = findField(key);
        const result = field === undefined || value === null ? undefined : parseValue(field, value);
        if (result !== undefined) parsed[key] = result;
    }
    return parsed;
}

/**
 * The fields of a table that a definition has, without nulls. A value that is unknown or hidden is still there, in the type of its
 * field: a text is {@link UNKNOWN}, a number is NaN, and a list or a map is empty. So the result must not be sent or stored.
 */
export const parseFields = <Table extends Fields>(fields: Table, definition: unknown): Parsed<Table> =>
    parseMembers(definition, (key) => fields[key]) as Parsed<Table>;

/** Whether the value at a finding's path, such as `/containers(0)/check`, or a value around it is not known before `up`. */
export function isUnknownAt(definition: unknown, path: string): boolean {
    let value = definition;
    for (const key of path.match(/[^/()]+/g) ?? [])
        if (typeof value === "object" && value !== null) value = (value as JsonObject)[key];
    return value === UNKNOWN;
}
