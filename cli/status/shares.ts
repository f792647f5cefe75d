/** The roles' shares and core-hours as the cells of tables. */
import { UsageError } from "../../common/errors";
import { convertAmount } from "../../common/units";
import { alignColumns, formatCount, formatDuration } from "../../common/wording";
import { formatMiB, formatTime, joinWords } from "../../operations/observe/amounts";
import type { CoreHoursReport, Period } from "../../operations/observe/shares/coreHours";
import type { RoleShare } from "../../operations/observe/shares/roles";
import type { SiteStatus } from "../../operations/observe/status/model";

export const roleColumns = ["role", "weight", "uses", "waiting"];
const MAX_NAMED = 3;

function describeWaiting(waiting: RoleShare["waiting"], at: string): string {
    const named = waiting.slice(0, MAX_NAMED).map(({ name, project, count, cpus, since }) => {
        const what = project === undefined ? name : formatCount(count, "worker");
        const waitedSec = Math.max(0, Math.round((Date.parse(at) - Date.parse(since ?? at)) / 1000));
        return `${what} (${formatCount(cpus, "CPU")})${since === undefined ? "" : ` for ${formatDuration(waitedSec)}`}`;
    });
    return [...named, ...(waiting.length > MAX_NAMED ? [`${waiting.length - MAX_NAMED} more`] : [])].join("; ");
}

/** A row for each role, and below it one for each of its projects. */
export const listRoleCells = ({ shares, at }: SiteStatus): string[][] =>
    (shares?.roles ?? []).flatMap((role) => {
        const waitingOf = (project: string | undefined): string =>
            describeWaiting(
                role.waiting.filter((work) => work.project === project),
                at,
            );
        return [
            [
                role.name,
                String(role.weight),
                `${formatCount(role.cpus, "CPU")}, ${formatMiB(role.memMiB)}`,
                waitingOf(undefined),
            ],
            ...role.projects.map(({ name, cpus }) => [`- ${name}`, "", formatCount(cpus, "CPU"), waitingOf(name)]),
        ];
    });

export const listShareNotes = ({ shares }: SiteStatus): string[] =>
    shares === undefined || shares.unread.length === 0
        ? []
        : [`What waits in ${joinWords(shares.unread)} is not known.`];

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
