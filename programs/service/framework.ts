/** Connects a {@link TaskTracker} with Mesos: makes the calls that it decides on, and passes on what Mesos reports. */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { readAgentList } from "../../clients/mesos/agentList";
import {
    CallFailed,
    type Capability,
    type Credential,
    type FrameworkIdStore,
    launchTasks,
    type LeaderDetector,
    type MesosTls,
    type Offer,
    type Resource,
    Scheduler,
    type TaskInfo,
    type TaskStatus,
} from "../../clients/scheduler";
import { lookUp } from "../../common/lookup";
import type { FrameworkStatus } from "./frameworkStatus";
import type { MissingTasks, PlacedTask } from "./placing";
import { readMaster } from "./readMaster";
import type { FrameworkConfig } from "./settings";
import type { TaskTracker } from "./taskTracker";
import { type KnownTask, taskReferences } from "./tasks";

/** How long Mesos may take after a restart of the framework to report the tasks that run. */
const RECOVERY_MS = 2000;
/** How long launches wait for agents to register with a new master. The master itself waits ten minutes for a dead one. */
const AGENTS_RETURN_MS = 30_000;
/** Finds status updates that were lost. */
const RECONCILE_INTERVAL_MS = 600_000;

export interface FrameworkParts {
    readonly config: Pick<FrameworkConfig, "name" | "user" | "failoverTimeoutSec" | "pollSec">;
    readonly version: string;
    /** `host:port` at which others reach this instance. */
    readonly address: string;
    readonly masters: LeaderDetector;
    readonly store: FrameworkIdStore;
    readonly credential?: Credential | undefined;
    /** @default plain text */
    readonly tls?: MesosTls | undefined;
    readonly log: (line: string) => void;
}

export interface FrameworkTraits {
    readonly roles: readonly string[];
    readonly capabilities?: readonly Capability[];
    /** What log lines call the tasks: "workers". */
    readonly tasksName: string;
    readonly logsFinishedTasks: boolean;
}

export type TaskDescription = Omit<TaskInfo, "task_id" | "agent_id" | "resources">;

export abstract class TaskFramework<T extends KnownTask, M extends MissingTasks, K extends TaskTracker<T, M>> {
    public readonly scheduler: Scheduler;
    private pollTimer: NodeJS.Timeout | undefined;
    private isStopped = false;
    private reconciledMs = Date.now();
    private readonly loggedLines = new Map<string, string>();

    protected constructor(
        protected readonly parts: FrameworkParts,
        public readonly tracker: K,
        private readonly traits: FrameworkTraits,
    ) {
        const { config, address, masters, store, credential, tls, log } = parts;
        const { name, user, failoverTimeoutSec } = config;
        const { roles, capabilities } = traits;
        this.scheduler = new Scheduler({
            masters,
            store,
            credential,
            tls,
            framework: { name, user, roles, failoverTimeoutSec, capabilities, webuiUrl: `http://${address}/` },
            log,
            handler: {
                onSubscribed: () => {
                    this.tracker.forgetOfferCalls();
                    this.makeOfferCalls();
                },
                onOffers: (offers) => this.answerOffers(offers),
                onUpdate: (status) => this.handleUpdate(status),
                listTasks: () => taskReferences(this.tracker.tasks),
            },
        });
    }

    /** Updates the tracker's view of what needs tasks. */
    protected abstract updateDemand(): Promise<void>;
    protected abstract tasksToKill(nowMs: number): readonly KnownTask[];
    /** @param suffix letters and digits that make the id unique */
    protected abstract createTaskId(kind: M, suffix: string): string;
    protected abstract describeTask(id: string, kind: M, resources: readonly Resource[]): TaskDescription;
    /** One line for each subject. A line is logged when it has changed. */
    protected abstract summaryLines(): ReadonlyMap<string, string>;
    /** Called before the first subscription. */
    protected prepareStart?(): Promise<void>;

    /**
     * Resolves at the first subscription.
     * @throws {SubscriptionEnded} when Mesos refuses it
     */
    public async start(): Promise<void> {
        await this.prepareStart?.();
        const isRestart = (await this.parts.store.loadId()) !== undefined;
        if (isRestart) this.tracker.recoverUntil(Date.now() + AGENTS_RETURN_MS);
        await this.scheduler.start();
        if (isRestart) void this.findEarlierTasks();
        void this.poll();
    }

    /**
     * Asks Mesos for the tasks that an earlier process has started. A master that has just taken over knows only those on the agents that
     * have registered with it, and does not announce the others later. So the request is repeated until no agent is missing.
     */
    private async findEarlierTasks(): Promise<void> {
        const { scheduler, tracker } = this;
        let endMs = Date.now() + AGENTS_RETURN_MS;
        tracker.recoverUntil(endMs);
        for (let waitMs = 1000; !this.isStopped; waitMs = Math.min(AGENTS_RETURN_MS, 1.5 * waitMs)) {
            const agents = await lookUp(
                readAgentList({ readPath: (path) => readMaster(scheduler.master, path, this.parts) }),
            );
            const request = await lookUp(scheduler.reconcileTasks());
            const isWaiting = agents.kind === "known" && agents.value.awaited.length > 0;
            if (request.kind === "known" && !isWaiting) {
                endMs = Math.min(endMs, Date.now() + RECOVERY_MS);
                tracker.recoverUntil(endMs);
                if (agents.kind === "known") return;
            }
            await sleep(waitMs, undefined, { ref: false });
        }
    }

    /** Disconnects. Tasks run on until the failover time-out. */
    public async stop(): Promise<void> {
        this.isStopped = true;
        clearTimeout(this.pollTimer);
        await this.scheduler.stop();
    }

