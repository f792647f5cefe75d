/**
 * Marks in the texts of files for values that are known only when the engine runs. The value is inserted when the file is
 * written to its host.
 */
import { deriveSecret } from "../../common/derivedSecret";
import { applyEscapes, type Escape, escapeNames } from "../../common/formats/escapes";

const name = "[A-Za-z0-9][A-Za-z0-9._-]*";
const DERIVED = ":for=";
const escapeList = `(?:${DERIVED}[^:@]+)?(?::(?:${escapeNames.join("|")}))*`;
const secretPattern = new RegExp(`@@secret:(${name})${escapeList}@@`, "g");
const valuePattern = new RegExp(`@@value:(${name})@@`, "g");
/** Captures the name, and the holder of a derived secret and the escapes, with a colon before each. */
export const markPattern = new RegExp(`@@(?:secret|value):(${name})(${escapeList})@@`, "g");

const namesIn = (text: string, pattern: RegExp): string[] =>
    text.includes("@@") ? [...new Set(Array.from(text.matchAll(pattern), (match) => match[1] ?? ""))].sort() : [];

/** @param escapes applied to the value, in this order */
export function secretMark(name: string, escapes: readonly Escape[] = []): string {
    return `@@secret:${[name, ...escapes].join(":")}@@`;
}

/** The mark of what {@link deriveSecret} makes of a secret. */
export const derivedSecretMark = (name: string, holder: string, escapes: readonly Escape[] = []): string =>
    `@@secret:${name}${DERIVED}${[encodeURIComponent(holder), ...escapes].join(":")}@@`;

/** @param suffix what {@link markPattern} captures after the name */
export const isDerived = (suffix: string): boolean => suffix.startsWith(DERIVED);

/** Has the secrets of a text escaped for the text's format when they are inserted. */
export function escapeSecrets(text: string, escape: Escape): string {
    return text.replace(secretPattern, (mark) => `${mark.slice(0, -2)}:${escape}@@`);
}

/** Names of the secrets whose marks are in a text, sorted and unique. */
export function secretsIn(text: string): string[] {
    return namesIn(text, secretPattern);
}

/** The mark of a public value that a resource of the stack creates, for example a certificate. */
export function valueMark(name: string): string {
    return `@@value:${name}@@`;
}

/** Names of the public values whose marks are in a text, sorted and unique. */
export function valuesIn(text: string): string[] {
    return namesIn(text, valuePattern);
}

/**
 * Replaces marks by their values.
 * @throws {Error} when a value is missing: a mark must never reach a host
 */
export function fillSecrets(text: string, values: Readonly<Record<string, string>>): string {
    return text.replace(markPattern, (_mark, name: string, suffix: string) => {
        const value = values[name];
        if (value === undefined) throw new Error(`"${name}" has no value`);
        if (!isDerived(suffix)) return applyEscapes(value, suffix.split(":").slice(1) as Escape[]);
        const [holder = "", ...escapes] = suffix.slice(DERIVED.length).split(":");
        return applyEscapes(deriveSecret(value, decodeURIComponent(holder)), escapes as Escape[]);
    });
}
