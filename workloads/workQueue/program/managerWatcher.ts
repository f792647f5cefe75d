/** Follows the queue of one manager, which reports to the catalog only once a minute. */
import { messageOf } from "../../../programs/service/process";
import { parseStatus, parseTasks } from "./answers";
import { HeldBack } from "./heldBack";
import type { JobLedger } from "./jobs";
import { askManager, ManagerError } from "./managers";
import { groupQueue, groupTasks, type Manager, type Queue, type TaskGroup, toQueue } from "./records";

/** How long a poll waits for a manager. A later answer is used by a later poll. */
const WAIT_MS = 2000;
const CONNECT_MS = 1500;
/** A manager answers only while its application waits for tasks. */
const ANSWER_MS = 60_000;
/** A manager's tasks are listed at most so often, and for at most a twentieth of its time. */
const LIST_INTERVAL_MS = 2000;
const LIST_PAUSE_FACTOR = 20;
/** The interval if only the running jobs are of interest. */
const JOBS_INTERVAL_MS = 15_000;
/** A manager's last report may arrive this long after it has closed its port. */
const LAST_REPORT_MS = 5000;

export interface ManagerReport {
    readonly manager: Manager;
    /** Its waiting tasks include those that a campaign holds back. */
    readonly queue: Queue;
    /** Undefined if the manager is to get no workers. */
    readonly groups?: readonly TaskGroup[] | undefined;
    readonly ledger: JobLedger;
    readonly error?: string | undefined;
}

interface Answer {
    readonly address: string;
    readonly queue: Queue;
}

interface TaskList {
    readonly groups: readonly TaskGroup[];
    readonly expiresMs: number;
}

export class ManagerWatcher {
    private answer: Answer | undefined;
    /** Undefined while it is not needed. */
    private taskList: TaskList | undefined;
    private readonly heldBack = new HeldBack();
    private failure: ManagerError | undefined;
    private refusedSinceMs: number | undefined;
    private nextJobsMs = 0;
    private isAsking = false;

    public constructor(
        public readonly password: string | undefined,
        private readonly ledger: JobLedger,
    ) {}

    /**
     * @param manager its newest record
     * @returns undefined if the manager has ended: the catalog lists it for some more time
     */
    public async read(manager: Manager): Promise<ManagerReport | undefined> {
        if (!this.isAsking) {
            const hasFailed = this.failure !== undefined;
            const refreshed = this.refresh(manager);
            // An unreachable manager must not delay every poll.
            if (!hasFailed) await this.waitFor(refreshed, manager);
        }
        return this.createReport(manager);
    }

    private async waitFor(refreshed: Promise<void>, { address }: Manager): Promise<void> {
        const before = this.answer;
        let timer: NodeJS.Timeout | undefined;
        await Promise.race([refreshed, new Promise((resolve) => (timer = setTimeout(resolve, WAIT_MS)))]);
        clearTimeout(timer);
        if (this.answer === before) {
            this.failure ??= new ManagerError(
                "unknown",
                `${before?.address ?? address}: no answer within ${WAIT_MS} ms`,
            );
        }
    }

    private createReport(manager: Manager): ManagerReport | undefined {
        const { answer, failure, refusedSinceMs = Infinity } = this;
        const heardMs = manager.heardSec * 1000;
        // A manager that refuses connections but keeps reporting is behind a router or a firewall.
        if (failure?.kind === "gone" && heardMs < refusedSinceMs + LAST_REPORT_MS) return undefined;
        const report = { manager, error: failure?.message, ledger: this.ledger };
        // Anybody can write a record. So workers go only to a manager that has proved the password, and for the tasks that it has named.
        if (answer === undefined)
            return { ...report, queue: { ...manager.queue, waiting: 0, onWorkers: 0, workersConnected: 0 } };
        return {
            ...report,
            manager: { ...manager, address: answer.address },
            ...this.countTasks(manager, answer.queue),
        };
    }

    /** Only campaigns are declared. What makeflow reports as `tasks_left` includes tasks that are not ready. */
    private countTasks({ declared }: Manager, queue: Queue): Pick<ManagerReport, "queue" | "groups"> {
        if (declared === undefined) {
            const summed = groupQueue(queue);
            return { queue, groups: (summed.exact ? summed : (this.taskList ?? summed)).groups };
        }
        return { queue: { ...queue, waiting: queue.waiting + (queue.left ?? 0) }, groups: this.heldBack.group(queue) };
    }

