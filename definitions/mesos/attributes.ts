/**
 * Attributes of agents as Mesos reads them, after `values::parse` in src/common/values.cpp and src/common/attributes.cpp of
 * Mesos 1.8 to 1.11.
 */
import { mergeRanges, type NumberRange } from "../../common/ranges";

export type AttributeValue =
    | { readonly type: "scalar"; readonly scalar: number }
    | { readonly type: "ranges"; readonly ranges: readonly NumberRange[] }
    | { readonly type: "text"; readonly text: string }
    /** An agent with such a value does not start. */
    | { readonly type: "invalid"; readonly reason: string }
    /** Like `invalid`; but later versions of the code, such as clusterd, take the number as text. */
    | { readonly type: "unsupportedNumber"; readonly text: string };

const NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
const NO_FINITE_NUMBER = /^[+-]?(inf|infinity|nan(\(.*\))?)$/i;
const SMALLEST_NORMAL = 2 ** -1022;

function hasMatchingBrackets(text: string, [open, close]: readonly [string, string]): boolean {
    let depth = 0;
    for (const letter of text) {
        if (letter === open) depth += 1;
        if (letter === close) depth -= 1;
        if (depth < 0) return false;
    }
    return depth === 0;
}

function parseRanges(text: string): AttributeValue {
    const numbers = text.split(/[[\],\n-]+/).filter((part) => part !== "");
    if (numbers.length % 2 !== 0 || !numbers.every((part) => /^\d+$/.test(part)))
        return { type: "invalid", reason: "a value with [ must be ranges of whole numbers" };
    const ranges = numbers.flatMap((first, index) =>
        index % 2 === 0 ? [[Number(first), Number(numbers[index + 1])] as const] : [],
    );
    return { type: "ranges", ranges: mergeRanges(ranges) };
}

function parseNumberOrText(text: string): AttributeValue {
    if (NO_FINITE_NUMBER.test(text)) return { type: "unsupportedNumber", text };
    const number = NUMBER.test(text) ? Number(text) : NaN;
    // Numbers that are too large for a double are text.
    if (!Number.isFinite(number)) return { type: "text", text };
    if (number !== 0 && Math.abs(number) < SMALLEST_NORMAL)
        return { type: "invalid", reason: "Mesos does not support numbers so close to 0" };
    return number < 0 ? { type: "unsupportedNumber", text } : { type: "scalar", scalar: number };
}

export function parseAttribute(given: string): AttributeValue {
    const text = given.replaceAll(" ", "");
    if (text === "") return { type: "invalid", reason: "the value is empty" };
    const brackets = ["{}", "[]", "()"].map((pair) => [pair.charAt(0), pair.charAt(1)] as const);
    if (!brackets.every((pair) => hasMatchingBrackets(text, pair)))
        return { type: "invalid", reason: "the brackets do not match" };
    if (text.startsWith("[")) return parseRanges(text);
    if (text.includes("[")) return { type: "invalid", reason: "Mesos accepts [ only at the start, for ranges" };
    if (text.includes("{")) return { type: "invalid", reason: "Mesos does not support sets as attributes" };
    return parseNumberOrText(text);
}

/** Mesos compares, and frameworks see, three decimals. */
const formatScalar = (scalar: number): string => String(Math.round(scalar * 1000) / 1000);

/** The value that constraints of frameworks are compared with (Constraints.scala of Marathon 1.11). */
export function formatAttribute(value: AttributeValue): string {
    switch (value.type) {
        case "scalar":
            return formatScalar(value.scalar);
        case "ranges":
            return `[${value.ranges.map(([first, last]) => `${first}-${last}`).join(",")}]`;
        case "invalid":
            return "";
        default:
            return value.text;
    }
}

/** A declared value as constraints see it, e.g. "alma 9" as "alma9" and "007" as "7". */
export const readAttribute = (declared: string): string => formatAttribute(parseAttribute(declared));

export const readAttributes = (declared: Readonly<Record<string, string>>): Record<string, string> =>
    Object.fromEntries(Object.entries(declared).map(([name, value]) => [name, readAttribute(value)]));
