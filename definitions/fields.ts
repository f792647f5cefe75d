/**
 * Field tables describe what an API object may hold. Reading a value with a table checks it and returns its normal form: unknown
 * keys and nulls are dropped, defaults are filled in, and enumerations get the server's letter case.
 */
import { isObject, type Json, type JsonObject, omitUndefined, UNKNOWN } from "../common/json";
import { suggestName } from "../common/nearest";
import { suggestQuoting } from "../common/source/slips";
import { convertAmount } from "../common/units";
import type { FindingDetails, Findings } from "./finding";
import { FILL_IN, findImageFix } from "./placeholders";

interface CommonField {
    readonly required?: boolean;
    /** The value that the server fills in. */
    readonly default?: Json;
    /** Reported by the server; it ignores the value that a definition gives. */
    readonly readOnly?: boolean;
    /** For a setting that the server no longer has: the message about it. */
    readonly removed?: string;
}

export type Field = CommonField &
    (
        | {
              readonly type: "text";
              readonly minLength?: number;
              readonly pattern?: RegExp;
              /** Describes the pattern. */
              readonly allowed?: string;
              /**
               * How a template's placeholder is judged: "refused" where it can only be a mistake, "warned" where it may be intended,
               * "shell" where `$X` and `${X}` are left to the shell.
               * @default "warned"
               */
              readonly template?: "refused" | "warned" | "shell";
              /** Set if the text names an image: of Docker, or of any kind. */
              readonly image?: "docker" | "any";
          }
        | { readonly type: "number" | "integer"; readonly min?: number; readonly max?: number }
        | { readonly type: "boolean" }
        | { readonly type: "enum"; readonly values: readonly string[] }
        | { readonly type: "list"; readonly items: Field; readonly min?: number; readonly empty: Empty }
        | { readonly type: "map"; readonly items: Field; readonly empty: Empty }
        | { readonly type: "object"; readonly fields: Fields; readonly empty?: "dropped" }
        /** Text, any or one of `values`, or an object. */
        | { readonly type: "textOrObject"; readonly values?: readonly string[]; readonly fields: Fields }
        | { readonly type: "numberOrWord"; readonly words: readonly string[]; readonly min?: number }
        /** Not checked here. */
        | { readonly type: "any" }
    );

type FieldOf<Type extends Field["type"]> = Extract<Field, { readonly type: Type }>;

/** Whether the server's answers show an empty list or map, or leave it out. */
export type Empty = "shown" | "dropped";
export type Fields = Readonly<Record<string, Field>>;

/** How a server treats unknown keys, and how it words its refusals. */
export interface Dialect {
    /** Prefix of finding codes, e.g. "APP". */
    readonly code: string;
    readonly server: "marathon" | "metronome";
    readonly unknownKeys: "dropped" | "refused";
}

/** The name of each type in messages, and Marathon's error for a value of another type. */
const types: Readonly<Record<Field["type"], { readonly name: string; readonly error: string }>> = {
    text: { name: "text", error: "error.expected.jsstring" },
    number: { name: "a number", error: "error.expected.jsnumber" },
    integer: { name: "a whole number", error: "error.expected.jsnumber" },
    boolean: { name: "true or false", error: "error.expected.jsboolean" },
    enum: { name: "one word", error: "error.expected.jsstring" },
    list: { name: "a list", error: "error.expected.jsarray" },
    map: { name: "a map", error: "error.expected.jsobject" },
    object: { name: "a map", error: "error.expected.jsobject" },
    textOrObject: { name: "text or a map", error: "error.expected.jsobject" },
    numberOrWord: { name: "a number or a word", error: "error.expected.jsnumber" },
    any: { name: "anything", error: "error" },
};

/** Linux starts no process with an argument or a variable of 128 KiB. */
const MAX_TEXT_BYTES = 131_000;

const jinjaPlaceholder = /\{\{[^{}]*\}\}|\{%[^{}]*%\}/;
/** Placeholders of the usual template languages. */
const placeholder =
    /\{\{[^{}]*\}\}|\{%[^{}]*%\}|\$\{[^{}]*\}|<[a-z][a-z0-9]*(?:[-_ ][a-z0-9]+)*>|^\$+[A-Z_]+$|%\([a-z_]+\)s|\b__[A-Z][A-Z_]*__\b|\b(?:CHANGE|REPLACE)_?ME\b/;

function describeType(value: Json): string {
    if (Array.isArray(value)) return "a list";
    if (value === null) return "null";
    const names: Readonly<Record<string, string>> = { string: "text", number: "a number", boolean: "true or false" };
    return names[typeof value] ?? "a map";
}

/** How to correct a value whose only mistake is its quotation marks. */
function suggestQuotes(type: Field["type"], value: Json): string | undefined {
    if (type === "number" || type === "integer") {
        const isNumber = typeof value === "string" && value.trim() !== "" && Number.isFinite(Number(value));
        return isNumber ? "write it without quotation marks" : undefined;
    }
    if (type === "boolean" && (value === "true" || value === "false"))
        return "write it without quotation marks, or ${boolean:NAME} for a value of the stack";
    return type === "text" || type === "textOrObject" ? suggestQuoting(value) : undefined;
}

