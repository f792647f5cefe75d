/** Knows a framework's tasks and decides what to do about offers. It has no side effects: the caller passes the time and acts. */
import type { Offer, TaskStatus } from "../../clients/scheduler";
import type { Waiting } from "../sharing/waiting";
import { type AvoidedHost, avoidedHosts, type HostRecords, recordFailure, recordSuccess } from "./hosts";
import { type MissingCounts, NO_TASKS, type OfferCalls, OfferInterest } from "./offerInterest";
import type { MissingTasks, Placement } from "./placing";
import type { FrameworkConfig } from "./settings";
import { changeBy, type KnownTask } from "./tasks";

export type TrackerConfig = Pick<FrameworkConfig, "avoid" | "startSec">;

/**
 * @typeParam T a known task
 * @typeParam M missing tasks of one kind
 */
export abstract class TaskTracker<T extends KnownTask, M extends MissingTasks> {
    public readonly tasks = new Map<string, T>();
    public lastError = "";
    public abstract readonly counters: { launched: number };
    protected hosts: HostRecords = new Map();
    private readonly interests: ReadonlyMap<string, OfferInterest>;
    /** Host names by agent id, from offers. */
    protected readonly hostNames = new Map<string, string>();
    /** Since when tasks of each kind have been missing. */
    private missingSinceMs: ReadonlyMap<string, number> = new Map();
    private pausedUntilMs = 0;
    private recoveryEndMs = 0;

    public constructor(
        protected readonly config: TrackerConfig,
        roles: readonly string[],
    ) {
        this.interests = new Map(roles.map((role) => [role, new OfferInterest()]));
    }

    public abstract missingTasks(nowMs: number): readonly M[];
    protected abstract describeMissing(kind: M, nowMs: number): Omit<Waiting, "count">;
    protected abstract placeTasks(offers: readonly Offer[], nowMs: number): Placement<M>;
    /** Reads a task's properties from its id; undefined for a task that this framework cannot have started. */
    protected abstract parseTaskId(id: string): Omit<T, keyof KnownTask> | undefined;
    /** Called after the task has left {@link tasks}. */
    protected abstract onTaskEnded(task: T, status: TaskStatus, nowMs: number): void;
    protected onTaskUpdated?(task: T, before: T | undefined, nowMs: number): void;
    /** Called after Mesos has refused to launch the task. */
    protected onTaskRefused?(task: T, nowMs: number): void;
    /** Called after any change of {@link tasks}. */
    protected onTasksChanged?(nowMs: number): void;

    /** Launches nothing until then. */
    public pauseUntil(untilMs: number): void {
        this.pausedUntilMs = Math.max(this.pausedUntilMs, untilMs);
    }

    /** Launches nothing while Mesos may still report tasks that an earlier process has started. Replaces the time set before. */
    public recoverUntil(endMs: number): void {
        this.recoveryEndMs = endMs;
    }

    private get resumeMs(): number {
        return Math.max(this.pausedUntilMs, this.recoveryEndMs);
    }

    public isPaused(nowMs: number): boolean {
        return nowMs < this.resumeMs;
    }

    /** Whether offers are suppressed for all roles. */
    public get isSuppressed(): boolean {
        return [...this.interests.values()].every((interest) => interest.isSuppressed);
    }

    /** The caller must make the calls. */
    public nextOfferCalls(nowMs: number): OfferCalls {
        const missing = this.missingByRole(nowMs);
        const keys = [...missing.values()].flatMap((counts) => [...counts.keys()]);
        this.missingSinceMs = new Map(keys.map((key) => [key, this.missingSinceMs.get(key) ?? nowMs]));
        const calls = { suppress: [] as string[], revive: [] as string[] };
        for (const [role, interest] of this.interests) {
            const call = interest.nextCall(missing.get(role) ?? NO_TASKS, this.isPaused(nowMs), nowMs);
            if (call !== undefined) {
                calls[call].push(role);
            }
        }
        return calls;
    }

    /** The missing tasks, for people and for frameworks that can make room. */
    public listWaiting(nowMs: number): Waiting[] {
        const avoided = this.avoidedHosts(nowMs).map(({ host }) => host);
        return this.missingTasks(nowMs).map((kind) => {
            const work = this.describeMissing(kind, nowMs);
            const excludedHosts = [...avoided, ...(work.excludedHosts ?? [])];
            return { count: kind.count, sinceMs: this.missingSinceMs.get(kind.key), ...work, excludedHosts };
        });
    }

