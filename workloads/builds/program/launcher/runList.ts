/** The runs that the store launches, and the times of their schedules. Every change is written before Mesos hears of it. */
import { randomBytes } from "node:crypto";
import { parseCron } from "../../../../definitions/metronome/cron";
import { nextRun } from "../../../../definitions/metronome/cronTimes";
import { formatDuration } from "../../../../common/wording";
import { tryReadJson } from "../../../../programs/service/files";
import { messageOf } from "../../../../programs/service/process";
import { formatJson } from "../../../../programs/service/statusServer";
import type { KnownTask } from "../../../../programs/service/tasks";
import { putText } from "../delivery/files";
import type { State } from "../runs";
import type { Job, Variant } from "./settings";

export interface Run {
    readonly job: string;
    readonly id: string;
    /** Milliseconds since 1970, like all times here. */
    readonly createdMs: number;
    /** `queue`: it is needed only while a tag or a pull request waits. */
    readonly cause: "schedule" | "request" | "queue";
    readonly variant?: Variant | undefined;
    /** @default - it waits for a builder */
    readonly task?: Pick<KnownTask, "id" | "state" | "agentId" | "host"> | undefined;
    readonly isStopping?: true;
}

/** A run that was due and did not start, or whose task has failed. It counts until the job's next task runs. */
export interface Mishap {
    readonly job: string;
    readonly atMs: number;
    /** Continues "The last run …". */
    readonly text: string;
    /** Set if it had a task. */
    readonly run?: string;
    /** Mesos' reason for the task's end. */
    readonly reason?: string | undefined;
}

interface Due {
    /** The cron expression and time zone that the time belongs to. */
    readonly schedule: string;
    /** @default - never again */
    readonly atMs?: number | undefined;
}

interface Saved {
    readonly runs: Run[];
    /** By job. */
    readonly due: Record<string, Due>;
    readonly mishaps: Mishap[];
    /** The jobs that have had a run. Version 1.4 lacks it. */
    readonly started?: readonly string[];
    /** The store's address, to which the running builds report. Version 1.4 lacks it. */
    readonly address?: string;
}

/** A host may be unreachable only briefly. */
const UNREACHABLE_PATIENCE_MS = 30_000;

/** In Metronome's form, by which `logs`, `tasks` and drains recognize the tasks of a job. */
const createRunId = (nowMs: number): string =>
    new Date(nowMs).toISOString().replace(/\D/g, "").slice(0, 14) + randomBytes(3).toString("hex").slice(1);

export class RunList {
    /** The declared ones, by id. */
    public jobs: Readonly<Record<string, Job>> = {};
    /** Set while the file is out of date. */
    public trouble: string | undefined;
    private saved: Saved;
    /** Since when runs have been unreachable, by their id. */
    private unreachableMs = new Map<string, number>();

    public constructor(
        private readonly file: string,
        private readonly log: (line: string) => void,
    ) {
        this.saved = (tryReadJson(file) as Saved | undefined) ?? { runs: [], due: {}, mishaps: [] };
    }

    /** The oldest first. */
    public get runs(): readonly Run[] {
        return this.saved.runs;
    }

    public get mishaps(): readonly Mishap[] {
        return this.saved.mishaps;
    }

    public findDueMs(job: string): number | undefined {
        return this.saved.due[job]?.atMs;
    }

    public find(id: string): Run | undefined {
        return this.runs.find((run) => run.id === id);
    }

    /** @returns undefined if it is no longer declared */
    public jobOf({ job, variant }: Pick<Run, "job" | "variant">): Job | undefined {
        const name = variant?.of ?? job;
        const declared = Object.hasOwn(this.jobs, name) ? this.jobs[name] : undefined;
        if (declared === undefined || variant === undefined) return declared;
        return { ...declared, build: { ...declared.build, ...variant.changes, follow: undefined } };
    }

    /** A full disk does not hold up builds: after a restart, Mesos names the tasks that the file lacks. */
    private save(changes: Partial<Saved>): void {
        this.saved = { ...this.saved, ...changes };
        try {
            putText(this.file, formatJson(this.saved));
            this.trouble = undefined;
        } catch (error) {
            this.trouble = `cannot save the list of runs: ${messageOf(error)}`;
        }
    }

    /** Adds the run, or replaces its earlier state. */
    public put(run: Run): void {
        const isKnown = this.find(run.id) !== undefined;
        this.save({ runs: isKnown ? this.runs.map((one) => (one.id === run.id ? run : one)) : [...this.runs, run] });
    }

    public remove(id: string): void {
        this.save({ runs: this.runs.filter((run) => run.id !== id) });
    }

    /** @throws {Error} when the job is not declared */
    public start(request: Pick<Run, "job" | "cause" | "variant">, createdMs: number): string {
        if (this.jobOf(request) === undefined)
            throw new Error(`the store does not have the job ${request.variant?.of ?? request.job}`);
        const id = createRunId(createdMs);
        const { started = [] } = this.saved;
        if (request.variant === undefined)
            this.saved = { ...this.saved, started: [...new Set([...started, request.job])] };
        this.put({ ...request, id, createdMs });
        this.log(`run ${id} of ${request.job} waits for a builder`);
        return id;
    }

