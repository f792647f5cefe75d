/** Tasks and volumes whose framework has no scheduler. */
import { reservationLabels } from "../marathon/storage/ids";
import { mapLabels, type Resource } from "./messages";
import { type Agent, getAgents, getFrameworks, type OperatorApi } from "./operator";
import { getTasks } from "./tasks";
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

/** For Mesos, a reservation belongs to a role. Marathon labels its own with its id, and uses no others. */
const frameworkOf = ({ reservations }: Resource): string | undefined =>
    mapLabels(reservations?.at(-1)?.labels)[reservationLabels.framework] || undefined;

const volumesOf = ({ resources = [], hostname }: Agent): FrameworkVolume[] =>
    resources.flatMap((resource) => {
        const frameworkId = frameworkOf(resource);
        return frameworkId === undefined
            ? []
            : volumesIn([resource], hostname).map((volume) => ({ ...volume, frameworkId }));
    });

export const listMarathonVolumes = async (api: OperatorApi): Promise<FrameworkVolume[]> =>
    (await getAgents(api)).agents.flatMap(volumesOf);

/** Those of one Marathon, including its volumes. */
export async function listReservations(
    api: OperatorApi,
    frameworkId: string,
): Promise<{ agentId: string; resources: Resource[] }[]> {
    return (await getAgents(api)).agents.flatMap(({ id: agentId, resources: all = [] }) => {
        const resources = all.filter((resource) => frameworkOf(resource) === frameworkId);
        return resources.length === 0 ? [] : { agentId, resources };
    });
}

/**
 * @param countsReservations also lists those that have left nothing but reservations
 * @throws {UserError} when the masters do not answer
 */
export async function listOrphans(api: OperatorApi, countsReservations = false): Promise<OrphanedFramework[]> {
    const [frameworks, { agents }] = await Promise.all([getFrameworks(api), getAgents(api)]);
    const volumes = agents.flatMap(volumesOf);
    const connected = frameworks.filter((framework) => framework.connected);
    // The list of tasks is long.
    const tasks = connected.length === frameworks.length ? [] : (await getTasks(api)).held;
    const reserved = countsReservations ? agents.flatMap(({ resources = [] }) => resources) : [];
    const ids = new Set([
        ...[...tasks, ...volumes].map(({ frameworkId }) => frameworkId),
        ...reserved.flatMap((resource) => frameworkOf(resource) ?? []),
    ]);
    for (const { id } of connected) ids.delete(id);
    return [...ids].sort().map((id) => {
        const name = frameworks.find((framework) => framework.id === id)?.name;
        return {
            id,
            name,
            successorId: connected.find((framework) => framework.name === name)?.id,
            taskIds: tasks.filter(({ frameworkId }) => frameworkId === id).map((task) => task.id),
            volumes: volumes.filter(({ frameworkId }) => frameworkId === id),
        };
    });
}
