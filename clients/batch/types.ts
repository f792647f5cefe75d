/** A batch is work that has tasks of its own below those of Mesos, as a campaign does. Its server lists and controls them. */

/**
 * - `pause`: starts no further task; running ones finish.
 * - `resume`: continues a paused or cancelled campaign.
 * - `cancel`: also ends the running tasks. With a task: ends only that one, as failed.
 * - `retry`: checks the requirements again, and queues the failed tasks. With a task: only that one, even if it is running or done.
 * - `verify`: checks all results, and makes the missing and damaged ones again. It also compares remote inputs with their digests.
 */
export const ACTIONS = ["pause", "resume", "cancel", "retry", "verify"] as const;
export type Action = (typeof ACTIONS)[number];

export const TASK_STATES = ["waiting", "running", "done", "failed"] as const;

/** One time that a worker has begun a task. */
export interface TaskStart {
    /** @default - the worker was lost before the manager saw it */
    readonly host?: string;
    /** ISO 8601. */
    readonly began: string;
    /** @default - it is running */
    readonly sec?: number;
    /** E.g. "done", "exit status 9: no field map" or "its worker ended: it was evicted for the app /web". @default - it is running */
    readonly end?: string;
    /** The most that it was seen to use. Memory is sampled, so very short tasks have no figure. */
    readonly peakMemMiB?: number;
    readonly peakDiskMiB?: number;
}

export interface TaskReport {
    /** E.g. `job-000017`, `reconstruction-00003`, `merge-1-00001`. */
    readonly task: string;
    readonly state: (typeof TASK_STATES)[number];
    /** Of the running or last attempt. */
    readonly host?: string;
    /** Duration of that attempt so far. */
    readonly sec?: number;
    /** Attempts that have failed. */
    readonly failures: number;
    /** Also counts the starts that lost their worker. Versions up to 1.3 recorded none. */
    readonly starts?: number;
    /** The latest starts, the newest last. A running task lists only earlier ones. */
    readonly history?: readonly TaskStart[];
    /** Of the last failure, unless the task is done. */
    readonly cause?: string;
    /** Its results, or what a failed task has left: paths on the server without the first slash, or URLs. */
    readonly files: readonly string[];
}

export interface TaskList {
    readonly tasks: readonly TaskReport[];
    /** The parameter `after` for the next page, if there is one. */
    readonly next?: string;
}
