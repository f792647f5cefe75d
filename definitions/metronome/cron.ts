/**
 * Cron expressions as Metronome reads them: the UNIX dialect of cron-utils with L, W and #. It differs from crontab in two ways: a
 * day must match both the day of the month and the day of the week, and a sixth field is the year.
 */

const MONTHS = ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];
const DAYS = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"];

interface FieldRange {
    readonly name: string;
    readonly min: number;
    readonly max: number;
    /** Names of the values, from `min` on. */
    readonly words?: readonly string[];
}

const ranges: readonly FieldRange[] = [
    { name: "minute", min: 0, max: 59 },
    { name: "hour", min: 0, max: 23 },
    { name: "day of month", min: 1, max: 31 },
    { name: "month", min: 1, max: 12, words: MONTHS },
    { name: "day of week", min: 0, max: 6, words: DAYS },
    { name: "year", min: 1970, max: 2099 },
];

/** Days whose number depends on the month. */
type SpecialDay =
    | { readonly kind: "last" }
    | { readonly kind: "lastWeekday" }
    | { readonly kind: "nearestWeekday"; readonly day: number }
    | { readonly kind: "nth"; readonly weekday: number; readonly n: number }
    | { readonly kind: "lastOf"; readonly weekday: number };

interface ParsedField {
    readonly values: ReadonlySet<number>;
    readonly special: readonly SpecialDay[];
    /** Whether it is `*`. */
    readonly isAny: boolean;
    /** See {@link Cron}. */
    readonly text: string;
    readonly literal: string;
}

export interface Cron {
    /** The normal form: a spelling that the server runs at the times of `fields`. */
    readonly text: string;
    /** The expression itself, with numbers for names. It differs from `text` if the server would misread or refuse it. */
    readonly literal: string;
    /** Minute, hour, day of month, month, day of week and, if given, year. */
    readonly fields: readonly ParsedField[];
}

/** Thrown for an invalid expression. */
export class CronError extends Error {}

function parseValue(word: string, { name, min, max, words = [] }: FieldRange): number {
    const index = words.indexOf(word.toUpperCase());
    if (index >= 0) return min + index;
    if (!/^\d+$/.test(word)) throw new CronError(`"${word}" is not a ${name}`);
    const value = Number(word);
    // Sunday is 0 or 7.
    if (name === "day of week" && value === 7) return 0;
    if (value < min || value > max) throw new CronError(`${name} ${word} is not in ${min}..${max}`);
    return value;
}

function parseSpecialDay(part: string, range: FieldRange): SpecialDay | undefined {
    if (range.name === "day of month") {
        if (/^L$/i.test(part)) return { kind: "last" };
        if (/^LW$/i.test(part)) return { kind: "lastWeekday" };
        const day = /^(\d+)W$/i.exec(part)?.[1];
        return day === undefined ? undefined : { kind: "nearestWeekday", day: parseValue(day, range) };
    }
    if (range.name !== "day of week") return undefined;
    const [, weekday, n] = /^(\w+)#(\d)$/.exec(part) ?? [];
    if (weekday !== undefined && n !== undefined) {
        if (n < "1" || n > "5") throw new CronError(`a month has no week number ${n}`);
        return { kind: "nth", weekday: parseValue(weekday, range), n: Number(n) };
    }
    const last = /^(\d|[a-z]{3})L$/i.exec(part)?.[1];
    return last === undefined ? undefined : { kind: "lastOf", weekday: parseValue(last, range) };
}

/** A part of a field without a special day, e.g. `5`, `1-5` or `0-30/10`. */
interface Span {
    /** `*`, one value, or two. */
    readonly form: "any" | "value" | "range";
    readonly from: number;
    /** Less than `from` if the span wraps around; 7 for Sunday at the end of the week. */
    readonly to: number;
    readonly step?: number;
}

const isWeek = ({ name }: FieldRange): boolean => name === "day of week";
const sizeOf = ({ min, max }: FieldRange): number => max - min + 1;

