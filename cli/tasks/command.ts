/** `pulumi-mesos tasks`: what runs where. */
import { describeStart } from "../../clients/batch/starts";
import type { TaskReport } from "../../clients/batch/types";
import { UsageError } from "../../common/errors";
import { alignColumns, formatDuration } from "../../common/wording";
import { type Batch, orBatch } from "../../operations/observe/batches";
import { connectServers, openSite } from "../../operations/observe/connect";
import { readTaskList } from "../../operations/observe/tasks/taskList";
import { withProgressLine } from "../progressLine";
import { formatTaskTable } from "../taskTable";
import type { TasksOptions } from "./verb";

const COLUMNS = ["TASK", "STATE", "HOST", "TIME", "FAILURES", "LAST FAILURE"];
const MAX_RESTARTED = 5;

const toRow = ({ task, state, host = "", sec, failures, cause = "" }: TaskReport): string[] => [
    task,
    state,
    host,
    sec === undefined ? "" : formatDuration(sec),
    String(failures),
    cause,
];

/** The table has no room for why a task has started again. */
const listRestarts = (tasks: readonly TaskReport[]): string[] =>
    tasks
        .filter(({ starts = 0, failures }) => starts > failures + 1)
        .slice(0, MAX_RESTARTED)
        .flatMap(({ task, starts = 0, history = [] }) => [
            `${task} has started ${starts} times:`,
            ...history.map((start) => `    ${describeStart(start)}`),
        ]);

/**
 * `pulumi-mesos tasks` for a batch.
 * @returns the exit status
 */
async function showBatchTasks(
    { kind, name, client, describe }: Batch,
    { all, json }: { readonly all?: boolean; readonly json?: boolean },
): Promise<number> {
    const lists = await Promise.all(
        all ? [client.listTasks("")] : [client.listTasks("running"), client.listTasks("failed")],
    );
    const tasks = lists.flatMap((list) => list.tasks);
    const summary = `${kind} ${name}: ${describe(await client.readStatus()).text}`;
    const table = tasks.length === 0 ? [] : alignColumns([COLUMNS, ...tasks.map(toRow)]);
    const text = json
        ? JSON.stringify({ version: 1, subject: { kind, name }, summary, tasks }, undefined, 2)
        : [...table, ...listRestarts(tasks), summary].join("\n");
    process.stdout.write(`${text}\n`);
    return 0;
}

/** @returns the exit status */
export async function showTasks(
    name: string | undefined,
    { kind, all, json, ...options }: TasksOptions,
): Promise<number> {
    if (name === undefined && kind !== undefined) throw new UsageError(`--kind ${kind} needs a name`);
    const site = await openSite(options, name ?? "");
    const showMesosTasks = async (): Promise<number> => {
        const servers = await connectServers(site);
        const list = await withProgressLine(() => readTaskList(servers, { name, kind, all }));
        process.stdout.write(`${json ? JSON.stringify(list, undefined, 2) : formatTaskTable(list)}\n`);
        for (const warning of list.warnings) process.stderr.write(`warning: ${warning}\n`);
        return list.warnings.length === 0 ? 0 : 1;
    };
    return orBatch(site, kind === undefined ? name : undefined, showMesosTasks, (batch) =>
        showBatchTasks(batch, { all, json }),
    );
}
