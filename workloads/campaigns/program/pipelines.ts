/** Finds the pipelines of a script. A command that stands alone counts as one. */
import { type CommandNode, parse, type PipelineNode, type SyntaxNode, type Word } from "unbash";
import { visitShell } from "../../../common/formats/shellSyntax";

export interface Pipeline {
    readonly commands: readonly CommandNode[];
    /** Its status chooses what happens next, as after `if` or before `||`. */
    readonly isTested: boolean;
    readonly isInBackground: boolean;
}

export interface Script {
    readonly pipelines: Pipeline[];
    /** The commands between the parentheses of `$(…)` or of a process substitution. */
    readonly substitutions: { readonly pos: number; readonly end: number }[];
}

/** The name and arguments of a simple command. Empty for any other. */
export const wordsOf = (command: CommandNode | undefined): Pick<Word, "pos" | "end" | "text">[] =>
    command?.type === "Command" && command.name !== undefined
        ? [command.name, ...command.suffix.filter((item) => "text" in item)]
        : [];

function toPipeline(node: PipelineNode, isTested: boolean, isInBackground: boolean): Pipeline {
    if (node.type !== "Pipeline") return { commands: [node], isTested, isInBackground };
    // Dash has no keyword `time`, so that must stay a part of the first command.
    const prefix = node.prefixes.at(-1);
    const commands = node.commands.map((one, index) =>
        index === 0 && prefix?.type === "Time" ? { ...one, pos: prefix.pos } : one,
    );
    const isNegated = node.prefixes.some(({ type }) => type === "Negation");
    return { commands, isTested: isTested || isNegated, isInBackground };
}

export function parseScript(text: string): Script {
    const script: Script = { pipelines: [], substitutions: [] };
    const conditions = new Set<SyntaxNode>();
    visitShell(parse(text), true, (node) => {
        // Between backticks with escapes, positions are not those of the text.
        if (node.type === "Script" && node.source !== undefined) return undefined;
        if ("clause" in node) for (const statement of node.clause.commands) conditions.add(statement);
        if ("script" in node && /^[$<>]\(/.test(node.text))
            script.substitutions.push({ pos: node.pos + 2, end: node.end - 1 });
        if (node.type !== "Statement") return true;
        const members = node.command.type === "AndOr" ? node.command.commands : [node.command];
        for (const member of members) {
            const isLast = member === members.at(-1);
            script.pipelines.push(
                toPipeline(member, !isLast || conditions.has(node), isLast && node.background === true),
            );
        }
        return true;
    });
    return script;
}
