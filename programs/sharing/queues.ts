/** Asks the site's other schedulers what waits for room. */
import { readFileSync } from "node:fs";
import { readFrameworkLeader } from "../../clients/frameworkLeader";
import type { Endpoint, HttpTimeouts } from "../../clients/http/group";
import { MarathonClient } from "../../clients/marathon/client";
import { isResident } from "../../definitions/marathon/defaults";
import { listInstances } from "../../clients/marathon/instances";
import type { QueueEntry } from "../../clients/marathon/queue";
import { findOwner } from "../../clients/mesos/taskOwner";
import { readTaskSummaries } from "../../clients/mesos/tasks";
import type { LiveJob } from "../../clients/metronome/answers";
import { MetronomeClient } from "../../clients/metronome/client";
import { readSecretFile } from "../../clients/scheduler";
import type { QueueSettings } from "./settings";
import { applyGpuPolicy, findWaitingRuns, findWaitingTasks, needsRoom, toWaiting, type Waiting } from "./waiting";

/** The next survey asks again. */
const TIMEOUTS: HttpTimeouts = { answerMs: 5000, failoverMs: 1000, retryMs: 300 };

const MAX_STAGING_TASKS = 500;

/** Reads an endpoint of the leading master. */
export type MasterReader = (path: string) => Promise<unknown>;

export interface Queue {
    readonly title: string;
    readonly read: () => Promise<Waiting[]>;
}

async function readEntry(client: MarathonClient, entry: QueueEntry): Promise<Waiting> {
    const work = toWaiting(entry);
    const { count, demand } = work;
    // The masters do not say which of an agent's disks could take the volume.
    if (count === 0 || (demand.disks ?? []).length > 0) return { ...work, count: 0 };
    const { kind, definition } = entry;
    const instances = await listInstances(client, kind, definition.id);
    const placedOn = instances.flatMap(({ isCurrent, host }) => (isCurrent ? (host ?? []) : []));
    // An instance that already has a volume waits for its own reservation, which no worker uses.
    return {
        ...work,
        placedOn,
        count: isResident(definition) ? Math.min(count, demand.instances - instances.length) : count,
    };
}

/**
 * Metronome lists a run's task only after its first status update (TaskState.scala), which can follow a long download of an image. The
 * master knows such tasks, and sorts them first (`TaskComparator` in readonly_handler.cpp).
 */
export async function findUnplacedRuns(
    jobs: readonly LiveJob[],
    role: string,
    readMaster: MasterReader,
): Promise<Waiting[]> {
    if (findWaitingRuns(jobs, role).every(({ count }) => count === 0)) return [];
    const tasks = await readTaskSummaries({ readPath: readMaster }, { order: "asc", limit: `${MAX_STAGING_TASKS}` });
    const owners = tasks.map(({ id }) => findOwner(id, "", false));
    const placed = new Set(owners.flatMap((owner) => (owner.kind === "job" ? owner.run : [])));
    const withoutPlaced = (job: LiveJob): LiveJob => ({
        ...job,
        activeRuns: job.activeRuns.filter(({ id }) => !placed.has(id)),
    });
    return findWaitingRuns(jobs.map(withoutPlaced), role);
}

/** Room is of no use to a leader that has no master. */
async function readLeader(title: string, urls: readonly string[]): Promise<Waiting[]> {
    const leader = await readFrameworkLeader(title, { urls }, TIMEOUTS.answerMs, ({ master }) => master !== undefined);
    if (leader === undefined) throw new Error("no leader answers");
    return findWaitingTasks(leader);
}

export function connectQueue(
    { title, kind, urls, role = "*", gpuPolicy, user, passwordFile, authoritiesFile }: QueueSettings,
    readMaster: MasterReader,
): Queue {
    const endpoint: Endpoint = {
        urls,
        username: user,
        password: passwordFile && readSecretFile(passwordFile, `the password of ${title}`),
        ca: authoritiesFile && readFileSync(authoritiesFile, "utf8"),
    };
    switch (kind) {
        case "marathon": {
            const client = new MarathonClient(endpoint, TIMEOUTS);
            const read = async (): Promise<Waiting[]> =>
                applyGpuPolicy(
                    await Promise.all(
                        (await client.readQueue()).filter(needsRoom).map((entry) => readEntry(client, entry)),
                    ),
                    gpuPolicy,
                );
            return { title, read };
        }
        case "metronome": {
            const client = new MetronomeClient(endpoint, TIMEOUTS);
            return {
                title,
                read: async () =>
                    applyGpuPolicy(
                        await findUnplacedRuns(await client.listJobsWithRuns(), role, readMaster),
                        gpuPolicy,
                    ),
            };
        }
        case "framework":
            return { title, read: () => readLeader(title, urls) };
    }
}
