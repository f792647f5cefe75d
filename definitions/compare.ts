/** Compares definitions in their normal forms. */
import { isObject, type Json, type JsonObject } from "../common/json";

/** JSON with sorted keys. */
export function stableText(value: Json | undefined): string {
    if (Array.isArray(value)) return `[${value.map(stableText).join(",")}]`;
    if (!isObject(value)) return JSON.stringify(value ?? null);
    const members = Object.keys(value)
        .filter((key) => value[key] !== undefined)
        .sort()
        .map((key) => `${JSON.stringify(key)}:${stableText(value[key])}`);
    return `{${members.join(",")}}`;
}

/** Sorts the given top-level lists of an object, whose order has no meaning. */
export function sortLists(value: JsonObject, keys: readonly string[]): JsonObject {
    const sortList = (list: Json): Json =>
        Array.isArray(list) ? [...list].sort((a, b) => (stableText(a) < stableText(b) ? -1 : 1)) : list;
    return Object.fromEntries(
        Object.entries(value).map(([key, item]) => [key, keys.includes(key) ? sortList(item) : item]),
    );
}

/**
 * Paths of the leaves that differ, e.g. `container.docker.image`, `env.PORT`, `healthChecks[0].path`.
 * @param unordered top-level lists whose order has no meaning
 */
export function changedFields(before: JsonObject, after: JsonObject, unordered: readonly string[] = []): string[] {
    return differingPaths(sortLists(before, unordered), sortLists(after, unordered), "");
}

function differingPaths(before: Json | undefined, after: Json | undefined, path: string): string[] {
    if (stableText(before) === stableText(after)) return [];
    if (isObject(before) && isObject(after))
        return [...new Set([...Object.keys(before), ...Object.keys(after)])]
            .sort()
            .flatMap((key) => differingPaths(before[key], after[key], path === "" ? key : `${path}.${key}`));
    if (Array.isArray(before) && Array.isArray(after) && before.length === after.length && before.length > 0)
        return before.flatMap((item, index) => differingPaths(item, after[index], `${path}[${index}]`));
    return [path];
}
