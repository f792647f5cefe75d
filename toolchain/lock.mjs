// A lock between processes: a directory that contains the holder's pid and start time. A lock whose holder no longer runs is removed.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { hasProc, isRunning, processBegan } from "./processes.mjs";

export async function withLock(path, work, { log } = {}) {
  mkdirSync(dirname(path), { recursive: true });
  let isReported = false;
  for (;;) {
    try {
      mkdirSync(path);
      break;
    } catch (error) {
      if (error.code !== "EEXIST") throw error;
    }
    if (isStale(path)) {
      rmSync(path, { recursive: true, force: true });
      continue;
    }
    if (!isReported) log?.(`waiting for ${path}, held by ${readHolder(path)?.pid ?? "another process"}`);
    isReported = true;
    await sleep(200);
  }
  writeFileSync(join(path, "holder"), `${process.pid} ${processBegan(process.pid)}`);
  try {
    return await work();
  } finally {
    rmSync(path, { recursive: true, force: true });
  }
}

function readHolder(path) {
  try {
    const [pid, began] = readFileSync(join(path, "holder"), "utf8").split(" ");
    return { pid: Number(pid), began };
  } catch {
    return undefined;
  }
}

// A new lock has no holder's name for a moment: it gets a second.
const nameless = new Map();
function isStale(path) {
  const found = readHolder(path);
  if (found) {
    nameless.delete(path);
    return hasProc && found.began ? processBegan(found.pid) !== found.began : !isRunning(found.pid);
  }
  const since = nameless.get(path) ?? Date.now();
  nameless.set(path, since);
  return Date.now() - since > 1000;
}
