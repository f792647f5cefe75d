/** What the build store knows of published runs. Deliveries, campaigns, pages and verbs all read it in this form. */

/** `differs`: it ran to its end, and a comparison found a difference. `failed`: it could not finish. */
export const VERDICT_STATES = ["waiting", "running", "passed", "differs", "failed"] as const;

/** What one validation says of one run. */
export interface Verdict {
    readonly state: (typeof VERDICT_STATES)[number];
    /** The reason for a negative one. It is public, so it quotes no task. */
    readonly text?: string | undefined;
    /** The run with whose results it was compared. */
    readonly reference?: string | undefined;
    /** Address of the report. */
    readonly url?: string | undefined;
    /** The run's `round` for which it was given. @default 0 */
    readonly round?: number | undefined;
}

export const DECISIONS = ["accept", "withdraw"] as const;
/** What a release manager can do with a version. */
export const RELEASE_ACTIONS = [...DECISIONS, "promote", "retry"] as const;
export type ReleaseAction = (typeof RELEASE_ACTIONS)[number];

/** Who has asked for an action, and why. */
export interface Authorship {
    readonly by: string;
    readonly reason: string;
    /** Milliseconds since 1970. */
    readonly at: number;
}

export interface Decision extends Authorship {
    readonly kind: (typeof DECISIONS)[number];
}

/** A run in one format of one delivery. */
export interface Delivered {
    readonly delivery: string;
    /** `cvmfs`, `tarball`, `rpm` or `deb`. */
    readonly format: string;
    /** `delivering`, `delivered`, `failed` or `skipped`. */
    readonly state: string;
    /** Where the run is, or why it is not there. */
    readonly detail: string;
    /** Of a delivered tarball. */
    readonly sha256?: string | undefined;
    /** For a private tarball, masked with the key of the campaign that has asked. */
    readonly ticket?: string | undefined;
    /** Address of the delivery's page. */
    readonly url: string;
    /** Users get it here as `latest`. @default false */
    readonly isLatest?: boolean;
}

/**
 * `held`: it waits for a verdict. `rejected`: it has a negative one. `unknown`: the store has lost it, and nobody knows its verdict.
 * Only a `released` run can be `latest`.
 */
export type Standing = "held" | "rejected" | "released" | "withdrawn" | "unknown";

export interface PublishedRun {
    /** `RELEASE.BUILDER`. */
    readonly build: string;
    /** `BUILD-DATE-TIME-SUFFIX`, which sorts by time. */
    readonly run: string;
    /** Of the requested packages, e.g. `O2 v1.2-1`. */
    readonly version: string;
    /** The followed tag that it was built from. */
    readonly tag?: string | undefined;
    /** Milliseconds since 1970. */
    readonly endedAt: number;
    readonly standing: Standing;
    readonly isLatest: boolean;
    /** It had to wait for a verdict. @default false */
    readonly wasHeld?: boolean;
    /** A campaign is going to use it, so it must be delivered and kept. */
    readonly isNeeded: boolean;
    /** By validation. */
    readonly verdicts: Readonly<Record<string, Verdict>>;
    readonly decision?: Decision | undefined;
    readonly deliveries: readonly Delivered[];
    /** The store has its packages. @default true */
    readonly isStored?: boolean;
    /** How often a release manager has had it validated again. @default 0 */
    readonly round?: number | undefined;
    /** It has passed by agreeing with this run, whose difference was accepted, but which is withdrawn now. */
    readonly restsOn?: string | undefined;
    /** Set if a release manager has made it `latest`. */
    readonly promotion?: Authorship | undefined;
    /** The productions that run its software. @default none */
    readonly usedBy?: readonly string[];
    /** Of its file in the store's folder `releases`. Versions up to 1.3 did not record it. */
    readonly recordSha256?: string | undefined;
}

/** What has happened to a tag apart from its runs. */
export interface TagRecord {
    readonly tag: string;
    /** It applies to all runs of the tag, including later ones. */
    readonly withdrawal?: Decision | undefined;
    /** The last run that could not build it. It counts only until the tag is built or withdrawn. */
    readonly failedRun?: string | undefined;
}

/** Ends a text at a task's exit status, before the line that the task has printed. That line may hold a secret. */
export const hideLine = (text: string): string => text.replace(/(exit status -?\d+): .*/s, "$1");

export const isNegative = (verdict: Verdict | undefined): boolean =>
    verdict?.state === "differs" || verdict?.state === "failed";

export const isPending = (verdict: Verdict | undefined): boolean =>
    verdict?.state === "waiting" || verdict?.state === "running";

/** The ledger never forgets a run. Lists leave out those that nobody can get any more. */
export const isOfInterest = ({ isStored, standing, isLatest, deliveries }: PublishedRun): boolean =>
    isStored !== false || standing === "withdrawn" || isLatest || deliveries.length > 0;
