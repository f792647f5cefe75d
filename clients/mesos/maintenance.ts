/** The maintenance schedule of a cluster: one document, which every change replaces as a whole. */
import * as z from "zod";
import { listOf } from "../answer";
import { nanosecondsSchema } from "./messages";
import { defineRead } from "./operator";

/** Mesos needs only one of the two. */
const machineSchema = z.object({ hostname: z.string().optional(), ip: z.string().optional() });

const windowSchema = z.object({
    machine_ids: z.array(machineSchema),
    unavailability: z.object({ start: nanosecondsSchema, duration: nanosecondsSchema.optional() }),
});

export const scheduleSchema = z.object({ windows: listOf(windowSchema) });

export type Machine = z.infer<typeof machineSchema>;
export type Window = z.infer<typeof windowSchema>;

/** Mesos compares host names without regard to case (include/mesos/type_utils.hpp). */
export const machineKey = ({ hostname = "", ip = "" }: Machine): string => `${hostname.toLowerCase()} ${ip}`;

export const getWindows = defineRead(
    "GET_MAINTENANCE_SCHEDULE",
    z.object({ schedule: scheduleSchema.prefault({}) }).transform(({ schedule }) => schedule.windows),
);

/** The windows without one machine; undefined if none contains it. */
export function withoutMachine(windows: readonly Window[], machine: Machine): Window[] | undefined {
    const isOther = (other: Machine): boolean => machineKey(other) !== machineKey(machine);
    if (windows.every(({ machine_ids: ids }) => ids.every(isOther))) return undefined;
    return windows
        .map((window) => ({ ...window, machine_ids: window.machine_ids.filter(isOther) }))
        .filter(({ machine_ids: ids }) => ids.length > 0);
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
