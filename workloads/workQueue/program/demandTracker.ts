/** Decides which workers are missing and which hosts suit them, from the managers' queues and Mesos' updates. It has no side effects. */
import type { Offer, TaskStatus } from "../../../clients/scheduler";
import { groupBy } from "../../../common/groupBy";
import type { FailingWorkers } from "../../../programs/service/failingWorkers";
import { suggestsHostFault } from "../../../programs/service/hosts";
import type { Placement } from "../../../programs/service/placing";
import { isStuck, reachableTasks } from "../../../programs/service/tasks";
import { TaskTracker } from "../../../programs/service/taskTracker";
import { isBlocked, isBlockLifted } from "./blockedHosts";
import { type Backlog, computeDemand, type Demand, type Misfit, missingWorkers, workerKey } from "./demand";
import type { MissingWorkers } from "./placing";
import { ACCEPTED_MS, ProjectFaults } from "./projectFaults";
import { type Manager, managerId } from "./records";
import { type Config, roleOfProject, rolesOf } from "./settings";
import { isSizeOfJob } from "./sizes";
import {
    couldNotRun,
    endedWithoutManager,
    lacksHostCache,
    lacksMounts,
    lacksOwnFiles,
    lacksSetsid,
    wasHung,
    wasIncompatible,
} from "./task";
import { describeCompatible, describeSoftware } from "./versions";
import { chooseWorkerProgram, type ProgramConfig } from "./workerProgram";
import { parseWorkerId, type Worker } from "./workers";

const MAX_PAUSE_MS = 60_000;
/** How long a worker that Mesos has ended for its memory is reported. */
const OUT_OF_MEMORY_MS = 600_000;
/** `up` may have given an agent what it lacked. */
const LACK_RETRY_MS = 3_600_000;

export interface Counters {
    launched: number;
    finished: number;
    failed: number;
    lost: number;
    offers: number;
    declined: number;
}

/** Times from a project's first task to its first running worker. */
export interface Waits {
    count: number;
    sumMs: number;
    lastMs: number;
}

export type DemandTrackerConfig = Pick<
    Config,
    "sizes" | "ceiling" | "avoid" | "startSec" | "role" | "roles" | "idleSec" | "lifeSec" | "hostCache" | "volumes"
> &
    ProgramConfig;

export abstract class DemandTracker extends TaskTracker<Worker, MissingWorkers> {
    public demand: readonly Demand[] = [];
    public misfits: readonly Misfit[] = [];
    public missing: readonly MissingWorkers[] = [];
    public readonly counters: Counters = { launched: 0, finished: 0, failed: 0, lost: 0, offers: 0, declined: 0 };
    public readonly waits: Waits = { count: 0, sumMs: 0, lastMs: 0 };
    private backlogs: readonly Backlog[] = [];
    protected backlogsByProject: ReadonlyMap<string, readonly Backlog[]> = new Map();
    /** By host name, from offers. */
    protected readonly addresses = new Map<string, string | undefined>();
    /** By project. */
    private faults = new Map<string, ProjectFaults>();
    /** By project: the last worker that Mesos has ended for its memory. */
    private readonly outOfMemory = new Map<string, { readonly size: string; readonly timeMs: number }>();
    /** Projects whose workers lack `setsid`, and so cannot finish their jobs when they are asked to leave. */
    public readonly abruptProjects = new Set<string>();
    /** By host: when a container could not start for lack of these. Workers then do without. */
    private readonly lacks = { cache: new Map<string, number>(), mounts: new Map<string, number>() };
    /** When each project without a running worker began to need one. */
    private readonly waitingSince = new Map<string, number>();
    protected readonly roleOf: (project: string) => string;
    /** Consecutive tasks that Mesos has rejected. */
    private rejections = 0;

    public constructor(protected override readonly config: DemandTrackerConfig) {
        super(config, rolesOf(config));
        this.roleOf = roleOfProject(config);
    }

