/**
 * Compares two versions number by number.
 * @param version may have a prefix and a suffix, e.g. `v1.10.0-2.0.1`
 */
export function isOlderVersion(version: string, limit: string): boolean {
    const numbersOf = (text: string) => (/\d+(\.\d+)*/.exec(text)?.[0] ?? "0").split(".").map(Number);
    const numbers = numbersOf(version);
    const limits = numbersOf(limit);
    const index = limits.findIndex((number, i) => number !== (numbers[i] ?? 0));
    return index >= 0 && (numbers[index] ?? 0) < (limits[index] ?? 0);
}
