/** Finds commands that cannot run, or that would run without a value that they were meant to get. */
import { distance as editDistance } from "fastest-levenshtein";
import { findSyntaxFault } from "../../common/formats/shellSyntax";
import type { Report } from "../../site/checks/report";
import { parseScript, wordsOf } from "./program/pipelines";
import { listQuotedVariables, PLACEHOLDERS, RELEASE_PLACEHOLDERS } from "./program/placeholders";
import type { Stage } from "./program/stages";

const ALL_PLACEHOLDERS = [...Object.values(PLACEHOLDERS).flat(), ...RELEASE_PLACEHOLDERS];

const AS_TEXT = "If you mean this text literally, move it into a script among the `files`";

const sortLetters = (word: string): string => word.split("").sort().join("");

/** One wrong letter, swapped letters, an abbreviation such as `out`, or a longer form such as `job_id`. */
const resembles = (word: string, placeholder: string): boolean =>
    editDistance(word, placeholder) <= 1 ||
    sortLetters(word) === sortLetters(placeholder) ||
    (word.length >= 2 && placeholder.startsWith(word)) ||
    word.startsWith(placeholder) ||
    word.endsWith(`_${placeholder}`);

/** Unquoted lists in braces that look like data, as in `{"a":1,"b":2}` or `--range={1,5}`. Dash leaves them as they are, and bash does not. */
function listSplitWords(command: string): string[] {
    const words = parseScript(command).pipelines.flatMap(({ commands }) => commands.flatMap(wordsOf));
    const notSplit = /\\.|'[^']*'|"(?:\\.|[^"\\])*"|\$\{[^}]*\}|\$\(.*\)|\{\w+\}/gs;
    return words.flatMap(({ text }) => (/=\{.*,.*\}|\{.*:.*,.*\}/.test(text.replace(notSplit, "x")) ? text : []));
}

/** Whether the command fills in this text itself, as in `sed 's/{SEED}/{seed}/'`, or defines such a variable, as for Python's `f"{out}"`. */
function isDeliberate(command: string, word: string): boolean {
    const replaced = String.raw`\bs(\W)[\\$]*\{${word}\}\1`;
    const defined = String.raw`(?:^|[\s;'"])${word} ?=(?! ?"?\$?\{${word}\})|\b(?:for|as|export)(?: \w+)* ${word}\b`;
    return new RegExp(`${replaced}|${defined}`).test(command);
}

/** Whether another shell gets the variable, as in `seed={seed} sh -c 'sim ${seed}'`. */
const isPassedOn = (command: string, name: string): boolean =>
    new RegExp(String.raw`\beval\b|(?:^|[\s;])${name}="?\{${name}\}`).test(command);

/** @param path of the command in the stack file */
export function checkCommand(path: string, { kind, command }: Stage, hasRelease: boolean, report: Report): void {
    const refuse = (code: string, message: string, fix: string): void =>
        report.addError(code, path, message, { value: command, fix });
    const fault = findSyntaxFault(command);
    if (fault !== undefined)
        return refuse("CAMPAIGN_SYNTAX", `bash cannot read the command: ${fault}`, "correct its syntax");
    const known = [...PLACEHOLDERS[kind], ...(hasRelease ? RELEASE_PLACEHOLDERS : [])];
    for (const written of new Set(command.match(/(?<!\$)\{ *[\w-]+ *\}/g))) {
        const word = written.slice(1, -1);
        if (isDeliberate(command, word)) continue;
        if (!hasRelease && RELEASE_PLACEHOLDERS.includes(word))
            refuse(
                "CAMPAIGN_PLACEHOLDER",
                `the campaign names no release, so tasks would get ${written} as written`,
                "set its `release`",
            );
        const meant = known.find((name) => resembles(word.trim().toLowerCase(), name));
        if (meant !== undefined && !ALL_PLACEHOLDERS.includes(word))
            refuse(
                "CAMPAIGN_PLACEHOLDER",
                `${written} is not a placeholder, so tasks would get it as written`,
                `did you mean {${meant}}? ${AS_TEXT}`,
            );
    }
    for (const name of new Set(listQuotedVariables(command)))
        if (PLACEHOLDERS[kind].includes(name) && !isDeliberate(command, name) && !isPassedOn(command, name))
            refuse(
                "CAMPAIGN_QUOTED",
                `the shell does not expand \${${name}} in this position`,
                `write {${name}}, which works inside any quotes. ${AS_TEXT}`,
            );
    for (const word of listSplitWords(command))
        report.addWarning("CAMPAIGN_BRACES", path, `bash expands ${word} into several words`, {
            value: command,
            fix: "put it in quotes, or write the words one by one",
        });
}
