/** Whether an agent can keep its reservations under new settings. */
import { asNumber, asObject, type JsonObject, objectsIn } from "../../../common/json";
import { containsRanges, type NumberRange } from "../../../common/ranges";
import type { AgentResources } from "../../plan/types";

/**
 * An agent reads its reservations and volumes from `meta/resources`, even under a new id, and does not start if they do not fit its
 * resources (Slave::recover in src/slave/slave.cpp of Mesos).
 *
 * @param present the agent's resources as the masters report them
 */
export function canKeepReservations(
    present: readonly JsonObject[],
    before: AgentResources,
    after: AgentResources,
): boolean {
    const kept = present.filter(
        ({ reservations, disk }) =>
            objectsIn(reservations).some(({ type }) => type === "DYNAMIC") ||
            asObject(disk)["persistence"] !== undefined,
    );
    if (kept.length === 0) return true;
    const select = (wanted: string): JsonObject[] => kept.filter(({ name }) => name === wanted);
    // Mesos counts in thousandths.
    const fits = (name: string, limit = 0): boolean =>
        select(name).reduce((sum, { scalar }) => sum + asNumber(asObject(scalar)["value"]), 0) < limit + 0.0005;
    const ports = select("ports")
        .flatMap(({ ranges }) => objectsIn(asObject(ranges)["range"]))
        .map(({ begin, end }): NumberRange => [asNumber(begin), asNumber(end)]);
    return (
        before.role === after.role &&
        fits("cpus", after.cpus) &&
        fits("mem", after.memMiB) &&
        fits("disk", after.diskMiB) &&
        fits("gpus", after.gpus) &&
        containsRanges(after.ports, ports)
    );
}
