import {
    containsRanges,
    countNumbers,
    includesNumber,
    intersectRanges,
    lowestNumbers,
    mergeRanges,
    type NumberRange,
    subtractRanges,
} from "../../../common/ranges";
import { below, chance, SEEDS } from "../clients/scheduler/random";

const listNumbers = (ranges: readonly NumberRange[]): number[] =>
    ranges.flatMap(([first, last]) => Array.from({ length: last - first + 1 }, (_, index) => first + index));

function randomRanges(random: () => number): NumberRange[] {
    return Array.from({ length: below(random, 5) }, () => {
        const first = below(random, 30);
        return [first, first + below(random, 6)] as const;
    });
}

test.each(SEEDS)("ranges are sets of numbers (seed %i)", (seed) => {
    const random = chance(seed);
    const [a, b] = [randomRanges(random), randomRanges(random)];
    const [numbersA, numbersB] = [new Set(listNumbers(a)), new Set(listNumbers(b))];
    const sorted = [...numbersA].sort((x, y) => x - y);
    expect(listNumbers(mergeRanges(a))).toEqual(sorted);
    expect(listNumbers(subtractRanges(a, b))).toEqual(sorted.filter((number) => !numbersB.has(number)));
    expect(listNumbers(intersectRanges(a, b))).toEqual(sorted.filter((number) => numbersB.has(number)));
    expect(containsRanges(a, b)).toBe([...numbersB].every((number) => numbersA.has(number)));
    expect(includesNumber(a, 10)).toBe(numbersA.has(10));
    expect(countNumbers(a)).toBe(numbersA.size);
    expect(lowestNumbers(a, 3)).toEqual(sorted.slice(0, 3));
});
