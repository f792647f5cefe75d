/** Decides which workers of the users' clusters are started and ended. */
import { type Offer, type Resource, sumScalar, type TaskStatus } from "../../../clients/scheduler";
import { groupBy } from "../../../common/groupBy";
import { recordFailure, recordSuccess, remainingAvoidanceMs } from "../../../programs/service/hosts";
import { type MissingTasks, type Placement, placeTasks, REFUSE_SEC } from "../../../programs/service/placing";
import { isStuck } from "../../../programs/service/tasks";
import { TaskTracker } from "../../../programs/service/taskTracker";
import type { Waiting } from "../../../programs/sharing/waiting";
import { refuse } from "../../../programs/service/routes";
import { Cluster, clusterKey } from "./cluster";
import { explainExit } from "./launch";
import { QuotaUse } from "./quotas";
import type { Failure, Lease, LeaseAnswer } from "./requests";
import { type Config, rolesOf } from "./settings";
import { type Claim, planTransfers } from "./shares";
import { findMisfit, fitsInto, limitSize, NOTHING, type Size, subtractSize, sumSizes } from "./sizes";
import { parseWorkerId, type Worker } from "./task";

export interface MissingWorkers extends MissingTasks {
    readonly cluster: Cluster;
}

/** A call to kill a task may get lost. */
const KILL_AGAIN_MS = 10_000;
/** Time for Mesos to offer the resources of retired workers to the users who wait. */
const HANDOVER_MS = 10_000;
const MAX_CLAIM_PAUSE_MS = 600_000;
/** Resources that are still unused have been offered again by then. */
const SPARE_MS = 1.5 * REFUSE_SEC.tooSmall * 1000;

const sizeOfResources = (resources: readonly Resource[]): Size => ({
    cpus: sumScalar(resources, "cpus"),
    memMiB: sumScalar(resources, "mem"),
    diskMiB: sumScalar(resources, "disk"),
});

export class ClusterTracker extends TaskTracker<Worker, MissingWorkers> {
    public readonly clusters = new Map<string, Cluster>();
    public readonly counters = { launched: 0, failed: 0, retired: 0 };
    /** When Mesos was last asked to end a task, by its id. */
    private readonly killedMs = new Map<string, number>();
    /** What was left of each agent's last offer, by its id. */
    private readonly leftovers = new Map<string, { readonly size: Size; readonly atMs: number }>();
    /** Workers that are retired for other users. Until that is over, their users get no new ones. */
    private handover = { ids: new Set<string>(), givers: new Set<string>(), untilMs: 0 };
    private hasFreedRoom = false;

    public constructor(
        protected override readonly config: Config,
        private readonly startedMs: number,
    ) {
        super(config, rolesOf(config));
    }

    /** The notebook shows the message of a refusal. */
    public renewLease(user: string, lease: Lease, nowMs: number): LeaseAnswer {
        const cluster = this.clusters.get(clusterKey(user, lease.cluster)) ?? this.addCluster(user, lease, nowMs);
        // A request that is late or repeated must not undo a newer one.
        if (lease.sentMs > cluster.lease.sentMs) cluster.renew(lease, nowMs);
        const problems = [...cluster.describeFailures(nowMs), ...this.describeWait(cluster, nowMs)];
        return { maxWorkers: cluster.owner.maxWorkers, ended: [...cluster.ended], problems };
    }

    private addCluster(user: string, lease: Lease, nowMs: number): Cluster {
        const { users, agents, clustersPerUser } = this.config;
        const owner = users[user];
        if (owner === undefined) refuse(403, "the user is unknown");
        // A cluster that has workers keeps them when the site changes.
        const misfit = findMisfit(lease.size, Object.values(agents), owner.limits);
        if (misfit !== undefined && lease.connected.length === 0) refuse(400, misfit);
        const others = [...this.clusters.values()].filter((cluster) => cluster.user === user);
        // The former cluster at this address has ended. So have silent ones, if their notebook has restarted on other ports.
        const former = others.find((cluster) => cluster.lease.scheduler === lease.scheduler);
        if (former !== undefined && former.lease.sentMs > lease.sentMs) refuse(400, "this cluster has ended");
        if (former !== undefined) this.clusters.delete(former.key);
        else if (others.length >= clustersPerUser) {
            const [oldest] = others.sort((a, b) => a.renewedMs - b.renewedMs);
            if (oldest?.isActive(nowMs) !== false) refuse(400, `${user} already has ${others.length} clusters`);
            this.clusters.delete(oldest.key);
        }
        const cluster = new Cluster(user, owner, lease, nowMs);
        this.clusters.set(cluster.key, cluster);
        return cluster;
    }

