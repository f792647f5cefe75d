/** The first syntax error of a text, as its parser reports it. No message quotes the text, which may be secret. */
// The package's main file cannot be bundled.
import { parse, type ParseError, printParseErrorCode } from "jsonc-parser/lib/esm/main";
import type { Document, ErrorCode } from "yaml";
import { QUOTE } from "./slips";
import { lineAt, type SourceFault } from "./text";

/** Of maps and lists. Parsers, and the code that walks a definition, need a frame of the stack for each level. */
export const MAX_DEPTH = 100;

export const syntaxFault = (line: number, message: string, fix?: string): SourceFault => ({
    kind: "syntax",
    line,
    message,
    fix,
});

export const depthFault = (line: number): SourceFault =>
    syntaxFault(line, `maps and lists are nested more than ${MAX_DEPTH} deep`, "nest fewer");

type Hint = readonly [inLine: RegExp, fix: string];

const ODD_SPACE = /[\u00A0\u2000-\u200F\u202F\u3000\uFEFF]/;

const pastedHints: readonly Hint[] = [
    [/^(<{7}|={7}|>{7})/, "resolve the merge conflict, and remove its markers"],
    [/^```/, "remove the Markdown around the text"],
    [ODD_SPACE, "replace the non-breaking or invisible space by a plain one"],
    [/[“”„‘’]|^ *[–—•]/, "replace the typographic quotation marks or typographic dashes by plain ones"],
];

const yamlHints: readonly Hint[] = [
    ...pastedHints,
    [/^ *\t/, "indent with spaces, not with tabs"],
    [/(: +|- +|[[,] *)([*@%`]|\{\{)|[[{,][^"'\s,]*( [^"'\s,]*){0,2}(\$\{|[\w.-]\[)/, QUOTE],
];

const ALIGN = "check the indentation, brackets and quotation marks of this line and its neighbours";

const yamlFixes: Partial<Record<ErrorCode, string>> = {
    BAD_DQ_ESCAPE: "write a backslash as \\\\, or use single quotation marks",
    BLOCK_AS_IMPLICIT_KEY: `check the indentation of this line and the next; if a value contains ": ", ${QUOTE}`,
    BLOCK_IN_FLOW: `add a comma between the entries, or ${QUOTE}`,
    MULTILINE_IMPLICIT_KEY: "write NAME: VALUE, with a space after the colon, and check the indentation",
};

const jsonFixes: Readonly<Record<string, string>> = {
    InvalidCommentToken: "JSON has no comments: remove it, or use YAML",
    InvalidEscapeCharacter: "write a backslash as \\\\",
    InvalidSymbol: 'put names and text in double quotation marks, also "${number:NAME}"',
    PropertyNameExpected: "remove the comma before a closing bracket, or add a name in double quotation marks",
};

function makeFault(text: string, offset: number, message: string, hints: readonly Hint[], fix: string): SourceFault {
    const noticed = lineAt(text, Math.min(offset, text.trimEnd().length));
    const lines = text.split("\n", noticed);
    // Nobody could find it by looking.
    const line = ODD_SPACE.test(lines[noticed - 2] ?? "") ? noticed - 1 : noticed;
    const written = lines[line - 1]?.slice(0, 2000) ?? "";
    return syntaxFault(line, message, hints.find(([pattern]) => pattern.test(written))?.[1] ?? fix);
}

/** Further errors are mostly consequences of the first. @returns undefined for valid YAML */
export function findYamlFault(text: string, document: Document): SourceFault | undefined {
    const [error] = document.errors
        // Pulumi accepts this, and its meaning is certain.
        .filter(({ message }) => !message.startsWith("Comments must be separated"))
        .sort((a, b) => a.pos[0] - b.pos[0]);
    if (error === undefined) return undefined;
    const { code, pos } = error;
    if (document.errors.some((one) => one.code === "RESOURCE_EXHAUSTION")) return depthFault(lineAt(text, pos[0]));
    const unclosed = /^Missing closing (.)quote/.exec(error.message)?.[1];
    // Errors about an entry may point at the blank lines and comments before it.
    const skipped = /^(?:\s|#.*)*/.exec(text.slice(pos[0]))?.[0].length ?? 0;
    const offset = unclosed === undefined ? pos[0] + skipped : text.lastIndexOf(unclosed, pos[0] - 1);
    // The parser quotes the text after a colon.
    const message = error.message.replace(/: .*/s, "").replace(/^[A-Z](?![A-Z])/, (first) => first.toLowerCase());
    return makeFault(text, offset, message, yamlHints, yamlFixes[code] ?? ALIGN);
}

/** `JSON.parse` gives no position for some errors, and quotes the text. @returns undefined for valid JSON */
export function findJsonFault(text: string): SourceFault | undefined {
    const errors: ParseError[] = [];
    try {
        parse(text, errors, { disallowComments: true });
    } catch {
        // It has run out of stack.
        return depthFault(1);
    }
    if (errors[0] === undefined) return undefined;
    const code = printParseErrorCode(errors[0].error);
    const message = `is not valid JSON: ${code.replace(/\B[A-Z]/g, " $&").toLowerCase()}`;
    const fix = jsonFixes[code] ?? "check the commas, brackets and quotation marks of this line and the one above it";
    return makeFault(text, errors[0].offset, message, pastedHints, fix);
}
