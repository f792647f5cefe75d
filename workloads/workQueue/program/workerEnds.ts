/** Remembers why workers have ended in a way that can lose jobs. */
import type { EndedWorker } from "../../../clients/endedWorkers";
import type { TaskStatus } from "../../../clients/scheduler";
import type { Notice } from "../../../programs/sharing/yielding";
import { endedWithoutManager, lacksSetsid, wasHung, wasIncompatible } from "./task";
import type { Worker } from "./workers";

const KEEP_MS = 3_600_000;
const MAX_PER_PROJECT = 1000;
const MAX_MESSAGE_LENGTH = 300;

const STATES_OF_LOST_AGENTS = new Set(["TASK_LOST", "TASK_GONE", "TASK_GONE_BY_OPERATOR", "TASK_UNKNOWN"]);

const CAUSES: Readonly<Record<string, EndedWorker["cause"]>> = {
    REASON_CONTAINER_LIMITATION_MEMORY: "memory",
    REASON_CONTAINER_LIMITATION_DISK: "disk",
};

/** @returns undefined if the worker had no jobs left, or never had any */
function explainEnd(worker: Worker, status: TaskStatus, eviction: string | undefined): string | undefined {
    const { state, reason = "" } = status;
    const message = (status.message || reason || state).replace(/\s+/g, " ").slice(0, MAX_MESSAGE_LENGTH);
    if (worker.state !== "running") return undefined;
    if (reason.startsWith("REASON_CONTAINER_LIMITATION")) return `Mesos ended it: ${message}`;
    if (eviction !== undefined) return eviction;
    if (state === "TASK_FINISHED" || (state === "TASK_KILLED" && worker.canFinish && worker.isLeaving === true))
        return undefined;
    if (endedWithoutManager(status) || wasIncompatible(status) || lacksSetsid(status)) return undefined;
    if (wasHung(status)) return "it hung";
    if (STATES_OF_LOST_AGENTS.has(state)) return "its agent was lost";
    return state === "TASK_FAILED" ? `it failed: ${message}` : `Mesos ended it: ${message}`;
}

export class WorkerEnds {
    /** By project, the newest last. */
    private readonly ends = new Map<string, EndedWorker[]>();
    /** Causes, by the id of the worker. */
    private readonly evictions = new Map<string, string>();

    public noteNotices(notices: readonly Notice[], workers: ReadonlyMap<string, Worker>): void {
        for (const id of this.evictions.keys()) if (!workers.has(id)) this.evictions.delete(id);
        for (const notice of notices) if (notice.kind === "evict") this.evictions.set(notice.occupant.id, notice.cause);
    }

    public add(worker: Worker, status: TaskStatus, timeMs: number): void {
        const { id, project } = worker;
        const eviction = this.evictions.get(id);
        const reason = explainEnd(worker, status, eviction);
        if (reason === undefined) return;
        const cause = CAUSES[status.reason ?? ""] ?? (eviction === undefined ? undefined : "eviction");
        for (const [name, ends] of this.ends) if (timeMs - (ends.at(-1)?.timeMs ?? 0) > KEEP_MS) this.ends.delete(name);
        this.ends.set(
            project,
            [...(this.ends.get(project) ?? []), { id, timeMs, reason, cause }].slice(-MAX_PER_PROJECT),
        );
    }

    public list(project: string, nowMs: number): EndedWorker[] {
        return (this.ends.get(project) ?? []).filter(({ timeMs }) => nowMs - timeMs <= KEEP_MS);
    }
}
