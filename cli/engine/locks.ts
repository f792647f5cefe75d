/** A killed run leaves its lock in a file backend, and the next run refuses. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { listTree } from "../../common/listTree";
import { isRunning } from "../../common/process";

/** Without /proc, as on macOS, any process with this pid counts, also one of another user. */
function isEngineRunning(pid: number): boolean {
    if (!existsSync("/proc/self/stat")) return isRunning(pid);
    try {
        return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("pulumi");
    } catch (error) {
        return (error as NodeJS.ErrnoException).code === "EPERM";
    }
}

/** Removes the locks of processes that ran on this machine and are gone, and no others. */
export function clearDeadLocks(backend: string | undefined, log: (line: string) => void): void {
    if (!backend?.startsWith("file:///")) return;
    const top = join(fileURLToPath(backend), ".pulumi", "locks");
    if (!existsSync(top)) return;
    for (const name of listTree(top)) {
        if (!name.endsWith(".json")) continue;
        const file = join(top, name);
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
