/**
 * When a run is cancelled, the plugin `command` kills its child, but goes on reading until the child's output is closed (`Cmd.Wait` in
 * Go's os/exec). So a second process with the same output does the work. The run, and the site's lock, then last until the script ends.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";

const WATCH_MS = 200;

/** The arguments are `run|undo`, and for the worker the id of the plugin's child. */
const [, program = "", action = "", parent] = process.argv;
const plugin = process.ppid;

export const isWorker = parent !== undefined;

/** In the worker: whether the engine will not record the result. */
export const isCancelled = (): boolean => process.ppid !== Number(parent);

/** @returns its exit status */
export async function runWorker(script: string): Promise<number> {
    const worker = spawn(process.execPath, [program, action, String(process.pid)], {
        detached: true,
        stdio: ["pipe", "inherit", "inherit"],
    });
    worker.stdin.end(script);
    // The plugin of a killed engine leaves its child behind.
    setInterval(() => process.ppid === plugin || process.exit(1), WATCH_MS).unref();
    const [code] = (await once(worker, "exit")) as [number | null];
    return code ?? 1;
}