function parseSpan(part: string, range: FieldRange): Span {
    const { name, min, max } = range;
    const [, first, last, stepText] = /^([^/-]+)(?:-([^/-]+))?(?:\/(\d+))?$/.exec(part) ?? [];
    if (first === undefined) throw new CronError(`"${part}" is not a ${name}`);
    const step = stepText === undefined ? undefined : Number(stepText);
    if (step !== undefined && (step < 1 || step > sizeOf(range)))
        throw new CronError(`the step of the ${name} is not in 1..${sizeOf(range)}`);
    if (first === "*" && last === undefined) return { form: "any", from: min, to: max, step };
    const from = parseValue(first, range);
    if (last === undefined) return { form: "value", from, to: step === undefined ? from : max, step };
    // 0-7 is the whole week, and 7-7 only Sunday.
    const endsWeek = isWeek(range) && Number(last) === 7 && Number(first) !== 7;
    const to = parseValue(last, range);
    return { form: "range", from, to: endsWeek ? 7 : to, step };
}

/** A span may wrap around: 22-2 is 22, 23, 0, 1, 2. */
function expandSpan({ from, to, step = 1 }: Span, range: FieldRange): number[] {
    const size = sizeOf(range);
    const values = new Set<number>();
    for (let value = from; value <= (to < from ? to + size : to); value += step)
        values.add(value > range.max ? value - size : value);
    return [...values];
}

function formatSpan({ form, from, to, step }: Span): string {
    const base = { any: "*", value: `${from}`, range: `${from}-${to}` }[form];
    return step === undefined ? base : `${base}/${step}`;
}

/**
 * Whether cron-utils 9.0.0, which Metronome uses, gets a span wrong. It runs `22-2` only at 22, `20/6` also at 8 and 14, and the
 * weekdays `1/2` from Sunday on. In a list, it leaves out the first value of `5/10`. It refuses a step of the field's whole size.
 */
function isMisread({ form, from, to, step }: Span, range: FieldRange, isInList: boolean): boolean {
    if (step === undefined) return to < from && !isWeek(range);
    if (to < from || step === sizeOf(range)) return true;
    if (isInList && from > range.min) return true;
    return form === "value" && from - range.min >= (isWeek(range) ? 1 : step);
}

function normalizeSpan(span: Span, range: FieldRange, isInList: boolean): string {
    if (!isMisread(span, range, isInList)) return formatSpan(span);
    if (span.step === undefined) return `${span.from}-${range.max},${range.min}-${span.to}`;
    return expandSpan(span, range).join(",");
}

function formatSpecialDay(special: SpecialDay): string {
    switch (special.kind) {
        case "last":
            return "L";
        case "lastWeekday":
            return "LW";
        case "nearestWeekday":
            return `${special.day}W`;
        case "nth":
            return `${special.weekday}#${special.n}`;
        case "lastOf":
            return `${special.weekday}L`;
    }
}

function parseField(text: string, range: FieldRange): ParsedField {
    const parts = text.split(",").map((part) => parseSpecialDay(part, range) ?? parseSpan(part, range));
    const format = (spell: (span: Span) => string): string =>
        parts.map((part) => ("kind" in part ? formatSpecialDay(part) : spell(part))).join(",");
    return {
        values: new Set(parts.flatMap((part) => ("kind" in part ? [] : expandSpan(part, range)))),
        special: parts.filter((part) => "kind" in part),
        isAny: text === "*",
        // The server refuses a field that ends with 5L. A fifth Friday is always the last one, so 5#5 adds no day.
        text: format((span) => normalizeSpan(span, range, parts.length > 1)).replace(/(\d)L$/, "$1L,$1#5"),
        literal: format(formatSpan),
    };
}

/** @throws {CronError} */
export function parseCron(text: string): Cron {
    const parts = text.trim().split(/\s+/).filter(Boolean);
    if (parts.length < 5)
        throw new CronError(`has ${parts.length} of five fields: minute hour day-of-month month day-of-week`);
    if (/^[a-z/.~$]/i.test(parts[5] ?? ""))
        throw new CronError(
            "looks like a line of a crontab: keep its first five fields, and declare the command separately",
        );
    if (parts.length > 6) throw new CronError(`has ${parts.length} fields, but only five and a year are allowed`);
    const fields = ranges.slice(0, parts.length).map((range, index) => parseField(parts[index] ?? "", range));
    return {
        text: fields.map((field) => field.text).join(" "),
        literal: fields.map(({ literal }) => literal).join(" "),
        fields,
    };
}

