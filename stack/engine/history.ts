/**
 * Thins out the past of a stack in a file backend. After every run, Pulumi writes two copies of the whole state and a record for
 * `stack history`. It never reads the copies, and deletes nothing (pkg/backend/diy/state.go).
 */
import { readdirSync, rmSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { escapePattern } from "../../common/formats/pattern";
import { groupBy } from "../../common/groupBy";
import { type CommandStack, findBackendFolder, findStateFile } from "./backends";
import { STATE_FORMS } from "./formats";

const KEPT = { records: 1000, copies: 20, days: 14, months: 12 };

interface DatedFile {
    readonly path: string;
    /** ISO 8601. */
    readonly at: string;
}

/** The newest first. Names have the time in nanoseconds between `start` and `end`. */
function listFiles(folder: string, start: string, end: string): DatedFile[] {
    const forms = STATE_FORMS.map(({ ending }) => escapePattern(end + ending)).join("|");
    const pattern = new RegExp(`^${escapePattern(start)}(\\d{13})\\d{6}(${forms})$`);
    return readdirSync(folder)
        .sort()
        .reverse()
        .flatMap((name) => {
            const ms = pattern.exec(name)?.[1];
            return ms === undefined ? [] : [{ path: join(folder, name), at: new Date(Number(ms)).toISOString() }];
        });
}

/** An autoscaler makes many runs, which must not displace every older copy. */
function findSpareCopies(copies: readonly DatedFile[]): DatedFile[] {
    const lastOfEach = (period: string, count: number): DatedFile[] =>
        Array.from(groupBy(copies, ({ at }) => at.slice(0, period.length)).values(), ([last]) => last).slice(0, count);
    const kept = new Set([...lastOfEach("YYYY-MM-DD", KEPT.days), ...lastOfEach("YYYY-MM", KEPT.months)]);
    return copies.slice(KEPT.copies).filter((copy) => !kept.has(copy));
}

function removeFiles(list: () => readonly DatedFile[], log: (line: string) => void): void {
    try {
        for (const { path } of list()) for (const file of [`${path}.attrs`, path]) rmSync(file, { force: true });
    } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        if (code !== "ENOENT") log(`warning: old copies of the state were not removed: ${message}`);
    }
}

/** Touches neither the state itself nor other stacks, and never fails. */
export function pruneHistory(stack: CommandStack, log: (line: string) => void, env = process.env): void {
    const { backend, folder, name } = stack;
    const [top, state] = [findBackendFolder(backend, folder), findStateFile(backend, stack)];
    if (top === undefined || state === undefined || env["PULUMI_MESOS_KEEP_HISTORY"]) return;
    const project = relative(join(top, "stacks"), dirname(state));
    const [history, backups] = [join(top, "history", project, name), join(top, "backups", project, name)];
    removeFiles(() => listFiles(history, `${name}-`, ".history").slice(KEPT.records), log);
    removeFiles(() => findSpareCopies(listFiles(history, `${name}-`, ".checkpoint")), log);
    removeFiles(() => findSpareCopies(listFiles(backups, `${name}.`, "")), log);
}
