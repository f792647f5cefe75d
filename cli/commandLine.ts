/** What the code of all verbs shares with the command tree: colors, and options without an effect. */

/** Other programs read the same variables. */
export function setColors(when: unknown): void {
    if (when === "never") process.env["NO_COLOR"] = "1";
    if (when === "always") {
        delete process.env["NO_COLOR"];
        process.env["FORCE_COLOR"] = "1";
    }
}

/** Whether to color what is written to standard output: in a terminal, unless `NO_COLOR` or `FORCE_COLOR` says otherwise. */
export function hasColors(): boolean {
    const { NO_COLOR: never, FORCE_COLOR: always } = process.env;
    if (never) return false;
    return Boolean(always) || process.stdout.isTTY;
}

/**
 * Names the options of a verb that were given, but have no effect on the thing that it works on.
 *
 * @param values of these options, by name
 * @param where for example "on a picture"
 */
export function warnOfUnusedOptions(values: Readonly<Record<string, unknown>>, where: string): void {
    for (const [name, value] of Object.entries(values)) {
        const isGiven = Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false;
        if (isGiven) process.stderr.write(`warning: --${name} has no effect ${where}\n`);
    }
}
