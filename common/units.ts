/** Sizes and durations that are written with a unit. The name of a field says which unit it has: `memMiB`, `timeoutSec`. */

/** The amount in the field's unit if it is certain; otherwise what to write. */
export type Conversion = { readonly amount: number } | { readonly fix: string };

const sizeUnits: Readonly<Record<string, number>> = { MiB: 2 ** 20, GiB: 2 ** 30 };

const timeUnits: readonly (readonly [name: RegExp, ms: number])[] = [
    [/^(ms|msecs?|milliseconds?)$/i, 1],
    [/^(s|secs?|seconds?)$/i, 1000],
    // A capital M may be a month.
    [/^(m|[Mm]ins?|[Mm]inutes?)$/, 60_000],
    [/^(h|hrs?|hours?)$/i, 3_600_000],
    [/^(d|days?)$/i, 86_400_000],
    [/^(w|weeks?)$/i, 604_800_000],
];

const millisecondsOf = (unit: string): number => timeUnits.find(([name]) => name.test(unit))?.[1] ?? NaN;

function requireWhole(amount: number, unit: string): Conversion | undefined {
    if (!Number.isFinite(amount)) return undefined;
    const rounded = Math.round(amount);
    return Math.abs(amount - rounded) < 1e-9
        ? { amount: rounded }
        : { fix: `a whole number, such as ${Math.ceil(amount)} (${unit})` };
}

function convertSize(text: string, unit: string, unitBytes: number): Conversion | undefined {
    const [, number, prefix, binaryMark] = /^(\d+(?:\.\d+)?)\s*([kmgtp])(i)?b?$/i.exec(text) ?? [];
    if (number === undefined || prefix === undefined) return undefined;
    const power = "kmgtp".indexOf(prefix.toLowerCase()) + 1;
    const binary = (Number(number) * 1024 ** power) / unitBytes;
    if (binaryMark !== undefined) return requireWhole(binary, unit);
    // Makers of disks mean powers of 1000 by GB, Mesos and Java powers of 1024.
    const decimal = Math.round((Number(number) * 1000 ** power) / unitBytes);
    return { fix: `${decimal} (${unit}), or ${Math.round(binary)} if you mean ${number}${prefix.toUpperCase()}iB` };
}

function convertDuration(text: string, unit: string): Conversion | undefined {
    const part = /(\d+(?:\.\d+)?)\s*([a-z]+)\s*/giy;
    if (text === "" || text.replace(part, "") !== "") return undefined;
    const totalMs = [...text.matchAll(part)].reduce(
        (sum, [, number, name = ""]) => sum + Number(number) * millisecondsOf(name),
        0,
    );
    return requireWhole(totalMs / millisecondsOf(unit), unit.toLowerCase());
}

/** @returns undefined if the field has no unit, or the text is not an amount of its kind */
export function convertAmount(field: string, text: string): Conversion | undefined {
    const unit = /(MiB|GiB|Ms|Sec|Seconds|Minutes|Hours|Days|^days|Percent)$/.exec(field)?.[0];
    if (unit === undefined) return undefined;
    if (unit === "Percent") return /^\d+(\.\d+)?\s*%$/.test(text) ? { amount: parseFloat(text) } : undefined;
    const unitBytes = sizeUnits[unit];
    return unitBytes === undefined ? convertDuration(text, unit) : convertSize(text, unit, unitBytes);
}
