/** `pulumi-mesos tasks`: what runs where. */
import { UsageError } from "../commandLine";
import { connectServers, openSite } from "../connect";
import { withProgressLine } from "../progressLine";
import { formatTaskTable } from "./table";
import { readTaskList } from "./taskList";
import type { TasksOptions } from "./verb";

/** @returns the exit status */
export async function showTasks(
    name: string | undefined,
    { kind, all, json, ...options }: TasksOptions,
): Promise<number> {
    if (name === undefined && kind !== undefined) throw new UsageError(`--kind ${kind} needs a name`);
    const servers = await connectServers(await openSite(options));
    const list = await withProgressLine(() => readTaskList(servers, { name, kind, all }));
    process.stdout.write(`${json ? JSON.stringify(list, undefined, 2) : formatTaskTable(list)}\n`);
    for (const warning of list.warnings) process.stderr.write(`warning: ${warning}\n`);
    return list.warnings.length === 0 ? 0 : 1;
}
