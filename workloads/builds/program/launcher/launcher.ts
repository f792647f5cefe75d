/** Starts and stops builds, as the store's queues and `pulumi-mesos build` see it. */

/** A run that waits for a builder, or has a task. */
export interface ActiveRun {
    /** Part of the ids of its tasks. */
    readonly id: string;
    readonly createdAt: string;
    readonly tasks?: readonly { readonly status?: string }[];
}

/** A job is a release or a check on one builder, such as `builds.daily.el9`. */
export interface Launcher {
    listRuns(job: string): Promise<readonly ActiveRun[]>;
    /** @returns the run's id */
    startRun(job: string): Promise<string>;
    /** Does nothing when the run has ended. */
    stopRun(job: string, id: string): Promise<void>;
}

export const isUnreachable = ({ tasks = [] }: ActiveRun): boolean =>
    tasks.some(({ status }) => status === "TASK_UNREACHABLE");
