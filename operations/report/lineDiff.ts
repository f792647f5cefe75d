/** Line-by-line differences of texts. */
import { diffArrays } from "diff";

/** With more changed lines, texts are not compared line by line. */
const MAX_CHANGES = 2000;

const indentOf = (line: string): number => line.search(/\S|$/);

/** The nearest line above that is less indented, such as the key of a list. */
function parentOf(lines: readonly string[], index: number): string | undefined {
    const indent = indentOf(lines[index] ?? "");
    return lines.slice(0, index).findLast((line) => line.trim() !== "" && indentOf(line) < indent);
}

const splitLines = (text: string): string[] => (text === "" ? [] : text.replace(/\n$/, "").split("\n"));

/** Removed lines with `-`, added lines with `+`, and the unchanged lines that they belong to, as in `  "run_tasks": [`. */
export function changedLines(before: string, after: string): string[] {
    if (before === after) return [];
    const texts = { "-": splitLines(before), "+": splitLines(after) };
    const parts = diffArrays(texts["-"], texts["+"], { maxEditLength: MAX_CHANGES });
    if (parts === undefined) return [`(${texts["-"].length} lines become ${texts["+"].length})`];
    const output: string[] = [];
    const passed = { "-": 0, "+": 0 };
    let lastParent: string | undefined;
    for (const { added, removed, value } of parts) {
        const change = added ? "+" : "-";
        for (const [offset, line] of added || removed ? value.entries() : []) {
            const parent = parentOf(texts[change], passed[change] + offset);
            const isShown = parent === lastParent || output.includes(`${change}${parent ?? ""}`);
            if (parent !== undefined && !isShown) output.push(` ${parent}`);
            lastParent = parent;
            output.push(`${change}${line}`);
        }
        if (!added) passed["-"] += value.length;
        if (!removed) passed["+"] += value.length;
    }
    return output.length === 0 ? ["(the line break at the end)"] : output;
}
