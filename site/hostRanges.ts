/** Ranges of host names and addresses: `alibuild[01-20]`, `bm[1-3,5]`, `10.1.2.[101-120]`. */

export interface RangeItem {
    /** A name or an address. */
    readonly text: string;
    /** The number in place of the brackets; undefined if there are none. */
    readonly number?: number;
    /** `number` minus the first number of the range: hosts and addresses with the same offset belong together. */
    readonly offset: number;
}

export interface Range {
    readonly items: readonly RangeItem[];
    /** The last number minus the first one plus 1, gaps included. */
    readonly span: number;
    /** Why the range cannot be read; it then has no items. */
    readonly fault?: string;
}

const maximumHosts = 100_000;

const faultyRange = (fault: string): Range => ({ items: [], span: 0, fault });

/**
 * Expands a name with at most one pair of brackets. Numbers must ascend, and are padded with zeros to the width of the first
 * one. Gaps are written with commas (`[01-02,04-20]`), so that removing a host does not change the others.
 */
export function expandRange(text: string): Range {
    if (!/[[\]]/.test(text)) return { items: [{ text, offset: 0 }], span: 1 };
    const match = /^([^[\]]*)\[([^[\]]*)\]([^[\]]*)$/.exec(text);
    if (!match) return faultyRange("brackets must be closed and may be used once");
    const [, before = "", inside = "", after = ""] = match;
    const items: RangeItem[] = [];
    const width = /\d*/.exec(inside.trim())?.[0].length ?? 0;
    let first: number | undefined;
    let last = -1;
    for (const part of inside.split(",")) {
        const bounds = /^\s*(\d+)(?:\s*-\s*(\d+))?\s*$/.exec(part);
        if (!bounds) return faultyRange(`"${part.trim()}" must be a number, or two numbers joined by a dash`);
        const low = Number(bounds[1]);
        const high = Number(bounds[2] ?? low);
        // Beyond this, adding 1 no longer changes a number.
        if (!Number.isSafeInteger(high))
            return faultyRange("its numbers are too long; write their common digits before the brackets");
        if (low <= last || high < low) return faultyRange("numbers must ascend");
        if (items.length + high - low > maximumHosts)
            return faultyRange(`a range may have at most ${maximumHosts} hosts`);
        first ??= low;
        for (let number = low; number <= high; number++)
            items.push({
                text: `${before}${String(number).padStart(width, "0")}${after}`,
                number,
                offset: number - first,
            });
        last = high;
    }
    return { items, span: last - (first ?? 0) + 1 };
}

/** The names in a list of names and ranges. Ranges that cannot be read have none. */
export const expandRanges = (ranges: readonly string[]): string[] =>
    ranges.flatMap((range) => expandRange(range).items.map(({ text }) => text));
