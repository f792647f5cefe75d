/** The instances of apps and pods, and their queue for offers. */
import { randomUUID } from "node:crypto";
import type { Events } from "./events";
import { Rejections } from "./matching";
import { type Agent, type Instance, type Spec, targetOf, type TaskFailure } from "./model";
import type { Store } from "./store";

/** Runs tasks: on Mesos, or in tests without it. */
export interface TaskRunner {
    killTask(taskId: string, agentId: string | undefined, graceSec?: number): void;
    /** @param waiting number of instances that wait for an offer */
    setDemand(waiting: number): void;
}

interface LaunchQueue {
    readonly since: string;
    /** No offer is used before this time, ms since 1970. */
    until: number;
    failures: number;
    readonly rejections: Rejections;
}

const KILL_AGAIN_MS = 10_000;
/** How long offers are searched for reservations that no instance has. */
const SWEEP_MS = 5000;

export abstract class Instances {
    public readonly specs = new Map<string, Spec>();
    public readonly instances = new Map<string, Instance>();
    /** Stopped instances, which keep their volumes for the next ones. */
    public readonly suspended = new Map<string, Instance>();
    public readonly failures = new Map<string, TaskFailure>();
    public readonly waiting = new Map<string, LaunchQueue>();
    protected tasks: TaskRunner | undefined;
    /** Apps and pods with a wiped new instance: an update replaces it only when another instance ends. */
    protected readonly pausedUpdates = new Set<string>();
    protected sweepUntil = 0;
    private planned = false;
    private readonly killedAt = new Map<string, number>();

    protected constructor(
        protected readonly store: Store,
        public readonly events: Events,
    ) {}

    /** Starts and ends instances as declared, and continues deployments. */
    protected abstract reconcileAll(): void;

    public instancesOf(id: string): Instance[] {
        return [...this.instances.values()].filter(({ spec }) => spec === id);
    }

    public suspendedOf(id: string): Instance[] {
        return [...this.suspended.values()].filter(({ spec }) => spec === id);
    }

    public keepsVolumes(instanceId: string): boolean {
        const instance = this.instances.get(instanceId) ?? this.suspended.get(instanceId);
        return instance?.volumeIds !== undefined && this.specs.has(instance.spec);
    }

    public sweepReservations(): void {
        this.sweepUntil = Date.now() + SWEEP_MS;
    }

    /** Reconciles after the current events; several calls cause one run. */
    public requestReconcile(): void {
        if (!this.planned) {
            this.planned = true;
            setImmediate(() => {
                this.planned = false;
                this.reconcileAll();
            });
        }
    }

    protected addInstance(spec: Spec): void {
        const reused = this.suspendedOf(spec.id).find(({ isRequeued }) => isRequeued !== true);
        const id = reused?.id ?? `${spec.id.slice(1).replaceAll("/", "_")}.instance-${randomUUID()}`;
        this.suspended.delete(id);
        this.setInstance({
            id,
            spec: spec.id,
            kind: spec.kind,
            config: spec.lastConfigChangeAt,
            version: spec.version,
            target: targetOf(spec),
            attempt: reused?.attempt ?? 0,
            agent: reused?.agent,
            volumeIds: reused?.volumeIds,
            goal: "Running",
            state: "Scheduled",
            tasks: [],
            states: reused?.states ?? {},
            isRequeued: reused !== undefined,
            ports: [],
            health: [],
        });
        this.queueOf(spec.id);
    }

    public queueOf(id: string): LaunchQueue {
        const known = this.waiting.get(id);
        if (known !== undefined) {
            return known;
        }
        const made = { since: new Date().toISOString(), until: 0, failures: 0, rejections: new Rejections() };
        this.waiting.set(id, made);
        return made;
    }

    /** Instances that wait for an offer. */
    public listWaiting(): Instance[] {
        return [...this.instances.values()].filter(({ goal, state }) => goal === "Running" && state === "Scheduled");
    }

    public setInstance(instance: Instance): void {
        const before = this.instances.get(instance.id);
        this.instances.set(instance.id, instance);
        this.store.putDocument(`instance:${instance.id}`, instance);
        if (before?.state !== instance.state || before.goal !== instance.goal) {
            this.emitInstance(instance, instance.state);
        }
        this.requestReconcile();
    }

