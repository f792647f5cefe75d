/** Whoever changes a default adds a finder here, or to the workload. */
import type { Finder } from "./changedDefault";

export const finders: readonly Finder[] = [
    // One for each file of this folder.
];
