// Processes by pid. A pid that was read from a file may belong to another process by now, so each is verified.
import { existsSync, readFileSync } from "node:fs";

/** Without it, as on macOS, `processBegan` and `commandLine` know no process, and only `isRunning` works. */
export const hasProc = existsSync("/proc/self/stat");

/** Whether any process has this pid, also one of another user. */
export function isRunning(pid) {
  try {
    return signal(pid, 0);
  } catch (error) {
    return error.code === "EPERM";
  }
}

/** The start time of a process in clock ticks since boot, with the boot's id; "" if it does not run. */
export function processBegan(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    if (fields[0] === "Z") return "";
    return `${readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim().slice(0, 8)}-${fields[19]}`;
  } catch {
    return "";
  }
}

/** The command line of a process, arguments joined by spaces; "" if it has ended. */
export function commandLine(pid) {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ").trim();
  } catch {
    return "";
  }
}

/** The pid in a pid file if that process runs and its command line contains all `marks`, else undefined. */
export function livePid(pidFile, ...marks) {
  let pid;
  try {
    pid = Number(readFileSync(pidFile, "utf8").trim());
  } catch {
    return undefined;
  }
  const line = pid > 1 ? commandLine(pid) : "";
  return line && marks.every((mark) => line.includes(mark)) ? pid : undefined;
}

/** Signals a process. @returns false if it does not run */
export function signal(pid, name) {
  try {
    process.kill(pid, name);
    return true;
  } catch (error) {
    if (error.code === "ESRCH") return false;
    throw error;
  }
}
