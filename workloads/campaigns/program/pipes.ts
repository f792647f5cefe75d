/**
 * Makes a failure anywhere in a pipe count, by adding calls of the functions in shell.sh to a command. Its lines keep their numbers.
 *
 * `set -o pipefail` is not enough. Debian 12's `sh` lacks it, it fails `… | head`, and it turns `if … | grep -q` false when the input is long.
 */
import { basename } from "node:path";
import type { CommandNode } from "unbash";
import { quoteForShell } from "../../../common/formats/shell";
import { findSyntaxFault } from "../../../common/formats/shellSyntax";
import { sha256Of } from "../../../programs/service/files";
import { parseScript, type Pipeline, wordsOf } from "./pipelines";

export interface PipeContext {
    /** Exit status 1 means "differs". */
    readonly verdict: boolean;
    /** @returns the text of one of the campaign's `files` */
    readonly readScript: (name: string) => string | undefined;
}

export interface GuardedCommand {
    readonly text: string;
    /** The guarded forms of the files that it sources, by their names in the task's folder. */
    readonly scripts: Readonly<Record<string, string>>;
}

type Insertion = readonly [position: number, text: string];

const nameOf = (command: CommandNode | undefined): string => basename(wordsOf(command)[0]?.text ?? "");
const isGrep = (command: CommandNode | undefined): boolean => /^(?:[efpz]|bz|xz)?grep$/.test(nameOf(command));

/** The highest exit status of a command that only says "nothing found". */
function findHarmlessStatus(script: string, { commands, isTested }: Pipeline, index: number, verdict: boolean): number {
    const [command, ...readers] = commands.slice(index);
    const last = readers.at(-1);
    if (command === undefined || last === undefined) return 0;
    if (nameOf(command) === "ls" && /2> *\/dev\/null/.test(script.slice(command.pos, command.end))) return 2;
    // As in `if diff a b | grep -q '^>'`, which asks about the text.
    if (isTested && isGrep(last) && wordsOf(last).some(({ text }) => /^(?:-[a-zA-Z]*q|--quiet)/.test(text))) return 1;
    const isVerdict = verdict && readers.every((reader) => nameOf(reader) === "tee");
    return isGrep(command) && !isVerdict ? 1 : 0;
}

/** Whether `PIPESTATUS` or `$!` must refer to the pipe's own processes. Only `pipefail` can guard it then. */
const needsOwnProcesses = (script: string, { commands, isInBackground }: Pipeline): boolean =>
    commands.length > 1 &&
    (/^[\s;&|]*[^;|\n]*PIPESTATUS/.test(script.slice(commands.at(-1)?.end)) ||
        (isInBackground && /\bkill\b/.test(script)));

function isLeftAlone(script: string, pipeline: Pipeline): boolean {
    const switches = [
        ...script.slice(0, pipeline.commands[0]?.pos).matchAll(/\bset +(?:[-+]\w+ +)*([-+])\w*o +pipefail/g),
    ];
    // In a subshell, `jobs` would list nothing.
    return (
        switches.at(-1)?.[1] === "+" || needsOwnProcesses(script, pipeline) || nameOf(pipeline.commands[0]) === "jobs"
    );
}

function guardPipeline(script: string, pipeline: Pipeline, verdict: boolean): Insertion[] {
    const { commands } = pipeline;
    const [first, last] = [commands[0], commands.at(-1)];
    if (first === undefined || last === undefined || first === last || isLeftAlone(script, pipeline)) return [];
    const members = commands.flatMap((command, index): Insertion[] => {
        const harmless = findHarmlessStatus(script, pipeline, index, verdict);
        // These write only when they have found a difference.
        const statusIfCutOff = ["diff", "cmp"].includes(nameOf(command)) ? 1 : 0;
        return [
            [command.pos, "{ ( _pipe_enter && :; "],
            [command.end, ` ); _pipe_leave $? ${index + 1} ${harmless} ${statusIfCutOff}; }`],
        ];
    });
    // A comparison that is cut off has no verdict.
    const manner = verdict ? "patient" : "brief";
    return [[first.pos, ` { _pipe_open ${commands.length} ${manner}; `], ...members, [last.end, "; _pipe_close; }"]];
}

/** Bash 5.2 turns the commands of `$(…)` back into text before it runs them, and loses the first `;` after a here-document. */
function shieldDocuments(script: string): string {
    let [text, done] = ["", 0];
    for (const { pos, end } of parseScript(script).substitutions.sort((a, b) => a.pos - b.pos)) {
        const commands = script.slice(pos, end);
        if (pos < done || !commands.includes("<<")) continue;
        text += `${script.slice(done, pos)}eval ${quoteForShell(shieldDocuments(commands))}`;
        done = end;
    }
    return text + script.slice(done);
}

function guardScript(script: string, context: PipeContext, scripts: Map<string, string>): string {
    // With `lastpipe`, a pipe's last command sets the variables of the shell itself.
    if (findSyntaxFault(script) !== undefined || /\blastpipe\b/.test(script)) return `_use_pipefail; ${script}`;
    const { pipelines } = parseScript(script);
    const insertions = pipelines.flatMap((pipeline) => [
        ...pipeline.commands.flatMap((command) => guardSourced(command, context, scripts)),
        ...guardPipeline(script, pipeline, context.verdict),
    ]);
    let text = pipelines.some((pipeline) => needsOwnProcesses(script, pipeline)) ? "_use_pipefail; " : "";
    let done = 0;
    for (const [position, addition] of insertions.sort(([a], [b]) => a - b)) {
        text += script.slice(done, position) + addition;
        done = position;
    }
    return shieldDocuments(text + script.slice(done));
}

/** A file that the command sources is a part of it. Other people's scripts, such as a release's, keep their own rules. */
function guardSourced(command: CommandNode, context: PipeContext, scripts: Map<string, string>): Insertion[] {
    const [verb, path] = wordsOf(command);
    if (path === undefined || (verb?.text !== "." && verb?.text !== "source")) return [];
    const name = basename(path.text.replace(/["']/g, ""));
    const script = context.readScript(name);
    if (script?.includes("|") !== true) return [];
    const guarded = `_guarded-${name}`;
    if (!scripts.has(guarded)) {
        // It may source itself.
        scripts.set(guarded, script);
        scripts.set(guarded, guardScript(script, context, scripts));
    }
    return [
        [path.pos, '"$(_choose_script '],
        [path.end, ` ${sha256Of(script)} ${guarded})"`],
    ];
}

export function guardPipes(command: string, context: PipeContext): GuardedCommand {
    const scripts = new Map<string, string>();
    return { text: guardScript(command, context, scripts), scripts: Object.fromEntries(scripts) };
}