    public reportFailure(user: string, { cluster: id, name, message }: Failure): void {
        const cluster = this.clusters.get(clusterKey(user, id));
        if (cluster?.wants(name) === true) cluster.reports.set(name, message);
    }

    private describeWait(cluster: Cluster, nowMs: number): string[] {
        const { user, owner } = cluster;
        if (this.unstartedNames(cluster).length === 0) return [];
        const own = [...this.tasks.values()].filter((worker) => worker.user === user);
        if (own.length >= owner.maxWorkers) return [`${user} has reached the limit of ${owner.maxWorkers} workers`];
        const isStarved = this.workersOf(cluster).length === 0 && cluster.waitedMs(nowMs) > 2000 * this.config.shareSec;
        return isStarved ? [`no worker yet: no agent has room, or the role ${owner.role} has used up its quota`] : [];
    }

    public workersOf({ key }: Cluster): Worker[] {
        return [...this.tasks.values()].filter(({ cluster }) => cluster === key);
    }

    /** Connected workers are never started, even if Mesos has not reported their tasks yet. */
    public unstartedNames(cluster: Cluster): number[] {
        if (cluster.lease.waiting.length === 0) return [];
        const started = new Set(this.workersOf(cluster).map(({ name }) => name));
        return [...new Set(cluster.lease.waiting)].filter((name) => cluster.wants(name) && !started.has(name));
    }

    /** Workers that active clusters want, within their users' limits. */
    public wantedWorkers(nowMs: number): MissingWorkers[] {
        const counts = new Map<string, number>();
        for (const { user } of this.tasks.values()) counts.set(user, (counts.get(user) ?? 0) + 1);
        return [...this.clusters.values()].flatMap((cluster) => {
            const { key, user, owner } = cluster;
            const present = counts.get(user) ?? 0;
            const count = Math.min(this.unstartedNames(cluster).length, owner.maxWorkers - present);
            if (count <= 0 || !cluster.isActive(nowMs)) return [];
            counts.set(user, present + count);
            return [{ key, count, role: owner.role, cluster }];
        });
    }

    public missingTasks(nowMs: number): MissingWorkers[] {
        const { givers, untilMs } = this.handover;
        return this.wantedWorkers(nowMs).filter(({ cluster }) => nowMs >= untilMs || !givers.has(cluster.user));
    }

    protected describeMissing({ cluster, role, count }: MissingWorkers, nowMs: number): Omit<Waiting, "count"> {
        const { size, cluster: id } = cluster.lease;
        const byHost = groupBy([...this.tasks.values()], (worker) => this.hostOf(worker) ?? "");
        const usable = Object.entries(this.config.agents).filter(
            ([host, room]) =>
                fitsInto(sumSizes([size, ...(byHost.get(host) ?? []).map((worker) => worker.size)]), room) &&
                remainingAvoidanceMs(cluster.hosts, host, nowMs) === 0,
        );
        return {
            name: `Dask cluster ${id} of ${cluster.user}`,
            demand: { ...size, gpus: 0, instances: count, role, constraints: [], hostPorts: [] },
            hosts: usable.map(([host]) => host),
            keepsParentQuota: true,
        };
    }

