/** Runs instances on Mesos: launches tasks on offers, and applies status updates. */
import {
    isTerminal,
    launchTasks,
    launchTaskGroup,
    type Offer,
    type Operation,
    type Resource,
    type Scheduler,
    type TaskReference,
    type TaskStatus,
} from "../../clients/scheduler";
import { isObject } from "../../common/json";
import { isOutdated } from "./control";
import { afterProbe } from "./health";
import type { TaskRunner } from "./instances";
import type { Marathon } from "./marathon";
import { agentOf, matchOffer } from "./matching";
import { healthChecksOf, type Instance, isHealthy, isOwnCheck, type Spec, omitFields } from "./model";
import { appTask, podGroup } from "./taskInfo";
import { isResident, releaseUnknown, reserveInstance } from "./volumes";
import { parseApp } from "../../definitions/marathon/parsed";

/** Default of the real `--max_instances_per_offer`. */
const MAX_PER_OFFER = 5;
/** A task that ran for this long before it failed resets the back-off. */
const RESET_BACK_OFF_MS = 60_000;
/** Time before Mesos offers refused resources again, seconds. */
const REFUSE_SEC = { idle: 120, waiting: 2 };
/** Default of the real `--task_reservation_timeout`. */
const RESERVATION_MS = 20_000;
const REVIVE_EVERY_MS = 1000;

const isOverOrLost = (state: TaskStatus["state"]): boolean => isTerminal(state) || state === "TASK_UNREACHABLE" || state === "TASK_UNKNOWN";

export class Launcher implements TaskRunner {
    private readonly byTask = new Map<string, string>();
    private suppressed = false;
    private waiting = 0;
    private revivedAt = 0;
    private reviving: NodeJS.Timeout | undefined;

    public constructor(
        private readonly marathon: Marathon,
        private readonly scheduler: () => Scheduler,
        private readonly principal?: string,
    ) {
        marathon.instances.forEach((instance) => instance.tasks.forEach((task) => this.byTask.set(task, instance.id)));
    }

    /** Tasks that may still run, for reconciliation. */
    public *listTasks(): Iterable<TaskReference> {
        for (const { tasks, agent } of this.marathon.instances.values()) {
            for (const task of tasks) {
                yield { task_id: { value: task }, ...(agent && { agent_id: { value: agent.id } }) };
            }
        }
    }

    public killTask(taskId: string, agentId: string | undefined, graceSec?: number): void {
        // A lost kill is repeated while the instance exists.
        void this.scheduler().killTask(taskId, agentId, graceSec).catch(() => undefined);
    }

    public setDemand(waiting: number): void {
        const more = waiting > this.waiting || (waiting > 0 && this.suppressed);
        this.waiting = waiting;
        if (waiting === 0 && !this.suppressed) {
            this.suppressed = true;
            void this.scheduler().suppressOffers().catch(() => (this.suppressed = false));
        } else if (more && this.reviving === undefined) {
            this.suppressed = false;
            const wait = Math.max(0, this.revivedAt + REVIVE_EVERY_MS - Date.now());
            this.reviving = setTimeout(() => {
                this.reviving = undefined;
                this.revivedAt = Date.now();
                void this.scheduler().reviveOffers().catch(() => undefined);
            }, wait);
        }
    }

    /** After a new subscription, offers are no longer suppressed. */
    public onSubscribed(): void {
        this.suppressed = false;
        this.waiting = 0;
        this.marathon.sweepReservations();
        this.marathon.requestReconcile();
    }

    public async onOffers(offers: readonly Offer[]): Promise<void> {
        await Promise.all(offers.map((offer) => this.useOffer(offer)));
    }

