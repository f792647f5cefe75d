const REVIVE_INTERVAL_MS = 1000;

/** Number of missing tasks of each kind. */
export type MissingCounts = ReadonlyMap<string, number>;

/** Roles for which the framework is to call SUPPRESS and REVIVE. */
export interface OfferCalls {
    readonly suppress: readonly string[];
    readonly revive: readonly string[];
}

export const NO_TASKS: MissingCounts = new Map();

/** Decides whether Mesos sends offers for a role: none while no task is missing, and all again when more are missing than before. */
export class OfferInterest {
    public isSuppressed = false;
    /** What was missing at the last revive. */
    private revivedFor: MissingCounts = NO_TASKS;
    private revivedMs = 0;
    private isReviveDue = false;

    /** The caller must make the call. */
    public nextCall(missing: MissingCounts, isPaused: boolean, nowMs: number): keyof OfferCalls | undefined {
        if (missing.size === 0) {
            this.revivedFor = NO_TASKS;
            if (this.isSuppressed) {
                return undefined;
            }
            this.isSuppressed = true;
            return "suppress";
        }
        if (isPaused || nowMs - this.revivedMs < REVIVE_INTERVAL_MS) {
            return undefined;
        }
        // Refused offers may suit the tasks that have been added.
        const isMore = [...missing].some(([kind, count]) => count > (this.revivedFor.get(kind) ?? 0));
        if (!this.isSuppressed && !isMore && !this.isReviveDue) {
            return undefined;
        }
        this.isSuppressed = false;
        this.isReviveDue = false;
        this.revivedMs = nowMs;
        this.revivedFor = new Map(missing);
        return "revive";
    }

    /** After a new subscription or a lost call: earlier calls may have had no effect. */
    public forgetCalls(): void {
        this.isSuppressed = false;
        this.revivedFor = NO_TASKS;
        this.revivedMs = 0;
    }

    /** Refused offers may suit the same tasks now. */
    public requestRevive(): void {
        this.isReviveDue = true;
    }

    /** After offers were refused although tasks were missing. */
    public forgetMissing(): void {
        this.revivedFor = NO_TASKS;
    }

    /**
     * Tasks that are still missing after a launch fit no offer, and need no revive. Kinds that are complete do when tasks of them are
     * missing again, since offers have been refused for long meanwhile.
     */
    public noteLaunch(missing: MissingCounts): void {
        this.revivedFor = new Map(
            [...missing].map(([kind, count]) => [kind, Math.max(count, this.revivedFor.get(kind) ?? 0)]),
        );
    }
}
