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
    /** It had to wait for a verdict. @default false */
    readonly wasHeld?: boolean;
    /** A campaign is going to use it, so it must be delivered and kept. */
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
function isReference({ verdicts, decision }: Pick<PublishedRun, "verdicts" | "decision">, name: string): boolean {
    const state = verdicts[name]?.state;
    if (decision?.kind === "withdraw") return false;
    return state === "passed" || (state === "differs" && decision?.kind === "accept");
}

/**
 * The runs that a validation works on or compares with, in the order of its work.
 * @param runs newest first
 */
export function listWork<Run extends Pick<PublishedRun, "verdicts" | "decision">>(
    runs: readonly Run[],
    name: string,
): { readonly reference: Run | undefined; readonly open: readonly Run[] } {
    const own = runs.filter(({ verdicts, decision }) => Object.hasOwn(verdicts, name) && decision?.kind !== "withdraw");
    // The newest run gets another try when the reference or the validation changes.
    const isOpen = ({ verdicts, decision }: Run, age: number): boolean =>
        isPending(verdicts[name]) || (age === 0 && decision === undefined && isNegative(verdicts[name]));
    return { reference: own.find((run) => isReference(run, name)), open: own.filter(isOpen).reverse() };
}

/**
 * Released runs count separately, so that a series of bad builds displaces no good one.
 * @param runs newest first
 */
export function selectKept<Run extends Pick<PublishedRun, "standing" | "isNeeded">>(
    runs: readonly Run[],
    count: number,
): Run[] {
    const newest = (standing: Standing): Run[] => runs.filter((run) => run.standing === standing).slice(0, count);
    const kept = new Set([...newest("released"), ...newest("rejected")]);
    return runs.filter((run) => kept.has(run) || run.isNeeded);
}
