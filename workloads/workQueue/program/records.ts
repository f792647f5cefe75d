/** Managers, their queues and the sizes of their tasks, from what catalogs and managers answer. */
import { isIP } from "node:net";
import { type ManagerRecord, type ManagerStatus, parseRecords, type Task } from "./answers";
import { isSizeOfJob, type TaskSize } from "./sizes";
import { DEBIAN, type Software } from "./versions";

const DIMENSIONS = ["cores", "memMiB", "diskMiB", "gpus"] as const;
const MAX_INTERFACES = 16;
const MAX_BLOCKED_HOSTS = 2000;
const LOOPBACK = /^(127\.|::1$|localhost$)/;
const LINK_LOCAL = /^(169\.254\.|fe80:)/i;

/** What sets a project's workers apart from all others. */
export interface OwnWorkers {
    readonly user: string;
    /** On the framework's host. */
    readonly passwordFile: string;
    readonly passwordFileOnAgents: string;
    readonly hostCache: string;
}

export interface DeclaredManager {
    /** Its address. */
    readonly host: string;
    readonly port: number;
    /** @default - its workers have the site's password and user */
    readonly own?: OwnWorkers | undefined;
}

/** A manager as the catalog knows it. */
export interface Manager extends Software {
    readonly project: string;
    /** `host:port` at which the catalog has seen it; in a report, where it has answered. */
    readonly address: string;
    /** This address and the others that it announces, with those of loopback last. */
    readonly addresses: readonly string[];
    /** Seconds since 1970. */
    readonly startedSec: number;
    /** Time of its last report to the catalog, seconds since 1970. */
    readonly heardSec: number;
    /** @default - the record has none */
    readonly priority?: number | undefined;
    /** Where the stack file has it. @default - it is somebody's own */
    readonly declared?: DeclaredManager;
    readonly queue: Queue;
}

export interface Queue {
    /** Tasks without a worker. */
    readonly waiting: number;
    /** Tasks that run, or whose result the manager has not fetched yet. */
    readonly onWorkers: number;
    readonly workersConnected: number;
    /** Cores of all connected workers, including those that others have started. */
    readonly coresConnected: number;
    /** The most that a task of the queue asks for, in each dimension. */
    readonly largest: TaskSize;
    /** Sums over all waiting and running tasks. */
    readonly total: Readonly<Record<keyof TaskSize, number>>;
    /** Names, in lower case, and addresses of the hosts that get no tasks. @default - none */
    readonly blockedHosts?: readonly string[];
    /** Tasks that the manager's application has yet to submit, by its own account. @default 0 */
    readonly left?: number | undefined;
    /** Those with waiting or running tasks, and the number of these. @default - unknown */
    readonly categories?: readonly { readonly name: string; readonly count: number }[];
}

/** Tasks of one size in one queue. */
export interface TaskGroup {
    readonly size: TaskSize;
    /** For a campaign's tasks, the name of the size of which each needs a whole worker. */
    readonly workerSize?: string;
    /** Waiting and running tasks. */
    readonly count: number;
}

/** 0 stands for what a task does not declare. */
const toSize = (cores = 0, memory = 0, disk = 0, gpus = 0): TaskSize => ({
    cores: cores || undefined,
    memMiB: memory || undefined,
    diskMiB: disk || undefined,
    gpus: gpus || undefined,
});

/** A campaign no longer wants the task. If it waits, it expires within seconds. If it runs, it fills a worker that is leaving. */
export const isWithdrawn = ({ tag }: Task): boolean => tag === "withdrawn";

/** @returns the name of the size in a campaign's category, `campaign:SIZE:STEP` */
export function sizeOfCategory(category = ""): string | undefined {
    const [prefix, size = ""] = category.split(":");
    return prefix === "campaign" && isSizeOfJob(size) ? size : undefined;
}

export function toQueue(status: ManagerStatus): Queue {
    const { categories } = status;
    const largest = categories.find(({ category }) => category === "whole queue");
    // A task that never runs heads a campaign's queue (`make_placeholder` in engine.py).
    const placeholders = categories.find(({ category }) => category === "withdrawn");
    return {
        waiting: Math.max(0, status.tasks_waiting - (placeholders?.tasks_waiting ?? 0)),
        onWorkers: status.tasks_on_workers ?? status.tasks_running,
        workersConnected: status.workers_connected,
        coresConnected: status.cores_total,
        largest: toSize(largest?.max_cores, largest?.max_memory, largest?.max_disk, largest?.max_gpus),
        total: {
            cores: status.tasks_total_cores,
            memMiB: status.tasks_total_memory,
            diskMiB: status.tasks_total_disk,
            gpus: status.tasks_total_gpus,
        },
        blockedHosts: status.workers_blocked?.slice(0, MAX_BLOCKED_HOSTS).flatMap((host) => host?.toLowerCase() ?? []),
        left: status.tasks_left || undefined,
        categories: categories
            .filter((one) => one !== largest && one !== placeholders)
            .map((one) => ({ name: one.category ?? "", count: one.tasks_waiting + one.tasks_on_workers }))
            .filter(({ count }) => count > 0),
    };
}

