/** Entries that are valid YAML, but probably do not say what was meant. */
import { isScalar, type ParsedNode, type Scalar } from "yaml";
import { isObject } from "../json";
import { type Cause, lineAt } from "./text";

export const QUOTE = "put the text in quotation marks";
/** The fix for a number or a truth value that was meant as text. */
export const QUOTE_VALUE = "put it in quotation marks";

/** Fields of stack files, apps, pods and jobs that a shell or a program gets. */
export const isCommandField = (field: string): boolean =>
    /^(cmd|command|shell|script|undo|update|args|argv)$/.test(field);

type Sign = readonly [pattern: RegExp, message: string, fix: string];

/** No message quotes the text, which may be secret. */
function findSign(signs: readonly Sign[], text: string): Cause | undefined {
    const [pattern, message = "", fix = ""] = signs.find(([one]) => one.test(text)) ?? [];
    return pattern && { line: lineAt(text, text.search(pattern)), message, fix };
}

const invisible: Sign = [
    /[\u00A0\u00AD\u2000-\u200B\u200E\u200F\u202A-\u202F\u2060\u3000\uFEFF]/,
    "the text has a non-breaking space, or an invisible character such as a zero-width space",
    "delete the text and type it again",
];
const typographicQuotes = (pattern: RegExp): Sign => [
    pattern,
    "the text has typographic quotation marks, which are ordinary characters here",
    `replace them by " or '`,
];
const unquotedSigns = [invisible, typographicQuotes(/^[“”„‘’‚«»]/)];

const commandSigns: readonly Sign[] = [
    [/\r/, "the script has Windows line ends (CRLF)", "save it with LF, e.g. with dos2unix"],
    invisible,
    [/^(<{7}|>{7})( |$)/m, "the file has a merge conflict", "resolve it, and remove its markers"],
    [/^(```|~~~)/m, "this line is Markdown", "remove the lines with ```"],
    [
        /^(\$|[\w.-]+@[\w.-]+:\S*[$#]|\[[\w.-]+@[^\]\n]+\][$#])( |$)/m,
        "this line begins with a shell's prompt",
        "remove it",
    ],
    // An apostrophe within a word is prose.
    typographicQuotes(/[“”„‘]/),
    [/(?<=^|\s)[–—−][\w-]/, "an option begins with a typographic dash", "replace it by - or --"],
    [/&amp;&amp;| &[gl]t; |=&quot;/, "the text has an HTML entity, such as &quot;", "write the character itself"],
];

/** What a shell would not read as it was meant. Comments may hold any characters. */
export const findPastedCommand = (script: string): Cause | undefined =>
    findSign(commandSigns, script.replace(/^[ \t]*#[^\r\n]*/gm, ""));

/** `line` counts from the line in which the value begins. */
function findLostText(text: string, node: Scalar.Parsed, field: string): Cause | undefined {
    const { source, tag, anchor, range } = node;
    const lost = (message: string): Cause => ({ line: 1, message, fix: QUOTE });
    if (tag?.startsWith("!") === true) return lost("YAML drops a first word that begins with !");
    if (node.type !== "PLAIN") return undefined;
    if (anchor !== undefined && source === "") return lost("YAML takes a word that begins with & for an anchor");
    const [, first] = /^[ \t]*#(.?)/.exec(text.slice(range[1], range[1] + 80)) ?? [];
    if (first === undefined) return undefined;
    const isInQuotes = /["']/.test(source.replace(/\\.|"[^"]*"|'[^']*'|\w'\w/g, ""));
    const isWord = /\S/.test(first) && (source === "" || isCommandField(field));
    return isInQuotes || isWord ? lost("# begins a comment, so the value ends before it") : undefined;
}

/**
 * @param text of the file
 * @param field the name of the entry, or of the list that has the item
 * @returns `line` counts from the line in which the node begins
 */
export function findSlip(text: string, node: Scalar.Parsed, field: string): Cause | undefined {
    const isBlock = node.type === "BLOCK_LITERAL" || node.type === "BLOCK_FOLDED";
    // An escape such as \u00A0 is meant.
    const written = isBlock ? `\n${node.source}` : text.slice(node.range[0], node.range[1]);
    const lost = findLostText(text, node, field);
    if (lost !== undefined || field === "description") return lost;
    if (!isCommandField(field)) return findSign(node.type === "PLAIN" ? unquotedSigns : [invisible], written);
    const pasted = findPastedCommand(isBlock || node.type === "PLAIN" ? written : written.slice(1, -1));
    if (pasted !== undefined || node.type !== "QUOTE_DOUBLE") return pasted;
    // Programs that write JSON escape pasted characters too. Between a shell's words, these are never meant.
    const escaped = findSign([invisible], node.source.replace(/"[^"]*"|'[^']*'|^[ \t]*#.*/gm, ""));
    return escaped && { ...escaped, line: 1 };
}

/** The text of an unquoted number that is not written as it is printed, such as 1.10 or 0644. */
export function findNumberText(node: ParsedNode | null, value: unknown): string | undefined {
    return isScalar(node) && typeof value === "number" && String(value) !== node.source ? node.source : undefined;
}

/** The fix for a number, a truth value, a map or a list where text is expected. */
export function suggestQuoting(value: unknown): string | undefined {
    if (typeof value === "number" || typeof value === "boolean") return QUOTE_VALUE;
    if (Array.isArray(value)) return "write a single string; if it begins with [, put it in quotation marks";
    return isObject(value) ? 'text that contains ": " or begins with { needs quotation marks' : undefined;
}
