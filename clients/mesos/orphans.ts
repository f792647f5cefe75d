/** Tasks and volumes whose framework has no scheduler. */
import { asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { reservationLabels } from "../marathon/storage/ids";
import type { OperatorApi } from "./client";
import { type PersistentVolume, volumesIn } from "./volumes";

export interface FrameworkVolume extends PersistentVolume {
    readonly frameworkId: string;
}

export interface OrphanedFramework {
    readonly id: string;
    /** Undefined when the masters know only its volumes. */
    readonly name: string | undefined;
    /** Id of a connected framework of the same name. */
    readonly successorId: string | undefined;
    readonly taskIds: readonly string[];
    readonly volumes: readonly PersistentVolume[];
}

const valueOf = (id: unknown): string => asString(asObject(id)["value"]);

async function list(api: OperatorApi, what: "agents" | "frameworks" | "tasks"): Promise<JsonObject[]> {
    const answer = await api.callOperatorApi(`GET_${what.toUpperCase()}`, {});
    return objectsIn(asObject(answer[`get_${what}`])[what]);
}

/** For Mesos, a reservation belongs to a role. Marathon labels its own with its id, and uses no others. @returns "" without that label */
function frameworkOf(resource: JsonObject): string {
    const { labels } = asObject(objectsIn(resource["reservations"]).at(-1)?.["labels"]);
    return valueOf(objectsIn(labels).find(({ key }) => key === reservationLabels.framework));
}

const resourcesOf = (agent: JsonObject): JsonObject[] => objectsIn(agent["total_resources"]).filter(frameworkOf);

const volumesOf = (agent: JsonObject): FrameworkVolume[] =>
    resourcesOf(agent).flatMap((resource) =>
        volumesIn([resource], asString(asObject(agent["agent_info"])["hostname"])).map((volume) => ({
            ...volume,
            frameworkId: frameworkOf(resource),
        })),
    );

export const listMarathonVolumes = async (api: OperatorApi): Promise<FrameworkVolume[]> =>
    (await list(api, "agents")).flatMap(volumesOf);

/** Those of one Marathon, including its volumes. */
export async function listReservations(
    api: OperatorApi,
    frameworkId: string,
): Promise<{ agentId: string; resources: JsonObject[] }[]> {
    return (await list(api, "agents")).flatMap((agent) => {
        const resources = resourcesOf(agent).filter((resource) => frameworkOf(resource) === frameworkId);
        return resources.length === 0 ? [] : { agentId: valueOf(asObject(agent["agent_info"])["id"]), resources };
    });
}

/**
 * @param countsReservations also lists those that have left nothing but reservations
 * @throws {UserError} when the masters do not answer
 */
export async function listOrphans(api: OperatorApi, countsReservations = false): Promise<OrphanedFramework[]> {
    const [listed, agents] = await Promise.all([list(api, "frameworks"), list(api, "agents")]);
    const volumes = agents.flatMap(volumesOf);
    const frameworks = listed.map(({ framework_info: info, connected }) => ({
        id: valueOf(asObject(info)["id"]),
        name: asString(asObject(info)["name"]),
        isConnected: connected === true,
    }));
    const connected = frameworks.filter(({ isConnected }) => isConnected);
    // The list of tasks is long.
    const tasks = connected.length === frameworks.length ? [] : await list(api, "tasks");
    const ownerOf = (task: JsonObject): string => valueOf(task["framework_id"]);
    const ids = new Set([...tasks.map(ownerOf), ...volumes.map(({ frameworkId }) => frameworkId)]);
    if (countsReservations) for (const resource of agents.flatMap(resourcesOf)) ids.add(frameworkOf(resource));
    for (const { id } of connected) ids.delete(id);
    return [...ids].sort().map((id) => {
        const name = frameworks.find((framework) => framework.id === id)?.name;
        return {
            id,
            name,
            successorId: connected.find((framework) => framework.name === name)?.id,
            taskIds: tasks.filter((task) => ownerOf(task) === id).map((task) => valueOf(task["task_id"])),
            volumes: volumes.filter(({ frameworkId }) => frameworkId === id),
        };
    });
}
