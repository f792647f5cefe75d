/** A framework that lives for one short task on one agent, to learn whether that agent can run tasks. */
import { randomUUID } from "node:crypto";
import { firstLine } from "../../common/errors";
import { MemoryIdStore } from "./frameworkId";
import type { SchedulerHandler } from "./handler";
import { isTerminal, type Offer, type TaskReference, type TaskStatus } from "./messages";
import { launchTasks } from "./operations";
import { isUnrestricted, sumScalar, takeResources } from "./resources";
import { Scheduler, type SchedulerOptions } from "./scheduler";

export const TEST_FRAMEWORK = "pulumi-mesos-test";

/** The least that Mesos offers and accepts; `mem` in MiB. */
export const LEAST_RESOURCES = { cpus: 0.01, mem: 32 };
/** With its limit on CPU time, a smaller task takes seconds to start. */
const AMPLE_RESOURCES = { cpus: 1, mem: 128 };

export interface TestTask {
    readonly agent: { readonly id: string; readonly hostname: string };
    readonly roles: readonly string[];
    readonly user: string;
    /** For the Docker containerizer. @default - the Mesos containerizer, without an image */
    readonly image?: string;
    readonly offerTimeoutSec: number;
    /** From the launch. */
    readonly taskTimeoutSec: number;
}

export type TestResult =
    | { readonly kind: "passed" }
    /** Nothing speaks against the agent. */
    | { readonly kind: "untested"; readonly reason: string }
    | { readonly kind: "failed"; readonly reason: string; readonly frameworkId: string; readonly taskId: string };

export type TestConnection = Pick<SchedulerOptions, "masters" | "credential" | "tls" | "route">;

class TestFramework implements SchedulerHandler {
    private readonly scheduler: Scheduler;
    private readonly taskId = `test.${randomUUID()}`;
    /** Undefined before the launch. */
    private state: string | undefined;
    private lastLogLine = "no answer";
    private timer: NodeJS.Timeout | undefined;
    private finish!: (result: TestResult) => void;
    private readonly result = new Promise<TestResult>((resolve) => (this.finish = resolve));

    public constructor(
        connection: TestConnection,
        private readonly task: TestTask,
    ) {
        this.scheduler = new Scheduler({
            ...connection,
            framework: {
                name: TEST_FRAMEWORK,
                user: task.user,
                roles: task.roles,
                onlyAgent: task.agent.hostname,
                // A run that is killed leaves nothing behind.
                failoverTimeoutSec: 0,
                checkpoint: false,
                regionAware: true,
                capabilities: ["GPU_RESOURCES"],
            },
            store: new MemoryIdStore(),
            handler: this,
            log: (line) => (this.lastLogLine = line),
        });
    }

    public async run(): Promise<TestResult> {
        const { scheduler } = this;
        const { offerTimeoutSec, roles } = this.task;
        const noOffer = `its resources were not offered to ${roles.join(" or ")} within ${offerTimeoutSec} s; a quota, a reservation or another framework may hold them`;
        this.limitTime(offerTimeoutSec, () =>
            this.giveUp(
                scheduler.master === undefined
                    ? `the master did not accept its framework: ${this.lastLogLine}`
                    : noOffer,
            ),
        );
        scheduler.start().catch((error: unknown) => this.giveUp(firstLine(error)));
        const result = await this.result;
        clearTimeout(this.timer);
        // Disconnecting ends the framework too, only a moment later.
        await scheduler.tearDown().catch(() => undefined);
        await scheduler.stop();
        return result;
    }

    private limitTime(timeoutSec: number, onTimeout: () => void): void {
        clearTimeout(this.timer);
        this.timer = setTimeout(onTimeout, timeoutSec * 1000).unref();
    }

    private giveUp(reason: string): void {
        this.finish({ kind: "untested", reason });
    }

    private fail(reason: string): void {
        this.finish({ kind: "failed", reason, frameworkId: this.scheduler.frameworkId ?? "", taskId: this.taskId });
    }

    public async onOffers(offers: readonly Offer[]): Promise<void> {
        const { agent, offerTimeoutSec } = this.task;
        const fits = (offer: Offer): boolean =>
            offer.agent_id.value === agent.id &&
            "taken" in takeResources(offer.resources, { scalars: LEAST_RESOURCES });
        const chosen = this.state === undefined ? offers.find(fits) : undefined;
        if (chosen !== undefined) await this.launch(chosen).catch((error: unknown) => this.giveUp(firstLine(error)));
        const others = offers.filter((offer) => offer !== chosen).map(({ id }) => id);
        if (others.length > 0) await this.scheduler.declineOffers(others, offerTimeoutSec);
    }

    private async launch(offer: Offer): Promise<void> {
        const { image, taskTimeoutSec } = this.task;
        const amountOf = (name: "cpus" | "mem"): number =>
            Math.min(AMPLE_RESOURCES[name], sumScalar(offer.resources.filter(isUnrestricted), name));
        const share = takeResources(offer.resources, { scalars: { cpus: amountOf("cpus"), mem: amountOf("mem") } });
        if ("lacking" in share) throw new Error(`its offer has no ${share.lacking.join(" and ")}`);
        this.state = "TASK_STAGING";
        this.limitTime(taskTimeoutSec, () => this.fail(`is still in ${this.state ?? ""} after ${taskTimeoutSec} s`));
        const launch = launchTasks({
            name: TEST_FRAMEWORK,
            task_id: { value: this.taskId },
            agent_id: offer.agent_id,
            resources: share.taken,
            command: { value: "exit 0" },
            container: image === undefined ? undefined : { type: "DOCKER", docker: { image, network: "HOST" } },
        });
        await this.scheduler.acceptOffers([offer.id], [launch], { refuse_seconds: taskTimeoutSec });
    }

    public onUpdate({ state, source, reason, message = reason ?? "no reason is given" }: TaskStatus): void {
        this.state = state;
        if (!isTerminal(state)) return;
        const isRefused = source === "SOURCE_MASTER" && (state === "TASK_ERROR" || reason === "REASON_INVALID_OFFERS");
        if (state === "TASK_FINISHED") this.finish({ kind: "passed" });
        else if (isRefused) this.giveUp(`the master refused it: ${message}`);
        else this.fail(`ended with ${state}: ${message}`);
    }

    public onDisconnected(reason: string): void {
        this.giveUp(`the connection to the master was lost: ${reason}`);
    }

    public listTasks(): TaskReference[] {
        return [];
    }
}

/** Never throws. The framework has ended when this resolves. */
export const runTestTask = (connection: TestConnection, task: TestTask): Promise<TestResult> =>
    new TestFramework(connection, task).run();
