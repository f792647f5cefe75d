/** Replaces likely passwords in a definition by references. A harmless value that is taken for one costs nothing. */
import { asString, isObject, type Json, type JsonObject } from "../../common/json";

const WORDS = String.raw`(?:pass(?:word|wd|phrase)?|pwd|secret|token|credentials?|(?:api|access|private|secret)[_-]?key)`;
const SECRET_NAME = new RegExp(`${WORDS}(?![a-z])|[_.-](key|auth|salt)$`, "i");
/** Such a variable only says where the password is. */
const PLACE_NAME = /[_.-](file|path|dir)$/i;
/** Maps whose keys the author has chosen. */
const FREE_MAPS = ["env", "environment", "labels"];
const SECRET_OPTION = new RegExp(`^--?[\\w.-]*${WORDS}$`, "i");
const VALUE = String.raw`"[^"]+"|'[^']+'|[^\s"';&|]+`;
/** The first group of each is what stands before the password. */
const IN_TEXT = new RegExp(
    [
        String.raw`(://[^\s:/@]*:)[^\s/]+(?=@)`,
        String.raw`(${WORDS}(?:=|": *(?="))|--[\w-]*${WORDS} +(?!-)|Authorization: *\w+ )(?:${VALUE})`,
    ].join("|"),
    "gi",
);
/** The password itself is elsewhere, or there is none. */
const NO_PASSWORD = /^(|true|false|\$[A-Z_][A-Z\d_]*|\$[{(].*)$/;

export interface Extracted {
    readonly definition: JsonObject;
    /** Values by name. */
    readonly secrets: ReadonlyMap<string, string>;
}

/**
 * @param prefix of the secrets' names
 * @param isTaken whether the stack has a value of that name already
 */
export function extractPasswords(
    definition: JsonObject,
    prefix: string,
    isTaken: (name: string) => boolean,
): Extracted {
    const secrets = new Map<string, string>();
    const store = (value: string, key: string): string => {
        const stem = `${prefix}-${key}`.toLowerCase().replace(/[^a-z\d]+/g, "-");
        let name = stem;
        for (let number = 2; isTaken(name) || secrets.has(name); number++) name = `${stem}-${number}`;
        name = [...secrets].find(([, stored]) => stored === value)?.[0] ?? name;
        secrets.set(name, value);
        return name;
    };
    const visitText = (text: string, key: string, isNamed: boolean): string => {
        if ((isNamed && !NO_PASSWORD.test(text)) || text.includes("PRIVATE KEY-----"))
            return `\${secret:${store(text, key)}}`;
        return text.replace(IN_TEXT, (match: string, login?: string, option?: string) => {
            const before = login ?? option ?? "";
            const [, quote = "", value = ""] = /^(["']?)(.*)\1$/s.exec(match.slice(before.length)) ?? [];
            // It is escaped for its place already.
            return NO_PASSWORD.test(value) ? match : `${before}${quote}\${secret:${store(value, key)}:raw}${quote}`;
        });
    };
    const visit = (value: Json, key: string, isNamed: boolean): Json => {
        if (typeof value === "string") return visitText(value, key, isNamed);
        if (Array.isArray(value))
            return value.map((item, index) => visit(item, key, SECRET_OPTION.test(asString(value[index - 1]))));
        if (!isObject(value)) return value;
        const isSecret = (name: string): boolean =>
            FREE_MAPS.includes(key) && SECRET_NAME.test(name) && !PLACE_NAME.test(name);
        return Object.fromEntries(
            Object.entries(value).map(([name, item]) => [name, visit(item, name, isSecret(name))]),
        );
    };
    return { definition: visit(definition, "", false) as JsonObject, secrets };
}
