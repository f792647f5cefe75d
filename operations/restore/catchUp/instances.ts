/** Rebuilds a scheduler's records of instances from the tasks and volumes on the agents. */
import { instancesOf } from "../../../definitions/marathon";
import { APP_CONTAINER, parseTaskId, reservationLabels } from "../../../clients/marathon/storage/ids";
import type { InstanceRecord } from "../../../clients/marathon/storage/instances";
import { type FoundVolume, type Inventory, isActive, type TaskDescription } from "../../../clients/mesos/inventory";
import { groupBy } from "../../../common/groupBy";
import { asString, type JsonObject } from "../../../common/json";
import { parseApp } from "../../../definitions/marathon/parsed";

export interface FoundInstance extends Omit<InstanceRecord, "version" | "goal"> {
    /** Empty for an instance that only the backup knows. */
    readonly volumes: readonly FoundVolume[];
}

/** The instances of one app or pod. */
export interface KnownInstances {
    /** On the agents. */
    readonly found: readonly FoundInstance[];
    /** From the backup, on agents that could not be asked. */
    readonly unseen: readonly InstanceRecord[];
    /** Of those that were stopped at the time of the backup. */
    readonly stoppedIds: readonly string[];
}

export const ownerOf = ({ id }: { readonly id: string }): string => parseTaskId(id)?.owner ?? "";
export const isRunning = ({ tasks }: Pick<InstanceRecord, "tasks">): boolean => tasks.some(isActive);

const attemptOf = ({ id }: TaskDescription): number => parseTaskId(id)?.attempt ?? 0;
const lastAttempt = (tasks: readonly TaskDescription[]): number => Math.max(0, ...tasks.map(attemptOf));

function findOnAgent({ agent, tasks, volumes }: Inventory, frameworkId: string): FoundInstance[] {
    const labelOf = ({ labels }: FoundVolume): string => labels[reservationLabels.instance] ?? "";
    const tasksOf = groupBy(
        tasks.filter(({ framework }) => framework.id === frameworkId),
        ({ id }) => parseTaskId(id)?.instanceId,
    );
    const volumesOf = groupBy(
        volumes.filter(({ labels }) => labels[reservationLabels.framework] === frameworkId),
        (volume) => parseTaskId(labelOf(volume))?.instanceId,
    );
    return [...new Set([...tasksOf.keys(), ...volumesOf.keys()])].flatMap((id) => {
        const all = tasksOf.get(id) ?? [];
        const kept = volumesOf.get(id);
        const active = all.filter(isActive);
        const first = kept?.[0] ?? active[0];
        if (id === undefined || first === undefined) return [];
        const attempt = lastAttempt(active.length > 0 ? active : all);
        const reservation = kept && { id: labelOf(kept[0]), volumeIds: kept.map((volume) => volume.id) };
        // An ended task may have had the id of a running one.
        const latest = new Map([...all, ...active].map((task) => [task.id, task]));
        const current = [...latest.values()].filter((task) => attemptOf(task) === attempt);
        return [{ id, role: first.role, agent, tasks: current, reservation, volumes: kept ?? [] }];
    });
}

/** The instances that run or have volumes. Of one that was started again on another agent, only the later launch counts. */
export function findInstances(inventories: readonly Inventory[], frameworkId: string | undefined): FoundInstance[] {
    if (frameworkId === undefined) return [];
    const all = inventories
        .flatMap((inventory) => findOnAgent(inventory, frameworkId))
        .sort((a, b) => lastAttempt(a.tasks) - lastAttempt(b.tasks));
    return [...new Map(all.map((instance) => [instance.id, instance])).values()];
}

/** Marathon derives the ids of an instance's next tasks from those of its last ones, which the agent may have forgotten. */
function listEndedTasks({ id, tasks }: FoundInstance, definition: JsonObject): TaskDescription[] {
    const containers = (parseApp(definition).containers ?? []).flatMap(({ name }) => name ?? []);
    const since = tasks[0]?.since ?? asString(definition["version"]);
    return (containers.length > 0 ? containers : [APP_CONTAINER]).map((name) => ({
        id: `${id}.${name}.${Math.max(1, lastAttempt(tasks))}`,
        state: "TASK_KILLED",
        since,
        ports: tasks[0]?.ports ?? [],
        addresses: [],
    }));
}

/** Marathon fails on a task whose ports do not match the port mappings of its app, which may be of another version. */
function fitPorts(task: TaskDescription, definition: JsonObject): TaskDescription {
    const mappings = parseApp(definition).container?.portMappings ?? [];
    if (mappings.length === 0) return task;
    const forwarded = mappings.filter(({ hostPort }) => hostPort !== undefined);
    return { ...task, ports: forwarded.map((_, index) => task.ports[index] ?? 0) };
}

/**
 * The records for the instances of an app or pod. Running ones continue, and others fill the free places. The rest are stopped and
 * keep their volumes.
 *
 * @param definition as Marathon returns it, with its version
 */
export function recordInstances(
    definition: JsonObject,
    { found, unseen, stoppedIds }: KnownInstances,
): InstanceRecord[] {
    const version = asString(definition["version"]);
    const running = found.filter(isRunning);
    const others = [...found.filter((one) => !isRunning(one)), ...unseen.map((one) => ({ ...one, volumes: [] }))];
    const wasWanted = ({ id }: FoundInstance): number => Number(!stoppedIds.includes(id));
    const lastStart = ({ tasks }: FoundInstance): string => tasks[0]?.since ?? "";
    others.sort((a, b) => wasWanted(b) - wasWanted(a) || lastStart(b).localeCompare(lastStart(a)));
    const places = Math.max(running.length, instancesOf(definition));
    return [...running, ...others].flatMap((instance, index): InstanceRecord[] => {
        const goal = index < places ? "Running" : "Stopped";
        if (goal === "Stopped" && instance.reservation === undefined) return [];
        const tasks = isRunning(instance) ? instance.tasks : listEndedTasks(instance, definition);
        return [{ ...instance, version, goal, tasks: tasks.map((task) => fitPorts(task, definition)) }];
    });
}