    public setBacklogs(backlogs: readonly Backlog[], nowMs: number): void {
        this.backlogs = backlogs;
        const served = this.findServedProjects(nowMs);
        const before = this.faults;
        this.faults = new Map();
        const previous = this.backlogsByProject;
        this.backlogsByProject = groupBy(backlogs, ({ project }) => project);
        for (const [project, own] of this.backlogsByProject) {
            if (isBlockLifted(previous.get(project) ?? [], own)) this.reconsiderOffers(this.roleOf(project));
            const ids = own
                .map(({ manager }) => managerId(manager))
                .sort()
                .join();
            const known = before.get(project);
            const faults =
                known?.managerIds === ids ? known : new ProjectFaults(ids, nowMs, this.config.avoid.avoidSec * 1000);
            faults.update(nowMs, {
                hasWaitingTasks: own.some(({ queue }) => queue.waiting > 0),
                isServed: served.has(project),
                isSilent: own.some(({ isSilent }) => isSilent === true),
            });
            this.faults.set(project, faults);
        }
        for (const [project, { timeMs }] of this.outOfMemory)
            if (!this.faults.has(project) || nowMs - timeMs > OUT_OF_MEMORY_MS) this.outOfMemory.delete(project);
        for (const project of this.abruptProjects) if (!this.faults.has(project)) this.abruptProjects.delete(project);
        this.onTasksChanged(nowMs);
    }

    /** Other managers than campaigns repeat the tasks of such workers without a word. */
    public describeMemoryKills(): string[] {
        return [...this.outOfMemory].map(
            ([project, { size }]) =>
                `${project}: a worker of the size ${size} has run out of memory; declare more memory for the tasks`,
        );
    }

    /** Whether the agent of a worker may have the folder `hostCache`, or an isolator that mounts volumes. */
    public mayHave(workerId: string, what: "cache" | "mounts", nowMs: number): boolean {
        const failedMs = this.lacks[what].get(this.tasks.get(workerId)?.host ?? "");
        return failedMs === undefined || nowMs - failedMs > LACK_RETRY_MS;
    }

    /** That of any of the project's managers: all need the same kind of worker. */
    public backlogOf(project: string): Backlog | undefined {
        return this.backlogs.find((backlog) => backlog.project === project);
    }

    /** For a new worker of a project that needs one. Managers of the same name take turns while they have waiting tasks. */
    public chooseManager(project: string): Manager {
        const all = this.backlogsByProject.get(project) ?? [];
        const waiting = all.filter(({ queue }) => queue.waiting > 0);
        const backlog = waiting[this.counters.launched % waiting.length] ?? all[0];
        if (backlog === undefined) throw new Error(`${project} has no manager`);
        return backlog.manager;
    }

    /** A message for each project whose workers cannot serve it. */
    public describeFaults(): Map<string, string> {
        const messages = new Map<string, string>();
        for (const [project, { message }] of this.faults) {
            if (message !== undefined) messages.set(project, `${project}: ${message}`);
        }
        return messages;
    }

    public listFailing(): FailingWorkers[] {
        return [...this.faults.values()].flatMap(({ failing }) => failing ?? []);
    }

    /** Projects whose manager has accepted one of our workers. */
    private findServedProjects(nowMs: number): Set<string> {
        const connected = new Set(
            this.backlogs.filter(({ queue }) => queue.workersConnected > 0).map(({ project }) => project),
        );
        const accepted = reachableTasks(this.tasks).filter(
            ({ project, runningSince = nowMs }) => nowMs - runningSince >= ACCEPTED_MS && connected.has(project),
        );
        return new Set(accepted.map(({ project }) => project));
    }

    private limitDemand(nowMs: number): readonly Demand[] {
        if (this.describeFaults().size === 0) return this.demand;
        const served = this.findServedProjects(nowMs);
        return this.demand.map((demand) => {
            const faults = served.has(demand.project) ? undefined : this.faults.get(demand.project);
            return { ...demand, workers: Math.min(demand.workers, faults?.workerLimit(nowMs) ?? Infinity) };
        });
    }

    protected override onTasksChanged(nowMs: number): void {
        const { sizes, ceiling } = this.config;
        const workers = reachableTasks(this.tasks);
        const { demand, misfits } = computeDemand(this.backlogs, workers, sizes);
        this.demand = demand;
        this.misfits = misfits;
        this.missing = missingWorkers(this.limitDemand(nowMs), workers, sizes, ceiling).map((missing) => ({
            ...missing,
            key: workerKey(missing.project, missing.size.name),
            role: this.roleOf(missing.project),
            allowsHost: (host: string) =>
                !this.hasBlocked(missing.project, host) &&
                this.faults.get(missing.project)?.allowsHost(host, nowMs) !== false,
        }));
        this.updateWaiting(workers, nowMs);
    }

