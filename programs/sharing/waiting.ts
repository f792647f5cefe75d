/** Work that waits for room, from the answers of Marathon, Metronome and the site's own frameworks. */
import { type Demand, demandOfApp, demandOfJob, demandOfPod } from "../../definitions/marathon";
import type { QueueEntry } from "../../clients/marathon/queue";
import type { LiveJob } from "../../clients/metronome/answers";
import { type GpuPolicy, withGpuPolicy } from "../../definitions/placement/rule";

/** Equal tasks that have no agent yet. */
export interface Waiting {
    /** What needs them, e.g. "job nightly". */
    readonly name: string;
    readonly count: number;
    /** Of one task. */
    readonly demand: Demand;
    /** Milliseconds since 1970. @default - unknown */
    readonly sinceMs?: number | undefined;
    /** The hosts that their framework uses. @default all */
    readonly hosts?: readonly string[] | undefined;
    /** @default none */
    readonly excludedHosts?: readonly string[];
    /** The hosts of the tasks that constraints compare them with, one for each task. @default none */
    readonly placedOn?: readonly string[];
    /** Their framework keeps them to the quota of their role's parent. @default false */
    readonly keepsParentQuota?: boolean;
    /** Of workers that take turns with other projects. */
    readonly project?: string;
    /** Their scheduler has stopped answering. @default false */
    readonly isUnconfirmed?: boolean;
}

export const applyGpuPolicy = (waiting: readonly Waiting[], policy: GpuPolicy | undefined): Waiting[] =>
    waiting.map((work) => ({ ...work, demand: withGpuPolicy(work.demand, policy) }));

/** Metronome writes +0000 for UTC. */
const parseTime = (time: string): number | undefined => Date.parse(time.replace(/\+0000$/, "Z")) || undefined;

/** More room would not help an app or pod that is delayed after failures. */
export const needsRoom = ({ delaySec }: QueueEntry): boolean => delaySec <= 0;

export const toWaiting = ({ kind, definition, waiting, since }: QueueEntry): Waiting => ({
    name: `${kind} ${definition.id}`,
    count: waiting,
    demand: kind === "pod" ? demandOfPod(definition) : demandOfApp(definition),
    sinceMs: parseTime(since),
});

export const findWaitingInstances = (queue: readonly QueueEntry[]): Waiting[] => queue.filter(needsRoom).map(toWaiting);

/** Runs that have no task yet. */
export function findWaitingRuns(jobs: readonly LiveJob[], role: string): Waiting[] {
    return jobs.map(({ id, definition, activeRuns }) => {
        const runs = activeRuns.filter(({ tasks }) => tasks.length === 0);
        const [first] = runs.map(({ createdAt }) => createdAt).sort();
        return {
            name: `job ${id}`,
            count: runs.length,
            demand: demandOfJob(definition, role),
            sinceMs: first === undefined ? undefined : parseTime(first),
        };
    });
}

/** @param status the `/status.json` of the leader of one of the site's own frameworks */
export const findWaitingTasks = ({ waiting = [] }: { readonly waiting?: readonly Waiting[] }): Waiting[] => [
    ...waiting,
];
