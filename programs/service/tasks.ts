/** A framework's tasks, as Mesos' status updates describe them. */
import { isTerminal, type TaskReference, type TaskState, type TaskStatus } from "../../clients/scheduler";

/** `launching`: no update yet. `unreachable`: Mesos has lost the agent, which may return. */
export type KnownState = "launching" | "staging" | "running" | "unreachable";

export interface KnownTask {
    /** The Mesos task's id. */
    readonly id: string;
    readonly state: KnownState;
    readonly agentId?: string | undefined;
    readonly host?: string;
    /** Time of the launch or of the first update, milliseconds since 1970. */
    readonly since: number;
    /** Time of the first update with the state "running", milliseconds since 1970. */
    readonly runningSince?: number | undefined;
    /** It has been told to end. */
    readonly isLeaving?: true | undefined;
}

const STATES: Partial<Record<TaskState, KnownState>> = {
    TASK_STAGING: "staging",
    TASK_STARTING: "staging",
    TASK_RUNNING: "running",
    TASK_KILLING: "running",
    TASK_UNREACHABLE: "unreachable",
};

export type TaskChange<T extends KnownTask> =
    | { readonly kind: "updated"; readonly task: T; readonly before: T | undefined }
    /** `before` is undefined for a task that was not known. */
    | { readonly kind: "ended"; readonly before: T | undefined }
    /** A running task that this framework cannot have started. */
    | { readonly kind: "foreign" };

/**
 * What a status update changes.
 * @param parseTaskId reads what an earlier process has written into a task's id
 */
export function changeBy<T extends KnownTask>(
    status: TaskStatus,
    tasks: ReadonlyMap<string, T>,
    nowMs: number,
    parseTaskId: (id: string) => Omit<T, keyof KnownTask> | undefined,
): TaskChange<T> {
    const id = status.task_id.value;
    const before = tasks.get(id);
    const state = STATES[status.state];
    // TASK_UNKNOWN, which has no state here, answers a question about a task that does not exist.
    if (isTerminal(status.state) || state === undefined) {
        return { kind: "ended", before };
    }
    const description = before ?? parseTaskId(id);
    if (description === undefined) {
        return { kind: "foreign" };
    }
    const task = {
        ...description,
        id,
        state,
        since: before?.since ?? nowMs,
        agentId: status.agent_id?.value ?? before?.agentId,
        runningSince: before?.runningSince ?? (state === "running" ? nowMs : undefined),
        isLeaving: status.state === "TASK_KILLING" ? true : before?.isLeaving,
    } as T;
    return { kind: "updated", task, before };
}

/** Tasks that work or will soon. Unreachable ones are replaced. */
export const reachableTasks = <T extends KnownTask>(tasks: ReadonlyMap<string, T>): T[] =>
    [...tasks.values()].filter(({ state }) => state !== "unreachable");

export const taskReferences = (tasks: ReadonlyMap<string, KnownTask>): TaskReference[] =>
    [...tasks.values()].map(({ id, agentId }) => ({
        task_id: { value: id },
        ...(agentId !== undefined && { agent_id: { value: agentId } }),
    }));

/** Whether Mesos has tried to start a task for too long: an image pull may hang, or an agent may not respond. */
export const isStuck = ({ state, since }: KnownTask, nowMs: number, limitMs: number): boolean =>
    (state === "staging" || state === "launching") && nowMs - since > limitMs;