    private async poll(): Promise<void> {
        const startMs = Date.now();
        try {
            await this.updateDemand();
            await this.removeTasks();
            this.makeOfferCalls();
            this.logChanges();
        } catch (error) {
            this.parts.log(`poll failed: ${String(error)}`);
        }
        if (!this.isStopped) {
            const waitMs = Math.max(100, this.parts.config.pollSec * 1000 - (Date.now() - startMs));
            this.pollTimer = setTimeout(() => void this.poll(), waitMs);
        }
    }

    private logChanges(): void {
        for (const [subject, line] of this.summaryLines()) {
            if (this.loggedLines.get(subject) !== line) {
                this.loggedLines.set(subject, line);
                this.parts.log(line);
            }
        }
    }

    protected async removeTasks(): Promise<void> {
        const now = Date.now();
        await Promise.all(this.tasksToKill(now).map(({ id, agentId }) => this.killTask(id, agentId)));
        if (now - this.reconciledMs > RECONCILE_INTERVAL_MS) {
            this.reconciledMs = now;
            await this.scheduler.reconcileTasks(taskReferences(this.tracker.tasks)).catch(() => undefined);
        }
    }

    /** Ignores a lost call: Mesos reports the task again. */
    private async killTask(id: string, agentId: string | undefined): Promise<void> {
        await this.scheduler.killTask(id, agentId).catch(() => undefined);
    }

    protected makeOfferCalls(): void {
        if (this.scheduler.master === undefined) {
            return;
        }
        const { suppress, revive } = this.tracker.nextOfferCalls(Date.now());
        const forgetCalls = (): void => this.tracker.forgetOfferCalls();
        if (suppress.length > 0) {
            this.scheduler.suppressOffers(suppress).catch(forgetCalls);
        }
        if (revive.length > 0) {
            this.scheduler.reviveOffers(revive).catch(forgetCalls);
        }
    }

    private async answerOffers(offers: readonly Offer[]): Promise<void> {
        const now = Date.now();
        const { launches, declines } = this.tracker.answerOffers(offers, now);
        // The tracker must know all tasks before the first call: more offers may arrive during it.
        const accepts = launches.map(({ offer, tasks, refuseSec }) => ({
            offer,
            refuseSec,
            tasks: tasks.map((task) => this.addTask(task, offer, now)),
        }));
        this.tracker.finishLaunch(now);
        await Promise.all([
            ...accepts.map(({ offer, tasks, refuseSec }) => this.acceptOffer(offer, tasks, refuseSec)),
            ...declines.map(({ offerIds, refuseSec }) => this.declineOffers(offerIds, refuseSec)),
        ]);
        this.makeOfferCalls();
    }

    private addTask(task: PlacedTask<M>, offer: Offer, nowMs: number): TaskInfo {
        const id = this.createTaskId(task.kind, randomBytes(5).toString("hex"));
        this.tracker.addLaunching(id, offer, nowMs);
        const { resources } = task;
        return {
            ...this.describeTask(id, task.kind, resources),
            task_id: { value: id },
            agent_id: offer.agent_id,
            resources,
        };
    }

    private async declineOffers(offerIds: readonly string[], refuseSec: number): Promise<void> {
        const ids = offerIds.map((value) => ({ value }));
        await this.scheduler.declineOffers(ids, refuseSec).catch(() => undefined);
    }

    private async acceptOffer(offer: Offer, tasks: readonly TaskInfo[], refuseSec: number): Promise<void> {
        try {
            await this.scheduler.acceptOffers([offer.id], [launchTasks(...tasks)], { refuse_seconds: refuseSec });
        } catch (error) {
            if (error instanceof CallFailed && error.status >= 400 && error.status < 500) {
                const ids = tasks.map(({ task_id: id }) => id.value);
                this.tracker.refuseLaunch(ids, error.message, Date.now());
                this.parts.log(`${ids.length} ${this.traits.tasksName} not launched: ${error.message}`);
                return;
            }
            // The tasks may run all the same. If this call fails too, the next subscription reconciles them.
            const references = tasks.map(({ task_id: task, agent_id: agent }) => ({ task_id: task, agent_id: agent }));
            await this.scheduler.reconcileTasks(references).catch(() => undefined);
        }
    }

    private async handleUpdate(status: TaskStatus): Promise<void> {
        const { value: id } = status.task_id;
        const wasKnown = this.tracker.tasks.has(id);
        const isForeign = this.tracker.updateTask(status, Date.now());
        const hasEnded = wasKnown && !this.tracker.tasks.has(id);
        if (hasEnded && (this.traits.logsFinishedTasks || status.state !== "TASK_FINISHED")) {
            this.parts.log(`${status.state} ${id}: ${status.message ?? status.reason ?? ""}`);
        }
        if (isForeign) {
            await this.killTask(id, status.agent_id?.value);
        }
        this.makeOfferCalls();
    }

    /** @param troubles in addition to those that every framework may have */
    protected leaderStatus(troubles: readonly string[]): FrameworkStatus {
        const { tracker, scheduler } = this;
        const { config, version, address } = this.parts;
        const avoided = tracker
            .avoidedHosts(Date.now())
            .map(({ host, untilMs, reason }) => ({ host, until: new Date(untilMs).toISOString(), reason }));
        return {
            name: config.name,
            version,
            leader: address,
            leads: true,
            frameworkId: scheduler.frameworkId,
            master: scheduler.master,
            suppressed: tracker.isSuppressed,
            avoided,
            waiting: tracker.listWaiting(Date.now()),
            lastError: tracker.lastError,
            troubles: [
                ...(scheduler.master === undefined ? ["not subscribed to a master"] : []),
                ...troubles,
                ...avoided.map(({ host, until, reason }) => `${host} is avoided until ${until}: ${reason}`),
            ],
        };
    }
}
