import type { KnownTask } from "../../../programs/service/tasks";

export interface Worker extends KnownTask {
    readonly project: string;
    readonly size: string;
    /** Undefined for workers of version 1.2 and before, which also cannot finish their jobs when they are told to end. */
    readonly launchedMs?: number | undefined;
}

/**
 * The id contains size, launch time and project, so that a restarted framework recognizes its workers from Mesos' updates.
 * @param suffix letters and digits
 */
export const createWorkerId = (size: string, suffix: string, project: string, nowMs = Date.now()): string =>
    `${size}.${suffix}-${Math.floor(nowMs / 1000).toString(36)}.${encodeURIComponent(project)}`;

/** Undefined for an id that {@link createWorkerId} cannot have created. */
export function parseWorkerId(id: string): Omit<Worker, keyof KnownTask> | undefined {
    const [, size, time, encoded] = /^([^.]+)\.[^.]+?(?:-([0-9a-z]+))?\.(.+)$/.exec(id) ?? [];
    if (size === undefined || encoded === undefined) {
        return undefined;
    }
    try {
        const launchedMs = time === undefined ? undefined : parseInt(time, 36) * 1000;
        return { size, project: decodeURIComponent(encoded), launchedMs };
    } catch {
        return undefined;
    }
}