const countDays = (year: number, month: number): number => new Date(Date.UTC(year, month, 0)).getUTCDate();

const weekdayOf = (year: number, month: number, day: number): number =>
    new Date(Date.UTC(year, month - 1, day)).getUTCDay();

/** The weekday that is nearest to a day and in the same month. */
function findNearestWeekday(year: number, month: number, wanted: number): number {
    const last = countDays(year, month);
    const day = Math.min(wanted, last);
    const weekday = weekdayOf(year, month, day);
    if (weekday === 6) return day === 1 ? 3 : day - 1;
    if (weekday === 0) return day === last ? day - 2 : day + 1;
    return day;
}

function isSpecialDay(special: SpecialDay, year: number, month: number, day: number): boolean {
    const last = countDays(year, month);
    switch (special.kind) {
        case "last":
            return day === last;
        case "lastWeekday":
            return day === findNearestWeekday(year, month, last);
        case "nearestWeekday":
            return special.day <= last && day === findNearestWeekday(year, month, special.day);
        case "nth":
            return weekdayOf(year, month, day) === special.weekday && Math.ceil(day / 7) === special.n;
        case "lastOf":
            return weekdayOf(year, month, day) === special.weekday && day > last - 7;
    }
}

/** @param month 1..12 */
export const runsOnDay = (cron: Cron, year: number, month: number, day: number): boolean =>
    isRunDay(cron, year, month, day, weekdayOf(year, month, day));

function isRunDay({ fields }: Cron, year: number, month: number, day: number, weekday: number): boolean {
    const [, , dayOfMonth, monthOfYear, dayOfWeek, yearField] = fields;
    const isMatch = (field: ParsedField | undefined, value: number): boolean =>
        field === undefined ||
        field.values.has(value) ||
        field.special.some((special) => isSpecialDay(special, year, month, day));
    return (
        isMatch(monthOfYear, month) &&
        isMatch(yearField, year) &&
        isMatch(dayOfMonth, day) &&
        isMatch(dayOfWeek, weekday)
    );
}

export const DAY_MS = 86_400_000;
/** After 28 years the weekdays repeat, except across most centuries. */
const YEARS = 28;

/**
 * Lists the days of the next 28 years on which an expression runs, as days since 1970.
 * @param from milliseconds since 1970
 */
export function listRunDays(cron: Cron, from: number): number[] {
    const first = Math.floor(from / DAY_MS);
    const days: number[] = [];
    const last = first + YEARS * 366;
    // By months: a Date for each day would take most of the time of a job's check.
    for (let day = first; day <= last;) {
        const date = new Date(day * DAY_MS);
        const [year, month] = [date.getUTCFullYear(), date.getUTCMonth() + 1];
        const length = countDays(year, month);
        let weekday = date.getUTCDay();
        for (let dayOfMonth = date.getUTCDate(); dayOfMonth <= length && day <= last; dayOfMonth++, day++) {
            if (isRunDay(cron, year, month, dayOfMonth, weekday)) days.push(day);
            weekday = (weekday + 1) % 7;
        }
    }
    return days;
}

/** Text that is equal for expressions that run at the same times. */
function formatTimes(text: string): string {
    const cron = parseCron(text);
    const { fields } = parseCron(cron.fields.length === 5 ? `${cron.text} *` : cron.text);
    return JSON.stringify(
        fields.map(({ values, special }) => [[...values].sort(), special.map((day) => JSON.stringify(day)).sort()]),
    );
}

/** Whether two expressions run at the same times; false if one is invalid. */
export function isSameCron(a: string, b: string): boolean {
    try {
        return formatTimes(a) === formatTimes(b);
    } catch {
        return false;
    }
}
