/** What the store's runs amount to. Pages, metrics and `status` agree because all ask here. */
import { isNegative, type PublishedRun, type Verdict } from "../../../clients/releases/types";
import { isHigher } from "../../../clients/releases/versions";
import { groupBy } from "../../../common/groupBy";
import type { RunRecord } from "./runs";
import type { StoreStatus } from "./store";

/** Of each build, on the front page. */
export const RECENT_RUNS = 3;

const hasFailed = ({ state }: RunRecord): boolean => ["failed", "refused", "lost"].includes(state);

/** A run that is under way or was cancelled has no result. @param runs of one build, newest first */
export const findLastResult = (runs: readonly RunRecord[]): RunRecord | undefined =>
    runs.find(({ state }) => state !== "running" && state !== "cancelled");

/** The last result, if it is a failure. That of a queued tag is left to the tag, which stays a problem until it is built or withdrawn. */
export function findFailure(runs: readonly RunRecord[]): RunRecord | undefined {
    const last = findLastResult(runs);
    return last !== undefined && hasFailed(last) && last.isQueuedTag !== true ? last : undefined;
}

export interface Objection {
    readonly release: PublishedRun;
    readonly validation: string;
    readonly verdict: Verdict;
}

/**
 * The negative verdicts that still matter: nobody has decided on the run, and no newer one has passed or been accepted. A patch of an older
 * version does not count as newer.
 * @param releases newest first
 */
export function listObjections(releases: readonly PublishedRun[]): Objection[] {
    const good = new Map<string, PublishedRun[]>();
    return releases.flatMap((release) =>
        Object.entries(release.verdicts).flatMap(([validation, verdict]) => {
            const key = `${release.build} ${validation}`;
            const newer = good.get(key) ?? [];
            if (verdict.state === "passed" || release.decision?.kind === "accept") good.set(key, [...newer, release]);
            const isSettled = newer.some(({ tag }) => !isHigher(release.tag, tag));
            const isOpen = isNegative(verdict) && release.decision === undefined && !isSettled;
            return isOpen ? { release, validation, verdict } : [];
        }),
    );
}

/** For `/status.json?brief`: without lists of packages, and without the runs that no longer matter. */
export function abridgeStatus(status: StoreStatus): StoreStatus {
    const { runs, releases } = status;
    const disputed = new Set(listObjections(releases).map(({ release }) => release));
    const isServed = (run: PublishedRun): boolean => run.isLatest || run.deliveries.some(({ isLatest }) => isLatest);
    const recentReleases = [...groupBy(releases, ({ build }) => build).values()].flatMap((own) =>
        own.filter((run, age) => age < RECENT_RUNS || isServed(run) || run.standing === "held" || disputed.has(run)),
    );
    const names = new Set([...recentReleases, ...status.failedTags].map(({ run }) => run));
    const recentRuns = [...groupBy(runs, ({ build }) => build).values()].flatMap((own) => {
        const last = findLastResult(own);
        return own.filter((run, age) => age < RECENT_RUNS || run === last || names.has(run.run));
    });
    return {
        ...status,
        runs: recentRuns.map((run) => ({ ...run, packages: [], imported: [] })),
        releases: recentReleases,
    };
}

/** For a run without packages, the tags that it was asked to build. */
export const formatTags = ({ tags = {} }: RunRecord): string =>
    Object.entries(tags)
        .map((entry) => entry.join(" "))
        .join(", ");
