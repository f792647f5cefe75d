/** A project whose workers keep failing, and the last of them. */
export interface FailingWorkers {
    readonly project: string;
    readonly count: number;
    readonly taskId: string;
    readonly agentId: string;
    /** Of Mesos. */
    readonly message: string;
}

export const describeFailures = ({ project, count, message }: FailingWorkers): string =>
    `${count} workers of ${project} have failed in a row: ${message}`;