    private hasBlocked(project: string, host: string): boolean {
        return isBlocked(this.backlogsByProject.get(project) ?? [], host, this.addresses.get(host));
    }

    private updateWaiting(workers: readonly Worker[], nowMs: number): void {
        const waiting = new Set(this.demand.map(({ project }) => project));
        workers.filter(({ state }) => state === "running").forEach(({ project }) => waiting.delete(project));
        [...this.waitingSince.keys()]
            .filter((key) => !waiting.has(key))
            .forEach((key) => this.waitingSince.delete(key));
        waiting.forEach((project) => this.waitingSince.set(project, this.waitingSince.get(project) ?? nowMs));
    }

    public missingTasks(): readonly MissingWorkers[] {
        return this.missing;
    }

    public override answerOffers(offers: readonly Offer[], nowMs: number): Placement<MissingWorkers> {
        for (const { hostname, url } of offers) this.addresses.set(hostname, url?.address?.ip);
        const placement = super.answerOffers(offers, nowMs);
        this.counters.offers += offers.length;
        this.counters.declined += offers.length - placement.launches.length;
        return placement;
    }

    protected parseTaskId(id: string): ReturnType<typeof parseWorkerId> {
        return parseWorkerId(id);
    }

    protected override onTaskUpdated({ state, project }: Worker, before: Worker | undefined, nowMs: number): void {
        if (state !== "running" || before?.state === "running") {
            return;
        }
        this.rejections = 0;
        const since = this.waitingSince.get(project);
        if (since !== undefined && before !== undefined) {
            this.waitingSince.delete(project);
            this.waits.count += 1;
            this.waits.lastMs = nowMs - since;
            this.waits.sumMs += this.waits.lastMs;
        }
    }

    protected onTaskEnded(worker: Worker, status: TaskStatus, nowMs: number): void {
        if (worker.isLeaving === true && status.state === "TASK_KILLED") {
            this.counters.finished += 1;
            return;
        }
        const { id: taskId, agentId = "", project } = worker;
        if (worker.canFinish && lacksSetsid(status)) {
            this.abruptProjects.add(project);
            return;
        }
        const host = this.hostOf(worker);
        if (host !== undefined && lacksHostCache(status, this.config.hostCache)) {
            this.lacks.cache.set(host, nowMs);
            return;
        }
        if (host !== undefined && lacksMounts(status) && this.config.volumes.length === 0) {
            this.lacks.mounts.set(host, nowMs);
            return;
        }
        // Workers whose manager has just ended may never have reached it. Where tasks remain, the manager still runs.
        const hasNoWork = endedWithoutManager(status) && !this.demand.some((one) => one.project === project);
        if (status.state === "TASK_FINISHED" || hasNoWork) {
            this.counters.finished += 1;
            this.faults.get(project)?.countEnd(undefined);
        } else if (status.state === "TASK_FAILED" || status.state === "TASK_ERROR") {
            this.counters.failed += 1;
            this.lastError = this.describeEnd(worker, describeStatus(status));
            // A campaign reports the job that has exceeded a limit.
            if (!(isSizeOfJob(worker.size) && status.reason?.startsWith("REASON_CONTAINER_LIMITATION") === true))
                this.faults.get(project)?.countEnd({ project, taskId, agentId, message: describeStatus(status) });
        } else {
            this.counters.lost += 1;
        }
        if (status.reason === "REASON_CONTAINER_LIMITATION_MEMORY" && !isSizeOfJob(worker.size)) {
            this.outOfMemory.set(worker.project, { size: worker.size, timeMs: nowMs });
        }
        if (status.state === "TASK_ERROR") {
            // Mesos rejects the task itself, and would reject the next one too.
            this.rejections += 1;
            this.pauseUntil(nowMs + Math.min(MAX_PAUSE_MS, 1000 * 2 ** Math.min(this.rejections, 10)));
        }
        if (host === undefined || hasNoWork) return;
        // A worker that leaves a blocked host says nothing about the host or the project.
        if (status.state === "TASK_FINISHED" && this.hasBlocked(worker.project, host)) return;
        if (!this.judgeProject(host, worker, status, nowMs)) {
            this.judgeHost(host, worker, status, nowMs);
        }
    }