    /** Workers leave room for an agent's notebooks, also while those restart. */
    protected placeTasks(offers: readonly Offer[], nowMs: number): Placement<MissingWorkers> {
        const byAgent = groupBy([...this.tasks.values()], ({ agentId = "" }) => agentId);
        const rooms = new Map<string, Size>();
        for (const { agent_id: id, hostname } of offers) {
            const used = sumSizes(byAgent.get(id.value)?.map(({ size }) => size) ?? []);
            rooms.set(hostname, subtractSize(this.config.agents[hostname] ?? NOTHING, used));
        }
        const roomOn = (host: string): Size => rooms.get(host) ?? NOTHING;
        const quotas = new QuotaUse(this.config.users, this.tasks.values());
        const placement = placeTasks(this.missingTasks(nowMs), offers, this.hosts, nowMs, {
            resourcesOf: ({ cluster }) => {
                const { cpus, memMiB, diskMiB } = cluster.lease.size;
                return { cpus, mem: memMiB, disk: diskMiB };
            },
            ports: [0],
            isAllowed: ({ cluster: { user, lease, hosts } }, { hostname }) =>
                quotas.allows({ user, size: lease.size }) &&
                fitsInto(lease.size, roomOn(hostname)) &&
                remainingAvoidanceMs(hosts, hostname, nowMs) === 0,
            onPlaced: ({ cluster }, { hostname }) => {
                rooms.set(hostname, subtractSize(roomOn(hostname), cluster.lease.size));
                quotas.add({ user: cluster.user, size: cluster.lease.size });
                cluster.claims = { count: 0, nextMs: 0 };
            },
        });
        for (const offer of offers) {
            const { tasks = [] } = placement.launches.find((launch) => launch.offer === offer) ?? {};
            const taken = sizeOfResources(tasks.flatMap(({ resources }) => resources));
            const size = limitSize(subtractSize(sizeOfResources(offer.resources), taken), roomOn(offer.hostname));
            this.leftovers.set(offer.agent_id.value, { size, atMs: nowMs });
        }
        return placement;
    }

    /** Drops clusters whose lease has expired, and retires workers for users who lack their share. */
    public review(nowMs: number): void {
        // Offers that were refused because of a quota may be of use now.
        if (this.hasFreedRoom) this.forgetOfferCalls();
        this.hasFreedRoom = false;
        const wanted = this.wantedWorkers(nowMs);
        for (const cluster of this.clusters.values()) {
            if (nowMs - cluster.renewedMs > this.config.leaseSec * 1000) this.clusters.delete(cluster.key);
            if (wanted.some(({ key }) => key === cluster.key)) cluster.waitingSinceMs ??= nowMs;
            else cluster.waitingSinceMs = undefined;
        }
        for (const [id, { atMs }] of this.leftovers) if (nowMs - atMs > SPARE_MS) this.leftovers.delete(id);
        if ([...this.handover.ids].some((id) => this.tasks.has(id))) this.handover.untilMs = nowMs + HANDOVER_MS;
        const due = wanted.filter(
            ({ cluster }) => cluster.waitedMs(nowMs) >= this.config.shareSec * 1000 && nowMs >= cluster.claims.nextMs,
        );
        if (due.length > 0 && nowMs >= this.handover.untilMs) this.startHandover(due, nowMs);
    }

    /** While there is no master, a wait does not mean that the agents are full. */
    public forgetWaits(): void {
        for (const cluster of this.clusters.values()) cluster.waitingSinceMs = undefined;
    }

    private startHandover(due: readonly MissingWorkers[], nowMs: number): void {
        // The youngest hold the fewest results.
        const workers = [...this.tasks.values()]
            .filter(({ id, cluster }) => !this.killedMs.has(id) && this.clusters.has(cluster))
            .sort((a, b) => b.since - a.since)
            .map((worker) => ({ ...worker, agentId: worker.agentId ?? "" }));
        const hostNames = new Map(workers.map((worker) => [worker.agentId, this.hostOf(worker)]));
        const claims = due.map(({ count, cluster: { user, key, lease, hosts } }): Claim => {
            const allowsAgent = (id: string): boolean =>
                remainingAvoidanceMs(hosts, hostNames.get(id) ?? "", nowMs) === 0;
            return { user, cluster: key, size: lease.size, count, allowsAgent };
        });
        const { users, agents } = this.config;
        const spare = new Map([...this.leftovers].map(([id, { size }]) => [id, size]));
        const transfers = planTransfers({ users, total: sumSizes(Object.values(agents)), workers, spare }, claims);
        const retired = transfers.flatMap((transfer) => transfer.retired);
        this.counters.retired += retired.length;
        this.handover = {
            ids: new Set(retired.map(({ id }) => id)),
            givers: new Set(retired.map(({ user }) => user)),
            untilMs: retired.length === 0 ? nowMs : nowMs + HANDOVER_MS,
        };
        // Mesos may give the room to another framework. Claims that bring no worker become rarer.
        for (const { cluster } of due.filter(({ key }) => transfers.some(({ claim }) => claim.cluster === key))) {
            const count = cluster.claims.count + 1;
            cluster.claims = { count, nextMs: nowMs + Math.min(MAX_CLAIM_PAUSE_MS, HANDOVER_MS * 3 ** count) };
        }
    }

