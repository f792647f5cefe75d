/** Text in systemd's units and environment files, see systemd.exec(5), systemd.service(5) and systemd.syntax(7). */
import { escapeInDoubleQuotes } from "./shell";

/** The value of a variable in an environment file. */
export function quoteVariable(value: string): string {
    if (/^[\w.,:;/@%+=*()[\]{}-]*$/.test(value)) return value;
    // Old versions of systemd take a backslash for an escape between single quotes too.
    return /['\\]/.test(value) ? `"${escapeInDoubleQuotes(value)}"` : `'${value}'`;
}

/** A part of a value that has no quotes around it. It cannot contain a line break. */
export const escapeVariable = (text: string): string => text.replace(/[\\'" \t]/g, "\\$&");

export const unescapeVariable = (text: string): string => text.replace(/\\(.)/gs, "$1");

/** Reads an environment file that was written with the functions above. */
export function parseVariables(text: string): [name: string, value: string][] {
    const lines = text.matchAll(/^([\w.]+)=(?:'([^']*)'|"((?:[^"\\]|\\[^])*)"|([^\n]*))$/gm);
    return Array.from(lines, ([, name = "", single, double, bare = ""]) => [
        name,
        single ?? unescapeVariable(double ?? bare),
    ]);
}

/** A word of a setting in a unit, such as a path in `RequiresMountsFor`. */
export function quoteForUnit(word: string): string {
    const text = word.replaceAll("%", "%%");
    return /^$|^;$|[\s'"\\]/.test(text) ? JSON.stringify(text) : text;
}

/** An argument in `ExecStart`, where variables are replaced too. */
export const quoteUnitArgument = (word: string): string => quoteForUnit(word.replace(/\$/g, "$&$&"));
