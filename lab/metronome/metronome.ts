/** Jobs with their schedules and runs. */
import { randomBytes, randomUUID } from "node:crypto";
import type { JsonObject } from "../../common/json";
import { isObject } from "../../common/json";
import type { Job, Schedule } from "../../definitions/metronome";
import { parseCron } from "../../definitions/metronome";
import type { TaskRunner } from "../marathon/instances";
import type { Store } from "../marathon/store";
import { nextRun } from "../../definitions/metronome/cronTimes";
import { formatTime } from "./time";
import { Dependents } from "./dependencies";

export interface Run {
    readonly id: string;
    readonly job: string;
    /** As it was when the run was created: the job may have been updated or deleted since. */
    readonly definition?: Job;
    readonly status: "INITIAL" | "STARTING" | "ACTIVE" | "SUCCESS" | "FAILED";
    /** ms since 1970. */
    readonly createdAt: number;
    readonly completedAt?: number;
    readonly task?: string;
    readonly taskStatus?: string;
    readonly startedAt?: number;
    readonly agentId?: string;
    /** Number of failed tasks. */
    readonly failures: number;
    /** Latest start, ms since 1970, from `maxLaunchDelay` or `startingDeadlineSeconds`. */
    readonly deadline: number;
    readonly stopping?: boolean;
}

export interface History {
    readonly successCount: number;
    readonly failureCount: number;
    readonly lastSuccessAt: string | null;
    readonly lastFailureAt: string | null;
    readonly successfulFinishedRuns: readonly JsonObject[];
    readonly failedFinishedRuns: readonly JsonObject[];
}

export interface JobRecord {
    readonly job: Job;
    readonly schedules: readonly Schedule[];
    readonly history: History;
}

const NO_HISTORY: History = {
    successCount: 0,
    failureCount: 0,
    lastSuccessAt: null,
    lastFailureAt: null,
    successfulFinishedRuns: [],
    failedFinishedRuns: [],
};
const KEPT_RUNS = 10;

const runSettings = (job: Job): JsonObject => (isObject(job["run"]) ? job["run"] : {});

export class Metronome {
    public readonly jobs = new Map<string, JobRecord>();
    public readonly runs = new Map<string, Run>();
    private readonly due = new Map<string, number | undefined>();
    private readonly dependents = new Dependents((job, definition) => this.startRun(job, undefined, definition).createdAt);
    private tasks: TaskRunner | undefined;
    private readonly clock: NodeJS.Timeout;

    /** @param now the clock, ms since 1970 */
    public constructor(
        private readonly store: Store,
        private readonly now: () => number = Date.now,
    ) {
        this.clock = setInterval(() => this.startDueRuns(), 1000);
    }

    public close(): void {
        clearInterval(this.clock);
    }

    public async loadState(): Promise<void> {
        for (const [name, document] of await this.store.readDocuments()) {
            if (name.startsWith("job:")) {
                this.setJob(document as JobRecord);
                this.dependents.add((document as JobRecord).job);
            } else if (name.startsWith("run:")) {
                this.runs.set((document as Run).id, document as Run);
            }
        }
    }

    public start(tasks: TaskRunner): void {
        this.tasks = tasks;
        this.startDueRuns();
    }

    public flushWrites(): Promise<void> {
        return this.store.flushWrites();
    }

    public setJob(kept: JobRecord): void {
        const { id } = kept.job;
        this.jobs.set(id, kept);
        this.store.putDocument(`job:${id}`, kept);
        this.due.set(id, this.nextOf(kept));
    }

    public createJob(job: Job, schedules: readonly Schedule[]): void {
        this.setJob({ job, schedules, history: NO_HISTORY });
        this.dependents.add(job);
    }

    /** For requests that change a job or its schedules. */
    public updateJob(record: JobRecord): void {
        this.setJob(record);
        this.dependents.update(record.job);
    }

    public removeJob(id: string): void {
        this.runsOf(id).forEach((run) => this.stopRun(run));
        this.jobs.delete(id);
        this.due.delete(id);
        this.store.removeDocument(`job:${id}`);
    }

    public nextRunOf({ cron, timezone }: Schedule): number | undefined {
        return nextRun(parseCron(cron), typeof timezone === "string" ? timezone : "UTC", this.now());
    }

    private nextOf({ schedules: [schedule] }: JobRecord): number | undefined {
        return schedule === undefined || schedule["enabled"] === false ? undefined : this.nextRunOf(schedule);
    }

    public runsOf(job: string): Run[] {
        return [...this.runs.values()].filter((run) => run.job === job);
    }

