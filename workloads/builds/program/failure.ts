/** How a run describes why it has failed. */

/** An expected failure. Its message becomes the result of the run. */
export class BuildFailure extends Error {}

export const lastLines = (text: string, count = 20): string => text.trimEnd().split("\n").slice(-count).join("\n");
