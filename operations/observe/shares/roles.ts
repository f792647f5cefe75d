/** Reads the roles' shares from the masters and the schedulers. */
import { findWaitingInstances, findWaitingRuns, type Waiting } from "../../../programs/sharing/waiting";
import { schedulerRole } from "../../../site/plan/schedulers";
import { listNeeds } from "../../../site/workloads/workload";
import type { SiteServers } from "../servers";
import { readFrameworkShares } from "./frameworks";
import { listRoleShares, type SiteShares } from "./roleShares";
import { readTaskQueue } from "./taskQueues";

/** @returns undefined if the masters do not answer */
export async function readShares({ snapshot, access: { site, plan } }: SiteServers): Promise<SiteShares | undefined> {
    const jobRole = site.metronome === undefined ? "*" : schedulerRole(site, site.metronome);
    const unread: string[] = [];
    const noteSilence = (title: string): Waiting[] => {
        unread.push(title);
        return [];
    };
    const [roles, own, apps, runs, ...queued] = await Promise.all([
        snapshot.readRoles().catch(() => undefined),
        readFrameworkShares(plan),
        snapshot.readQueue().then(findWaitingInstances, () => noteSilence("Marathon")),
        snapshot.readJobs().then(
            (jobs) => findWaitingRuns(jobs, jobRole),
            () => noteSilence("Metronome"),
        ),
        ...listNeeds(site, "queues").map((queue) => readTaskQueue(plan, queue).catch(() => noteSilence(queue.title))),
    ]);
    const waiting = [...apps, ...runs, ...queued.flat(), ...own.waiting];
    const failing = own.failing.length === 0 ? undefined : own.failing;
    return (
        roles && {
            roles: listRoleShares(roles, { ...own, waiting }),
            unread: [...unread, ...own.unread].sort(),
            failing,
        }
    );
}
