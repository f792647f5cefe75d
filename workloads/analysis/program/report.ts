/** The framework's status, as a page and as metrics. */
import { groupBy } from "../../../common/groupBy";
import { formatStatusPage, type FrameworkStatus, statusMetrics } from "../../../programs/service/frameworkStatus";
import { formatSection } from "../../../programs/service/html";
import { createMetric, formatMetrics, type Sample } from "../../../programs/service/prometheus";
import { describeSize, type Size } from "./sizes";

export interface ClusterStatus {
    readonly user: string;
    readonly id: string;
    readonly role: string;
    readonly scheduler: string;
    readonly size: Size;
    /** Workers that have a task. */
    readonly workers: number;
    /** Workers that wait for resources. */
    readonly missing: number;
}

export interface AnalysisStatus extends FrameworkStatus {
    readonly clusters?: readonly ClusterStatus[];
    readonly counters?: Readonly<Record<"launched" | "failed" | "retired", number>>;
}

export function formatReport(status: AnalysisStatus): string {
    const head = ["user", "role", "scheduler", "size of a worker", "workers", "missing"];
    const rows = (status.clusters ?? []).map(({ user, role, scheduler, size, workers, missing }) => [
        user,
        role,
        scheduler,
        describeSize(size),
        workers,
        missing,
    ]);
    return formatStatusPage(status, [formatSection("Dask clusters", head, rows)]);
}

export function formatReportMetrics(status: AnalysisStatus): string {
    const { clusters = [], counters } = status;
    const sumByUser = (valueOf: (cluster: ClusterStatus) => number): Sample[] =>
        [...groupBy(clusters, ({ user }) => user)].map(([user, own]) => ({
            labels: { user },
            value: own.reduce((sum, cluster) => sum + valueOf(cluster), 0),
        }));
    return formatMetrics("analysis_", [
        ...statusMetrics(status),
        createMetric(
            "gauge",
            "clusters",
            "Dask clusters.",
            sumByUser(() => 1),
        ),
        createMetric(
            "gauge",
            "workers",
            "Workers that have a task.",
            sumByUser(({ workers }) => workers),
        ),
        createMetric(
            "gauge",
            "workers_missing",
            "Workers that wait for resources.",
            sumByUser(({ missing }) => missing),
        ),
        createMetric("counter", "workers_launched_total", "Workers that were launched.", counters?.launched),
        createMetric("counter", "workers_failed_total", "Workers that failed or were lost.", counters?.failed),
        createMetric("counter", "workers_retired_total", "Workers that made room for other users.", counters?.retired),
    ]);
}