    public startDueRuns(): void {
        const now = this.now();
        for (const [id, kept] of this.jobs) {
            const at = this.due.get(id);
            const [schedule] = kept.schedules;
            if (at !== undefined && schedule !== undefined && at <= now) {
                this.due.set(id, this.nextOf(kept));
                const busy = schedule["concurrencyPolicy"] === "FORBID" && this.runsOf(id).length > 0;
                if (!busy) {
                    this.startRun(id, Number(schedule["startingDeadlineSeconds"] ?? 900));
                }
            }
        }
        for (const run of this.runs.values()) {
            if (run.task === undefined && run.deadline < now) {
                this.endRun(run, false);
            }
        }
        this.tasks?.setDemand(this.listWaiting().length);
    }

    /** @param deadlineSec a run that has not started by then fails. @default the job's maxLaunchDelay */
    public startRun(job: string, deadlineSec?: number, definition = this.jobs.get(job)?.job): Run {
        const now = this.now();
        const delay = deadlineSec ?? Number(definition === undefined ? 3600 : (runSettings(definition)["maxLaunchDelay"] ?? 3600));
        const digits = formatTime(now).replace(/\D/g, "").slice(0, 14);
        const run: Run = {
            id: `${digits}${randomBytes(8).toString("base64").replace(/[^A-Za-z0-9]/g, "").padEnd(5, "x").slice(0, 5)}`,
            job,
            definition,
            status: "INITIAL",
            createdAt: now,
            failures: 0,
            deadline: now + delay * 1000,
        };
        this.setRun(run);
        this.dependents.onRun({ job, isSuccess: false });
        this.tasks?.setDemand(this.listWaiting().length);
        return run;
    }

    public setRun(run: Run): void {
        this.runs.set(run.id, run);
        this.store.putDocument(`run:${run.id}`, run);
    }

    /** Runs that wait for an offer. */
    public listWaiting(): Run[] {
        return [...this.runs.values()].filter(({ task, stopping }) => task === undefined && stopping !== true);
    }

    public taskName({ job, id }: Run): string {
        return `${job.replaceAll(".", "_")}_${id}.${randomUUID()}`;
    }

    /** Ends a run, which counts as failed. @returns the ended run */
    public stopRun(run: Run): Run {
        const stopped: Run = { ...run, status: "FAILED", completedAt: this.now() };
        if (run.task !== undefined) {
            this.tasks?.killTask(run.task, run.agentId);
        }
        this.endRun(stopped, false);
        return stopped;
    }

    /** Moves a run to its job's history. */
    public endRun(run: Run, success: boolean): void {
        this.runs.delete(run.id);
        this.store.removeDocument(`run:${run.id}`);
        this.dependents.onRun({ job: run.job, isSuccess: success, completedAt: run.completedAt ?? this.now() });
        const kept = this.jobs.get(run.job);
        if (kept === undefined) {
            return;
        }
        const { history } = kept;
        const at = formatTime(run.completedAt ?? this.now());
        const entry = {
            id: run.id,
            createdAt: formatTime(run.createdAt),
            finishedAt: at,
            tasks: run.task === undefined ? [] : [run.task],
        };
        const next: History = success
            ? {
                  ...history,
                  successCount: history.successCount + 1,
                  lastSuccessAt: at,
                  successfulFinishedRuns: [entry, ...history.successfulFinishedRuns].slice(0, KEPT_RUNS),
              }
            : {
                  ...history,
                  failureCount: history.failureCount + 1,
                  lastFailureAt: at,
                  failedFinishedRuns: [entry, ...history.failedFinishedRuns].slice(0, KEPT_RUNS),
              };
        const due = this.due.get(run.job);
        this.setJob({ ...kept, history: next });
        // The end of a run does not change the time of the next one.
        this.due.set(run.job, due);
    }

    /** Restarts a failed run if its job's policy allows it, else ends it. */
    public onTaskEnd(run: Run, success: boolean): void {
        const restart = run.definition && runSettings(run.definition)["restart"];
        const again = isObject(restart) && restart["policy"] === "ON_FAILURE";
        const activeSec = isObject(restart) ? Number(restart["activeDeadlineSeconds"] ?? Infinity) : 0;
        if (!success && again && (this.now() - run.createdAt) / 1000 < activeSec) {
            this.setRun({ id: run.id, job: run.job, definition: run.definition, status: "STARTING", createdAt: run.createdAt, failures: run.failures + 1, deadline: run.deadline });
            this.tasks?.setDemand(this.listWaiting().length);
            return;
        }
        this.endRun({ ...run, completedAt: this.now() }, success);
    }
}
