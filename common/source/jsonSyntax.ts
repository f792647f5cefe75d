/** Finds the line of a syntax error in JSON. `JSON.parse` gives no position for some errors, and quotes text that may be secret. */
import { lineAt, type SourceFault } from "./text";

function classify(text: string): "valid" | "incomplete" | "invalid" {
    try {
        JSON.parse(text);
        return "valid";
    } catch (error) {
        const { message } = error as Error;
        const position = Number(/ at position (\d+)/.exec(message)?.[1]);
        return message.startsWith("Unexpected end") || position >= text.length ? "incomplete" : "invalid";
    }
}

/** Bisects for the first character that no continuation makes valid. */
function findErrorOffset(text: string): number {
    let good = 0;
    let bad = text.length;
    while (bad - good > 1) {
        const middle = Math.floor((good + bad) / 2);
        if (classify(text.slice(0, middle)) === "invalid") bad = middle;
        else good = middle;
    }
    return good;
}

function suggestFix(before: string, character: string): string {
    if (before.endsWith(",") && "]}".includes(character)) return "remove the comma before the closing bracket";
    if (before.endsWith("\\")) return "write a backslash as \\\\";
    if (character === "`") return "remove the Markdown around the JSON";
    if ("NI".includes(character)) return "JSON has no NaN, None or Infinity, and text needs quotation marks";
    if ("/#".includes(character)) return "JSON has no comments: remove it, or use YAML";
    if ("\n\t".includes(character)) return "close the quotation marks; write line breaks and tabs as \\n and \\t";
    if (/\s/.test(character)) return "replace it with a plain space";
    if ('"{['.includes(character)) return "a comma or a colon may be missing before it";
    return 'check the brackets, and put names and text in plain quotation marks (")';
}

/** @returns undefined for valid JSON */
export function findJsonFault(text: string): SourceFault | undefined {
    const verdict = classify(text);
    if (verdict === "valid") return undefined;
    if (verdict === "incomplete")
        return {
            kind: "syntax",
            line: lineAt(text, text.trimEnd().length),
            message: "is not valid JSON: it ends too early",
            fix: "close every bracket and quotation mark",
        };
    const offset = findErrorOffset(text);
    const before = text.slice(0, offset);
    const character = text.charAt(offset);
    return {
        kind: "syntax",
        line: lineAt(text, offset),
        message: `is not valid JSON: unexpected ${JSON.stringify(character)} in column ${offset - before.lastIndexOf("\n")}`,
        fix: suggestFix(before.trimEnd(), character),
    };
}
