/**
 * How many cases a search tries. `PULUMI_MESOS_RUNS` is a number, or `all` as in the weekly workflow.
 * @param full for `all`, in a search whose cases have no end
 */
export function countRuns(usual: number, full = Number.MAX_SAFE_INTEGER): number {
    const wanted = process.env["PULUMI_MESOS_RUNS"] ?? String(usual);
    if (wanted === "all") return full;
    if (!/^\d+$/.test(wanted)) throw new Error(`PULUMI_MESOS_RUNS is "${wanted}": it must be a number, or all`);
    return Number(wanted);
}
