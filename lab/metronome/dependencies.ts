/**
 * Starts jobs when the jobs that they depend on have finished, with the faults of the real Metronome
 * (JobSpecDependencyActor.scala and JobSpecServiceActor.scala, dcos/metronome at de4174db).
 */
import type { Job } from "../../definitions/metronome";
import { parseJob } from "../../definitions/metronome/parsed";

export interface RunEvent {
    readonly job: string;
    readonly isSuccess: boolean;
    /** ms since 1970. @default - still active, or not started yet */
    readonly completedAt?: number;
}

export const dependenciesOf = (job: Job): string[] => (parseJob(job).dependencies ?? []).map(({ id = "" }) => id);

/** One job that depends on others. */
class Dependent {
    private spec: Job;
    /** The job that it starts: the one that was updated last, whichever it is. */
    private started: Job;
    private readonly parentRuns = new Map<string, RunEvent>();
    private lastSuccess = -Infinity;
    private lastStart: number | undefined;

    /** @param first the definition with which the server has begun to watch it, and begins again after a fault */
    public constructor(
        private readonly first: Job,
        private readonly startRun: (job: string, definition: Job) => number,
    ) {
        this.spec = first;
        this.started = first;
    }

    public onUpdate(job: Job): void {
        this.started = job;
    }

    public changeSpec(job: Job): void {
        this.spec = job;
        const parents = dependenciesOf(job);
        [...this.parentRuns.keys()].filter((id) => !parents.includes(id)).forEach((id) => this.parentRuns.delete(id));
    }

    /** @returns the one that goes on watching */
    public onRun(run: RunEvent): Dependent {
        if (dependenciesOf(this.spec).includes(run.job)) {
            this.parentRuns.set(run.job, run);
        } else if (run.job === this.spec.id && run.isSuccess) {
            this.lastSuccess = run.completedAt ?? this.lastSuccess;
        }
        if (!this.isDue()) {
            return this;
        }
        this.lastStart = this.startRun(this.started.id, this.started);
        // A run of another job is an error, after which the server begins with the job as it was at first.
        return this.started.id === this.spec.id ? this : new Dependent(this.first, this.startRun);
    }

    private isDue(): boolean {
        const runs = dependenciesOf(this.spec).map((id) => this.parentRuns.get(id));
        const hasParents = runs.every((run) => run?.isSuccess === true && (run.completedAt ?? 0) > this.lastSuccess);
        return hasParents && !(this.lastStart !== undefined && this.lastStart > this.lastSuccess);
    }
}

export class Dependents {
    private readonly all = new Map<string, Dependent>();
    private readonly events: RunEvent[] = [];

    /** @param startRun starts a run of the job. @returns when, ms since 1970 */
    public constructor(private readonly startRun: (job: string, definition: Job) => number) {}

    /** A job that was created, or loaded by a new leader. */
    public add(job: Job): void {
        if (!this.all.has(job.id) && dependenciesOf(job).length > 0) {
            this.all.set(job.id, new Dependent(job, this.startRun));
        }
    }

    /** A job that was updated, or its schedule. Deletions are not noticed: a deleted job is still started. */
    public update(job: Job): void {
        if (dependenciesOf(job).length > 0) {
            this.add(job);
            this.all.get(job.id)?.changeSpec(job);
        } else {
            this.all.delete(job.id);
        }
        this.all.forEach((dependent) => dependent.onUpdate(job));
    }

    public onRun(run: RunEvent): void {
        // A run that is started here is an event of its own, which comes after this one.
        if (this.events.push(run) > 1) {
            return;
        }
        for (let [event] = this.events; event !== undefined; [event] = this.events) {
            for (const [id, dependent] of [...this.all]) {
                this.all.set(id, dependent.onRun(event));
            }
            this.events.shift();
        }
    }
}
