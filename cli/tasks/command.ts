/** `pulumi-mesos tasks`: what runs where. */
import { UsageError } from "../../common/errors";
import { connectServers, openSite } from "../../operations/observe/connect";
import { readTaskList } from "../../operations/observe/tasks/taskList";
import { withProgressLine } from "../progressLine";
import { formatTaskTable } from "../taskTable";
import type { TasksOptions } from "./verb";

/** @returns the exit status */
export async function showTasks(
    name: string | undefined,
    { kind, all, json, ...options }: TasksOptions,
): Promise<number> {
    if (name === undefined && kind !== undefined) throw new UsageError(`--kind ${kind} needs a name`);
    const servers = await connectServers(await openSite(options, name ?? ""));
    const list = await withProgressLine(() => readTaskList(servers, { name, kind, all }));
    process.stdout.write(`${json ? JSON.stringify(list, undefined, 2) : formatTaskTable(list)}\n`);
    for (const warning of list.warnings) process.stderr.write(`warning: ${warning}\n`);
    return list.warnings.length === 0 ? 0 : 1;
}