/** Differs after a restart of the manager. */
export const managerId = ({ address, startedSec }: Manager): string => `${address} ${startedSec}`;

/** Hosts that a manager announces besides the one that the catalog has seen. */
function listOtherHosts(record: ManagerRecord): string[] {
    const { name, manager_preferred_connection: preferred } = record;
    if (preferred === "by_hostname") return name === undefined ? [] : [name];
    if (preferred === "by_apparent_ip") return [];
    return record.network_interfaces
        .flatMap(({ address, host }) => address ?? host ?? [])
        .filter((host) => isIP(host) !== 0 && !LINK_LOCAL.test(host))
        .slice(0, MAX_INTERFACES);
}

function toSoftware({ type, version: reported = "", protocol, ssl }: ManagerRecord): Software {
    const version = /^[\w. -]{0,40}/.exec(reported)?.[0] ?? "";
    // Later builds of the development branch report `ssl`.
    const isDebian = version.startsWith("8.0.0") && ssl === undefined;
    return {
        system: type === "vine_manager" ? "TaskVine" : "Work Queue",
        version,
        release: isDebian ? DEBIAN : /^7\.\d+/.exec(version)?.[0],
        protocol: protocol || undefined,
        tls: ssl === true,
    };
}

function toManager(record: ManagerRecord): Manager | undefined {
    const { project, port, priority, name, address: host = name } = record;
    if (host === undefined) return undefined;
    return {
        ...toSoftware(record),
        project,
        address: `${host}:${port}`,
        addresses: [...new Set([host, ...listOtherHosts(record)])]
            .sort((a, b) => Number(LOOPBACK.test(a)) - Number(LOOPBACK.test(b)))
            .map((one) => `${one}:${port}`),
        startedSec: record.starttime,
        heardSec: record.lastheardfrom,
        priority,
        queue: toQueue(record),
    };
}

/** The newest record of each manager. */
export function newestManagers(managers: readonly Manager[]): Manager[] {
    const newest = new Map<string, Manager>();
    for (const manager of managers) {
        if (manager.heardSec >= (newest.get(manager.address)?.heardSec ?? 0)) {
            newest.set(manager.address, manager);
        }
    }
    return [...newest.values()];
}

/**
 * @param answer parsed JSON of `/query.json`
 * @param projects pattern for names of projects
 */
export const parseManagers = (answer: unknown, projects: RegExp): Manager[] =>
    newestManagers(
        parseRecords(answer)
            .flatMap((record) => toManager(record) ?? [])
            .filter(({ project }) => projects.test(project)),
    );

export const sizeOfTask = ({ cores, memory, disk, gpus }: Task): TaskSize => toSize(cores, memory, disk, gpus);

export const isWaiting = ({ state = "" }: Task): boolean => /^(waiting|ready)$/i.test(state);

/** The waiting and running ones, by size. */
export function groupTasks(tasks: readonly Task[]): TaskGroup[] {
    const groups = new Map<string, { size: TaskSize; count: number }>();
    for (const task of tasks) {
        const { state = "", needs_library: library } = task;
        // A running function call of TaskVine uses the resources of its library, which is listed as a task.
        const isRunningCall = library !== undefined && state === "RUNNING";
        const needsWorker = isWaiting(task) || (/^running$/i.test(state) && !isRunningCall);
        if (!needsWorker) continue;
        const size = sizeOfTask(task);
        const key = JSON.stringify(size);
        const group = groups.get(key) ?? { size, count: 0 };
        group.count += 1;
        groups.set(key, group);
    }
    return [...groups.values()];
}

/**
 * Derives the sizes of a queue's tasks from its sums.
 * @returns `exact` is false when the tasks may differ; then all are assumed to be as large as the largest, or as the average if the
 * manager does not report the largest
 */
export function groupQueue({ waiting, onWorkers, largest, total }: Queue): { groups: TaskGroup[]; exact: boolean } {
    const count = waiting + onWorkers;
    if (count === 0) {
        return { groups: [], exact: true };
    }
    const declared = { ...largest, gpus: largest.gpus ?? (Math.ceil(total.gpus / count) || undefined) };
    const exact = DIMENSIONS.every((name) => Math.abs(total[name] - (declared[name] ?? 0) * count) < 1e-6 * count);
    const sizeIn = (name: keyof TaskSize): number => {
        const [most, average] = [declared[name] ?? 0, total[name] / count];
        return most > average - 1e-6 ? most : Math.ceil(average);
    };
    const size = toSize(sizeIn("cores"), sizeIn("memMiB"), sizeIn("diskMiB"), sizeIn("gpus"));
    return { groups: [{ size, count }], exact };
}
