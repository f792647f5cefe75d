/** Recent restarts of apps and pods. Marathon keeps only the last failure, but the leading master remembers ended tasks. */
import { findOwner } from "../../../clients/mesos/taskOwner";
import { isEndedState, readFrameworkTasks, type TaskSummary } from "../../../clients/mesos/tasks";
import { groupBy } from "../../../common/groupBy";
import type { SiteServers } from "../servers";
import type { Restarts } from "./model";

export const RESTART_HOURS = 24;

/** The containers of a pod have the same instance and number. */
function startOf({ id }: TaskSummary, step = 0): string {
    const [, instance, number] = /^(.+\.(?:instance|marathon)-[^.]+)\.[^.]+\.(\d+)$/.exec(id) ?? [];
    return `${instance ?? id} ${Number(number ?? 0) + step}`;
}

const endMsOf = ({ updatedMs = 0 }: TaskSummary): number => updatedMs;

/**
 * Tasks that an update or a scaling has ended do not count: their instance does not start again.
 *
 * @param all Marathon's tasks
 * @returns by the id of the app or pod
 */
export function countRestarts(all: readonly TaskSummary[], nowMs: number): Map<string, Restarts> {
    const ended = all.filter(({ state }) => isEndedState(state));
    const starts = new Set(all.map((task) => startOf(task)));
    const isRestart = (task: TaskSummary): boolean =>
        starts.has(startOf(task, 1)) || !["TASK_KILLED", "TASK_FINISHED"].includes(task.state);
    const recent = ended.filter((task) => isRestart(task) && endMsOf(task) > nowMs - RESTART_HOURS * 3_600_000);
    const byOwner = groupBy(recent, ({ id }) => findOwner(id, "", true).name);
    return new Map(
        Array.from(byOwner, ([name, tasks]) => {
            const count = new Set(tasks.map((task) => startOf(task))).size;
            return [name, { count, lastAt: new Date(Math.max(...tasks.map(endMsOf))).toISOString() }];
        }),
    );
}

/** @returns undefined when Marathon or the masters do not answer, which the status reports anyway */
export async function readRestarts(servers: SiteServers): Promise<Map<string, Restarts> | undefined> {
    try {
        const id = servers.isLarge ? undefined : (await servers.marathon?.tryReadInfo())?.frameworkId;
        if (id !== undefined) return countRestarts(await readFrameworkTasks(servers.masters, id), Date.now());
        const tasks = servers.isLarge ? await servers.listLatestTasks() : undefined;
        return tasks && countRestarts(tasks, Date.now());
    } catch {
        return undefined;
    }
}
