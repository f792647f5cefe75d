/** Finds the name that a misspelt one was probably meant to be. */
import { distance as editDistance } from "fastest-levenshtein";

/** @returns undefined when every known name differs in more than a third of the letters */
export function findNearest(name: string, known: Iterable<string>): string | undefined {
    let nearest: string | undefined;
    let limit = Math.max(1, Math.floor(name.length / 3)) + 1;
    for (const candidate of known) {
        if (Math.abs(candidate.length - name.length) >= limit) continue;
        const distance = editDistance(name.toLowerCase(), candidate.toLowerCase());
        if (distance >= limit) continue;
        nearest = candidate;
        limit = distance;
    }
    return nearest;
}

/** The `fix` for a misspelt name; undefined when no known name is similar. */
export function suggestName(name: string, known: Iterable<string>): string | undefined {
    const nearest = findNearest(name, known);
    return nearest === undefined ? undefined : `did you mean "${nearest}"?`;
}
