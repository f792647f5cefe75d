/** What the build store knows of published runs. Deliveries, campaigns, pages and verbs all read it in this form. */

/** `differs`: it ran to its end, and a comparison found a difference. `failed`: it could not finish. */
export const VERDICT_STATES = ["waiting", "running", "passed", "differs", "failed"] as const;

/** What one validation says of one run. */
export interface Verdict {
    readonly state: (typeof VERDICT_STATES)[number];
    /** The reason for a negative one. */
    readonly text?: string | undefined;
    /** The run with whose results it was compared. */
    readonly reference?: string | undefined;
    /** Address of the report. */
    readonly url?: string | undefined;
}

export const DECISIONS = ["accept", "withdraw"] as const;

/** A release manager's. */
export interface Decision {
    readonly kind: (typeof DECISIONS)[number];
    readonly by: string;
    readonly reason: string;
    /** Milliseconds since 1970. */
    readonly at: number;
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
    /** Address of the delivery's page. */
    readonly url: string;
}

/** `held`: it waits for a verdict. `rejected`: it has a negative one. Only a `released` run can be `latest`. */
export type Standing = "held" | "rejected" | "released" | "withdrawn";

export interface PublishedRun {
    /** `RELEASE.BUILDER`. */
    readonly build: string;
    /** `BUILD-DATE-TIME-SUFFIX`, which sorts by time. */
    readonly run: string;
    /** Of the requested packages, e.g. `O2 v1.2-1`. */
    readonly version: string;
    /** Milliseconds since 1970. */
    readonly endedAt: number;
    readonly standing: Standing;
    readonly isLatest: boolean;
    /** A validation is going to use it, so it must be delivered and kept. */
    readonly isNeeded: boolean;
    /** By validation. */
    readonly verdicts: Readonly<Record<string, Verdict>>;
    readonly decision?: Decision | undefined;
    readonly deliveries: readonly Delivered[];
}

export const isNegative = (verdict: Verdict | undefined): boolean =>
    verdict?.state === "differs" || verdict?.state === "failed";

export const isPending = (verdict: Verdict | undefined): boolean =>
    verdict?.state === "waiting" || verdict?.state === "running";

/** Whether later runs may be compared with it. */
export function isReference({ verdicts, decision }: Pick<PublishedRun, "verdicts" | "decision">, name: string): boolean {
    const state = verdicts[name]?.state;
    if (decision?.kind === "withdraw") return false;
    return state === "passed" || (state === "differs" && decision?.kind === "accept");
}
