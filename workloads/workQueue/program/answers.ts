/**
 * The JSON of catalogs (`/query.json`) and managers (`queue_status`, `manager_status`, `task_status`).
 *
 * Fields differ between releases, and a catalog accepts records from anyone. So a field of another type counts as missing.
 */
import * as z from "zod";
import { listOf, optionalText, parseAnswer } from "../../../clients/answer";

const text = optionalText.catch(undefined);

/** Some are texts, such as "~64" or "na". A size that a task does not declare may be -1. All but positive numbers count as 0. */
const amount = z
    .union([z.number(), z.string().transform((value) => Number(value.replace(/^[~>]/, "")))])
    .transform((value) => (Number.isFinite(value) && value > 0 ? value : 0))
    .optional()
    .catch(undefined);
const count = amount.transform((value) => value ?? 0);

const categorySchema = z.object({
    category: text,
    tasks_waiting: count,
    tasks_on_workers: count,
    max_cores: amount,
    max_memory: amount,
    max_disk: amount,
    max_gpus: amount,
});

/** What a manager reports about itself, to a catalog and to whoever asks. */
export const statusSchema = z.object({
    project: text,
    tasks_waiting: count,
    tasks_on_workers: amount,
    tasks_running: count,
    tasks_left: count,
    workers_connected: count,
    cores_total: count,
    tasks_total_cores: count,
    tasks_total_memory: count,
    tasks_total_disk: count,
    tasks_total_gpus: count,
    workers_blocked: z.array(text).optional().catch(undefined),
    categories: listOf(categorySchema).catch([]),
});

const recordSchema = statusSchema.extend({
    type: z.enum(["wq_master", "wq_manager", "vine_manager"]),
    project: z.string().min(1),
    port: z.int().min(1).max(65_535),
    address: text,
    name: text,
    version: text,
    protocol: amount,
    ssl: z.boolean().optional().catch(undefined),
    starttime: count,
    lastheardfrom: count,
    priority: amount,
    manager_preferred_connection: text,
    // The field is `address` since 7.9.
    network_interfaces: listOf(z.object({ address: text, host: text })).catch([]),
});

const taskSchema = z
    .object({
        taskid: amount,
        task_id: count,
        state: text,
        category: text,
        tag: text,
        cores: amount,
        memory: amount,
        disk: amount,
        gpus: amount,
        host: text,
        address_port: text,
        addrport: text,
        /** Microseconds by the manager's clock; 0 until the task has started. */
        time_when_commit_start: count,
        current_time: count,
        needs_library: text,
    })
    // TaskVine has the second names.
    .transform((task) => ({
        ...task,
        id: task.taskid ?? task.task_id,
        connection: task.address_port ?? task.addrport,
    }));

export type ManagerStatus = z.output<typeof statusSchema>;
export type ManagerRecord = z.output<typeof recordSchema>;
export type Task = z.output<typeof taskSchema>;

/** The records of managers. A catalog lists other programs too. */
export const parseRecords = (answer: unknown): ManagerRecord[] =>
    (Array.isArray(answer) ? answer : []).flatMap((record) => recordSchema.safeParse(record).data ?? []);

/** @returns undefined if the answer is an empty list */
export const parseStatus = (answer: unknown): ManagerStatus | undefined =>
    parseAnswer(z.array(statusSchema), answer, "the manager's status")[0];

export const parseTasks = (answer: unknown): Task[] => parseAnswer(z.array(taskSchema), answer, "the manager's tasks");
