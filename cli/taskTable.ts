/** The cells of a list of tasks, for the terminal and the page. */
import { alignColumns, formatDuration } from "../common/wording";
import type { TaskList, TaskRow } from "../operations/observe/tasks/taskList";

export const taskColumns = ["task", "of", "host", "state", "since", "CPUs", "memory (MiB)"] as const;

function formatOwner({ owner, name }: TaskRow): string {
    if (owner.kind === "job") return `${owner.name} (run ${owner.run})`;
    return owner.kind === "app" ? owner.name : `${owner.name}: ${name}`;
}

/** The message of a task that ran out of memory has a page of statistics. */
const MAX_MESSAGE_CHARS = 60;

function formatState({ state, health, isAgentSilent, message = "" }: TaskRow): string {
    if (isAgentSilent === true) return state === "unreachable" ? state : `${state}? (no answer)`;
    if (health !== undefined) return `${state}, ${health}`;
    const [line = ""] = state === "finished" ? [] : message.split("\n");
    if (line === "") return state;
    return `${state}: ${line.length > MAX_MESSAGE_CHARS ? `${line.slice(0, MAX_MESSAGE_CHARS - 1)}…` : line}`;
}

/** @param at the time of the list, ISO 8601 */
export function taskCells(task: TaskRow, at: string): string[] {
    const { shortId, host, used, limits, startedAt, endedAt } = task;
    const since = endedAt ?? startedAt;
    return [
        shortId,
        formatOwner(task),
        host || "?",
        formatState(task),
        since === undefined ? "" : formatDuration(Math.max(0, Date.parse(at) - Date.parse(since)) / 1000),
        `${used.cpus?.toFixed(2) ?? "-"}/${limits.cpus}`,
        `${used.memMiB ?? "-"}/${limits.memMiB}`,
    ];
}

export const describeEmpty = ({ subject }: TaskList): string =>
    subject === undefined ? "No task runs." : `The ${subject.kind} ${subject.name} has no task.`;

export function formatTaskTable(list: TaskList): string {
    const titles = taskColumns.map((title) => title.replace(/^\w+/, (word) => word.toUpperCase()));
    const rows = list.tasks.map((task) => taskCells(task, list.at));
    return [...(rows.length === 0 ? [describeEmpty(list)] : alignColumns([titles, ...rows])), ...list.notes].join("\n");
}