    /** After a new subscription or a lost call: earlier calls may have had no effect. */
    public forgetOfferCalls(): void {
        this.interests.forEach((interest) => interest.forgetCalls());
    }

    /** Asks again for the offers that a role has refused, because it can now use further hosts. */
    protected reconsiderOffers(role: string): void {
        this.interests.get(role)?.requestRevive();
    }

    private missingByRole(nowMs: number): ReadonlyMap<string, MissingCounts> {
        const byRole = new Map<string, Map<string, number>>();
        for (const kind of this.missingTasks(nowMs)) {
            const counts = byRole.get(kind.role) ?? new Map<string, number>();
            byRole.set(kind.role, counts.set(kind.key, kind.count));
        }
        return byRole;
    }

    public answerOffers(offers: readonly Offer[], nowMs: number): Placement<M> {
        offers.forEach(({ agent_id: id, hostname }) => this.hostNames.set(id.value, hostname));
        if (!this.isPaused(nowMs)) {
            return this.placeTasks(offers, nowMs);
        }
        this.interests.forEach((interest) => interest.forgetMissing());
        const refuseSec = Math.max(1, Math.ceil((this.resumeMs - nowMs) / 1000));
        return { launches: [], declines: [{ offerIds: offers.map(({ id }) => id.value), refuseSec }] };
    }

    /** Adds a task before Mesos is asked to launch it, so that it is not launched twice. */
    public addLaunching(id: string, { agent_id: agent, hostname }: Offer, nowMs: number): void {
        const known = { id, state: "launching", agentId: agent.value, host: hostname, since: nowMs };
        this.tasks.set(id, { ...this.parseTaskId(id), ...known } as T);
        this.counters.launched += 1;
    }

    /** To be called after all tasks of {@link answerOffers} are added. */
    public finishLaunch(nowMs: number): void {
        this.onTasksChanged?.(nowMs);
        const missing = this.missingByRole(nowMs);
        this.interests.forEach((interest, role) => interest.noteLaunch(missing.get(role) ?? NO_TASKS));
    }

    public refuseLaunch(ids: readonly string[], message: string, nowMs: number): void {
        this.lastError = message;
        for (const id of ids) {
            const task = this.tasks.get(id);
            this.tasks.delete(id);
            this.counters.launched -= 1;
            if (task !== undefined) {
                this.onTaskRefused?.(task, nowMs);
            }
        }
        this.onTasksChanged?.(nowMs);
    }

    /** @returns whether the task is not this framework's, and must be killed */
    public updateTask(status: TaskStatus, nowMs: number): boolean {
        const id = status.task_id.value;
        const change = changeBy(status, this.tasks, nowMs, (unknownId) => this.parseTaskId(unknownId));
        if (change.kind === "updated") {
            this.tasks.set(id, change.task);
            this.onTaskUpdated?.(change.task, change.before, nowMs);
        } else if (change.kind === "ended" && change.before !== undefined) {
            this.tasks.delete(id);
            this.onTaskEnded(change.before, status, nowMs);
        }
        this.onTasksChanged?.(nowMs);
        return change.kind === "foreign";
    }

    public avoidedHosts(nowMs: number): AvoidedHost[] {
        return avoidedHosts(this.hosts, nowMs);
    }

    protected hostOf({ host, agentId = "" }: KnownTask): string | undefined {
        return host ?? this.hostNames.get(agentId);
    }

    /** `ID on HOST: TEXT` */
    protected describeEnd(task: KnownTask, text: string): string {
        const host = this.hostOf(task);
        return `${task.id}${host === undefined ? "" : ` on ${host}`}: ${text}`;
    }

    protected recordFailure(host: string, message: string, nowMs: number): void {
        const hostCount = new Set([...this.hostNames.values(), host]).size;
        this.hosts = recordFailure(this.hosts, host, message, nowMs, this.config.avoid, hostCount);
    }

    protected recordSuccess(host: string): void {
        this.hosts = recordSuccess(this.hosts, host);
    }
}
