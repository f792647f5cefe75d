/** Follows a refusal for changed defaults, as an administrator would. */
import { parse, parseDocument } from "yaml";
import { parsePath } from "../../site/fieldPath";

const CHOICE = /DEFAULT_(?:CHANGED|UNDECIDED) at (\S+): .*\n.*\n *to keep it: +(.*)\n *to change it: +(.*)/g;

export interface Choice {
    readonly path: readonly (string | number)[];
    readonly keep: unknown;
    readonly safe: unknown;
}

/** @param text what a command has printed */
export const readChoices = (text: string): Choice[] =>
    Array.from(text.matchAll(CHOICE), ([, field = "", keep = "", safe = ""]) => {
        const path = parsePath(field);
        const readValue = (line: string): unknown => (parse(line) as Record<string, unknown>)[path.at(-1) ?? ""];
        return { path, keep: readValue(keep), safe: readValue(safe) };
    });

/** @returns the text of the stack file with one line of each choice */
export function addLines(stackFile: string, choices: readonly Choice[], which: "keep" | "safe" = "keep"): string {
    const document = parseDocument(stackFile);
    for (const choice of choices)
        document.setIn(["config", "pulumi-mesos:site", ...choice.path], document.createNode(choice[which]));
    return document.toString({ lineWidth: 0 });
}
