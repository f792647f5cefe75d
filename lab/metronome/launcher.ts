/** Runs jobs on Mesos. */
import { killPolicy, isTerminal, launchTasks, type Offer, type Operation, type Resource, type Scheduler, takeResources, type TaskInfo, type TaskReference, type TaskStatus } from "../../clients/scheduler";
import { isObject, type JsonObject } from "../../common/json";
import { isSatisfied } from "../marathon/constraints";
import type { TaskRunner } from "../marathon/instances";
import { agentOf } from "../marathon/matching";
import { commandOf, containerOf } from "../marathon/taskInfo";
import type { Metronome, Run } from "./metronome";
import { parseJob } from "../../definitions/metronome/parsed";

const REFUSE_SEC = { idle: 120, waiting: 2 };

export class JobLauncher implements TaskRunner {
    private readonly byTask = new Map<string, string>();
    private waiting = -1;

    public constructor(
        private readonly metronome: Metronome,
        private readonly scheduler: () => Scheduler,
    ) {
        metronome.runs.forEach(({ id, task }) => task !== undefined && this.byTask.set(task, id));
    }

    public *listTasks(): Iterable<TaskReference> {
        for (const { task, agentId } of this.metronome.runs.values()) {
            if (task !== undefined) {
                yield { task_id: { value: task }, ...(agentId !== undefined && { agent_id: { value: agentId } }) };
            }
        }
    }

    public killTask(task: string, agentId: string | undefined): void {
        void this.scheduler().killTask(task, agentId).catch(() => undefined);
    }

    public setDemand(waiting: number): void {
        const before = this.waiting;
        this.waiting = waiting;
        if (waiting > Math.max(0, before)) {
            void this.scheduler().reviveOffers().catch(() => undefined);
        } else if (waiting === 0 && before !== 0) {
            void this.scheduler().suppressOffers().catch(() => undefined);
        }
    }

    public onSubscribed(): void {
        this.waiting = -1;
        this.metronome.startDueRuns();
    }

    public async onOffers(offers: readonly Offer[]): Promise<void> {
        await Promise.all(offers.map((offer) => this.useOffer(offer)));
    }

    private async useOffer(offer: Offer): Promise<void> {
        const operations: Operation[] = [];
        let rest: readonly Resource[] = offer.resources;
        const agent = agentOf(offer);
        for (const run of this.metronome.listWaiting()) {
            const spec = run.definition?.["run"];
            const placement = parseJob(run.definition).run?.placement?.constraints ?? [];
            const fits = placement.every(({ attribute = "", operator, value = "" }) =>
                isSatisfied({ field: attribute, operator: operator as "IS", value }, agent, []),
            );
            if (!isObject(spec) || !fits) {
                continue;
            }
            const scalars = Object.fromEntries(["cpus", "mem", "disk", "gpus"].map((name) => [name, Number(spec[name] ?? 0)]));
            const found = takeResources(rest, { scalars });
            if (!("lacking" in found)) {
                rest = found.rest;
                operations.push(launchTasks(this.createTask(run, spec, offer, found.taken)));
            }
        }
        // `setDemand` revives offers only when the number of waiting runs grows, so a long refusal here could delay the next run.
        const refuse = this.waiting > 0 ? REFUSE_SEC.waiting : REFUSE_SEC.idle;
        try {
            await this.metronome.flushWrites();
            await (operations.length === 0
                ? this.scheduler().declineOffers([offer.id], refuse)
                : this.scheduler().acceptOffers([offer.id], operations, { refuse_seconds: refuse }));
        } catch {
            // The tasks may run or not: Mesos reports the state of each.
            await this.scheduler().reconcileTasks([...this.listTasks()]).catch(() => undefined);
        }
    }

    private createTask(run: Run, spec: JsonObject, offer: Offer, resources: readonly Resource[]): TaskInfo {
        const task = this.metronome.taskName(run);
        this.byTask.set(task, run.id);
        this.metronome.setRun({ ...run, status: "STARTING", task, taskStatus: "TASK_STAGING", agentId: offer.agent_id.value });
        const grace = spec["taskKillGracePeriodSeconds"];
        const box = containerOf({ container: { type: spec["docker"] === undefined ? "MESOS" : "DOCKER", volumes: spec["volumes"] ?? [], ...(isObject(spec["docker"]) && { docker: spec["docker"] }) } });
        return {
            name: run.job,
            task_id: { value: task },
            agent_id: offer.agent_id,
            resources,
            command: commandOf({ ...spec, fetch: spec["artifacts"] ?? [] }, { MESOS_TASK_ID: task, METRONOME_JOB_ID: run.job, METRONOME_JOB_RUN_ID: run.id }),
            ...(box && { container: box }),
            ...(typeof grace === "number" && { kill_policy: killPolicy(grace) }),
        };
    }

    public onUpdate({ task_id: { value: task }, state }: TaskStatus): Promise<void> {
        const run = this.metronome.runs.get(this.byTask.get(task) ?? "");
        if (run?.task !== task) {
            if (!isTerminal(state) && state !== "TASK_UNREACHABLE" && state !== "TASK_UNKNOWN") {
                this.killTask(task, undefined);
            }
            this.byTask.delete(task);
        } else if (isTerminal(state) || state === "TASK_UNKNOWN") {
            this.byTask.delete(task);
            this.metronome.onTaskEnd({ ...run, taskStatus: state }, state === "TASK_FINISHED");
        } else {
            const running = state === "TASK_RUNNING";
            this.metronome.setRun({
                ...run,
                taskStatus: state,
                status: running ? "ACTIVE" : run.status,
                ...(running && run.startedAt === undefined && { startedAt: Date.now() }),
            });
        }
        return this.metronome.flushWrites();
    }
}
