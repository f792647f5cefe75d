/** Simulated managers, workers and jobs around the real tracker. With the model's sizes, a worker runs one job at a time. */
import type { Offer, TaskState } from "../../../clients/scheduler";
import type { Notice } from "../../../programs/sharing/yielding";
import type { Backlog } from "../../../workloads/workQueue/program/demand";
import { statusSchema } from "../../../workloads/workQueue/program/answers";
import { type Manager, parseManagers, toQueue } from "../../../workloads/workQueue/program/records";
import type { Config } from "../../../workloads/workQueue/program/settings";
import { workerLifeSec } from "../../../workloads/workQueue/program/task";
import { createWorkerId } from "../../../workloads/workQueue/program/workers";
import type { WorkerTracker } from "../../../workloads/workQueue/program/workerTracker";
import type { Allocator, Start } from "./allocator";
import { type Campaign, type Random, vary } from "./load";
import type { Tally } from "./tally";

/** From the launch of a worker to its first job. */
const START_SEC = 10;
/** Jobs that a campaign hands to Work Queue at a time. */
const WINDOW = 1000;

export const toMs = (sec: number): number => Date.UTC(2030, 0, 7) + sec * 1000;

interface Project extends Campaign {
    left: number;
    hasBegun: boolean;
}

interface Worker {
    readonly id: string;
    readonly host: string;
    readonly project: Project;
    /** It takes no job after this time. */
    closesSec: number;
    isAsked: boolean;
    job: { readonly beganSec: number; readonly endSec: number } | undefined;
}

export class Workers {
    public readonly running = new Map<string, Worker>();
    public readonly projects: readonly Project[];
    private serial = 0;

    public constructor(
        campaigns: readonly Campaign[],
        private readonly parts: {
            readonly config: Config;
            readonly tracker: WorkerTracker;
            readonly allocator: Allocator;
            readonly tally: Tally;
            readonly random: Random;
        },
    ) {
        this.projects = campaigns.map((campaign) => ({ ...campaign, left: campaign.jobs, hasBegun: false }));
    }

    private takeJob(worker: Worker, atSec: number): void {
        const { project } = worker;
        worker.job = undefined;
        if (project.left === 0 || atSec >= Math.min(worker.closesSec, project.untilSec)) return;
        if (!project.hasBegun && project.project.startsWith("validation"))
            this.parts.tally.addWait("validation", atSec - project.atSec);
        project.hasBegun = true;
        project.left -= 1;
        worker.job = { beganSec: atSec, endSec: atSec + vary(project.jobSec, this.parts.random) };
    }

    /** @returns what the worker's job has computed until then */
    public countWork({ job, project }: Worker, untilSec: number): number {
        const coreSec = project.size.cores * Math.max(0, untilSec - (job?.beganSec ?? untilSec));
        this.parts.tally.workedCoreSec += coreSec;
        return coreSec;
    }

    private end({ id, host, isAsked }: Worker): void {
        this.running.delete(id);
        this.parts.allocator.endTask(host, id, isAsked);
    }

    public kill(worker: Worker, cause: keyof Tally["lostCoreSec"], nowSec: number): void {
        this.parts.tally.lostCoreSec[cause] += this.countWork(worker, nowSec);
        if (worker.job !== undefined) worker.project.left += 1;
        this.end({ ...worker, isAsked: true });
    }

    public advance(nowSec: number): void {
        for (const worker of this.running.values()) {
            while (worker.job !== undefined && worker.job.endSec <= nowSec) {
                this.countWork(worker, worker.job.endSec);
                this.takeJob(worker, worker.job.endSec);
            }
            if (worker.job === undefined) this.end(worker);
        }
    }

    public listBacklogs(nowSec: number): Backlog[] {
        return this.projects.flatMap((own) => {
            const { project, size, atSec, untilSec, left } = own;
            if (nowSec < atSec) return [];
            const jobs = [...this.running.values()]
                .filter((worker) => worker.project === own && worker.job !== undefined)
                .map(({ id, host, job }) => ({
                    host,
                    connection: id,
                    cores: size.cores,
                    beganMs: toMs(Math.min(nowSec, job?.beganSec ?? 0)),
                    attempt: 1,
                }));
            const waiting = nowSec < untilSec ? Math.min(left, WINDOW - jobs.length) : 0;
            if (waiting + jobs.length === 0) return [];
            const manager = parseManagers(
                [{ type: "wq_master", project, address: project, port: 1 }],
                /./,
            )[0] as Manager;
            const queue = toQueue(
                statusSchema.parse({
                    tasks_waiting: waiting,
                    tasks_on_workers: jobs.length,
                    workers_connected: jobs.length,
                }),
            );
            return {
                project,
                manager,
                queue,
                jobs,
                groups: [{ size, count: waiting + jobs.length }],
            };
        });
    }

    private report(id: string, state: TaskState, nowSec: number): void {
        this.parts.tracker.updateTask({ task_id: { value: id }, state }, toMs(nowSec));
    }

    public answerOffers(offers: readonly Offer[], nowSec: number): Start[] {
        const { tracker, config } = this.parts;
        const nowMs = toMs(nowSec);
        const starts = tracker.answerOffers(offers, nowMs).launches.map(({ offer, tasks }) => ({
            offer,
            tasks: tasks.map(({ kind, resources }) => {
                const id = createWorkerId(kind.size.name, String(++this.serial), kind.project, nowMs);
                const project = this.projects.find((one) => one.project === kind.project) as Project;
                const closesSec = nowSec + workerLifeSec(id, config.lifeSec ?? Infinity);
                const worker = { id, host: offer.hostname, project, closesSec, isAsked: false, job: undefined };
                tracker.addLaunching(id, offer, nowMs);
                this.running.set(id, worker);
                this.takeJob(worker, nowSec + START_SEC);
                return { id, resources };
            }),
        }));
        tracker.finishLaunch(nowMs);
        for (const { id } of starts.flatMap(({ tasks }) => tasks)) this.report(id, "TASK_RUNNING", nowSec);
        return starts;
    }

    public follow({ kind, occupant: { id } }: Notice, nowSec: number): void {
        const worker = this.running.get(id);
        if (worker === undefined) return;
        worker.isAsked = true;
        worker.closesSec = nowSec;
        this.report(id, "TASK_KILLING", nowSec);
        if (kind === "evict") this.kill(worker, "eviction", nowSec);
    }
}
