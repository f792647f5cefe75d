/** Ranges of host names and addresses: `alibuild[01-20]`, `bm[1-3,5]`, `10.1.2.[101-120]`. */
import { type Issue, makeIssue } from "../common/issue";
import { isObject } from "../common/json";
import { countNumbers, parseRange } from "../common/ranges";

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

export const MAX_HOSTS = 100_000;
/** A host is named under `hosts`, by its address, in its pool, and in a few more lists. */
const MAX_NAMES = 1_000_000;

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
        if (items.length + high - low >= MAX_HOSTS) return faultyRange(`a range may have at most ${MAX_HOSTS} hosts`);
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

/** Expands nothing. A range that is too large by itself counts as 1, because it has an error of its own. */
function countRange(text: string): number {
    const inside = /^[\w.:-]+\[([\d\s,-]+)\][\w.:-]*$/.exec(text)?.[1] ?? "0";
    const count = inside.split(",").reduce((sum, part) => sum + countNumbers([parseRange(part)]), 0);
    return count >= 1 && count <= MAX_HOSTS ? count : 1;
}

function countInRanges(value: unknown): number {
    if (typeof value === "string") return value.includes("[") ? countRange(value) : 0;
    if (typeof value !== "object" || value === null) return 0;
    return Object.entries(value).reduce((sum, [key, item]) => sum + countInRanges(key) + countInRanges(item), 0);
}

/** Comes before anything expands the ranges. @param config a site's declaration, not yet checked */
export function checkRangeTotals(config: unknown): Issue[] {
    const ranges = isObject(config) && isObject(config["hosts"]) ? Object.keys(config["hosts"]) : [];
    const [hosts, names] = [ranges.reduce((sum, range) => sum + countRange(range), 0), countInRanges(config)];
    if (hosts <= MAX_HOSTS && names <= MAX_NAMES) return [];
    const message =
        hosts > MAX_HOSTS
            ? `the site has ${hosts} hosts, and the limit is ${MAX_HOSTS}`
            : `the site's ranges stand for ${names} names in all, and the limit is ${MAX_NAMES}`;
    return [
        makeIssue("RANGE_TOTAL", "hosts", message, { fix: "correct the numbers of the ranges, or divide the site" }),
    ];
}
