/** Hides secrets in the output of other programs. */
import { escapeJson, unescapeJson } from "./formats/json";
import { escapePattern } from "./formats/pattern";
import { escapeInSingleQuotes } from "./formats/shell";
import { parseVariables } from "./formats/systemd";

const MASK = "[secret]";
/** Shorter parts of a secret, such as a line with a bracket, would hide too much. */
const MIN_PART_CHARS = 4;

/** The spellings in which a program may print a secret. */
const spellingsOf = (secret: string): string[] => [
    secret,
    escapeJson(secret),
    escapeInSingleQuotes(secret),
    encodeURIComponent(secret),
    Buffer.from(secret).toString("base64"),
    ...secret.split("\n").filter((line) => line.length >= MIN_PART_CHARS),
];

export function maskSecrets(text: string, secrets: readonly string[]): string {
    const found = secrets.flatMap(spellingsOf).filter((spelling) => spelling !== "" && text.includes(spelling));
    if (found.length === 0) return text;
    // The longest first, as one secret may contain another. A text may be masked twice.
    const patterns = [MASK, ...found].sort((a, b) => b.length - a.length).map(escapePattern);
    return text.replace(new RegExp(patterns.join("|"), "g"), MASK);
}

/** For logs whose secrets are not known, such as earlier ones: hides logins in URLs, and options with telling names. */
export const maskPasswords = (text: string): string =>
    text
        .replace(/(:\/\/[^\s:/@]*:)(?!\d+[/,])\S+@/g, `$1${MASK}@`)
        .replace(
            /(--\w*(?:password|credentials|secret)[= ]|_(?:PASSWORD|CREDENTIALS|SECRET)=)(?!"?(?:file:|--))\S+/g,
            `$1${MASK}`,
        );

function decodeLogin(text: string): string {
    try {
        return decodeURIComponent(text);
    } catch {
        return text;
    }
}

const capturesOf = (text: string, pattern: RegExp): string[] =>
    Array.from(text.matchAll(pattern), (match) => match[1] ?? "");

/** The passwords in a secret text: a password itself, a key, `user:password`, URLs, JSON, or an environment file. */
export function passwordsIn(text: string): string[] {
    const inJson = capturesOf(text, /"\w*(?:secret|password|token)"\s*:\s*"((?:[^"\\]|\\.)*)"/gi).map(unescapeJson);
    const values = inJson.length > 0 ? inJson : [text.trim(), ...parseVariables(text).map(([, value]) => value)];
    const inUrls = values.flatMap((value) => capturesOf(value, /:\/\/[^\s:/@]*:(.+)@/g));
    const afterNames = values.flatMap((value) => capturesOf(value, /^[\w.-]+(?::(?!\/\/)| = )(.+)$/gm));
    return [...values, ...inUrls, ...inUrls.map(decodeLogin), ...afterNames].filter(
        ({ length }) => length >= MIN_PART_CHARS,
    );
}
