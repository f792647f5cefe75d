/** Sets of whole numbers, such as ports, as ranges. */

/** First and last number, both included. */
export type NumberRange = readonly [number, number];
export type Ranges = readonly NumberRange[];

/** Sorts ranges, and joins those that touch or overlap. */
export function mergeRanges(ranges: Ranges): NumberRange[] {
    const merged: [number, number][] = [];
    for (const [first, last] of [...ranges].sort((a, b) => a[0] - b[0])) {
        const previous = merged.at(-1);
        if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
        else merged.push([first, last]);
    }
    return merged;
}

/** Whether every number of `inner` is in `outer`. */
export function containsRanges(outer: Ranges, inner: Ranges): boolean {
    const merged = mergeRanges(outer);
    return inner.every(([first, last]) => merged.some(([from, to]) => from <= first && last <= to));
}

export const includesNumber = (ranges: Ranges, number: number): boolean =>
    ranges.some(([first, last]) => first <= number && number <= last);

/** The numbers of `ranges` that are not in `removed`. */
export function subtractRanges(ranges: Ranges, removed: Ranges): NumberRange[] {
    return removed.reduce((rest, range) => rest.flatMap((part) => cutRange(part, range)), mergeRanges(ranges));
}

function cutRange([first, last]: NumberRange, [from, to]: NumberRange): NumberRange[] {
    const parts: NumberRange[] = [
        [first, Math.min(last, from - 1)],
        [Math.max(first, to + 1), last],
    ];
    return parts.filter(([start, end]) => start <= end);
}

/** The numbers that are in both. */
export const intersectRanges = (a: Ranges, b: Ranges): NumberRange[] => subtractRanges(a, subtractRanges(a, b));

export const countNumbers = (ranges: Ranges): number =>
    mergeRanges(ranges).reduce((count, [first, last]) => count + last - first + 1, 0);

/** The lowest `count` numbers, or all if there are fewer. */
export function lowestNumbers(ranges: Ranges, count: number): number[] {
    const numbers: number[] = [];
    for (const [first, last] of mergeRanges(ranges))
        for (let number = first; number <= last && numbers.length < count; number++) numbers.push(number);
    return numbers;
}

/** "31000-32000" → [31000, 32000]; a part that is not a number becomes NaN. */
export function parseRange(text: string): NumberRange {
    const [first = NaN, last = first] = text.split("-").map(Number);
    return [first, last];
}

/** For messages: "53-53, 31000-32000". */
export const formatRanges = (ranges: Ranges): string => ranges.map(([first, last]) => `${first}-${last}`).join(", ");