    private async useOffer(offer: Offer): Promise<void> {
        const operations = releaseUnknown(offer.resources, offer.framework_id.value, (id) => this.marathon.keepsVolumes(id));
        const launched: string[] = [];
        let rest: readonly Resource[] = offer.resources;
        const { marathon } = this;
        for (const [id, queue] of marathon.waiting) {
            const waiting = marathon.listWaiting().filter((instance) => instance.spec === id);
            if (waiting.length === 0 || queue.until > Date.now()) {
                continue;
            }
            for (const instance of waiting) {
                const spec = marathon.specOf(instance);
                if (spec === undefined || operations.length >= MAX_PER_OFFER) {
                    break;
                }
                if (Date.now() > (instance.reservedUntil ?? Infinity)) {
                    marathon.removeInstance(omitFields(instance, "volumeIds"));
                    continue;
                }
                const found = matchOffer(spec, offer, rest, marathon.neighboursOf(instance), instance);
                queue.rejections.recordOffer("reasons" in found ? found.reasons : []);
                if ("reasons" in found) {
                    // Another instance may have its volumes on this agent.
                    if (isResident(spec)) continue;
                    break;
                }
                rest = found.rest;
                if (isResident(spec) && instance.volumeIds === undefined) {
                    operations.push(...this.reserveFor(spec, instance, offer, found.taken));
                    continue;
                }
                operations.push(this.launchInstance(spec, instance, offer, found.taken, found.ports));
                launched.push(instance.id);
            }
        }
        if (operations.length === 0) {
            const refuseSec = this.waiting > 0 ? REFUSE_SEC.waiting : REFUSE_SEC.idle;
            await this.scheduler().declineOffers([offer.id], refuseSec).catch(() => undefined);
            return;
        }
        try {
            // A later leader must know every task, so the state is written before the launch.
            await marathon.flushWrites();
            await this.scheduler().acceptOffers([offer.id], operations, { refuse_seconds: REFUSE_SEC.waiting });
        } catch {
            // The tasks may run or not: Mesos reports the state of each.
            const asked = launched.flatMap((id) => marathon.instances.get(id)?.tasks ?? []);
            await this.scheduler()
                .reconcileTasks(asked.map((task) => ({ task_id: { value: task }, agent_id: offer.agent_id })))
                .catch(() => undefined);
        }
    }

    private reserveFor(spec: Spec, instance: Instance, offer: Offer, taken: readonly Resource[]): Operation[] {
        const reserver = { frameworkId: offer.framework_id.value, principal: this.principal };
        const { operations, volumeIds } = reserveInstance(spec, instance.id, taken, reserver);
        this.marathon.setInstance({ ...instance, agent: agentOf(offer), volumeIds, reservedUntil: Date.now() + RESERVATION_MS });
        return operations;
    }

    private launchInstance(
        spec: Spec,
        instance: Instance,
        offer: Offer,
        taken: readonly Resource[],
        ports: readonly number[],
    ): Operation {
        const attempt = instance.attempt + 1;
        const names = spec.kind === "app" ? ["_app"] : (parseApp(spec.definition).containers ?? []).map(({ name = "" }) => name);
        const tasks = names.map((name) => `${instance.id}.${name}.${attempt}`);
        tasks.forEach((task) => this.byTask.set(task, instance.id));
        const next: Instance = {
            id: instance.id,
            spec: spec.id,
            kind: spec.kind,
            config: spec.lastConfigChangeAt,
            version: spec.version,
            target: instance.target,
            attempt,
            goal: "Running",
            state: "TASK_STAGING",
            agent: agentOf(offer),
            tasks,
            states: Object.fromEntries(tasks.map((task) => [task, "TASK_STAGING"])),
            ports,
            stagedAt: new Date().toISOString(),
            health: healthChecksOf(spec).map(() => null),
            volumeIds: instance.volumeIds,
        };
        this.marathon.setInstance(next);
        if (spec.kind === "app") {
            return launchTasks(appTask(spec, next, offer, taken));
        }
        const { executor, tasks: infos } = podGroup(spec, next, offer, taken, this.scheduler().frameworkId ?? "");
        return launchTaskGroup(executor, infos);
    }

    public onUpdate(status: TaskStatus): Promise<void> {
        const { marathon } = this;
        const task = status.task_id.value;
        const instance = marathon.instances.get(this.byTask.get(task) ?? "");
        if (instance === undefined || !instance.tasks.includes(task)) {
            // An unknown task, or one that was replaced.
            if (!isOverOrLost(status.state)) {
                marathon.events.emitEvent("unknown_instance_terminated_event", { instanceId: task });
                this.killTask(task, status.agent_id?.value);
            }
            this.byTask.delete(task);
            return Promise.resolve();
        }
        this.emitStatus(instance, status);
        if (isOverOrLost(status.state)) {
            this.onTaskEnd(instance, status);
        } else {
            this.onTaskProgress(instance, status);
        }
        return marathon.flushWrites();
    }

    private emitStatus(instance: Instance, { task_id: task, state, message = "" }: TaskStatus): void {
        this.marathon.events.emitEvent("status_update_event", {
            slaveId: instance.agent?.id ?? "",
            taskId: task.value,
            taskStatus: state,
            message,
            appId: instance.spec,
            host: instance.agent?.hostname ?? "",
            ipAddresses: [],
            ports: [...instance.ports],
            version: instance.version,
        });
    }