    private emitInstance({ id, spec, agent, version }: Instance, state: string): void {
        const condition = CONDITIONS[state] ?? state;
        this.events.emitEvent("instance_changed_event", {
            instanceId: id,
            condition,
            runSpecId: spec,
            agentId: agent?.id ?? null,
            host: agent?.hostname ?? null,
            runSpecVersion: version,
        });
    }

    /** Kills an instance and forgets it at once, with its volumes. */
    public wipeInstance(instance: Instance): void {
        this.removeInstance({ ...instance, volumeIds: undefined });
        this.killTasks(instance);
        if (instance.volumeIds !== undefined) this.sweepReservations();
        if (instance.config === this.specs.get(instance.spec)?.lastConfigChangeAt) this.pausedUpdates.add(instance.spec);
    }

    /** Where the instances are that count for the constraints of this one. Those of older definitions do not. */
    public neighboursOf({ id, spec, config }: Instance): Agent[] {
        return [...this.instancesOf(spec), ...this.suspendedOf(spec)]
            .filter((other) => other.id !== id && other.config >= config)
            .filter(({ state, volumeIds }) => volumeIds !== undefined || state !== "Scheduled")
            .flatMap(({ agent, target }) => (agent === undefined ? [] : { ...agent, target }));
    }

    public removeInstance(instance: Instance): void {
        this.pausedUpdates.delete(instance.spec);
        this.instances.delete(instance.id);
        this.killedAt.delete(instance.id);
        if (instance.volumeIds !== undefined && this.specs.has(instance.spec)) {
            const states = Object.fromEntries(Object.keys(instance.states).map((task) => [task, "TASK_KILLED"]));
            const stopped: Instance = { ...instance, goal: "Stopped", state: "Scheduled", tasks: [], states, health: [] };
            this.suspended.set(instance.id, stopped);
            this.store.putDocument(`instance:${instance.id}`, stopped);
        } else {
            this.suspended.delete(instance.id);
            this.store.removeDocument(`instance:${instance.id}`);
            if (instance.volumeIds !== undefined) this.sweepReservations();
        }
        if (!this.specs.has(instance.spec) && this.instancesOf(instance.spec).length === 0) {
            this.events.emitEvent("app_terminated_event", { appId: instance.spec });
        }
        this.requestReconcile();
    }

    /** Repeats kills that took no effect: the message may have been lost. */
    protected repeatKills(): void {
        const now = Date.now();
        for (const instance of this.instances.values()) {
            if (instance.goal === "Stopped" && now - (this.killedAt.get(instance.id) ?? 0) > KILL_AGAIN_MS) {
                this.stopInstance(instance);
            }
        }
    }

    /** Ends an instance with its tasks. */
    public stopInstance(instance: Instance | undefined): void {
        if (instance === undefined) {
            return;
        }
        if (instance.state === "Scheduled" || instance.tasks.length === 0) {
            this.emitInstance(instance, "TASK_KILLED");
            this.removeInstance(instance);
            return;
        }
        this.killedAt.set(instance.id, Date.now());
        this.setInstance({ ...instance, goal: "Stopped" });
        this.killTasks(instance);
    }

    /** Ends the tasks of an instance. New ones start if its goal is to run. */
    public killTasks({ spec, tasks, agent }: Instance): void {
        const grace = this.specs.get(spec)?.definition["taskKillGracePeriodSeconds"];
        for (const task of tasks) {
            this.tasks?.killTask(task, agent?.id, typeof grace === "number" ? grace : undefined);
        }
    }

    public setFailure(failure: TaskFailure): void {
        this.failures.set(failure.appId, failure);
        this.store.putDocument(`failure:${failure.appId}`, failure);
    }
}

const CONDITIONS: Readonly<Record<string, string>> = {
    TASK_STAGING: "Staging",
    TASK_STARTING: "Starting",
    TASK_RUNNING: "Running",
    TASK_KILLING: "Killing",
    TASK_KILLED: "Killed",
    TASK_FAILED: "Failed",
    TASK_FINISHED: "Finished",
    TASK_UNREACHABLE: "Unreachable",
};
