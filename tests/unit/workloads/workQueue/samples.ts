/** Answers of real CCTools, shortened: of Debian's 9.9-2 unless another version is named. */
import { statusSchema } from "../../../../workloads/workQueue/program/answers";
import { type Manager, parseManagers, type Queue, toQueue } from "../../../../workloads/workQueue/program/records";
import { type Config, readConfig } from "../../../../workloads/workQueue/program/settings";

export const MINIMUM = {
    masters: "zk://m1:2181,m2:2181/mesos",
    zookeeper: "zk://m1:2181/workqueue",
    user: "wq",
    catalogs: ["catalog:9097"],
    sizes: [{ name: "small", memMiB: 1000, diskMiB: 500 }],
};

export const createConfig = (settings: object = {}): Config => readConfig(JSON.stringify({ ...MINIMUM, ...settings }));

export const toManager = (record: object): Manager => parseManagers([record], /./)[0] as Manager;

export const parseQueue = (status: object): Queue => toQueue(statusSchema.parse(status));

export const category = (name: string, waiting: number, more: object = {}): object => ({
    max_allocation_count: waiting,
    first_allocation_count: 0,
    workers_able: 0,
    tasks_running: 0,
    tasks_waiting: waiting,
    category: name,
    ...more,
});

/** A manager with four tasks: two of one core, one of two, one of four with a GPU. */
export const MIXED = {
    name: "localhost",
    lastheardfrom: 1_795_688_574,
    address: "127.0.0.1",
    tasks_total_gpus: 1,
    tasks_total_disk: 256,
    tasks_total_memory: 2240,
    tasks_total_cores: 8,
    categories: [
        category("whole queue", 4, { max_disk: "64", max_memory: "2048", max_cores: "4.000" }),
        category('"small"', 2),
        category('"big"', 1),
        category('"gpu"', 1),
    ],
    cores_total: 0,
    tasks_running: 0,
    tasks_on_workers: 0,
    tasks_done: 0,
    tasks_waiting: 4,
    workers_connected: 0,
    port: 1025,
    version: "8.0.0 DEVELOPMENT",
    owner: "root",
    project: "alirelval_test",
    type: "wq_master",
};

export const MIXED_TASKS = [
    { priority: "0", disk: 64, memory: 64, gpus: -1, cores: 1, category: '"small"', state: "WAITING", taskid: 4 },
    { priority: "0", disk: 64, memory: 64, gpus: -1, cores: 1, category: '"small"', state: "running", taskid: 3 },
    { priority: "0", disk: 64, memory: 2048, gpus: 1, cores: 4, category: '"big"', state: "WAITING", taskid: 2 },
    { priority: "0", disk: 64, memory: 64, gpus: -1, cores: 2, category: '"gpu"', state: "WAITING", taskid: 1 },
];

/** A manager with six tasks of one core, two of them on a worker with two cores. */
export const SAME = {
    ...MIXED,
    tasks_total_gpus: 0,
    tasks_total_disk: 384,
    tasks_total_memory: 384,
    tasks_total_cores: 6,
    categories: [category("whole queue", 4, { max_disk: "64", max_memory: "64", max_cores: "1.000" })],
    cores_total: 2,
    tasks_running: 2,
    tasks_on_workers: 2,
    tasks_waiting: 4,
    workers_connected: 1,
    port: 1026,
    project: "alirelval_same",
};

/** A manager with two tasks that declare no resources. */
export const SILENT = {
    ...MIXED,
    tasks_total_gpus: 0,
    tasks_total_disk: 0,
    tasks_total_memory: 0,
    tasks_total_cores: 0,
    categories: [category("whole queue", 2), category("default", 2)],
    tasks_waiting: 2,
    port: 1027,
    project: "silent",
};

/** Makeflow's own record, in addition to that of its manager. */
export const MAKEFLOW = {
    name: "localhost",
    lastheardfrom: 1_795_688_574,
    address: "127.0.0.1",
    batch_type: "wq",
    owner: "root",
    project: "alirelval_test",
    waiting: 4,
    running: 0,
    total: 4,
    type: "makeflow",
};

