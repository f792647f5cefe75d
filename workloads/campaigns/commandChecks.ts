/** Warnings about commands that run, but probably without a value that they were meant to get. */
import { editDistance } from "../../common/nearest";
import type { Report } from "../../site/checks/report";
import { listQuotedVariables, PLACEHOLDERS, RELEASE_PLACEHOLDERS } from "./program/placeholders";
import { parseScript } from "./program/shellSyntax";
import type { Stage } from "./program/stages";

const ALL_PLACEHOLDERS = [...Object.values(PLACEHOLDERS).flat(), ...RELEASE_PLACEHOLDERS];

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
    const words =
        parseScript(command)?.pipelines.flatMap(({ commands }) => commands.flatMap((simple) => simple.words)) ?? [];
    const notSplit = /\\.|'[^']*'|"(?:\\.|[^"\\])*"|\$\{[^}]*\}|\$\(.*\)|\{\w+\}/gs;
    return words.flatMap(({ text }) => (/=\{.*,.*\}|\{.*:.*,.*\}/.test(text.replace(notSplit, "x")) ? text : []));
}

/** @param path of the command in the stack file */
export function checkCommand(path: string, { kind, command }: Stage, hasRelease: boolean, report: Report): void {
    const known = [...PLACEHOLDERS[kind], ...(hasRelease ? RELEASE_PLACEHOLDERS : [])];
    for (const written of new Set(command.match(/(?<!\$)\{ *[\w-]+ *\}/g))) {
        const word = written.slice(1, -1);
        if (!hasRelease && RELEASE_PLACEHOLDERS.includes(word))
            report.addWarning(
                "CAMPAIGN_PLACEHOLDER",
                path,
                `the campaign names no release, so tasks get ${written} as written`,
                {
                    value: command,
                    fix: "set its `release`",
                },
            );
        const meant = known.find((name) => resembles(word.trim().toLowerCase(), name));
        if (meant === undefined || ALL_PLACEHOLDERS.includes(word)) continue;
        report.addWarning("CAMPAIGN_PLACEHOLDER", path, `${written} is not a placeholder, so tasks get it as written`, {
            value: command,
            fix: `did you mean {${meant}}?`,
        });
    }
    for (const name of new Set(listQuotedVariables(command)))
        if (PLACEHOLDERS[kind].includes(name))
            report.addWarning("CAMPAIGN_QUOTED", path, `the shell does not expand \${${name}} in this position`, {
                value: command,
                fix: `write {${name}}, which works inside any quotes`,
            });
    for (const word of listSplitWords(command))
        report.addWarning("CAMPAIGN_BRACES", path, `bash makes several words of ${word}`, {
            value: command,
            fix: "put it in quotes, or write the words one by one",
        });
}
