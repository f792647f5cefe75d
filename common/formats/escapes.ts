/** Escaping functions by name, for values that are inserted later than their place is known. */
import { escapeJson } from "./json";
import { escapeExpansions, escapeInDoubleQuotes, escapeInSingleQuotes, quoteDefault, quoteForShell } from "./shell";
import { formatPrivateKey, formatPublicKey } from "./sshKey";
import { escapeVariable } from "./systemd";
import { encodeUrlLogin, encodeUrlParameter } from "./url";

const functions = {
    json: escapeJson,
    env: escapeVariable,
    base64: (text: string): string => Buffer.from(text).toString("base64"),
    url: encodeURIComponent,
    urlLogin: encodeUrlLogin,
    urlParameter: encodeUrlParameter,
    word: quoteForShell,
    singleQuoted: escapeInSingleQuotes,
    doubleQuoted: escapeInDoubleQuotes,
    default: quoteDefault,
    expanded: escapeExpansions,
    comment: (text: string): string => text.replaceAll("\n", " "),
    sshPrivateKey: formatPrivateKey,
    sshPublicKey: formatPublicKey,
};

export type Escape = keyof typeof functions;

export const escapeNames = Object.keys(functions) as Escape[];

/** @param escapes from the innermost format to the outermost */
export const applyEscapes = (text: string, escapes: readonly Escape[]): string =>
    escapes.reduce<string>((escaped, name) => functions[name](escaped), text);
