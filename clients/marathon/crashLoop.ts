/** Follows the failures of a deployment's tasks. */
import { describeFailure } from "./progress";
import type { AppStatus } from "./status";

const MIN_FAILURES = 3;

export class CrashLoop {
    private readonly marks = new Set<string | undefined>();
    private readonly causes = new Set<string | undefined>();
    private firstAt: number | undefined;
    /** From the first failure to the last, while no new instance was healthy. */
    private durationMs = 0;

    public constructor(
        private readonly id: string,
        private readonly log: (line: string) => void,
    ) {}

    /** Logs each cause once. */
    public observe(status: AppStatus, now = Date.now()): void {
        const { lastFailure, restartMark, newest } = status;
        if (newest?.healthy !== 0) {
            this.firstAt = undefined;
            this.durationMs = 0;
        }
        // A scaling keeps the last failure, however old it is.
        const isOld = this.marks.size === 0 && newest?.healthy !== 0;
        const isKnown = this.marks.has(restartMark);
        this.marks.add(restartMark);
        if (lastFailure === undefined || isOld || isKnown) return;
        if (!this.causes.has(lastFailure.message))
            this.log(`${describeFailure(lastFailure).join()}; pulumi-mesos why ${this.id} says more`);
        this.causes.add(lastFailure.message);
        this.firstAt ??= now;
        if (this.marks.size > MIN_FAILURES) this.durationMs = now - this.firstAt;
    }

    public hasLasted(limitSec: number): boolean {
        return this.durationMs >= limitSec * 1000;
    }
}
