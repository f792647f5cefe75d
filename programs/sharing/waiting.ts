/** Work that waits for room, from the answers of Marathon, Metronome and the site's own frameworks. */
import { type App, type Demand, demandOfApp, demandOfJob, demandOfPod } from "../../definitions/marathon";
import { type GpuPolicy, withGpuPolicy } from "../../definitions/placement/rule";
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";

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
const parseTime = (time: unknown): number | undefined =>
    Date.parse(asString(time).replace(/\+0000$/, "Z")) || undefined;

/**
 * Leaves out apps and pods that are delayed after failures: more room would not help them.
 * @param answer of `GET /v2/queue`
 */
export const listQueueEntries = (answer: unknown): JsonObject[] =>
    objectsIn(asObject(answer)["queue"]).filter(({ delay }) => asNumber(asObject(delay)["timeLeftSeconds"]) <= 0);

export function parseQueueEntry({ app, pod, count, since }: JsonObject): Waiting {
    const definition = asObject(app ?? pod) as App;
    return {
        name: `${app === undefined ? "pod" : "app"} ${asString(definition["id"])}`,
        count: asNumber(count),
        demand: app === undefined ? demandOfPod(definition) : demandOfApp(definition),
        sinceMs: parseTime(since),
    };
}

export const findWaitingInstances = (answer: unknown): Waiting[] => listQueueEntries(answer).map(parseQueueEntry);

/**
 * Runs that have no task yet.
 * @param jobs with their active runs
 */
export function findWaitingRuns(jobs: readonly JsonObject[], role: string): Waiting[] {
    return jobs.map((job) => {
        const runs = objectsIn(job["activeRuns"]).filter(({ tasks }) => objectsIn(tasks).length === 0);
        const [first] = runs.map(({ createdAt }) => asString(createdAt)).sort();
        return {
            name: `job ${asString(job["id"])}`,
            count: runs.length,
            demand: demandOfJob(job, role),
            sinceMs: parseTime(first),
        };
    });
}

/** @param status the `/status.json` of a framework's leader */
export const findWaitingTasks = (status: unknown): Waiting[] =>
    objectsIn(asObject(status)["waiting"]) as unknown as Waiting[];
