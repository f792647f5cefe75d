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

/** For Mesos, a volume belongs to a role. Marathon labels its volumes with its id, and uses no others. */
export async function listMarathonVolumes(api: OperatorApi): Promise<FrameworkVolume[]> {
    return (await list(api, "agents")).flatMap((agent) =>
        objectsIn(agent["total_resources"]).flatMap((resource) => {
            const { labels } = asObject(objectsIn(resource["reservations"]).at(-1)?.["labels"]);
            const frameworkId = valueOf(objectsIn(labels).find(({ key }) => key === reservationLabels.framework));
            const volumes = volumesIn([resource], asString(asObject(agent["agent_info"])["hostname"]));
            return frameworkId === "" ? [] : volumes.map((volume) => ({ ...volume, frameworkId }));
        }),
    );
}

/** @throws {UserError} when the masters do not answer */
export async function listOrphans(api: OperatorApi): Promise<OrphanedFramework[]> {
    const [listed, volumes] = await Promise.all([list(api, "frameworks"), listMarathonVolumes(api)]);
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
