/** Finds the name that a misspelt one was probably meant to be. */

/** Edit distance (Levenshtein): how many letters must be added, removed or changed. */
export function editDistance(a: string, b: string): number {
    let row = Array.from({ length: b.length + 1 }, (_, j) => j);
    for (let i = 1; i <= a.length; i++) {
        const next = [i];
        for (let j = 1; j <= b.length; j++) {
            const changed = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
            next.push(Math.min(changed, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
        }
        row = next;
    }
    return row[b.length] ?? 0;
}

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
