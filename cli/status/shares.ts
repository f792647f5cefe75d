/** The roles' core-hours as a table. */
import { UsageError } from "../../common/errors";
import { convertAmount } from "../../common/units";
import { alignColumns } from "../../common/wording";
import { formatTime } from "../../operations/observe/amounts";
import type { CoreHoursReport, Period } from "../../operations/observe/shares/coreHours";

/** @param text `7d`, or two dates or times in ISO 8601 with `..` between them */
export function parsePeriod(text: string, nowMs: number): Period {
    const duration = convertAmount("periodSec", text);
    if (duration !== undefined && "amount" in duration && duration.amount > 0)
        return { lengthSec: duration.amount, endSec: Math.floor(nowMs / 1000) };
    const toSec = (time: string): number => (/^\d{4}-\d\d-\d\d/.test(time) ? Math.floor(Date.parse(time) / 1000) : NaN);
    const [startSec = NaN, endSec = NaN, ...rest] = text.split("..").map(toSec);
    if (endSec > startSec && rest.length === 0) return { lengthSec: endSec - startSec, endSec };
    throw new UsageError(
        `--usage is "${text}": give a duration such as 12h or 7d, or a start and a later end, such as 2027-03-01..2027-03-08`,
    );
}

export function formatCoreHours({ from, until, coverage, rows }: CoreHoursReport): string {
    const cells = rows.map(({ role, project, used, lost }) => [
        project === undefined ? role : `- ${project}`,
        used.toFixed(2),
        lost === undefined ? "" : `${lost.toFixed(2)} (${((100 * lost) / used).toFixed(1)} %)`,
    ]);
    const percent = Math.round(100 * coverage);
    return [
        `Core-hours from ${formatTime(from)} to ${formatTime(until)}`,
        ...(percent < 100 ? [`Prometheus has data for ${percent} % of this period.`] : []),
        "",
        ...(rows.length === 0 ? ["No use is recorded."] : alignColumns([["ROLE", "USED", "LOST"], ...cells])),
    ].join("\n");
}