/** Definitions stay in the servers' own format, which has no units. */
function suggestAmount(path: string, value: Json): string | undefined {
    if (typeof value !== "string") return undefined;
    const conversion = convertAmount(path.replace(/\/(mem|disk|size|maxSize|shmSize)$/, "MiB"), value);
    return conversion && ("fix" in conversion ? conversion.fix : String(conversion.amount));
}

export function formatLimits(min: number | undefined, max: number | undefined): string {
    if (min === undefined) return `${max ?? ""} or less`;
    return max === undefined ? `${min} or more` : `${min}..${max}`;
}

function isDropped(field: Field, value: Json): boolean {
    const isEmptied = "empty" in field && field.empty === "dropped";
    return isEmptied && typeof value === "object" && value !== null && Object.keys(value).length === 0;
}

/** Reads values with field tables. The methods return undefined for a value that is refused. */
class FieldReader {
    public constructor(
        private readonly dialect: Dialect,
        private readonly findings: Findings,
    ) {}

    private refuse(
        code: string,
        path: string,
        message: string,
        error: string,
        details: FindingDetails = {},
    ): undefined {
        const stage = this.dialect.server === "marathon" ? 0 : 2;
        this.findings.refuse(`${this.dialect.code}_${code}`, path, message, { ...details, server: { stage, error } });
        return undefined;
    }

    private refuseType({ type }: Field, value: Json, path: string): undefined {
        const { name, error } = types[type];
        const fix = suggestQuotes(type, value) ?? suggestAmount(path, value);
        return this.refuse("TYPE", path, `must be ${name}, not ${describeType(value)}`, error, { value, fix });
    }

    private readValue(field: Field, value: Json, path: string): Json | undefined {
        if (value === UNKNOWN) return value;
        if (typeof value === "string" && Buffer.byteLength(value) > MAX_TEXT_BYTES) {
            const message = `has ${Buffer.byteLength(value)} bytes, and the limit is ${MAX_TEXT_BYTES}`;
            const fix = "put the text into a file, and fetch that";
            this.findings.refuse(`${this.dialect.code}_TOO_LONG`, path, message, { fix });
            return undefined;
        }
        switch (field.type) {
            case "any":
                return value;
            case "text":
                return this.readText(field, value, path);
            case "number":
            case "integer":
                return this.readNumber(field, value, path);
            case "boolean":
                return typeof value === "boolean" ? value : this.refuseType(field, value, path);
            case "enum":
                return this.readEnum(field, value, path);
            case "list":
                return this.readList(field, value, path);
            case "map":
                return isObject(value) ? this.readMap(field, value, path) : this.refuseType(field, value, path);
            case "object":
                return isObject(value)
                    ? this.readObject(field.fields, value, path)
                    : this.refuseType(field, value, path);
            case "textOrObject":
                return this.readTextOrObject(field, value, path);
            case "numberOrWord":
                if (typeof value === "string" && field.words.includes(value)) return value;
                if (typeof value !== "number") return this.refuseType(field, value, path);
                return this.readNumber({ type: "number", min: field.min }, value, path);
        }
    }

    private readText(field: FieldOf<"text">, value: Json, path: string): Json | undefined {
        if (typeof value !== "string") return this.refuseType(field, value, path);
        if (value.length < (field.minLength ?? 0))
            return this.refuse("EMPTY", path, "must not be empty", "error.minLength");
        const [found] = (field.template === "shell" ? jinjaPlaceholder : placeholder).exec(value) ?? [];
        const message = found === undefined ? "is invalid" : `contains the placeholder ${found}`;
        if (field.pattern?.test(value) === false) {
            const code = found === undefined ? "PATTERN" : "TEMPLATE";
            return this.refuse(code, path, message, "error.pattern", { value, allowed: field.allowed });
        }
        const fix = field.image !== undefined && found === undefined ? findImageFix(value, field.image) : undefined;
        if (fix !== undefined)
            this.findings.refuse(`${this.dialect.code}_IMAGE`, path, "is not the name of an image", {
                value,
                allowed: "[REGISTRY[:PORT]/]NAME[:TAG][@DIGEST]",
                fix,
            });
        if (found !== undefined)
            this.findings.add(
                field.template === "refused" ? "refused" : "warning",
                `${this.dialect.code}_TEMPLATE`,
                path,
                message,
                {
                    value,
                    fix: FILL_IN,
                },
            );
        return value;
    }

    private readNumber(field: FieldOf<"number" | "integer">, value: Json, path: string): Json | undefined {
        if (typeof value !== "number") return this.refuseType(field, value, path);
        if (field.type === "integer" && !Number.isInteger(value))
            return this.refuse("TYPE", path, "must be a whole number", "error.expected.int", { value });
        const { min = -Infinity, max = Infinity } = field;
        const details = { value, allowed: formatLimits(field.min, field.max) };
        if (value < min) return this.refuse("OUT_OF_RANGE", path, "is too small", "error.min", details);
        if (value > max) return this.refuse("OUT_OF_RANGE", path, "is too large", "error.max", details);
        return value;
    }

