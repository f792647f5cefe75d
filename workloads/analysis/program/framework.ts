/** Runs the workers of the users' Dask clusters. */
import type { Resource } from "../../../clients/scheduler";
import { type FrameworkParts, type TaskDescription, TaskFramework } from "../../../programs/service/framework";
import { avoidedHosts } from "../../../programs/service/hosts";
import { ClusterTracker, type MissingWorkers } from "./clusterTracker";
import type { AnalysisStatus, ClusterStatus } from "./report";
import { type Config, rolesOf } from "./settings";
import { createWorkerId, describeWorkerTask, type Worker } from "./task";

export class AnalysisFramework extends TaskFramework<Worker, MissingWorkers, ClusterTracker> {
    public constructor(protected override readonly parts: FrameworkParts & { readonly config: Config }) {
        const traits = { roles: rolesOf(parts.config), tasksName: "workers", logsFinishedTasks: false };
        super(parts, new ClusterTracker(parts.config, Date.now()), traits);
    }

    protected updateDemand(): Promise<void> {
        if (this.scheduler.master === undefined) this.tracker.forgetWaits();
        else this.tracker.review(Date.now());
        return Promise.resolve();
    }

    protected tasksToKill(nowMs: number): readonly Worker[] {
        return this.tracker.takeWorkersToKill(nowMs);
    }

    protected createTaskId({ cluster }: MissingWorkers, suffix: string): string {
        const [name = 0] = this.tracker.unstartedNames(cluster);
        return createWorkerId(cluster, name, suffix);
    }

    protected describeTask(id: string, { cluster }: MissingWorkers, resources: readonly Resource[]): TaskDescription {
        const name = this.tracker.tasks.get(id)?.name ?? 0;
        const port = resources.find((resource) => resource.name === "ports")?.ranges?.range[0]?.begin ?? 0;
        return describeWorkerTask(cluster, { name, port }, this.parts.config.retireSec);
    }

    protected summaryLines(): ReadonlyMap<string, string> {
        const parts = this.listClusters().map(
            ({ user, workers, missing }) => `${user} ${workers} of ${workers + missing}`,
        );
        return new Map([["", `workers: ${parts.join(", ") || "no clusters"}`]]);
    }

    private listClusters(): ClusterStatus[] {
        const now = Date.now();
        const wanted = this.tracker.wantedWorkers(now);
        return [...this.tracker.clusters.values()].flatMap((cluster) => {
            const { cluster: id, scheduler, size } = cluster.lease;
            const workers = this.tracker.workersOf(cluster).length;
            const missing = wanted.find(({ key }) => key === cluster.key)?.count ?? 0;
            if (workers === 0 && !cluster.isActive(now)) return [];
            return [{ user: cluster.user, id, role: cluster.owner.role, scheduler, size, workers, missing }];
        });
    }

    public status(): AnalysisStatus {
        const now = Date.now();
        const troubles = [...this.tracker.clusters.values()]
            .filter((cluster) => cluster.isActive(now))
            .flatMap(({ user, hosts }) =>
                avoidedHosts(hosts, now).map(({ host, reason }) => `workers of ${user} fail on ${host}: ${reason}`),
            );
        return { ...this.leaderStatus(troubles), clusters: this.listClusters(), counters: this.tracker.counters };
    }
}
