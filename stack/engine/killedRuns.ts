/** Cleans up a file backend after a killed run, so that the next run can start. */
import { existsSync, readFileSync, rmSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { listTree } from "../../common/listTree";
import { isRunning } from "../../common/process";
import { findBackendFolder } from "./backends";
import { parseStateLocks } from "./formats";

/** Without /proc, as on macOS, any process with this pid counts, also one of another user. */
export function isEngineRunning(pid: number): boolean {
    if (!existsSync("/proc/self/stat")) return isRunning(pid);
    try {
        return /^([^\0]*\/)?pulumi\0/.test(readFileSync(`/proc/${pid}/cmdline`, "utf8"));
    } catch (error) {
        return (error as NodeJS.ErrnoException).code === "EPERM";
    }
}

function listFiles(folder: string, ending: string): string[] {
    try {
        return listTree(folder).flatMap((name) => (name.endsWith(ending) ? [join(folder, name)] : []));
    } catch {
        // The folder does not exist yet, or is unreadable, which Pulumi reports itself.
        return [];
    }
}

/** Removes the locks of processes that ran on this machine and are gone, and no others. */
function clearDeadLocks(folder: string, log: (line: string) => void): void {
    for (const file of listFiles(folder, ".json")) {
        try {
            const lock = JSON.parse(readFileSync(file, "utf8")) as { pid: number; hostname: string };
            if (lock.hostname !== hostname() || isEngineRunning(lock.pid)) continue;
            rmSync(file);
            log(`removed the lock of a killed run (process ${lock.pid}): ${file}`);
        } catch {
            // It is half written, or was removed meanwhile.
        }
    }
}

/**
 * The engine replaces a state atomically, but truncates and rewrites the `.attrs` file beside it. It cannot open a stack while that
 * file is empty. A missing one does no harm, so it is safe to remove even if a running engine is about to fill it.
 */
function clearEmptyAttributes(folder: string): void {
    for (const file of listFiles(folder, ".attrs")) {
        try {
            if (statSync(file).size === 0) rmSync(file);
        } catch {
            // It was removed meanwhile, or this user may only read the state.
        }
    }
}

/** @param cwd where a relative path in the backend's URL starts */
export function clearKilledRuns(backend: string, cwd: string, log: (line: string) => void): void {
    const top = findBackendFolder(backend, cwd);
    if (top === undefined) return;
    clearDeadLocks(join(top, "locks"), log);
    clearEmptyAttributes(join(top, "stacks"));
}

/** Whether all locks in the engine's message are those of ended processes of this machine. */
export function areLocksStale(message: string, ownHost = hostname(), isEngine = isEngineRunning): boolean {
    const locks = parseStateLocks(message);
    return locks.length > 0 && locks.every(({ host, pid }) => host === ownHost && !isEngine(pid));
}
