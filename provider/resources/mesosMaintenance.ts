/** Maintenance windows: agents that are announced to be away for some time, so that frameworks avoid them. */
import { getWindows, type Machine, machineKey, type Window } from "../../clients/mesos/maintenance";
import { UserError } from "../../common/errors";
import { objectsIn, omitKeys, omitUndefined, formatValue } from "../../common/json";
import type { Properties } from "../wire";
import { MASTERS_PROPERTIES, mastersOf, type OperatorDependencies } from "./mesosOperator";
import { appliedInputs, checkThat, diffProperties, type ResourceType } from "./resource";

const parseMachines = (value: unknown): Required<Machine>[] =>
    objectsIn(value).map(({ hostname, ip }) => ({ hostname: formatValue(hostname), ip: formatValue(ip) }));

const windowId = (machines: readonly Machine[]): string => machines.map(machineKey).sort().join(", ");
const idOf = (properties: Properties): string => windowId(parseMachines(properties["machines"]));

const formatWindow = ({ machines, start, durationSec }: Properties): Window => ({
    machine_ids: parseMachines(machines),
    unavailability: omitUndefined({
        start: { nanoseconds: Date.parse(formatValue(start)) * 1e6 },
        duration: typeof durationSec === "number" ? { nanoseconds: durationSec * 1e9 } : undefined,
    }),
});

/** Keeps the declared spelling of a time unless the time itself has changed. */
function formatTime(declared: unknown, timeMs: number): string {
    const isSame = typeof declared === "string" && Date.parse(declared) === Math.round(timeMs);
    return isSame ? declared : new Date(Math.round(timeMs)).toISOString();
}

const isTime = (value: unknown): boolean =>
    typeof value === "string" &&
    /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/.test(value) &&
    !Number.isNaN(Date.parse(value));

export function mesosMaintenanceType({ connectMasters, runExclusively }: OperatorDependencies): ResourceType {
    const readWindows = (properties: Properties): Promise<Window[]> =>
        getWindows(connectMasters(mastersOf(properties)));

    /** Replaces the window `oldId`, or removes it when there is no new one. All other windows stay exactly as they are. */
    async function replaceWindow(properties: Properties, oldId: string, window?: Window): Promise<void> {
        const masters = mastersOf(properties);
        await runExclusively(masters, async () => {
            const others = (await readWindows(properties)).filter(
                ({ machine_ids: machines }) => windowId(machines) !== oldId,
            );
            const wanted = new Set(window?.machine_ids.map(machineKey));
            const taken = others
                .flatMap(({ machine_ids: machines }) => machines)
                .filter((machine) => wanted.has(machineKey(machine)));
            if (taken.length > 0)
                throw new UserError(
                    `${taken.map(({ hostname }) => hostname).join(", ")}: already in another maintenance window, and Mesos allows one per machine; nothing was changed`,
                );
            const windows = [...others, ...(window === undefined ? [] : [window])];
            await connectMasters(masters).callOperatorApi("UPDATE_MAINTENANCE_SCHEDULE", {
                update_maintenance_schedule: { schedule: { windows } },
            });
        });
    }

    return {
        check({ machines, start, durationSec }) {
            const all = parseMachines(machines);
            const isComplete = all.every(({ hostname, ip }) => hostname !== "" && ip !== "");
            const isUnique = new Set(all.map(machineKey)).size === all.length;
            const isDuration = durationSec === undefined || (typeof durationSec === "number" && durationSec > 0);
            return [
                ...checkThat(all.length > 0, "machines", "must list at least one agent"),
                ...checkThat(
                    isComplete,
                    "machines",
                    "needs hostname and ip of each agent, both as the agent registered them",
                ),
                ...checkThat(isUnique, "machines", "lists an agent twice"),
                ...checkThat(isTime(start), "start", "must be a time with its zone, e.g. 2027-01-31T22:00:00Z"),
                ...checkThat(isDuration, "durationSec", "must be a number of seconds above 0"),
            ];
        },
        diff(before, after) {
            const isSameStart = Date.parse(formatValue(before["start"])) === Date.parse(formatValue(after["start"]));
            const ignored = [...MASTERS_PROPERTIES, ...(isSameStart ? ["start"] : [])];
            return { changes: diffProperties(before, after, ignored).changes };
        },
        // At a creation, an interrupted run may have left a window of the same machines.
        ...appliedInputs(idOf, (properties, before = properties) =>
            replaceWindow(properties, idOf(before), formatWindow(properties)),
        ),
        async read(id, properties) {
            const wanted = idOf(properties) || id;
            const found = (await readWindows(properties)).find(
                ({ machine_ids: machines }) => windowId(machines) === wanted,
            );
            if (found === undefined) return undefined;
            const { start, duration } = found.unavailability;
            const startMs = start.nanoseconds / 1e6;
            const inputs = omitUndefined({
                ...omitKeys(properties, "durationSec"),
                machines: properties["machines"] ?? parseMachines(found.machine_ids),
                start: formatTime(properties["start"], startMs),
                durationSec: duration === undefined ? undefined : duration.nanoseconds / 1e9,
            });
            return { id, outputs: {}, inputs };
        },
        delete: (_id, properties) => replaceWindow(properties, idOf(properties)),
    };
}