    private isWanted(worker: Worker, nowMs: number): boolean {
        const cluster = this.clusters.get(worker.cluster);
        if (cluster !== undefined) return cluster.keeps(worker.name, nowMs) && !this.handover.ids.has(worker.id);
        // After a restart, clusters have the time of a lease to report again.
        return worker.user in this.config.users && nowMs - this.startedMs < this.config.leaseSec * 1000;
    }

    /** The caller must ask Mesos to kill them. */
    public takeWorkersToKill(nowMs: number): Worker[] {
        const { startSec } = this.config;
        const stuck = [...this.tasks.values()].filter((worker) => isStuck(worker, nowMs, startSec * 1000));
        for (const worker of stuck) this.endWorker(worker, `not started within ${startSec} s`, nowMs);
        const unwanted = [...this.tasks.values()].filter(
            (worker) =>
                !this.isWanted(worker, nowMs) && nowMs - (this.killedMs.get(worker.id) ?? -Infinity) >= KILL_AGAIN_MS,
        );
        for (const { id } of unwanted) this.killedMs.set(id, nowMs);
        return [...stuck, ...unwanted];
    }

    protected parseTaskId(id: string): ReturnType<typeof parseWorkerId> {
        return parseWorkerId(id);
    }

    /** If an unreachable agent returns, Mesos reports the task again, and it is killed. */
    protected override onTaskUpdated(worker: Worker, _before: Worker | undefined, nowMs: number): void {
        if (worker.state === "unreachable") this.endWorker(worker, "its agent is unreachable", nowMs);
    }

    protected override onTaskRefused(worker: Worker, nowMs: number): void {
        this.endWorker(worker, this.lastError, nowMs);
    }

    protected onTaskEnded(worker: Worker, { state, message, reason }: TaskStatus, nowMs: number): void {
        const isRegular = state === "TASK_FINISHED" || state === "TASK_KILLED" || this.killedMs.has(worker.id);
        this.endWorker(worker, isRegular ? undefined : (message ?? reason ?? state).split("\n")[0], nowMs);
    }

    /** @param fault undefined for a regular end */
    private endWorker(worker: Worker, fault: string | undefined, nowMs: number): void {
        this.tasks.delete(worker.id);
        this.hasFreedRoom = true;
        this.killedMs.delete(worker.id);
        const cluster = this.clusters.get(worker.cluster);
        if (cluster === undefined) return;
        const hasNotJoined = cluster.lease.waiting.includes(worker.name);
        const host = this.hostOf(worker) ?? "an agent";
        cluster.ended.add(worker.name);
        // The user's share has just shrunk, but Mesos is about to offer this room again.
        for (const own of this.clusters.values()) if (own.user === worker.user) own.waitingSinceMs = undefined;
        if (!hasNotJoined && fault === undefined) cluster.hosts = recordSuccess(cluster.hosts, host);
        if (fault === undefined) return;
        const text = cluster.reports.get(worker.name) ?? explainExit(fault, cluster.owner.software);
        this.counters.failed += 1;
        this.lastError = this.describeEnd(worker, text);
        cluster.noteFailure(`a worker on ${host} has failed: ${text}`, nowMs);
        // After a worker has joined, the user's code is the more likely cause.
        if (!hasNotJoined) return;
        const { avoid, agents } = this.config;
        cluster.hosts = recordFailure(cluster.hosts, host, text, nowMs, avoid, Object.keys(agents).length);
    }
}
