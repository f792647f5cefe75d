/** Reads shell commands: whether their syntax is right, and how each place in them is quoted. */
import { type CommandExpansionPart, forEachChild, parse, type SyntaxNode } from "unbash";
import type { Escape } from "./escapes";

/**
 * Visits each node before its children. It does not recurse, because a long sum is as deep as it is long.
 * @param enter returns the context of the node's children, or undefined to skip them
 */
export function visitShell<Context>(
    root: SyntaxNode,
    outermost: Context,
    enter: (node: SyntaxNode, context: Context) => Context | undefined,
): void {
    const queue: [SyntaxNode, Context][] = [[root, outermost]];
    for (const [node, context] of queue) {
        const inner = enter(node, context);
        if (inner !== undefined) forEachChild(node, (child) => queue.push([child, inner]));
    }
}

/** @returns why a shell cannot run the command, if that is so. The parser refuses more than 256 levels of nesting. */
export function findSyntaxFault(command: string): string | undefined {
    let fault: string | undefined;
    visitShell(parse(command), true, (node) => {
        if (node.type === "Script") fault ??= node.errors?.[0]?.message;
        return fault === undefined || undefined;
    });
    return fault;
}

interface Quoting {
    /** `literal`: a here-document with a quoted delimiter. `comment`: everything between words. */
    readonly kind: "word" | "singleQuoted" | "doubleQuoted" | "default" | "expanded" | "literal" | "comment";
    /** One for each pair of backticks around it. */
    readonly outer: readonly Escape[];
    /** The line that would end the here-document around it. */
    readonly endLine?: string | undefined;
    /** As in `${x:-'a'}` in a here-document, where the parser takes them for quotes. */
    readonly areApostrophesText?: boolean;
}

function findQuoting(node: SyntaxNode, around: Quoting): Quoting {
    switch (node.type) {
        case "Script":
        case "CompoundList":
        case "ArrayValue":
            return { ...around, kind: "comment", areApostrophesText: false };
        case "CommandExpansion":
        case "ArithmeticCommandExpansion":
            return node.text.startsWith("`") ? { ...around, outer: [...around.outer, "expanded"] } : around;
        case "SingleQuoted":
        case "AnsiCQuoted":
            return around.areApostrophesText === true ? around : { ...around, kind: "singleQuoted" };
        case "DoubleQuoted":
        case "LocaleString":
            return { ...around, kind: "doubleQuoted" };
        case "ParameterExpansion":
            return { ...around, kind: "default" };
        case "Remove":
        case "Replace":
            return { ...around, areApostrophesText: false };
        case "ArithmeticExpansion":
        case "ArithmeticCommand":
        case "ArithmeticFor":
            return { ...around, kind: "word" };
        case "Word":
        case "Assignment":
        case "FileDescriptor":
            return around.kind === "comment" ? { ...around, kind: "word" } : around;
        default:
            return around;
    }
}

/** Between backticks, the shell removes backslashes before it parses, so the script has positions of its own. */
function mapBackticks({ pos, text, script }: CommandExpansionPart, around: Quoting, map: Quoting[]): void {
    const source = script?.source ?? "";
    let index = 1;
    mapQuoting(source, around).forEach((quoting, position) => {
        if (text[index] === "\\" && text[index + 1] === source[position]) index += 1;
        map[pos + index++] = quoting;
    });
}

/** @returns one for each character */
function mapQuoting(command: string, outermost: Quoting): Quoting[] {
    const map = Array<Quoting>(command.length).fill(outermost);
    visitShell(parse(command), outermost, (node, around) => {
        if (node.type === "HereDoc") {
            const { delimiter, body } = node;
            const kind = delimiter?.quoted === true ? "literal" : "expanded";
            const quoting = {
                ...around,
                kind,
                endLine: around.endLine ?? delimiter?.value,
                areApostrophesText: true,
            } as const;
            map.fill({ ...around, kind: "word" }, node.pos, node.end).fill(quoting, body.pos, body.end);
            return quoting;
        }
        const quoting = findQuoting(node, around);
        if (quoting !== around) map.fill(quoting, node.pos, node.end);
        if (node.type !== "CommandExpansion" || node.script?.source === undefined) return quoting;
        mapBackticks(node, quoting, map);
        return undefined;
    });
    return map;
}

export interface ShellPlace extends Pick<Quoting, "endLine"> {
    /** What a value needs to arrive unchanged. */
    readonly escapes: readonly Escape[];
    /** A backslash stands before it, and would apply to the first character of the value. */
    readonly isAfterBackslash: boolean;
    /** The shell would expand a variable here. */
    readonly isExpandable: boolean;
}

/** @returns a function that describes the place at an offset */
export function locateInShell(command: string): (offset: number) => ShellPlace {
    const outermost = { kind: "word", outer: [] } as const;
    let map: Quoting[] | undefined;
    return (offset) => {
        map ??= mapQuoting(command, outermost);
        const { kind, outer, endLine }: Quoting = map[offset] ?? outermost;
        let backslashes = 0;
        while (command[offset - backslashes - 1] === "\\") backslashes += 1;
        const isVerbatim = kind === "singleQuoted" || kind === "literal";
        const isAfterBackslash = !isVerbatim && kind !== "comment" && backslashes % 2 === 1;
        const escapes = kind === "literal" ? outer : [kind, ...outer];
        return { escapes, endLine, isAfterBackslash, isExpandable: !isVerbatim && !isAfterBackslash };
    };
}
