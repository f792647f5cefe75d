/** Finds the agents that have the tasks of an app, pod or job, without the master's list of all tasks. */
import type { LiveApp, LivePod } from "../../../clients/marathon/answers";
import { findOwner } from "../../../clients/mesos/taskOwner";
import { readTaskSummaries } from "../../../clients/mesos/tasks";
import type { LiveJob } from "../../../clients/metronome/answers";
import type { SiteServers } from "../servers";

/** Beyond this, one long answer of the master is faster than many short ones. */
const MAX_TASKS = 200;
const RECENT_RUNS = 5;

export interface TaskPlace {
    readonly taskId: string;
    /** @default - unknown */
    readonly agentId?: string | undefined;
    /** Its agent must list it, or the result would mislead. */
    readonly isRequired: boolean;
}

/** The name of a task is its whole id. */
export interface TaskGroup {
    readonly kind: string;
    readonly name: string;
}

const makePlace = (taskId: string | undefined, agentId: string | undefined, isRequired: boolean): TaskPlace[] =>
    taskId === undefined ? [] : [{ taskId, agentId, isRequired }];

const listAppPlaces = ({ tasks = [], lastTaskFailure: failure }: LiveApp): TaskPlace[] => [
    ...tasks.flatMap(({ id, slaveId }) => makePlace(id, slaveId, true)),
    ...makePlace(failure?.taskId, failure?.slaveId, false),
];

/** The id of a task ends with the number of its instance's start. @returns undefined for the first */
function findPreviousId(taskId: string): string | undefined {
    const start = Number(/\.(\d+)$/.exec(taskId)?.[1]);
    return start > 1 ? taskId.replace(/\d+$/, String(start - 1)) : undefined;
}

/** Marathon forgets where an instance ran before. */
const listPodPlaces = ({ instances }: LivePod): TaskPlace[] =>
    instances.flatMap(({ agentId, containers }) => {
        const id = containers[0]?.containerId;
        return [...makePlace(id, agentId, true), ...makePlace(id && findPreviousId(id), undefined, false)];
    });

function listJobPlaces({ activeRuns, finishedRuns }: LiveJob): TaskPlace[] {
    const active = activeRuns.flatMap(({ tasks }) => tasks);
    // An earlier run must not pass for the last one.
    const isLast = (index: number): boolean => index === 0 && active.length === 0;
    return [
        ...active.map(({ id }) => ({ taskId: id, isRequired: true })),
        ...finishedRuns
            .slice(0, RECENT_RUNS)
            .flatMap(({ tasks = [] }, index) => tasks.map((taskId) => ({ taskId, isRequired: isLast(index) }))),
    ];
}

async function askScheduler(servers: SiteServers, { kind, name }: TaskGroup): Promise<TaskPlace[] | undefined> {
    if (kind === "task") return [{ taskId: name, isRequired: true }];
    if (kind === "job") {
        const job = await servers.metronome?.getJobWithHistory(name);
        return job && listJobPlaces(job);
    }
    const app = kind === "app" ? await servers.marathon?.readApp(name) : undefined;
    const pod = kind === "pod" ? await servers.marathon?.readPod(name) : undefined;
    return (app && listAppPlaces(app)) ?? (pod && listPodPlaces(pod));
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

async function addAgent({ masters }: SiteServers, place: TaskPlace): Promise<TaskPlace> {
    if (place.agentId !== undefined) return place;
    const tasks = await readTaskSummaries(masters, { task_id: place.taskId });
    return { ...place, agentId: tasks.find(({ id }) => id === place.taskId)?.agentId };
}

/**
 * The active tasks and the latest ended ones.
 *
 * @returns undefined if the scheduler does not have the group, or there are too many
 * @throws {Error} when a server does not answer
 */
export async function findTaskPlaces(servers: SiteServers, group: TaskGroup): Promise<TaskPlace[] | undefined> {
    const places = await askScheduler(servers, group);
    if (places === undefined || places.length > MAX_TASKS) return undefined;
    return Promise.all(places.map((place) => addAgent(servers, place)));
}

/** Also for a pod that waits for its next start, and so names no task. @returns the agent of its last failure, if that is recent */
export async function findAgentOfFailure(servers: SiteServers, pod: string): Promise<string[]> {
    const tasks = await servers.listLatestTasks().catch(() => undefined);
    const failed = tasks?.find(({ id, state }) => state === "TASK_FAILED" && findOwner(id, "", true).name === pod);
    return failed === undefined ? [] : [failed.agentId];
}
