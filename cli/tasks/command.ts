/** `pulumi-mesos tasks`: what runs where. */
import { UsageError } from "../../common/errors";
import { orBatch } from "../../operations/observe/batches";
import { connectServers, openSite } from "../../operations/observe/connect";
import { readTaskList } from "../../operations/observe/tasks/taskList";
import { withProgressLine } from "../progressLine";
import { formatTaskTable } from "../taskTable";
import { showBatchTasks } from "./batchTasks";
import type { TasksOptions } from "./verb";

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
