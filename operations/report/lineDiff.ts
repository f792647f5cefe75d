/** Line-by-line differences of texts. */

/** Longer texts are not compared line by line. */
const maxLines = 2000;

interface ChangedLine {
    readonly change: "-" | "+";
    /** In the text before for `-`, in the text after for `+`. */
    readonly index: number;
}

/** Entry [i][j] is the length of the longest common subsequence of `a` from line i and `b` from line j. */
function commonLengths(a: readonly string[], b: readonly string[]): Uint32Array[] {
    const lengths = Array.from({ length: a.length + 1 }, () => new Uint32Array(b.length + 1));
    const lengthAt = (i: number, j: number): number => lengths[i]?.[j] ?? 0;
    for (let i = a.length - 1; i >= 0; i--)
        for (let j = b.length - 1; j >= 0; j--)
            (lengths[i] as Uint32Array)[j] =
                a[i] === b[j] ? lengthAt(i + 1, j + 1) + 1 : Math.max(lengthAt(i + 1, j), lengthAt(i, j + 1));
    return lengths;
}

function diffLines(a: readonly string[], b: readonly string[]): ChangedLine[] {
    const lengths = commonLengths(a, b);
    const lengthAt = (i: number, j: number): number => lengths[i]?.[j] ?? -1;
    const changes: ChangedLine[] = [];
    let [i, j] = [0, 0];
    while (i < a.length || j < b.length)
        if (i < a.length && j < b.length && a[i] === b[j]) {
            i++;
            j++;
        } else if (lengthAt(i + 1, j) >= lengthAt(i, j + 1)) changes.push({ change: "-", index: i++ });
        else changes.push({ change: "+", index: j++ });
    return changes;
}

const indentOf = (line: string): number => line.search(/\S|$/);

/** The nearest line above that is less indented, such as the key of a list. */
function parentOf(lines: readonly string[], index: number): string | undefined {
    const indent = indentOf(lines[index] ?? "");
    return lines.slice(0, index).findLast((line) => line.trim() !== "" && indentOf(line) < indent);
}

const splitLines = (text: string): string[] => (text === "" ? [] : text.replace(/\n$/, "").split("\n"));

function countEqualLines(a: readonly string[], b: readonly string[]): number {
    const end = a.findIndex((line, index) => line !== b[index]);
    return end === -1 ? a.length : end;
}

/** Removed lines with `-`, added lines with `+`, and the unchanged lines that they belong to, as in `  "run_tasks": [`. */
export function changedLines(before: string, after: string): string[] {
    if (before === after) return [];
    const texts = { "-": splitLines(before), "+": splitLines(after) };
    const start = countEqualLines(texts["-"], texts["+"]);
    const [a, b] = [texts["-"].slice(start), texts["+"].slice(start)];
    const end = countEqualLines([...a].reverse(), [...b].reverse());
    a.length -= end;
    b.length -= end;
    if (a.length === 0 && b.length === 0) return ["(the line break at the end)"];
    if (a.length > maxLines || b.length > maxLines) return [`(${a.length} lines become ${b.length})`];
    const output: string[] = [];
    let lastParent: string | undefined;
    for (const { change, index } of diffLines(a, b)) {
        const lines = texts[change];
        const parent = parentOf(lines, start + index);
        const isShown = parent === lastParent || output.includes(`${change}${parent ?? ""}`);
        if (parent !== undefined && !isShown) output.push(` ${parent}`);
        lastParent = parent;
        output.push(`${change}${lines[start + index] ?? ""}`);
    }
    return output;
}
