/** Keeps the list of runs and their tasks in Mesos in step. */
import { randomUUID } from "node:crypto";
import { formatAttribute } from "../../../../definitions/mesos/attributes";
import { findOwner } from "../../../../clients/mesos/taskOwner";
import type { Attribute, Offer, TaskStatus } from "../../../../clients/scheduler";
import { type MissingTasks, type Placement, placeTasks } from "../../../../programs/service/placing";
import { avoidSchema } from "../../../../programs/service/settings";
import { isStuck, type KnownTask } from "../../../../programs/service/tasks";
import { TaskTracker } from "../../../../programs/service/taskTracker";
import type { Waiting } from "../../../../programs/sharing/waiting";
import type { Run, RunList } from "./runList";
import { demandOfBuild, type Job, type LauncherConfig } from "./settings";

export interface BuildTask extends KnownTask {
    readonly job: string;
    readonly run: string;
}

/** One run: the store keeps the order in which they were started. */
export interface MissingBuild extends MissingTasks {
    readonly run: Run;
    readonly job: Job;
}

/** A kill may be lost, or its agent may be away. */
const KILL_INTERVAL_MS = 10_000;
/** After Mesos has dropped a launch. */
const RELAUNCH_PAUSE_MS = 2000;
/** With these, the task may never have reached its agent. */
const UNDELIVERED = ["TASK_DROPPED", "TASK_LOST", "TASK_UNKNOWN", "TASK_GONE", "TASK_GONE_BY_OPERATOR"];

/** In the form that {@link findOwner} reads. */
export const createTaskId = ({ job, id }: Run): string => `${job.replaceAll(".", "_")}_${id}.${randomUUID()}`;

function valueOf({ scalar, ranges, text }: Attribute): string {
    if (scalar !== undefined) return formatAttribute({ type: "scalar", scalar: scalar.value });
    if (ranges === undefined) return text?.value ?? "";
    return formatAttribute({ type: "ranges", ranges: ranges.range.map(({ begin, end }) => [begin, end]) });
}

const isInPool = ({ mark }: Job, { attributes = [] }: Offer): boolean =>
    mark === undefined || attributes.some((one) => one.name === mark.attribute && valueOf(one) === mark.value);

function isInMaintenance({ unavailability }: Offer, nowMs: number): boolean {
    if (unavailability === undefined) return false;
    const startMs = unavailability.start.nanoseconds / 1e6;
    return startMs <= nowMs && nowMs < startMs + (unavailability.duration?.nanoseconds ?? Infinity) / 1e6;
}

export class BuildTracker extends TaskTracker<BuildTask, MissingBuild> {
    public readonly counters = { launched: 0 };
    private readonly role: string;
    /** When each task was last told to end. */
    private readonly killedMs = new Map<string, number>();

    /** @param hasReported whether the run's builder has reached the store */
    public constructor(
        { role, startSec }: Pick<LauncherConfig, "role" | "startSec">,
        private readonly list: RunList,
        private readonly hasReported: (run: string) => boolean,
        nowMs: number,
    ) {
        // No host is ever avoided: a build that fails says little about its host, and a pool may have only one.
        super({ startSec, avoid: avoidSchema.parse({}) }, [role]);
        this.role = role;
        for (const { job, id: run, task } of list.runs)
            if (task !== undefined) this.tasks.set(task.id, { ...task, job, run, since: nowMs });
    }

    public missingTasks(): MissingBuild[] {
        return this.list.runs.flatMap((run) => {
            const job = run.task === undefined ? this.list.jobOf(run) : undefined;
            return job === undefined ? [] : { key: run.id, count: 1, role: this.role, run, job };
        });
    }

    protected describeMissing({ run, job }: MissingBuild): Omit<Waiting, "count"> {
        return { name: `job ${run.job}`, demand: demandOfBuild(job, this.role), sinceMs: run.createdMs };
    }

    protected placeTasks(offers: readonly Offer[], nowMs: number): Placement<MissingBuild> {
        return placeTasks(this.missingTasks(), offers, this.hosts, nowMs, {
            resourcesOf: ({ job }) => ({ cpus: job.cpus, mem: job.memMiB, disk: job.diskMiB }),
            isAllowed: ({ job }, offer) => isInPool(job, offer) && !isInMaintenance(offer, nowMs),
        });
    }

    protected parseTaskId(id: string): Pick<BuildTask, "job" | "run"> | undefined {
        const owner = findOwner(id, "", false);
        return owner.kind === "job" ? { job: owner.name, run: owner.run } : undefined;
    }

    public override addLaunching(id: string, offer: Offer, nowMs: number): void {
        super.addLaunching(id, offer, nowMs);
        const task = this.tasks.get(id);
        if (task !== undefined) this.onTaskUpdated(task, undefined, nowMs);
    }

    /** A task that the list lacks, as after a restore, becomes a run again. */
    protected override onTaskUpdated(task: BuildTask, before: BuildTask | undefined, nowMs: number): void {
        const { id, state, agentId, job } = task;
        const run = this.list.find(task.run) ?? { job, id: task.run, createdMs: nowMs, cause: "request" };
        if (run.task !== undefined && run.task.id !== id) return;
        this.list.put({ ...run, task: { id, state, agentId, host: this.hostOf(task) } });
        if (state === "running" && before?.state !== "running" && before?.state !== "unreachable")
            this.list.clearMishap(job);
    }

    protected onTaskEnded(task: BuildTask, { state, reason, message }: TaskStatus, nowMs: number): void {
        const wasKilled = this.killedMs.delete(task.id);
        const run = this.list.find(task.run);
        if (run?.task?.id !== task.id) return;
        const hasBegun = task.state === "running" || this.hasReported(run.id);
        if (run.isStopping !== true && !hasBegun && (wasKilled || UNDELIVERED.includes(state))) {
            this.list.put({ ...run, task: undefined });
            this.pauseUntil(nowMs + RELAUNCH_PAUSE_MS);
            return;
        }
        this.list.remove(run.id);
        if (run.isStopping === true || state === "TASK_FINISHED") return;
        const host = this.hostOf(task);
        const text = `ended${host === undefined ? "" : ` on ${host}`} with ${state}: ${message ?? reason ?? "no reason given"}`;
        this.list.noteMishap({ job: run.job, atMs: nowMs, text, run: run.id, reason });
    }

    protected override onTaskRefused({ job, run }: BuildTask, nowMs: number): void {
        this.list.remove(run);
        this.list.noteMishap({ job, atMs: nowMs, text: `was refused by Mesos: ${this.lastError}` });
    }

    /** Those of stopped runs, those that do not start, and those that have been replaced. The caller must kill them. */
    public takeTasksToKill(nowMs: number): BuildTask[] {
        const due = [...this.tasks.values()].filter((task) => {
            const run = this.list.find(task.run);
            // The state of a task from before a restart is out of date until Mesos has answered.
            const isLate = isStuck(task, nowMs, this.config.startSec * 1000) && !this.hasReported(task.run);
            const isUnwanted = run?.task?.id !== task.id || run.isStopping === true || isLate;
            return isUnwanted && nowMs - (this.killedMs.get(task.id) ?? -Infinity) >= KILL_INTERVAL_MS;
        });
        for (const { id } of due) this.killedMs.set(id, nowMs);
        return due;
    }
}
