/** Recent restarts of apps and pods. Marathon keeps only the last failure, but the leading master remembers ended tasks. */
import { findOwner } from "../../../clients/mesos/taskOwner";
import { isEndedState } from "../../../clients/mesos/tasks";
import { groupBy } from "../../../common/groupBy";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import type { SiteServers } from "../servers";
import type { Restarts } from "./model";

export const RESTART_HOURS = 24;

/** The containers of a pod have the same instance and number. */
function startOf({ id }: JsonObject, step = 0): string {
    const [, instance, number] = /^(.+\.(?:instance|marathon)-[^.]+)\.[^.]+\.(\d+)$/.exec(asString(id)) ?? [];
    return `${instance ?? asString(id)} ${Number(number ?? 0) + step}`;
}

const endMsOf = ({ statuses }: JsonObject): number => asNumber(objectsIn(statuses).at(-1)?.["timestamp"]) * 1000;

/**
 * Tasks that an update or a scaling has ended do not count: their instance does not start again.
 *
 * @param framework Marathon, as the master's `/frameworks` lists it
 * @returns by the id of the app or pod
 */
export function countRestarts(framework: JsonObject, nowMs: number): Map<string, Restarts> {
    const ended = objectsIn(framework["completed_tasks"]);
    const starts = new Set([...ended, ...objectsIn(framework["tasks"])].map((task) => startOf(task)));
    const isRestart = (task: JsonObject): boolean =>
        starts.has(startOf(task, 1)) || !["TASK_KILLED", "TASK_FINISHED"].includes(asString(task["state"]));
    const recent = ended.filter((task) => isRestart(task) && endMsOf(task) > nowMs - RESTART_HOURS * 3_600_000);
    const byOwner = groupBy(recent, ({ id }) => findOwner(asString(id), "", true).name);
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
        if (servers.isLarge) {
            const tasks = await servers.listLatestTasks();
            const ended = tasks?.filter(({ state }) => isEndedState(asString(state))) ?? [];
            return tasks && countRestarts({ tasks, completed_tasks: ended }, Date.now());
        }
        const filter = await servers.selectMarathon();
        if (filter === undefined) return undefined;
        const answer = await servers.masters.readPath(`/frameworks?${filter}`);
        return countRestarts(objectsIn(asObject(answer)["frameworks"])[0] ?? {}, Date.now());
    } catch {
        return undefined;
    }
}
