/**
 * Reads the JSON of catalogs (`/query.json`) and managers (`queue_status`, `manager_status`, `task_status`).
 *
 * Nothing may be taken for granted: fields differ between releases, and a catalog accepts records from anyone.
 */
import { isIP } from "node:net";
import { asString, type JsonObject, objectsIn } from "../../../common/json";
import { isSizeOfJob, type TaskSize } from "./sizes";
import { DEBIAN, type Software, type System } from "./versions";

const SYSTEMS = new Map<string, System>([
    ["wq_master", "Work Queue"],
    ["wq_manager", "Work Queue"],
    ["vine_manager", "TaskVine"],
]);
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

/** A count or an amount; 0 for anything else. */
function parseAmount(value: unknown): number {
    const number = typeof value === "string" ? Number(value.replace(/^[~>]/, "")) : value;
    return typeof number === "number" && Number.isFinite(number) && number > 0 ? number : 0;
}

/** Work Queue omits sizes that a task does not declare, or writes -1. */
const parseSize = (cores: unknown, memory: unknown, disk: unknown, gpus: unknown): TaskSize => ({
    cores: parseAmount(cores) || undefined,
    memMiB: parseAmount(memory) || undefined,
    diskMiB: parseAmount(disk) || undefined,
    gpus: parseAmount(gpus) || undefined,
});

const parseBlockedHosts = (hosts: unknown): string[] | undefined =>
    Array.isArray(hosts) ? hosts.slice(0, MAX_BLOCKED_HOSTS).map((host) => asString(host).toLowerCase()) : undefined;

/** A campaign no longer wants the task. If it waits, it expires within seconds. If it runs, it fills a worker that is leaving. */
export const isWithdrawn = ({ tag }: JsonObject): boolean => tag === "withdrawn";

/** @returns the name of the size in a campaign's category, `campaign:SIZE:STEP` */
export function sizeOfCategory(category: string): string | undefined {
    const [prefix, size = ""] = category.split(":");
    return prefix === "campaign" && isSizeOfJob(size) ? size : undefined;
}

/** @param record of a manager, from the catalog or from the manager itself */
export function parseQueue(record: Readonly<Record<string, unknown>>): Queue {
    const categories = objectsIn(record["categories"]);
    const largest = categories.find(({ category }) => category === "whole queue") ?? {};
    // A task that never runs heads a campaign's queue (`make_placeholder` in engine.py).
    const placeholders = categories.find(({ category }) => category === "withdrawn") ?? {};
    return {
        waiting: Math.max(0, parseAmount(record["tasks_waiting"]) - parseAmount(placeholders["tasks_waiting"])),
        onWorkers: parseAmount(record["tasks_on_workers"] ?? record["tasks_running"]),
        workersConnected: parseAmount(record["workers_connected"]),
        coresConnected: parseAmount(record["cores_total"]),
        largest: parseSize(largest["max_cores"], largest["max_memory"], largest["max_disk"], largest["max_gpus"]),
        total: {
            cores: parseAmount(record["tasks_total_cores"]),
            memMiB: parseAmount(record["tasks_total_memory"]),
            diskMiB: parseAmount(record["tasks_total_disk"]),
            gpus: parseAmount(record["tasks_total_gpus"]),
        },
        blockedHosts: parseBlockedHosts(record["workers_blocked"]),
        left: parseAmount(record["tasks_left"]) || undefined,
        categories: categories
            .filter((one) => one !== largest && one !== placeholders)
            .map((one) => ({
                name: asString(one["category"]),
                count: parseAmount(one["tasks_waiting"]) + parseAmount(one["tasks_on_workers"]),
            }))
            .filter(({ count }) => count > 0),
    };
}

/** Differs after a restart of the manager. */
export const managerId = ({ address, startedSec }: Manager): string => `${address} ${startedSec}`;

/** Hosts that a manager announces besides the one that the catalog has seen. */
function parseOtherHosts(record: JsonObject): string[] {
    if (record["manager_preferred_connection"] === "by_hostname") return [asString(record["name"])].filter(Boolean);
    if (record["manager_preferred_connection"] === "by_apparent_ip") return [];
    // The field is `address` since 7.9.
    return objectsIn(record["network_interfaces"])
        .map(({ address, host }) => asString(address ?? host))
        .filter((host) => isIP(host) !== 0 && !LINK_LOCAL.test(host))
        .slice(0, MAX_INTERFACES);
}

function parseSoftware(record: JsonObject, system: System): Software {
    const version = /^[\w. -]{0,40}/.exec(asString(record["version"]))?.[0] ?? "";
    // Later builds of the development branch report `ssl`.
    const isDebian = version.startsWith("8.0.0") && record["ssl"] === undefined;
    return {
        system,
        version,
        release: isDebian ? DEBIAN : /^7\.\d+/.exec(version)?.[0],
        protocol: parseAmount(record["protocol"]) || undefined,
        tls: record["ssl"] === true,
    };
}

function parseManager(record: JsonObject): Manager | undefined {
    const project = asString(record["project"]);
    const host = asString(record["address"]) || asString(record["name"]);
    const port = parseAmount(record["port"]);
    const system = SYSTEMS.get(asString(record["type"]));
    if (system === undefined || project === "" || host === "" || port > 65_535) {
        return undefined;
    }
    return {
        ...parseSoftware(record, system),
        project,
        address: `${host}:${port}`,
        addresses: [...new Set([host, ...parseOtherHosts(record)])]
            .sort((a, b) => Number(LOOPBACK.test(a)) - Number(LOOPBACK.test(b)))
            .map((name) => `${name}:${port}`),
        startedSec: parseAmount(record["starttime"]),
        heardSec: parseAmount(record["lastheardfrom"]),
        priority: record["priority"] === undefined ? undefined : parseAmount(record["priority"]),
        queue: parseQueue(record),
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
        objectsIn(answer)
            .flatMap((record) => parseManager(record) ?? [])
            .filter(({ project }) => projects.test(project)),
    );

/** Reads a manager's answer to `queue_status`; undefined when it contains no queue. */
export function parseQueueStatus(answer: unknown): Queue | undefined {
    const [record] = objectsIn(answer);
    return record && parseQueue(record);
}

/** False if the answer to `queue_status` names another project than the catalog does. */
export const isStatusOf = (manager: Manager, answer: unknown): boolean =>
    objectsIn(answer).every(({ project = manager.project }) => project === manager.project);

export const sizeOfTask = ({ cores, memory, disk, gpus }: JsonObject): TaskSize => parseSize(cores, memory, disk, gpus);

export const isWaiting = ({ state }: JsonObject): boolean => /^(waiting|ready)$/i.test(asString(state));

/** Reads a manager's answer to `task_status`: its waiting and running tasks by size. */
export function parseTaskStatus(answer: unknown): TaskGroup[] {
    const groups = new Map<string, { size: TaskSize; count: number }>();
    for (const task of objectsIn(answer)) {
        const { state, needs_library: library } = task;
        // A running function call of TaskVine uses the resources of its library, which is listed as a task.
        const isRunningCall = library !== undefined && state === "RUNNING";
        const needsWorker = isWaiting(task) || (/^running$/i.test(asString(state)) && !isRunningCall);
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
    const size = parseSize(sizeIn("cores"), sizeIn("memMiB"), sizeIn("diskMiB"), sizeIn("gpus"));
    return { groups: [{ size, count }], exact };
}
