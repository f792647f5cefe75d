/** Whether an agent can keep its reservations under new settings. */
import { listPorts, type Resource, sumScalars } from "../../../clients/mesos/messages";
import { containsRanges } from "../../../common/ranges";
import type { AgentResources } from "../../plan/types";

/** The path of the disk that a resource is on; empty for the one of the work directory, and for other resources. */
const diskPathOf = ({ disk }: Resource): string => (disk?.source?.mount ?? disk?.source?.path)?.root ?? "";

/**
 * An agent reads its reservations and volumes from `meta/resources`, even under a new id, and does not start if they do not fit its
 * resources (Slave::recover in src/slave/slave.cpp of Mesos).
 *
 * @param present the agent's resources as the masters report them
 */
export function canKeepReservations(
    present: readonly Resource[],
    before: AgentResources,
    after: AgentResources,
): boolean {
    const kept = present.filter(
        ({ reservations = [], disk }) =>
            reservations.some(({ type }) => type === "DYNAMIC") || disk?.persistence !== undefined,
    );
    if (kept.length === 0) return true;
    const select = (wanted: string, path = ""): Resource[] =>
        kept.filter((resource) => resource.name === wanted && diskPathOf(resource) === path);
    // Mesos counts in thousandths.
    const fits = (name: string, limit = 0, path?: string): boolean =>
        sumScalars(select(name, path), name) < limit + 0.0005;
    const keepsDisks = (before.disks ?? []).every(({ type, path, sizeMiB }) => {
        const size = after.disks?.find((disk) => disk.type === type && disk.path === path)?.sizeMiB;
        return fits("disk", type === "mount" && size !== sizeMiB ? 0 : size, path);
    });
    return (
        before.role === after.role &&
        fits("cpus", after.cpus) &&
        fits("mem", after.memMiB) &&
        fits("disk", after.diskMiB) &&
        keepsDisks &&
        fits("gpus", after.gpus) &&
        containsRanges(after.ports, listPorts(kept))
    );
}