    /** @returns whether the worker has failed because of its project, not its host */
    private judgeProject(host: string, worker: Worker, status: TaskStatus, nowMs: number): boolean {
        const backlog = this.backlogOf(worker.project);
        const faults = this.faults.get(worker.project);
        if (backlog === undefined || faults === undefined) return wasIncompatible(status) || couldNotRun(status);
        const { manager } = backlog;
        const { command, container, isDefault } = chooseWorkerProgram(this.config, worker.project, manager.system);
        const program = container === undefined ? command : `${command} in ${container.image}`;
        const software = describeSoftware(manager);
        const fix = `name a program or image of ${describeCompatible(manager)} in workloads.workQueue.projectWorkers`;
        // Older workers may have served a manager that has ended.
        const current = worker.host !== undefined && worker.since >= faults.sinceMs ? faults : undefined;
        const { idleSec, lifeSec = Infinity, avoid } = this.config;
        const lifeMs = nowMs - (worker.runningSince ?? nowMs);
        const failure = { host, timeMs: nowMs };
        if (wasIncompatible(status)) {
            current?.addFailure({
                ...failure,
                message: `${program} is incompatible with the manager (${software}); ${fix}`,
            });
            return true;
        }
        const own = manager.declared?.own;
        if (own !== undefined && lacksOwnFiles(status, own)) {
            const message = `the user ${own.user} or ${own.passwordFileOnAgents} is missing, or the masters do not allow that user; run up, or name the site's own pools in workloads.workQueue.pools`;
            current?.addFailure({ ...failure, message });
            return true;
        }
        if (!isDefault && couldNotRun(status) && lifeMs < avoid.earlySec * 1000) {
            current?.addFailure({
                ...failure,
                message: `${program} cannot be run (see worker.log in a worker's sandbox); ${fix}`,
            });
            return true;
        }
        if (
            status.state === "TASK_FINISHED" &&
            lifeMs < Math.min(ACCEPTED_MS, (Math.min(idleSec, lifeSec) * 1000) / 2)
        ) {
            current?.addDismissal({
                ...failure,
                message: `the manager (${software}) disconnects ${program} at once; if its log reports another protocol, ${fix}`,
            });
        }
        return false;
    }

    private judgeHost(host: string, worker: Worker, status: TaskStatus, nowMs: number): void {
        const lifeMs = nowMs - (worker.runningSince ?? worker.since);
        // The age of a worker that an earlier process has started is not known.
        const isEarly = lifeMs < this.config.avoid.earlySec * 1000 && worker.host !== undefined;
        if (endedWithoutManager(status)) {
            const faults = this.faults.get(worker.project);
            // The framework must have reached the same managers throughout the worker's life.
            if (faults !== undefined && faults.sinceMs <= worker.since && !faults.wasSilentSince(worker.since))
                this.recordFailure(host, `cannot reach the manager of ${worker.project}`, nowMs);
        } else if (suggestsHostFault(status) && isEarly) {
            this.recordFailure(host, describeStatus(status), nowMs);
        } else if (status.state === "TASK_FINISHED" || suggestsHostFault(status)) {
            this.recordSuccess(host);
        }
    }

    /** Forgets workers that have not started in time. @returns them, to be killed */
    public removeStuckWorkers(nowMs: number): Worker[] {
        const { startSec } = this.config;
        const stuck = [...this.tasks.values()].filter((worker) => isStuck(worker, nowMs, startSec * 1000));
        for (const { id, host } of stuck) {
            this.tasks.delete(id);
            this.counters.failed += 1;
            this.lastError = `${id}: not started within ${startSec} s`;
            if (host !== undefined) {
                this.recordFailure(host, "does not start workers", nowMs);
            }
        }
        if (stuck.length > 0) {
            this.onTasksChanged(nowMs);
        }
        return stuck;
    }
}

const describeStatus = (status: TaskStatus): string =>
    wasHung(status) ? "the worker hung and was ended" : status.message || status.reason || status.state;
