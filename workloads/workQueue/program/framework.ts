/** Starts workers for the Work Queue and TaskVine managers that need them. */
import { type FrameworkParts, type TaskDescription, TaskFramework } from "../../../programs/service/framework";
import { describeFailures } from "../../../programs/service/failingWorkers";
import { markOfHost } from "../../../programs/service/managerMark";
import { YieldLoop } from "../../../programs/sharing/yieldLoop";
import type { MissingWorkers } from "./placing";
import { QueueWatcher } from "./queueWatcher";
import { countWorkers, type WorkQueueStatus } from "./report";
import { type Config, projectPattern, rolesOf } from "./settings";
import { StartDelays } from "./startDelays";
import { describeWorkerTask } from "./task";
import { createWorkerId, type Worker } from "./workers";
import { WorkerTracker } from "./workerTracker";

export interface WorkQueueParts extends FrameworkParts {
    readonly config: Config;
    /** Password of the managers. */
    readonly password?: string | undefined;
}

const sumCounts = (items: readonly { readonly count: number }[]): number =>
    items.reduce((sum, { count }) => sum + count, 0);

export class WorkQueueFramework extends TaskFramework<Worker, MissingWorkers, WorkerTracker> {
    private readonly watcher: QueueWatcher;
    private readonly yieldLoop: YieldLoop;
    private readonly delays = new StartDelays();

    public constructor(protected override readonly parts: WorkQueueParts) {
        const { config, password } = parts;
        super(parts, new WorkerTracker(config), {
            roles: rolesOf(config),
            // A campaign can ask for GPUs at any time.
            capabilities: ["GPU_RESOURCES"],
            tasksName: "workers",
            logsFinishedTasks: false,
        });
        const { catalogs, staleSec, sizes, managersFile } = config;
        this.watcher = new QueueWatcher({
            catalogs,
            projects: projectPattern(config),
            staleSec,
            password,
            sizes,
            managersFile,
        });
        this.yieldLoop = new YieldLoop(parts, this.scheduler, this.tracker);
    }

    public override async start(): Promise<void> {
        await super.start();
        void this.yieldLoop.run();
    }

    public override stop(): Promise<void> {
        this.yieldLoop.stop();
        return super.stop();
    }

    protected async updateDemand(): Promise<void> {
        this.tracker.setBacklogs(await this.watcher.readBacklogs(), Date.now());
        this.tracker.declaredManagers = this.watcher.declared;
    }

    protected tasksToKill(nowMs: number): readonly Worker[] {
        return this.tracker.removeStuckWorkers(nowMs);
    }

    protected createTaskId({ size, project }: MissingWorkers, suffix: string): string {
        const host = this.tracker.backlogOf(project)?.manager.declared?.host;
        const mark = host === undefined ? undefined : markOfHost(host);
        return createWorkerId(size.name, suffix, project, Date.now(), !this.tracker.abruptProjects.has(project), mark);
    }

    protected describeTask(id: string, { project, size }: MissingWorkers): TaskDescription {
        const { config } = this.parts;
        const nowMs = Date.now();
        const onHost = {
            ...config,
            hostCache: this.tracker.mayHave(id, "cache", nowMs) ? config.hostCache : undefined,
            lacksMounts: !this.tracker.mayHave(id, "mounts", nowMs),
        };
        const manager = this.tracker.chooseManager(project);
        return describeWorkerTask(id, project, size, onHost, manager, this.delays.takeDelaySec(project, nowMs));
    }

    protected summaryLines(): ReadonlyMap<string, string> {
        const { managers } = this.watcher;
        const { tasks, missing } = this.tracker;
        const waiting = managers.reduce((sum, manager) => sum + manager.waiting, 0);
        const line = `${managers.length} managers, ${waiting} tasks waiting; ${tasks.size} workers, ${sumCounts(missing)} to be started`;
        return new Map([["", line], ...this.tracker.describeFaults()]);
    }

    private findTroubles(): string[] {
        const { catalogs, managers } = this.watcher;
        const faults = this.tracker.describeFaults();
        return [
            ...catalogs
                .filter(({ error }) => error !== undefined)
                .map(({ address, error }) => `catalog ${address} does not answer: ${error}`),
            ...managers.filter(({ error }) => error !== undefined).map(({ project, error }) => `${project}: ${error}`),
            ...faults.values(),
            ...this.tracker
                .listFailing()
                .filter(({ project }) => !faults.has(project))
                .map(describeFailures),
            ...this.tracker.describeMemoryKills(),
            ...this.yieldLoop.surveyor.listTroubles(Date.now()),
            ...this.tracker.yielding.listTroubles(Date.now()),
            ...this.tracker.misfits.map(
                ({ project, count, task }) => `${project}: ${count} tasks fit no size of worker (${task})`,
            ),
        ];
    }

    public status(): WorkQueueStatus {
        const { tasks, demand, missing, misfits, counters, waits } = this.tracker;
        const { catalogs, managers } = this.watcher;
        return {
            ...this.leaderStatus(this.findTroubles()),
            catalogs,
            managers,
            workers: countWorkers([...tasks.values()]),
            wanted: demand.map(({ project, size, workers }) => ({ project, size: size.name, count: workers })),
            missing: missing.map(({ project, size, count }) => ({ project, size: size.name, count })),
            misfits,
            shares: this.tracker.listShares(),
            clearances: this.tracker.yielding.listClearances(),
            keptRooms: this.tracker.yielding.listKeptRooms(),
            failing: this.tracker.listFailing(),
            counters,
            waits,
        };
    }
}