    private async refresh(manager: Manager): Promise<void> {
        this.isAsking = true;
        const known = this.failure === undefined ? this.answer?.address : undefined;
        const addresses = known === undefined ? manager.addresses : [known];
        try {
            this.answer = await this.askInOrder(manager, addresses);
            this.failure = undefined;
            this.refusedSinceMs = undefined;
            const { queue, address } = this.answer;
            const needsList =
                manager.declared === undefined ? !groupQueue(queue).exact : this.heldBack.needsList(queue);
            const hasJobs = queue.onWorkers > 0 || (this.ledger.running ?? []).length > 0;
            if (needsList || (hasJobs && Date.now() >= this.nextJobsMs)) await this.listTasks(manager, address);
            if (!needsList) this.taskList = undefined;
        } catch (error) {
            this.failure = this.combineFailures(
                manager,
                addresses,
                error instanceof AggregateError ? error.errors : [error],
            );
            if (this.failure.kind === "gone") this.refusedSinceMs ??= Date.now();
            // Any program on its host can take the port next.
            if (this.failure.kind !== "unknown") this.answer = undefined;
        } finally {
            this.isAsking = false;
        }
    }

    /**
     * Workers get the address that answers, so the order counts: one of loopback or of a bridge may lead there only from this host.
     * @throws {AggregateError} with an error for each address
     */
    private async askInOrder(manager: Manager, addresses: readonly string[]): Promise<Answer> {
        const answers = addresses.map((address) => this.askForQueue(manager, address));
        const anyAnswer = Promise.any(answers);
        await anyAnswer;
        for (const answer of answers) if ((await answer.catch(() => undefined)) !== undefined) return answer;
        return anyAnswer;
    }

    /** @param errors one for each address */
    private combineFailures(manager: Manager, addresses: readonly string[], errors: readonly unknown[]): ManagerError {
        const kinds = errors.map((error) => (error instanceof ManagerError ? error.kind : "unknown"));
        if (kinds.includes("password"))
            return new ManagerError("password", messageOf(errors[kinds.indexOf("password")]));
        const isGone = kinds[addresses.indexOf(this.answer?.address ?? manager.address)] === "gone";
        return new ManagerError(
            isGone ? "gone" : "unknown",
            `cannot reach the manager at ${errors.map(messageOf).join("; ")}`,
        );
    }

    private ask({ tls }: Manager, address: string, question: Parameters<typeof askManager>[1]): Promise<unknown> {
        return askManager(address, question, {
            timeoutMs: ANSWER_MS,
            connectMs: CONNECT_MS,
            password: this.password,
            tls,
        });
    }

    private async askForQueue(manager: Manager, address: string): Promise<Answer> {
        const question = manager.system === "TaskVine" ? "manager_status" : "queue_status";
        const status = parseStatus(await this.ask(manager, address, question));
        // Ports are reused, and a private address may belong to another host here.
        if (status?.project !== manager.project)
            throw new ManagerError("gone", `${address}: a different manager answers at this address`);
        return { address, queue: toQueue(status) };
    }

    /** Lists the tasks one by one, for their ages and for sizes that the sums do not reveal. This is work for the manager, so it is done rarely. */
    private async listTasks(manager: Manager, address: string): Promise<void> {
        const startMs = Date.now();
        if (this.taskList !== undefined && this.taskList.expiresMs > startMs) return;
        this.nextJobsMs = startMs + ANSWER_MS;
        try {
            const tasks = parseTasks(await this.ask(manager, address, "task_status"));
            const endMs = Date.now();
            this.ledger.update(tasks, endMs);
            this.heldBack.update(tasks);
            this.nextJobsMs = endMs + Math.max(JOBS_INTERVAL_MS, LIST_PAUSE_FACTOR * (endMs - startMs));
            // A long wait means a busy application rather than a long list.
            const pauseMs = Math.min(ANSWER_MS, Math.max(LIST_INTERVAL_MS, LIST_PAUSE_FACTOR * (endMs - startMs)));
            this.taskList = { groups: groupTasks(tasks), expiresMs: endMs + pauseMs };
        } catch {
            // The last list, or else the sums, serve until the next poll.
        }
    }
}
