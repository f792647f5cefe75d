/** `pulumi-mesos logs` for a task of a batch. */
import type { Batch } from "../../operations/observe/batches";
import { warnOfUnusedOptions } from "../commandLine";
import { pauseUnlessAborted } from "../interruption";
import { POLL_MS, print, type Request, tell } from "./request";

/** The end of what was shown, by which a longer log is recognized. The server cuts the beginning off a large one. */
const ANCHOR_CHARS = 2000;

async function chooseTask({ client }: Batch, follow: boolean): Promise<string | undefined> {
    for (const state of follow ? (["running", "failed", "done"] as const) : (["failed", "running", "done"] as const)) {
        const [first] = (await client.listTasks(state, 1)).tasks;
        if (first === undefined) continue;
        tell(`${first.task} (${state}${first.host === undefined ? "" : ` on ${first.host}`}):`);
        return first.task;
    }
    return undefined;
}

/** @returns all of the text if it is that of another attempt */
function cutShown(text: string, shown: string): string {
    const anchor = shown.slice(-ANCHOR_CHARS);
    const index = text.lastIndexOf(anchor, shown.length - anchor.length);
    return index < 0 ? text : text.slice(index + anchor.length);
}

/** @returns the exit status */
export async function showBatchLog(batch: Batch, named: string | undefined, request: Request): Promise<number> {
    const { kind, name, client } = batch;
    const { follow, json, signal } = request;
    warnOfUnusedOptions({ stderr: request.stderr }, `on a ${kind}: a task's log has both streams`);
    const task = named ?? (await chooseTask(batch, follow));
    if (task === undefined) {
        tell(`no task of the ${kind} ${name} has started\n  fix: \`pulumi-mesos why ${kind}/${name}\` says why`);
        return 1;
    }
    let shown = "";
    let limit = request.lines;
    for (;;) {
        const goesOn = follow && (await client.listTasks("running")).tasks.some((report) => report.task === task);
        const whole = await client.readLog(task);
        const text = goesOn ? whole.slice(0, whole.lastIndexOf("\n") + 1) : whole;
        const added = cutShown(text, shown);
        const lines = added === "" ? [] : added.replace(/\n$/, "").split("\n");
        for (const line of lines.slice(Math.max(0, lines.length - limit)))
            print(json ? JSON.stringify({ task, line }) : line);
        if (lines.length > limit && !follow) tell("earlier lines are left out; --lines all shows them");
        if (whole === "" && !goesOn) tell(`${task} has no output yet`);
        if (!goesOn || !(await pauseUnlessAborted(POLL_MS, signal))) return 0;
        shown = text;
        limit = Infinity;
    }
}
