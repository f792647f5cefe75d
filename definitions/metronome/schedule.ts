/** Checks schedules: cron expressions by the days on which they run, and time zones. */
import type { JsonObject } from "../../common/json";
import { suggestName } from "../../common/nearest";
import { readFields } from "../fields";
import { type Finding, Findings } from "../finding";
import { type Cron, CronError, DAY_MS, isSameCron, listRunDays, parseCron } from "./cron";
import { scheduleDialect, scheduleFields } from "./fields";
import { parseFields } from "../parse";

/** A schedule in its normal form. */
export type Schedule = JsonObject & { id: string; cron: string };

/** The server's timer counts at most 21474835 s. With a longer wait its scheduler of the job fails. */
const MAX_GAP_DAYS = Math.floor(21_474_835 / 86_400);

const timeZones = Intl.supportedValuesOf("timeZone");

/** Whether the server knows a time zone. It accepts IANA names in their own letter case, but no offsets. */
export function isTimeZone(name: string): boolean {
    if (["UTC", "GMT", "Z"].includes(name)) return true;
    if (!/^[A-Za-z]+(?:[/_+-][A-Za-z0-9_+-]+)+$/.test(name) && !/^[A-Z]{3,4}$/.test(name)) return false;
    const known = timeZones.find((zone) => zone.toLowerCase() === name.toLowerCase());
    if (known !== undefined) return known === name;
    try {
        new Intl.DateTimeFormat("en", { timeZone: name });
        // An alias such as Asia/Kolkata. Node.js accepts any letter case.
        return /^[A-Z]/.test(name);
    } catch {
        return false;
    }
}

function spellCron(cron: string, spelling: "text" | "literal"): string {
    try {
        return parseCron(cron)[spelling];
    } catch {
        return cron;
    }
}

/** A schedule as the server keeps it. An expression that the server misreads is not corrected, so that a diff finds it. */
export function normalizeSchedule(schedule: unknown): Schedule {
    const read = readFields(scheduleFields, schedule, scheduleDialect, new Findings());
    const { id = "", cron = "" } = parseFields(scheduleFields, read);
    return { ...read, id, cron: spellCron(cron, "literal") };
}

/** A declared schedule, in a spelling that the server runs at the declared times. */
export function scheduleToSend(schedule: unknown): Schedule {
    const stored = normalizeSchedule(schedule);
    return { ...stored, cron: spellCron(stored.cron, "text") };
}

/** Whether a server that has the expression `stored` runs at the times of `declared`. */
export const runsAsDeclared = (stored: string, declared: string): boolean =>
    spellCron(stored, "text") === spellCron(stored, "literal") && isSameCron(stored, declared);

const formatDay = (day = 0): string => new Date(day * DAY_MS).toISOString().slice(0, 10);

/** Reports expressions that are valid but hardly mean what they do. */
function checkRunDays(cron: Cron, value: string, now: number, findings: Findings, maxGapDays: number): void {
    const [, , dayOfMonth, , dayOfWeek, year] = cron.fields;
    const days = listRunDays(cron, now);
    const [firstDay] = days;
    if (firstDay === undefined) {
        findings.refuse("SCHEDULE_CRON_NEVER", "/cron", "never runs: there is no such day", {
            value,
            server: { error: `Can not read cron expression "${value}"` },
        });
        return;
    }
    if (year?.isAny === true)
        findings.refuse(
            "SCHEDULE_CRON_SIX",
            "/cron",
            "the first field is the minute, and the sixth the year: there is no field for seconds",
            {
                value,
                fix: `use five fields; without the seconds it is "${cron.text.split(" ").slice(1).join(" ")}"`,
            },
        );
    const gaps = days.map((day, index) => day - (days[index - 1] ?? Math.floor(now / DAY_MS)));
    const longestGap = Math.max(...gaps);
    if (longestGap > maxGapDays)
        findings.refuse(
            "SCHEDULE_CRON_TOO_RARE",
            "/cron",
            `up to ${longestGap} days pass between two runs, but Metronome can wait only ${MAX_GAP_DAYS}`,
            { value, fix: "run it more often, and let the command check the date" },
        );
    if (dayOfMonth?.isAny === false && dayOfWeek?.isAny === false)
        findings.warn(
            "SCHEDULE_CRON_BOTH_DAYS",
            "/cron",
            `runs only on days that match both the day of the month and the day of the week, unlike crontab; the next one is ${formatDay(firstDay)}`,
            { value },
        );
    if (year?.isAny === false)
        findings.warn("SCHEDULE_CRON_ENDS", "/cron", `runs for the last time on ${formatDay(days.at(-1))}`, { value });
}

