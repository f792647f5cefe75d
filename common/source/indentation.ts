/** The parser notices wrong indentation at the second of two lines that disagree. The lines around them show which one slipped. */

export const hasContent = (line: string): boolean => /^\s*[^\s#]/.test(line);

interface Entry {
    readonly index: number;
    readonly indent: number;
    readonly isItem: boolean;
    /** A name whose value is in the following lines. */
    readonly isParent: boolean;
}

function toEntry(line: string, index: number): Entry {
    return {
        index,
        indent: line.search(/\S/),
        isItem: /^\s*- /.test(line),
        isParent: /:(\s+&\S+)?\s*(#.*)?$/.test(line),
    };
}

/**
 * @param noticed index of the line at which the parser gave up
 * @returns index of the line that is most likely wrong
 */
export function findMisaligned(lines: readonly string[], noticed: number): number {
    const entries = lines.flatMap((line, index) => (hasContent(line) ? [toEntry(line, index)] : []));
    const at = entries.findIndex(({ index }) => index === noticed);
    const entry = entries[at];
    const previous = entries[at - 1];
    const step = entries.find(({ indent }) => indent > 0)?.indent ?? 2;
    if (entry === undefined || previous === undefined || entry.indent % 2 > step % 2) return noticed;
    if (entry.indent === previous.indent) return noticed;
    if (entry.indent > previous.indent) {
        const next = entries[at + 1];
        const before = entries[at - 2];
        const fitsNext = next?.indent === entry.indent + (entry.isParent ? step : 0);
        const isOutside = before?.isParent === true && before.indent >= previous.indent && !previous.isItem;
        return fitsNext || isOutside || previous.indent % step !== 0 ? previous.index : noticed;
    }
    const parentAt = entries.slice(0, at).findLastIndex(({ indent }) => indent < entry.indent);
    const parent = entries[parentAt];
    const first = entries[parentAt + 1];
    if (parent === undefined || first === undefined || first.indent - parent.indent === step) return noticed;
    const isFirstAlone = entries[parentAt + 2]?.indent !== first.indent || first.isParent;
    const hasDeeperChildren = first.isParent && (entries[parentAt + 2]?.indent ?? 0) === first.indent + step;
    return parent.indent % step === 0 && isFirstAlone && !hasDeeperChildren ? first.index : parent.index;
}
