/** `pulumi-mesos tasks` for a batch. */
import type { TaskReport } from "../../clients/batch/types";
import { alignColumns, formatDuration } from "../../common/wording";
import type { Batch } from "../../operations/observe/batches";

const COLUMNS = ["TASK", "STATE", "HOST", "TIME", "FAILURES", "LAST FAILURE"];

const toRow = ({ task, state, host = "", sec, failures, cause = "" }: TaskReport): string[] => [
    task,
    state,
    host,
    sec === undefined ? "" : formatDuration(sec),
    String(failures),
    cause,
];

/** @returns the exit status */
export async function showBatchTasks(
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
        : [...table, summary].join("\n");
    process.stdout.write(`${text}\n`);
    return 0;
}
