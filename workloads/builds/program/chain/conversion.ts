/** The one place that knows how earlier versions have stored runs. */
import { type Entry, isWithdrawn, standingOf } from "../../../../clients/releases/ledger";
import { matchesPattern } from "../../../../common/formats/pattern";
import { groupBy } from "../../../../common/groupBy";
import type { FollowConfig } from "../settings";
import { createEntry, type LedgerFiles } from "./ledgerFiles";
import { listSuccession, positionAfter } from "./succession";

type Followed = FollowConfig | undefined;

/**
 * Up to version 1.3, `latest` was the newest run, whatever its version.
 * @param entries of one build, newest first
 * @returns that run with a promotion, if today's rule would choose another
 */
function keepFormerLatest(entries: readonly Entry[], files: LedgerFiles, follow: Followed): Entry | undefined {
    const newest = entries.find((entry) => standingOf(entry) === "released");
    if (newest === undefined || entries.some(({ revision }) => revision > 0)) return undefined;
    const record = files.readRecord(newest.build, newest.run);
    if (record === undefined || record.tag !== undefined) return undefined;
    const recorded = files.readRecord(newest.build, "latest")?.run;
    const current = entries.find((entry) => entry.run === recorded && !isWithdrawn(entry));
    const former = newest.waitFor.length > 0 ? newest : (current ?? newest);
    if (listSuccession(entries, follow?.tags)[0] === former) return undefined;
    const promotion = { by: "an earlier version of the store", reason: "it was built last", at: former.endedAt };
    return {
        ...former,
        position: positionAfter(entries),
        promotion: former.tag === undefined ? undefined : promotion,
    };
}

/** @returns entries to add, and to put in the place of stored ones */
export function convertEntries(
    stored: readonly Entry[],
    files: LedgerFiles,
    followOf: (build: string) => Followed,
): Entry[] {
    const before = new Map(stored.map((entry) => [entry.run, entry]));
    const entries = new Map(before);
    for (const { build, run } of files.listStored()) {
        const entry = before.get(run);
        const record = (entry?.revision ?? 0) > 0 || files.isDamaged(run) ? undefined : files.readRecord(build, run);
        if (record === undefined || record.tag !== undefined) continue;
        // Up to version 1.3, a record named its tag only among those that replace the recipes' own.
        const follow = followOf(build);
        const replaced = follow && record.tags?.[follow.source];
        const tag = follow && replaced !== undefined && matchesPattern(replaced, follow.tags) ? replaced : entry?.tag;
        // Up to version 1.2, runs had no entries, and all were released.
        if (entry === undefined || tag !== entry.tag)
            entries.set(run, { ...(entry ?? createEntry(record, true)), tag });
    }
    const newestFirst = [...entries.values()].sort((a, b) => (a.run < b.run ? 1 : -1));
    for (const [build, own] of groupBy(newestFirst, (entry) => entry.build)) {
        const former = keepFormerLatest(own, files, followOf(build));
        if (former !== undefined) entries.set(former.run, former);
    }
    return [...entries.values()].filter((entry) => entry !== before.get(entry.run));
}
