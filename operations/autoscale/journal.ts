/** What the autoscaler keeps across restarts. The size of the pools is not part of it: that is in the stack's state. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Resize } from "../../site/plan/elastic";

const DAY_MS = 86_400_000;

/** From this moment on, a pool had so many cores. */
export interface CoreSample {
    readonly atMs: number;
    readonly cores: number;
}

export interface PoolChange extends Resize {
    readonly pool: string;
}

export interface Journal {
    /** A change whose `up` has begun but not ended. */
    running?: PoolChange;
    /** By pool: end of the last change or attempt, milliseconds since 1970. */
    readonly changedAt: Record<string, number>;
    /** By pool. */
    readonly cores: Record<string, readonly CoreSample[]>;
}

export const readJournal = (file: string): Journal =>
    existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Journal) : { changedAt: {}, cores: {} };

export function writeJournal(file: string, journal: Journal): void {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(`${file}.new`, JSON.stringify(journal), { flush: true });
    renameSync(`${file}.new`, file);
}

/** Adds a sample if the number has changed, and drops those that ended more than a day ago. */
export function recordCores(samples: readonly CoreSample[], cores: number, nowMs: number): CoreSample[] {
    const all = samples.at(-1)?.cores === cores ? samples : [...samples, { atMs: nowMs, cores }];
    return all.filter((_, index) => (all[index + 1]?.atMs ?? nowMs) > nowMs - DAY_MS);
}

/** Core-days within the last 24 hours, with three decimal places. */
export function sumCoreDays(samples: readonly CoreSample[], nowMs: number): number {
    const coreMs = samples.reduce((sum, { atMs, cores }, index) => {
        const endMs = samples[index + 1]?.atMs ?? nowMs;
        return sum + cores * Math.max(0, endMs - Math.max(atMs, nowMs - DAY_MS));
    }, 0);
    return Math.round((1000 * coreMs) / DAY_MS) / 1000;
}