    private readEnum(field: FieldOf<"enum">, value: Json, path: string): Json | undefined {
        if (typeof value !== "string") return this.refuseType(field, value, path);
        // The servers accept any letter case and store their own.
        const found = field.values.find((word) => word.toLowerCase() === value.toLowerCase());
        if (found !== undefined) return found;
        return this.refuse("NOT_ALLOWED", path, "is not an allowed value", "error.unknown.enum.literal", {
            value,
            allowed: field.values.join(", "),
            fix: suggestName(value, field.values),
        });
    }

    private readList(field: FieldOf<"list">, value: Json, path: string): Json | undefined {
        if (!Array.isArray(value)) return this.refuseType(field, value, path);
        if (value.length < (field.min ?? 0))
            return this.refuse("EMPTY", path, "must not be empty", "error.minLength", { value });
        return value
            .map((item, index) => this.readValue(field.items, item, `${path}(${index})`))
            .filter((item) => item !== undefined);
    }

    private readMap(field: FieldOf<"map">, value: JsonObject, path: string): JsonObject {
        return omitUndefined(
            Object.fromEntries(
                Object.entries(value).map(([key, item]) => [key, this.readValue(field.items, item, `${path}/${key}`)]),
            ),
        );
    }

    private readTextOrObject(field: FieldOf<"textOrObject">, value: Json, path: string): Json | undefined {
        if (isObject(value)) return this.readObject(field.fields, value, path);
        if (typeof value !== "string") return this.refuseType(field, value, path);
        if (field.values === undefined || field.values.includes(value)) return value;
        const allowed = [...field.values.map((word) => `"${word}"`), "a map"].join(" or ");
        return this.refuse("NOT_ALLOWED", path, "is not allowed", "error.expected.jsobject", { value, allowed });
    }

    public readObject(fields: Fields, value: JsonObject, path: string): JsonObject {
        for (const [key, item] of Object.entries(value)) this.checkKey(fields, key, item, path);
        const settings = Object.entries(fields).filter(
            ([, { readOnly, removed }]) => !readOnly && removed === undefined,
        );
        const read: JsonObject = {};
        for (const [key, field] of settings) {
            const result = this.readMember(field, value, key, path);
            if (result !== undefined && !isDropped(field, result)) read[key] = result;
        }
        return read;
    }

    private readMember(field: Field, object: JsonObject, key: string, path: string): Json | undefined {
        const value = object[key];
        const at = `${path}/${key}`;
        if (value === null && this.dialect.server === "metronome") return this.refuseType(field, null, at);
        if (value !== undefined && value !== null) return this.readValue(field, value, at);
        if (field.required === true)
            this.findings.refuse(`${this.dialect.code}_MISSING`, at, `"${key}" is missing`, {
                allowed: types[field.type].name,
                server:
                    this.dialect.server === "marathon"
                        ? { stage: 0, error: `'${key}' is undefined on object: ${JSON.stringify(object)}` }
                        : { path, error: `Property ${key} missing.` },
            });
        return structuredClone(field.default);
    }

    private checkKey(fields: Fields, key: string, value: Json, path: string): void {
        const at = `${path}/${key}`;
        const field = Object.hasOwn(fields, key) ? fields[key] : undefined;
        if (field === undefined) this.refuseKey(key, value, Object.keys(fields), path);
        else if (value === null) return;
        else if (field.readOnly === true)
            this.findings.warn(
                `${this.dialect.code}_READ_ONLY`,
                at,
                "is reported by the server, not a setting: ignored",
            );
        else if (field.removed !== undefined) this.findings.warn(`${this.dialect.code}_GONE`, at, field.removed);
    }

    private refuseKey(key: string, value: Json, known: readonly string[], path: string): void {
        const isDropped = this.dialect.unknownKeys === "dropped";
        // Nothing is lost when a null is dropped.
        if (isDropped && value === null) return;
        const fix = suggestName(key, known);
        const message = `there is no such setting as "${key}"${isDropped ? ": the server would silently drop it" : ""}`;
        this.findings.refuse(`${this.dialect.code}_KEY_UNKNOWN`, `${path}/${key}`, message, {
            allowed: fix === undefined ? [...known].sort().join(", ") : undefined,
            fix,
            server: isDropped
                ? undefined
                : { path, error: `Additional properties are not allowed but found '${key}'.` },
        });
    }
}

/**
 * Checks a value against a table and returns its normal form. What is refused is left out of the result, so that rules about the
 * rest can still be checked in the same run.
 */
export function readFields(
    fields: Fields,
    value: unknown,
    dialect: Dialect,
    findings: Findings,
    path = "",
): JsonObject {
    if (isObject(value)) return new FieldReader(dialect, findings).readObject(fields, value, path);
    findings.refuse(`${dialect.code}_TYPE`, path, "must be a map", {
        server:
            dialect.server === "marathon"
                ? { stage: 0, path: "/id", error: `${JSON.stringify(value)} is not an object` }
                : { path: "", error: "Wrong type. Expected object." },
    });
    return {};
}