    /** Whether the store has ever started the job, or is about to. */
    public hasTakenOver(job: string, nowMs: number): boolean {
        return this.saved.started?.includes(job) === true || (this.findDueMs(job) ?? Infinity) <= nowMs;
    }

    /** A run with a task stays in the list until the task has ended, so that it is also killed on a host that returns. */
    public stop(job: string, id: string): void {
        const run = this.find(id);
        if (run?.job !== job) return;
        if (run.task === undefined) this.remove(id);
        else this.put({ ...run, isStopping: true });
    }

    /** After a move of the store, the running builds would try its old address for half an hour, and hold up drains. */
    public followMove(address: string, nowMs: number): void {
        if (address === this.saved.address) return;
        const stranded = this.saved.address === undefined ? [] : this.listActive().filter(({ task }) => task);
        for (const { job, id } of stranded) {
            this.stop(job, id);
            this.noteMishap({ job, atMs: nowMs, text: "was stopped, because the store has moved", run: id });
        }
        this.save({ address });
    }

    /** Without those that were stopped on a lost host. */
    public listActive(job?: string): Run[] {
        return this.runs.filter(
            (run) => (job ?? run.job) === run.job && !(run.isStopping === true && run.task?.state === "unreachable"),
        );
    }

    public noteMishap(mishap: Mishap): void {
        this.log(`a run of ${mishap.job} ${mishap.text}`);
        this.save({ mishaps: [...this.mishaps.filter(({ job }) => job !== mishap.job), mishap] });
    }

    public clearMishap(job: string): void {
        this.save({ mishaps: this.mishaps.filter((mishap) => mishap.job !== job) });
    }

    /**
     * Starts the runs that are due, and gives up those that have waited too long.
     * @param isBuilding whether a builder reports a run of the build, whoever has launched it
     */
    public advance(nowMs: number, isBuilding: (build: string) => boolean): void {
        for (const run of this.runs.filter(({ task }) => task === undefined)) {
            const limitSec = this.jobOf(run)?.startWithinSec;
            if (limitSec !== undefined && nowMs <= run.createdMs + limitSec * 1000) continue;
            this.remove(run.id);
            if (limitSec !== undefined)
                this.noteMishap({ job: run.job, atMs: nowMs, text: `found no builder in ${formatDuration(limitSec)}` });
        }
        for (const [name, job] of Object.entries(this.jobs)) this.followSchedule(name, job, nowMs, isBuilding);
        const due = Object.entries(this.saved.due).filter(([job]) => this.jobs[job]?.schedule !== undefined);
        if (this.trouble !== undefined || due.length < Object.keys(this.saved.due).length)
            this.save({ due: Object.fromEntries(due) });
    }

    /**
     * A run on a lost host counts as active, so it would hold up its job's schedule for as long as the host is away.
     * @param stateOf the store's record of a run, by its id
     */
    public replaceLost(nowMs: number, stateOf: (id: string) => State | undefined): void {
        const away = this.listActive().filter(({ task }) => task?.state === "unreachable");
        this.unreachableMs = new Map(away.map(({ id }) => [id, this.unreachableMs.get(id) ?? nowMs]));
        for (const { job, id, cause, createdMs } of away) {
            const { schedule, startWithinSec = 0 } = this.jobs[job] ?? {};
            const isLate = nowMs - (this.unreachableMs.get(id) ?? nowMs) >= UNREACHABLE_PATIENCE_MS;
            const state = stateOf(id) ?? "lost";
            // If the builder still reports to the store, only Mesos cannot reach it.
            if (schedule === undefined || !isLate || state === "running") continue;
            this.stop(job, id);
            this.log(`run ${id} of ${job} stopped: its host is lost`);
            if (state === "lost" && nowMs - createdMs <= startWithinSec * 1000) this.start({ job, cause }, createdMs);
        }
    }

    private followSchedule(name: string, job: Job, nowMs: number, isBuilding: (build: string) => boolean): void {
        if (job.schedule === undefined) return;
        const { cron, timezone } = job.schedule;
        const schedule = `${cron} ${timezone}`;
        const known = this.saved.due[name];
        const isNew = known?.schedule !== schedule;
        const firstMs = known?.atMs ?? Infinity;
        if (!isNew && nowMs < firstMs) return;
        const findNext = (afterMs: number): number | undefined => nextRun(parseCron(cron), timezone, afterMs);
        // It reaches the disk together with the run, so that a crash neither repeats nor loses a time.
        const due = { ...this.saved.due, [name]: { schedule, atMs: findNext(nowMs) } };
        this.saved = { ...this.saved, due };
        if (isNew) return this.save({});
        // Times that passed while the store was down give one run, if the last of them is recent enough.
        const earliestMs = nowMs - job.startWithinSec * 1000;
        const isMissed = firstMs < earliestMs && (findNext(earliestMs) ?? Infinity) > nowMs;
        const skip = (reason: string): void =>
            this.noteMishap({ job: name, atMs: nowMs, text: `was skipped: ${reason}` });
        if (isMissed) skip("the store was down when it was due");
        else if (this.listActive(name).length > 0 || isBuilding(job.build.name))
            skip("the run before it had not ended");
        else this.start({ job: name, cause: "schedule" }, nowMs);
    }
}
