/** Finds apps or jobs that wait for each other. */

export interface Dependent {
    readonly id: string;
    /** Ids of what must run first. */
    readonly dependencies: readonly string[];
}

/** Returns the ids of each cycle, with the first one repeated at the end. */
export function findCycles(all: readonly Dependent[]): string[][] {
    const dependencies = new Map(all.map((dependent) => [dependent.id, dependent.dependencies]));
    const visited = new Set<string>();
    const cycles: string[][] = [];
    const visit = (id: string, path: readonly string[]): void => {
        const start = path.indexOf(id);
        if (start >= 0) cycles.push([...path.slice(start), id]);
        if (start >= 0 || visited.has(id)) return;
        for (const next of dependencies.get(id) ?? []) if (dependencies.has(next)) visit(next, [...path, id]);
        visited.add(id);
    };
    for (const { id } of all) visit(id, []);
    return cycles;
}
