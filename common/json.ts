/** Reads JSON values of unknown structure. */

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
export type JsonObject = Record<string, Json>;

export function isObject(value: unknown): value is JsonObject {
    return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The value if it is an object, otherwise an empty object. */
export const asObject = (value: unknown): JsonObject => (isObject(value) ? value : {});

/** The objects in a list; none if the value is not a list. */
export const objectsIn = (value: unknown): JsonObject[] => (Array.isArray(value) ? value.filter(isObject) : []);

/** The value if it is a string, otherwise "". */
export const asString = (value: unknown): string => (typeof value === "string" ? value : "");

/** The value if it is a number, otherwise 0. */
export const asNumber = (value: unknown): number => (typeof value === "number" ? value : 0);

/** The object without the given keys. */
export function omitKeys(value: JsonObject, ...keys: readonly string[]): JsonObject {
    return Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));
}

/** The object without the keys whose value is undefined. */
export function omitUndefined<T extends object>(value: T): { [K in keyof T]: Exclude<T[K], undefined> } {
    const entries = Object.entries(value).filter(([, item]) => item !== undefined);
    return Object.fromEntries(entries) as { [K in keyof T]: Exclude<T[K], undefined> };
}

/** A string as it is, "" for undefined, and other values as JSON. */
export function formatValue(value: Json | undefined): string {
    if (value === undefined) return "";
    return typeof value === "string" ? value : JSON.stringify(value);
}

/** Pulumi's placeholder for a value that is not known before `up`. Checks accept it, and run again when the value is known. */
export const UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
