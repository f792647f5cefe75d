/** Finds the agents that have the tasks of an app, pod or job, without the master's list of all tasks. */
import { findOwner } from "../../../clients/mesos/taskOwner";
import { asObject, asString, type JsonObject, objectsIn } from "../../../common/json";
import type { SiteServers } from "../servers";

/** Beyond this, one long answer of the master is faster than many short ones. */
const MAX_TASKS = 200;
const RECENT_RUNS = 5;

export interface TaskPlace {
    readonly taskId: string;
    /** "" if it is not known. */
    readonly agentId: string;
    /** Its agent must list it, or the result would mislead. */
    readonly isRequired: boolean;
}

/** The name of a task is its whole id. */
export interface TaskGroup {
    readonly kind: string;
    readonly name: string;
}

const makePlace = (taskId: unknown, agentId: unknown, isRequired: boolean): TaskPlace => ({
    taskId: asString(taskId),
    agentId: asString(agentId),
    isRequired,
});

function listAppPlaces({ tasks, lastTaskFailure }: JsonObject): TaskPlace[] {
    const failure = asObject(lastTaskFailure);
    return [
        ...objectsIn(tasks).map(({ id, slaveId }) => makePlace(id, slaveId, true)),
        makePlace(failure["taskId"], failure["slaveId"], false),
    ];
}

/** The id of a task ends with the number of its instance's start. @returns "" for the first */
function findPreviousId(taskId: string): string {
    const start = Number(/\.(\d+)$/.exec(taskId)?.[1]);
    return start > 1 ? taskId.replace(/\d+$/, String(start - 1)) : "";
}

/** Marathon forgets where an instance ran before. */
const listPodPlaces = ({ instances }: JsonObject): TaskPlace[] =>
    objectsIn(instances).flatMap(({ agentId, containers }) => {
        const id = asString(objectsIn(containers)[0]?.["containerId"]);
        return [makePlace(id, agentId, true), makePlace(findPreviousId(id), "", false)];
    });

function listJobPlaces({ activeRuns, history }: JsonObject): TaskPlace[] {
    const { successfulFinishedRuns, failedFinishedRuns } = asObject(history);
    const finished = [...objectsIn(successfulFinishedRuns), ...objectsIn(failedFinishedRuns)]
        .sort((a, b) => asString(b["finishedAt"]).localeCompare(asString(a["finishedAt"])))
        .slice(0, RECENT_RUNS);
    const active = objectsIn(activeRuns).flatMap(({ tasks }) => objectsIn(tasks));
    // An earlier run must not pass for the last one.
    const isLast = (index: number): boolean => index === 0 && active.length === 0;
    return [
        ...active.map(({ id }) => makePlace(id, "", true)),
        ...finished.flatMap(({ tasks }, index) =>
            (Array.isArray(tasks) ? tasks : []).map((id) => makePlace(id, "", isLast(index))),
        ),
    ];
}

async function askScheduler(servers: SiteServers, { kind, name }: TaskGroup): Promise<TaskPlace[] | undefined> {
    if (kind === "task") return [makePlace(name, "", true)];
    if (kind === "job") {
        const job = await servers.metronome?.getJobWithHistory(name);
        return job && listJobPlaces(job);
    }
    if (kind !== "app" && kind !== "pod") return undefined;
    const body = await servers.marathon?.readObject(kind === "app" ? `/v2/apps${name}` : `/v2/pods${name}::status`);
    return body && (kind === "app" ? listAppPlaces(asObject(body["app"])) : listPodPlaces(body));
}

/** A new leading master learns of only some ended tasks, so it may know an earlier run of a job and not the last one. */
export async function lacksLastRun(
    servers: SiteServers,
    group: TaskGroup,
    known: readonly { readonly id: string }[],
): Promise<boolean> {
    if (group.kind !== "job" || servers.failures.has("Metronome")) return false;
    const places = await askScheduler(servers, group).catch(() => []);
    // Metronome does not have the builds that their store launches, so only the agents can tell.
    if (places === undefined) return !servers.isLarge;
    return places.some(({ taskId, isRequired }) => isRequired && !known.some(({ id }) => id === taskId));
}

/** `/tasks` also finds ended tasks, but does not say why they ended (`json` of TaskStatus in src/common/http.cpp of Mesos). */
async function addAgent({ masters }: SiteServers, place: TaskPlace): Promise<TaskPlace> {
    if (place.agentId !== "") return place;
    const { tasks } = asObject(await masters.readPath(`/tasks?task_id=${encodeURIComponent(place.taskId)}`));
    return { ...place, agentId: asString(objectsIn(tasks).find(({ id }) => id === place.taskId)?.["slave_id"]) };
}

/**
 * The active tasks and the latest ended ones.
 *
 * @returns undefined if the scheduler does not have the group, or there are too many
 * @throws {Error} when a server does not answer
 */
export async function findTaskPlaces(servers: SiteServers, group: TaskGroup): Promise<TaskPlace[] | undefined> {
    const places = (await askScheduler(servers, group))?.filter(({ taskId }) => taskId !== "");
    if (places === undefined || places.length > MAX_TASKS) return undefined;
    return Promise.all(places.map((place) => addAgent(servers, place)));
}

/** Also for a pod that waits for its next start, and so names no task. @returns the agent of its last failure, if that is recent */
export async function findAgentOfFailure(servers: SiteServers, pod: string): Promise<string[]> {
    const tasks = await servers.listLatestTasks().catch(() => undefined);
    const failed = tasks?.find(
        ({ id, state }) => state === "TASK_FAILED" && findOwner(asString(id), "", true).name === pod,
    );
    return failed === undefined ? [] : [asString(failed["slave_id"])];
}
