/** The maintenance schedule of a cluster: one document, which every change replaces as a whole. */
import { type JsonObject, asObject, formatValue, objectsIn } from "../../common/json";

export interface Machine {
    readonly hostname: string;
    readonly ip: string;
}

/** Mesos compares host names without regard to case (include/mesos/type_utils.hpp). */
export const machineKey = ({ hostname, ip }: Machine): string => `${hostname.toLowerCase()} ${ip}`;

export const parseMachines = (value: unknown): Machine[] =>
    objectsIn(value).map(({ hostname, ip }) => ({ hostname: formatValue(hostname), ip: formatValue(ip) }));

/** @param answer GET_MAINTENANCE_SCHEDULE @returns the windows in the form that the operator API takes */
export const windowsIn = (answer: JsonObject): JsonObject[] =>
    objectsIn(asObject(asObject(answer["get_maintenance_schedule"])["schedule"])["windows"]);

/** The windows without one machine; undefined if none contains it. */
export function withoutMachine(windows: readonly JsonObject[], machine: Machine): JsonObject[] | undefined {
    const isOther = (id: JsonObject): boolean =>
        parseMachines([id]).every((one) => machineKey(one) !== machineKey(machine));
    const others = windows.map((window) => ({
        ...window,
        machine_ids: objectsIn(window["machine_ids"]).filter(isOther),
    }));
    const isScheduled = windows.some((window, index) => {
        const remaining = others[index]?.machine_ids.length;
        return objectsIn(window["machine_ids"]).length !== remaining;
    });
    return isScheduled ? others.filter(({ machine_ids: ids }) => ids.length > 0) : undefined;
}

/** The last change of each cluster's schedule. */
const turns = new Map<string, Promise<unknown>>();

/** Changes a cluster's schedule one at a time. */
export function changeInTurn<T>(
    masters: readonly { readonly address: string; readonly port: number }[],
    change: () => Promise<T>,
): Promise<T> {
    const key = masters
        .map(({ address, port }) => `${address}:${port}`)
        .sort()
        .join();
    const turn = (turns.get(key) ?? Promise.resolve()).then(change, change);
    turns.set(key, turn);
    return turn;
}
