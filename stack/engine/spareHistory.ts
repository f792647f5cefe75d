/**
 * Which files of a stack's past can go. After every run, Pulumi writes two copies of the whole state and a record for `stack history`
 * to a folder or bucket. It never reads the copies, and deletes nothing (pkg/backend/diy/state.go).
 */
import { escapePattern } from "../../common/formats/pattern";
import { groupBy } from "../../common/groupBy";
import { STATE_FORMS } from "./formats";

const KEPT = { records: 1000, copies: 20, days: 14, months: 12 };

/** In `.pulumi`. Each has a folder for every stack. */
export const HISTORY_FOLDERS = ["history", "backups"];

interface DatedFile {
    readonly name: string;
    /** ISO 8601. */
    readonly at: string;
}

/** The newest first. Names have the time in nanoseconds between `start` and `end`. */
function selectFiles(names: readonly string[], start: string, end: string): DatedFile[] {
    const forms = STATE_FORMS.map(({ ending }) => escapePattern(end + ending)).join("|");
    const pattern = new RegExp(`^${escapePattern(start)}(\\d{13})\\d{6}(${forms})$`);
    return names
        .toSorted()
        .reverse()
        .flatMap((name) => {
            const ms = pattern.exec(name)?.[1];
            return ms === undefined ? [] : [{ name, at: new Date(Number(ms)).toISOString() }];
        });
}

/** An autoscaler makes many runs, which must not displace every older copy. */
function findSpareCopies(copies: readonly DatedFile[]): DatedFile[] {
    const lastOfEach = (period: string, count: number): DatedFile[] =>
        Array.from(groupBy(copies, ({ at }) => at.slice(0, period.length)).values(), ([last]) => last).slice(0, count);
    const kept = new Set([...lastOfEach("YYYY-MM-DD", KEPT.days), ...lastOfEach("YYYY-MM", KEPT.months)]);
    return copies.slice(KEPT.copies).filter((copy) => !kept.has(copy));
}

/** @param names of the files in one of the stack's folders */
export const listSpareFiles = (stack: string, names: readonly string[]): string[] =>
    [
        ...selectFiles(names, `${stack}-`, ".history").slice(KEPT.records),
        ...findSpareCopies(selectFiles(names, `${stack}-`, ".checkpoint")),
        ...findSpareCopies(selectFiles(names, `${stack}.`, "")),
    ].map(({ name }) => name);
