/**
 * A suite's own process times the answers of servers, so it must not wait for a processor behind other suites: its delay would count
 * as an outage. The programs that it starts keep the normal priority.
 */
import { execFileSync } from "node:child_process";
import { setPriority } from "node:os";

const NICENESS = -15;

if (process.platform === "linux" && process.getuid?.() === 0) {
    execFileSync("chrt", ["--reset-on-fork", "--other", "--pid", "0", String(process.pid)]);
    try {
        setPriority(NICENESS);
    } catch {
        // Root may lack the permission in a container.
    }
}
