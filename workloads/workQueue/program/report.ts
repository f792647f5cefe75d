/** The framework's status as JSON, as metrics and as a page. */
import type { Html } from "../../../common/html";
import { formatStatusPage, type FrameworkStatus, statusMetrics } from "../../../programs/service/frameworkStatus";
import { formatSection } from "../../../programs/service/html";
import { createMetric, formatMetrics, type Sample } from "../../../programs/service/prometheus";
import type { KeptRoom } from "../../../programs/sharing/keptRooms";
import type { Misfit } from "./demand";
import type { Counters, Waits } from "./demandTracker";
import type { CatalogState, ManagerState } from "./queueWatcher";
import type { Worker } from "./workers";

interface WorkerCount {
    readonly project: string;
    readonly size: string;
    readonly count: number;
}

export interface WorkQueueStatus extends FrameworkStatus {
    readonly catalogs?: readonly CatalogState[];
    readonly managers?: readonly ManagerState[];
    readonly workers?: readonly (WorkerCount & { readonly state: string })[];
    /** Workers that the tasks need, regardless of the ceiling. */
    readonly wanted?: readonly WorkerCount[];
    /** Workers to be started, within the ceiling. */
    readonly missing?: readonly WorkerCount[];
    readonly misfits?: readonly Misfit[];
    readonly keptRooms?: readonly KeptRoom[];
    readonly counters?: Counters;
    readonly waits?: Waits;
}

export function countWorkers(workers: readonly Worker[]): NonNullable<WorkQueueStatus["workers"]> {
    const counts = new Map<string, { project: string; size: string; state: string; count: number }>();
    for (const { project, size, state } of workers) {
        const key = `${state} ${size} ${project}`;
        const entry = counts.get(key) ?? { project, size, state, count: 0 };
        entry.count += 1;
        counts.set(key, entry);
    }
    return [...counts.values()];
}

function sumByProject(managers: readonly ManagerState[], field: "waiting" | "onWorkers"): Sample[] {
    const sums = new Map<string, number>();
    for (const manager of managers) {
        sums.set(manager.project, (sums.get(manager.project) ?? 0) + manager[field]);
    }
    return [...sums].map(([project, value]) => ({ value, labels: { project } }));
}

const countSamples = (counts: readonly WorkerCount[]): Sample[] =>
    counts.map(({ count, ...labels }) => ({ value: count, labels }));

const shareSamples = ({ shares = [] }: WorkQueueStatus, field: "cpus" | "lostCoreSec"): Sample[] =>
    shares.map((share) => ({ value: share[field], labels: { role: share.role, project: share.project } }));

export function formatWorkQueueMetrics(status: WorkQueueStatus): string {
    const { catalogs = [], managers = [], workers = [], wanted = [], missing = [], counters, waits } = status;
    return formatMetrics("workqueue_framework_", [
        ...statusMetrics(status),
        createMetric("gauge", "suppressed", "Whether the framework needs no offers.", status.suppressed),
        createMetric(
            "gauge",
            "catalog_up",
            "Whether the catalog answers.",
            catalogs.map(({ address, error }) => ({
                value: Number(error === undefined),
                labels: { catalog: address },
            })),
        ),
        createMetric("gauge", "tasks_waiting", "Work Queue tasks without a worker.", sumByProject(managers, "waiting")),
        createMetric("gauge", "tasks_on_workers", "Work Queue tasks on workers.", sumByProject(managers, "onWorkers")),
        createMetric("gauge", "project_cpus", "CPUs that the project's workers hold.", shareSamples(status, "cpus")),
        createMetric(
            "counter",
            "project_lost_core_seconds_total",
            "Core-seconds lost by jobs that had to start again.",
            shareSamples(status, "lostCoreSec"),
        ),
        createMetric("gauge", "workers", "Workers of this framework.", countSamples(workers)),
        createMetric(
            "gauge",
            "workers_wanted",
            "Workers that the tasks need, regardless of the ceiling.",
            countSamples(wanted),
        ),
        createMetric("gauge", "workers_missing", "Workers to be started, within the ceiling.", countSamples(missing)),
        createMetric(
            "gauge",
            "hosts_avoided",
            "Hosts that get no workers because workers fail there.",
            status.avoided?.length,
        ),
        createMetric("counter", "workers_launched_total", "Workers launched.", counters?.launched),
        createMetric(
            "counter",
            "workers_ended_total",
            "Workers that have ended.",
            counters &&
                (["finished", "failed", "lost"] as const).map((end) => ({ value: counters[end], labels: { end } })),
        ),
        createMetric("counter", "offers_total", "Offers received from Mesos.", counters?.offers),
        createMetric("counter", "offers_declined_total", "Offers declined.", counters?.declined),
        createMetric(
            "summary",
            "first_worker_seconds",
            "Time from a project's first task to its first running worker.",
            waits && [
                { suffix: "_sum", value: waits.sumMs / 1000 },
                { suffix: "_count", value: waits.count },
            ],
        ),
    ]);
}

/** A row for each project and size, with the workers in each state. */
function formatProjects({ workers = [], wanted = [], missing = [] }: WorkQueueStatus): Html {
    const keys = new Map([...wanted, ...workers].map(({ project, size }) => [`${project} ${size}`, { project, size }]));
    const rows = [...keys.values()].map(({ project, size }) => {
        const sumOf = (counts: readonly WorkerCount[]): number =>
            counts
                .filter((entry) => entry.project === project && entry.size === size)
                .reduce((sum, { count }) => sum + count, 0);
        const countIn = (...states: string[]): number => sumOf(workers.filter(({ state }) => states.includes(state)));
        return [
            project,
            size,
            sumOf(wanted),
            sumOf(missing),
            countIn("launching", "staging"),
            countIn("running"),
            countIn("unreachable"),
        ];
    });
    const head = ["project", "size", "needed", "to be started", "starting", "running", "unreachable"];
    return formatSection("Projects", head, rows);
}

export function formatWorkQueuePage(status: WorkQueueStatus): string {
    const { managers = [], misfits = [], catalogs = [], keptRooms = [] } = status;
    return formatStatusPage(status, [
        formatProjects(status),
        formatSection(
            "Managers",
            ["project", "address", "version", "tasks waiting", "on workers", "workers", "error"],
            managers.map(({ project, address, software = "", waiting, onWorkers, workersConnected, error = "" }) => [
                project,
                address,
                software,
                waiting,
                onWorkers,
                workersConnected,
                error,
            ]),
        ),
        formatSection(
            "Tasks that fit no worker",
            ["project", "tasks", "size of each"],
            misfits.map(({ project, count, task }) => [project, count, task]),
        ),
        formatSection(
            "Room that is kept for recurring work",
            ["host", "for", "CPUs", "until"],
            keptRooms.map(({ host, work, cpus, untilMs }) => [host, work, cpus, new Date(untilMs).toISOString()]),
        ),
        formatSection(
            "Catalogs",
            ["catalog", "state"],
            catalogs.map(({ address, error }) => [address, error ?? "answers"]),
        ),
    ]);
}
