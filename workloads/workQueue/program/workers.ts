import type { KnownTask } from "../../../programs/service/tasks";

export interface Worker extends KnownTask {
    readonly project: string;
    readonly size: string;
    readonly launchedMs: number;
    /** Whether it finishes its jobs when it is asked to leave. Mesos kills workers of version 1.3 and before after ten seconds. */
    readonly canFinish: boolean;
    /** Of the host that it was sent to, by `markOfHost`. @default - its manager is not declared */
    readonly hostMark?: number | undefined;
}

/**
 * The id contains the worker's properties, so that a restarted framework recognizes its workers from Mesos' updates.
 * @param suffix letters and digits
 */
export function createWorkerId(
    size: string,
    suffix: string,
    project: string,
    nowMs = Date.now(),
    canFinish = true,
    hostMark?: number,
): string {
    const time = Math.floor(nowMs / 1000).toString(36);
    const host = hostMark === undefined ? "" : `-h${hostMark}`;
    return `${size}.${suffix}${host}${canFinish ? "-f" : ""}-${time}.${encodeURIComponent(project)}`;
}

/** Undefined for an id that {@link createWorkerId} cannot have created. */
export function parseWorkerId(id: string): Omit<Worker, keyof KnownTask> | undefined {
    const [, size, host, mark, time, encoded] = /^([^.]+)\.[^.]+?(?:-h(\d+))?(-f)?-([0-9a-z]+)\.(.+)$/.exec(id) ?? [];
    if (size === undefined || time === undefined || encoded === undefined) {
        return undefined;
    }
    try {
        const launchedMs = parseInt(time, 36) * 1000;
        const hostMark = host === undefined ? undefined : Number(host);
        return { size, project: decodeURIComponent(encoded), launchedMs, canFinish: mark !== undefined, hostMark };
    } catch {
        return undefined;
    }
}
