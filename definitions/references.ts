/** Finds `${config:NAME}` and its like in a text, and how each value must be escaped to arrive unchanged. */
import { applyEscapes, type Escape } from "../common/formats/escapes";
import { findSyntaxFault, locateInShell } from "../common/formats/shellSyntax";
import type { Json } from "../common/json";

export interface Reference {
    /** As it is written. */
    readonly text: string;
    readonly kind: "config" | "secret" | "number";
    readonly name: string;
    /** What follows the name after a colon, if that is none of {@link referenceFormats}. */
    readonly unknownFormat?: string;
    readonly hasFormat: boolean;
    readonly escapes: readonly Escape[];
    /** A backslash before it would escape the first character of the value. */
    readonly isAfterBackslash?: boolean;
    /** The line that would end the here-document around it. */
    readonly endLine?: string;
    /** Why the command around it cannot be read, so that its quoting is unknown. */
    readonly syntaxFault?: string;
}

export const referenceFormats: readonly string[] = ["raw", "escaped", "url", "json"];

export const REFERENCE = /\$\{(config|secret|number):([\w.-]+)(?::([a-z]+))?\}/g;
/** A text that stands for a number. */
export const NUMBER_REFERENCE = /^\$\{number:([\w.-]+)\}$/;
/** A text that stands for true or false. */
export const BOOLEAN_REFERENCE = /^\$\{boolean:([\w.-]+)\}$/;
/** What was probably meant as a reference. A shell's `${secret:?}` and `${number:0:2}` were not. */
export const LIKELY_REFERENCE = /\$\{\s*(?:config|secrets?|number|bool|boolean)\s*:\s*[a-z/][^}\s]*\s*\}?/i;
/** Only so many characters around a reference are searched for a URL. */
const URL_CHARS = 2048;

/** Whether a field of a definition is run by a shell. */
export function isShellField(key: string, parentKey: string): boolean {
    if (parentKey === "command") return key === "value" || key === "shell";
    return key === "cmd" && !["env", "environment", "labels"].includes(parentKey);
}

/** Whether an item of a list is the script in `["sh", "-c", SCRIPT]`. */
export function isShellArgument(list: readonly Json[], index: number): boolean {
    const words = index > 4 ? [] : list.slice(0, index).filter((word) => typeof word === "string");
    return /(^|[/ ])(ba|da|a|k|z)?sh( -\w+)* -\w*c\w*$/.test(words.join(" "));
}

function urlEscapes(outline: string, offset: number): Escape[] {
    const before = outline.slice(Math.max(0, offset - URL_CHARS), offset);
    const after = outline.slice(offset, offset + URL_CHARS);
    // Mesos and Marathon do not decode the login of a zk:// address.
    if (/(?<!\bzk):\/\/[^\s/?#@'",]*$/.test(before) && /^[^\s/?#'",]*@/.test(after)) return ["urlLogin"];
    return /:\/\/[^\s?#'"]*\?([^\s#'"]*&)?[\w.-]+=$/.test(before) ? ["urlParameter"] : [];
}

/** If the text is a JSON object or list: the text with all characters of its strings replaced by `"`. */
function markJsonStrings(outline: string): string {
    if (!/^\s*[[{]/.test(outline)) return "";
    try {
        JSON.parse(outline);
    } catch {
        return "";
    }
    return outline.replace(/"(?:[^"\\]|\\.)*"/g, (text) => '"'.repeat(text.length));
}

/** What must stand before an escaped value. */
export const escapePrefix = ({ isAfterBackslash }: Reference): string => (isAfterBackslash === true ? "\\" : "");

export const escapeValue = (value: string, reference: Reference): string =>
    escapePrefix(reference) + applyEscapes(value, reference.escapes);

/** The pieces of a text around its references. `split` also returns the three groups of each match. */
export const splitAtReferences = (text: string): string[] =>
    text.split(REFERENCE).filter((_, index) => index % 4 === 0);

/** @param isCommand whether a shell runs the text. A reference that is the whole text is the command itself, and is not quoted. */
export function findReferences(text: string, isCommand: boolean): Reference[] {
    // Digits mean nothing special in any of the formats, and are valid JSON outside strings too.
    const outline = text.replace(REFERENCE, (reference) => "1".repeat(reference.length));
    if (outline === text) return [];
    const jsonStrings = markJsonStrings(outline);
    const syntaxFault = isCommand ? findSyntaxFault(outline) : undefined;
    const placeAt = isCommand ? locateInShell(outline) : undefined;
    const innerEscapes = (format: string | undefined, offset: number): Escape[] => {
        const url: Escape[] = format === "url" ? ["url"] : urlEscapes(outline, offset);
        return format === "json" || jsonStrings[offset] === '"' ? [...url, "json"] : url;
    };
    return Array.from(text.matchAll(REFERENCE), ({ 0: written, 1: kind, 2: name = "", 3: format, index }) => {
        const hasFormat = format !== undefined;
        const reference = { text: written, kind: kind as Reference["kind"], name, hasFormat, escapes: [] };
        if (format === "raw") return reference;
        if (hasFormat && !referenceFormats.includes(format)) return { ...reference, unknownFormat: format };
        if (syntaxFault !== undefined) return { ...reference, syntaxFault };
        const place = written === text.trim() ? undefined : placeAt?.(index);
        const escapes = [...innerEscapes(format, index), ...(place?.escapes ?? [])];
        return { ...reference, escapes, isAfterBackslash: place?.isAfterBackslash, endLine: place?.endLine };
    });
}

/** @param resolve returns the escaped value */
export function replaceReferences(text: string, isCommand: boolean, resolve: (reference: Reference) => string): string {
    const values = findReferences(text, isCommand)
        .map((reference) => escapePrefix(reference) + resolve(reference))
        .reverse();
    return text.replace(REFERENCE, () => values.pop() ?? "");
}