/** Catalog records by version. `tls716` has three tasks of eight cores; `vine716` has three of one core and one of eight. */
export const RECORDS = {
    debian: {
        name: "localhost",
        lastheardfrom: 1798153787,
        address: "127.0.0.1",
        tasks_total_gpus: 0,
        tasks_total_disk: 200,
        tasks_total_memory: 200,
        tasks_total_cores: 4,
        cores_total: 0,
        tasks_on_workers: 0,
        tasks_waiting: 2,
        workers_connected: 0,
        network_interfaces: [{ family: "AF_INET", host: "192.0.2.10", interface: "eth0" }],
        manager_preferred_connection: "by_ip",
        port: 9001,
        version: "8.0.0 DEVELOPMENT",
        starttime: 1798153787,
        project: "deb",
        type: "wq_master",
        categories: [
            { max_disk: "100", max_memory: "100", max_cores: "2.000", category: "whole queue" },
            { category: "default" },
        ],
    },
    workQueue716: {
        name: "localhost",
        lastheardfrom: 1798153788,
        address: "127.0.0.1",
        tasks_total_gpus: 0,
        tasks_total_disk: 0,
        tasks_total_memory: 0,
        tasks_total_cores: 6,
        cores_total: 0,
        tasks_on_workers: 0,
        tasks_waiting: 3,
        workers_connected: 0,
        network_interfaces: [{ family: "AF_INET", address: "192.0.2.10", interface: "eth0" }],
        ssl: false,
        protocol: 11,
        manager_preferred_connection: "by_ip",
        port: 9002,
        version: "7.16.4 FINAL",
        starttime: 1798153788,
        project: "wq",
        type: "wq_master",
        categories: [{ max_disk: "na", max_memory: "na", max_cores: "na", category: "default" }],
    },
    tls716: {
        name: "localhost",
        lastheardfrom: 1798153788,
        address: "127.0.0.1",
        tasks_total_gpus: 0,
        tasks_total_disk: 0,
        tasks_total_memory: 0,
        tasks_total_cores: 24,
        cores_total: 0,
        tasks_on_workers: 0,
        tasks_waiting: 3,
        workers_connected: 0,
        network_interfaces: [{ family: "AF_INET", address: "192.0.2.10", interface: "eth0" }],
        ssl: true,
        protocol: 11,
        manager_preferred_connection: "by_ip",
        port: 9004,
        version: "7.16.4 FINAL",
        starttime: 1798153788,
        project: "tls",
        type: "wq_master",
        categories: [{ max_disk: "na", max_memory: "na", max_cores: "na", category: "default" }],
    },
    vine710: {
        name: "localhost",
        lastheardfrom: 1798153788,
        address: "127.0.0.1",
        tasks_total_gpus: 0,
        tasks_total_disk: 0,
        tasks_total_memory: 0,
        tasks_total_cores: 1,
        cores_total: 0,
        tasks_on_workers: 0,
        tasks_waiting: 1,
        workers_connected: 0,
        network_interfaces: [{ family: "AF_INET", address: "192.0.2.10", interface: "eth0" }],
        ssl: false,
        manager_preferred_connection: "by_ip",
        port: 9005,
        version: "7.10.0 FINAL",
        starttime: 1798153788,
        project: "vine710",
        type: "vine_manager",
        categories: [{ max_disk: "na", max_memory: "na", max_cores: "na", category: "default" }],
    },
    vine716: {
        name: "localhost",
        lastheardfrom: 1798153788,
        address: "127.0.0.1",
        tasks_total_gpus: 0,
        tasks_total_disk: 0,
        tasks_total_memory: 0,
        tasks_total_cores: 11,
        cores_total: 0,
        tasks_on_workers: 0,
        tasks_waiting: 4,
        workers_connected: 0,
        network_interfaces: [{ family: "AF_INET", address: "192.0.2.10", interface: "eth0" }],
        ssl: false,
        protocol: 12,
        manager_preferred_connection: "by_ip",
        port: 9003,
        version: "7.16.4 FINAL",
        starttime: 1798153788,
        project: "vine",
        type: "vine_manager",
        categories: [{ max_disk: "na", max_memory: "na", max_cores: "na", category: "default" }],
    },
};

/** Tasks of `vine716`. */
export const VINE_TASKS = [
    { disk: 0, memory: -1, gpus: -1, cores: 8, state: "READY", task_id: 4 },
    { disk: 0, memory: -1, gpus: -1, cores: 1, state: "READY", task_id: 3 },
    { disk: 0, memory: -1, gpus: -1, cores: 1, state: "READY", task_id: 2 },
    { disk: 0, memory: -1, gpus: -1, cores: 1, state: "READY", task_id: 1 },
];

/** What workers print for `--version`. */
export const VERSION_TEXTS = {
    debian: "work_queue_worker version 8.0.0 DEVELOPMENT (released Tue Jan 31 14:16:35 UTC 2023)\n\tSystem: Debian build of cctools",
    workQueue716: "work_queue_worker version 7.16.4 FINAL (released 2026-02-27 17:22:49 +0000)",
    vine710: "vine_worker version 7.10.0 FINAL (released 2024-04-17 22:06:59 +0000)",
    vine716: "vine_worker version 7.16.4 FINAL (released 2026-02-27 17:22:49 +0000)",
};