/** Reports days of the month that cron-utils 9.0.0 gets wrong in every spelling. */
function checkSpecialDays({ fields: [, , dayOfMonth] }: Cron, value: string, findings: Findings): void {
    const { special = [], text = "" } = dayOfMonth ?? {};
    if (special.some(({ kind }) => kind === "lastWeekday"))
        findings.refuse("SCHEDULE_CRON", "/cron", "Metronome does not support LW", {
            value,
            fix: "use the days 26-31 with MON-FRI, and let the command check the date",
            server: { error: `Can not read cron expression "${value}"` },
        });
    else if (special.length > 0 && text.includes(","))
        findings.warn("SCHEDULE_CRON_DAY", "/cron", "Metronome ignores L and W in a list of days", {
            value,
            fix: "declare another job for each day with L or W",
        });
    else if (special.some((day) => day.kind === "nearestWeekday" && day.day > 28))
        findings.warn(
            "SCHEDULE_CRON_DAY",
            "/cron",
            "Metronome stops the schedule when it reaches a month that lacks this day",
            {
                value,
                fix: "use a day up to 28W, or L",
            },
        );
}

function checkCron(value: string, now: number, findings: Findings, isForMetronome: boolean): void {
    try {
        const cron = parseCron(value);
        if (isForMetronome) checkSpecialDays(cron, value, findings);
        checkRunDays(cron, value, now, findings, isForMetronome ? MAX_GAP_DAYS : Infinity);
    } catch (error) {
        if (!(error instanceof CronError)) throw error;
        const isMacro = /^@\w+$/.test(value.trim());
        findings.refuse("SCHEDULE_CRON", "/cron", isMacro ? "macros like @daily are not supported" : error.message, {
            value,
            allowed: "minute hour day-of-month month day-of-week",
            fix: isMacro ? '@daily is "0 0 * * *", @hourly "0 * * * *"' : undefined,
            server: { error: `Can not read cron expression "${value}"` },
        });
    }
}

/**
 * Returns every error and warning of a schedule.
 * @param now milliseconds since 1970
 * @param isForMetronome false leaves out the limits that only Metronome has
 */
export function checkSchedule(schedule: unknown, now = Date.now(), isForMetronome = true): readonly Finding[] {
    const findings = new Findings();
    const read = readFields(scheduleFields, schedule, scheduleDialect, findings);
    const { cron, timezone, startingDeadlineSeconds: deadlineSec } = read;
    if (typeof cron === "string") checkCron(cron, now, findings, isForMetronome);
    if (typeof timezone === "string" && !isTimeZone(timezone))
        findings.refuse("SCHEDULE_TIME_ZONE", "/timezone", "is not an IANA time zone", {
            value: timezone,
            allowed: "names like Europe/Moscow, but no offsets",
            fix: suggestName(timezone, timeZones),
            server: { error: `No time zone found with this id: "${timezone}"` },
        });
    if (typeof deadlineSec === "number" && deadlineSec < 60)
        findings.warn("SCHEDULE_DEADLINE", "/startingDeadlineSeconds", "a run that starts a minute late is skipped", {
            value: deadlineSec,
        });
    return findings.all;
}
