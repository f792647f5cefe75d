/** Reads why a service has failed. */

/**
 * Shell commands, without single quotes, that print the last lines that the units' own processes wrote, and how they last ended.
 * `journalctl -u` would mostly show systemd's remarks about each task that outlives an agent, or the frames of a stack trace.
 */
export function lastLogLines(units: readonly string[], count: number): string {
    const read = (field: string): string =>
        `journalctl -q -n 500 -o cat --no-pager ${units.map((unit) => `${field}=${unit}`).join(" ")}`;
    const own = `${read("_SYSTEMD_UNIT")} | grep -Ev "^[[:space:]]+(@|at) " | tail -n ${count}`;
    return `${own}; ${read("UNIT")} | grep -Ei "process exited|failed (at|to)|dependency failed" | tail -n 2`;
}
