import type { KnownTask } from "../../../programs/service/tasks";

export interface Worker extends KnownTask {
    readonly project: string;
    readonly size: string;
}

/**
 * The id contains size and project, so that a restarted framework recognizes its workers from Mesos' updates.
 * @param suffix letters and digits
 */
export const createWorkerId = (size: string, suffix: string, project: string): string =>
    `${size}.${suffix}.${encodeURIComponent(project)}`;

/** Undefined for an id that {@link createWorkerId} cannot have created. */
export function parseWorkerId(id: string): Pick<Worker, "size" | "project"> | undefined {
    const [, size, encoded] = /^([^.]+)\.[^.]+\.(.+)$/.exec(id) ?? [];
    if (size === undefined || encoded === undefined) {
        return undefined;
    }
    try {
        return { size, project: decodeURIComponent(encoded) };
    } catch {
        return undefined;
    }
}
