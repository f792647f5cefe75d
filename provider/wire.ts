/**
 * Property values as the engine sends them, converted to plain values and back.
 *
 * On the wire a secret is an object with a signature, and a value that a preview cannot know yet is a fixed string. Resources
 * work with plain values; {@link DecodedProperties} records which paths were secret, so that they are secret again in the answer.
 * Whatever is returned in plain is written to the state in plain.
 */
import { isDeepStrictEqual } from "node:util";
import { isObject, type Json } from "../common/json";
import { abridgePackedFile } from "../common/packedFile";

const SIGNATURE = "4dabf18193072939515e22adb298388d";
const SECRET = "1b47061264138c4ac30d75fd1eb44270";

export type Properties = Record<string, Json>;
export type Path = readonly (string | number)[];

/** Plain properties and the paths of the secrets in them. */
export interface DecodedProperties {
    readonly value: Properties;
    readonly secrets: readonly Path[];
}

/** Unwraps the secrets in `value` and adds their paths to `secrets`. */
function unwrapSecrets(value: unknown, path: Path, secrets: Path[]): Json {
    if (Array.isArray(value)) return value.map((item, index) => unwrapSecrets(item, [...path, index], secrets));
    if (!isObject(value)) return value as Json;
    if (value[SIGNATURE] === SECRET) {
        secrets.push(path);
        return unwrapSecrets(value["value"], path, secrets);
    }
    // google-protobuf turns an unset field into undefined or null: both mean "not given".
    const given: Properties = {};
    for (const key of Object.keys(value)) {
        const item = value[key];
        if (item === undefined || item === null) continue;
        given[key] = typeof item === "object" ? unwrapSecrets(item, [...path, key], secrets) : item;
    }
    return given;
}

export function decodeProperties(raw: object | undefined): DecodedProperties {
    const secrets: Path[] = [];
    return { value: unwrapSecrets(raw ?? {}, [], secrets) as Properties, secrets };
}

function wrapSecret(value: Json, path: Path): Json {
    const [head, ...rest] = path;
    if (head === undefined) return { [SIGNATURE]: SECRET, value };
    if (Array.isArray(value) && typeof head === "number" && head in value)
        return value.map((item, index) => (index === head ? wrapSecret(item, rest) : item));
    const item = isObject(value) && typeof head === "string" ? value[head] : undefined;
    return item === undefined ? value : { ...(value as Properties), [head]: wrapSecret(item, rest) };
}

/** Paths that do not exist in `value` are ignored. */
export function encodeProperties(value: Properties, secrets: readonly Path[]): Properties {
    const unique = [...new Map(secrets.map((path) => [JSON.stringify(path), path])).values()];
    // A secret inside a secret must be wrapped before its parent is.
    const longestFirst = unique.sort((a, b) => b.length - a.length);
    return longestFirst.reduce<Json>(wrapSecret, value) as Properties;
}

function textsIn(value: Json | undefined): string[] {
    if (typeof value === "string") return value === "" ? [] : [value];
    return typeof value === "object" && value !== null ? Object.values(value).flatMap(textsIn) : [];
}

export function valueAt(value: Json, path: Path): Json | undefined {
    return path.reduce<Json | undefined>(
        (inner, key) => (typeof inner === "object" && inner !== null ? (inner as Properties)[key] : undefined),
        value,
    );
}

/**
 * Paths of the texts in `value` that contain one of the secrets of `given`. When inputs are brought into their normal form, a
 * secret may move to another path, and must stay a secret there.
 */
export function findSecretPaths(value: Json, given: DecodedProperties): Path[] {
    const texts = [...new Set(given.secrets.flatMap((secret) => textsIn(valueAt(given.value, secret))))];
    return texts.length === 0 ? [] : pathsContaining(value, texts, []);
}

function pathsContaining(value: Json, texts: readonly string[], path: Path): Path[] {
    if (typeof value === "string") return texts.some((text) => value.includes(text)) ? [path] : [];
    if (Array.isArray(value)) return value.flatMap((item, index) => pathsContaining(item, texts, [...path, index]));
    if (!isObject(value)) return [];
    return Object.entries(value).flatMap(([key, item]) => pathsContaining(item, texts, [...path, key]));
}

/** The form in which the engine takes property paths: `files["/etc/x.cfg"].content`. */
export function formatPath(path: Path): string {
    const parts = path.map((part) => {
        if (typeof part === "number") return `[${part}]`;
        return /^[A-Za-z_$][\w$]*$/.test(part) ? `.${part}` : `[${JSON.stringify(part)}]`;
    });
    return parts.join("").replace(/^\./, "");
}

export interface Difference {
    readonly path: Path;
    readonly kind: "add" | "delete" | "update";
}

/** Leaf differences between two values. An unknown value differs from everything but itself. */
export function findDifferences(before: Json | undefined, after: Json | undefined, path: Path = []): Difference[] {
    // Most resources of a run are unchanged.
    if (before === after || (path.length === 0 && isDeepStrictEqual(before, after))) return [];
    if (before === undefined || before === null)
        return after === undefined || after === null ? [] : [{ path, kind: "add" }];
    if (after === undefined || after === null) return [{ path, kind: "delete" }];
    if (Array.isArray(before) && Array.isArray(after))
        return Array.from({ length: Math.max(before.length, after.length) }).flatMap((_, index) =>
            findDifferences(before[index], after[index], [...path, index]),
        );
    if (isObject(before) && isObject(after)) {
        const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort();
        return keys.flatMap((key) => findDifferences(before[key], after[key], [...path, key]));
    }
    if (
        typeof before === "string" &&
        typeof after === "string" &&
        abridgePackedFile(before) === abridgePackedFile(after)
    )
        return [];
    return [{ path, kind: "update" }];
}