    private onTaskProgress(instance: Instance, { task_id: { value: task }, state, healthy }: TaskStatus): void {
        const { marathon } = this;
        const states = { ...instance.states, [task]: state };
        // A pod runs when all of its containers run.
        const slowest = ["TASK_STAGING", "TASK_STARTING", "TASK_KILLING"].find((candidate) => Object.values(states).includes(candidate));
        const now = new Date().toISOString();
        const spec = marathon.specOf(instance);
        const checks = spec === undefined ? [] : healthChecksOf(spec);
        const health = instance.health.map((known, index) => {
            const check = checks[index];
            // Mesos reports only the results of the executor's checks, without a cause.
            const isReported = healthy !== undefined && check !== undefined && !isOwnCheck(check) && instance.tasks[Number(check["container"] ?? 0)] === task;
            return isReported ? omitFields(afterProbe(known, healthy ? undefined : "", now), "lastFailureCause") : known;
        });
        const next = {
            ...instance,
            states,
            state: slowest ?? state,
            health,
            ...(state === "TASK_RUNNING" && instance.startedAt === undefined && { startedAt: now }),
        };
        if (isHealthy(next) !== isHealthy(instance)) {
            marathon.events.emitEvent("instance_health_changed_event", {
                instanceId: instance.id,
                runSpecId: instance.spec,
                runSpecVersion: instance.version,
                healthy: isHealthy(next) ?? null,
            });
        }
        marathon.setInstance(next);
    }

    private onTaskEnd(instance: Instance, status: TaskStatus): void {
        const { marathon } = this;
        const { task_id: task, state, message = "" } = status;
        const states = { ...instance.states, [task.value]: state };
        const remaining = instance.tasks.filter((id) => !isOverOrLost((states[id] ?? "") as TaskStatus["state"]));
        // An unreachable task may be heard of again.
        if (state !== "TASK_UNREACHABLE") {
            this.byTask.delete(task.value);
        }
        if (remaining.length > 0) {
            // The executor of a pod ends its other containers too.
            marathon.setInstance({ ...instance, states, state: "TASK_KILLING" });
            return;
        }
        const spec = marathon.specs.get(instance.spec);
        if (instance.goal === "Stopped" || spec === undefined) {
            marathon.removeInstance(instance);
            return;
        }
        const strategy = spec.definition["unreachableStrategy"];
        if (state === "TASK_UNREACHABLE" && !isObject(strategy)) {
            marathon.setInstance({ ...instance, states, state });
            return;
        }
        if (state === "TASK_UNREACHABLE" && !isOutdated(spec, instance) && marathon.replacementOf(spec.id) !== undefined) {
            marathon.loseInstance(instance);
            return;
        }
        marathon.setFailure({
            appId: instance.spec,
            host: instance.agent?.hostname ?? "",
            message,
            state,
            taskId: task.value,
            timestamp: new Date().toISOString(),
            version: instance.version,
            ...(instance.agent && { slaveId: instance.agent.id }),
        });
        // A killed task is not a failure of the app.
        if (state !== "TASK_KILLED") {
            this.backOff(spec, instance);
        }
        if (isOutdated(spec, instance) && marathon.replacementOf(spec.id) !== undefined) {
            marathon.removeInstance(instance);
            return;
        }
        // Only an agent that is marked as gone makes an instance give up its volumes.
        const volumeIds = state === "TASK_GONE_BY_OPERATOR" ? undefined : instance.volumeIds;
        const rest = { ...omitFields(instance, "startedAt", "stagedAt"), volumeIds };
        marathon.setInstance({ ...rest, states: { [task.value]: state }, state: "Scheduled", tasks: [], ports: [], health: [] });
    }

    private backOff(spec: Spec, { startedAt }: Instance): void {
        const queue = this.marathon.queueOf(spec.id);
        const lasted = startedAt === undefined ? 0 : Date.now() - Date.parse(startedAt);
        queue.failures = lasted > RESET_BACK_OFF_MS ? 1 : queue.failures + 1;
        const { definition } = spec;
        const scheduling = isObject(definition["scheduling"]) ? definition["scheduling"]["backoff"] : undefined;
        const settings = isObject(scheduling) ? scheduling : definition;
        const base = Number(settings["backoffSeconds"] ?? settings["backoff"] ?? 1);
        const longestSec = Number(settings["maxLaunchDelaySeconds"] ?? settings["maxLaunchDelay"] ?? 300);
        const delaySec = Math.min(longestSec, base * Number(settings["backoffFactor"] ?? 1.15) ** (queue.failures - 1));
        queue.until = Date.now() + delaySec * 1000;
    }
}
