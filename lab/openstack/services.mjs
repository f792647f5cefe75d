// Background processes of the lab's cloud. Each has its own cgroup, which also identifies the processes that it starts: helpers
// of other users, and daemons that leave their session.
import { spawn } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, readdirSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { setPriority } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { digest } from "../../toolchain/places.mjs";
import { processBegan, signal } from "../../toolchain/processes.mjs";
import { Failure, tail } from "../../toolchain/steps.mjs";
import { listHierarchies, listProcesses, removeCgroup } from "../cgroups.mjs";

/**
 * @typedef {{name: string, command: string[], env?: object, files?: string[], stopWithin?: number, niceness?: number}} Service
 *   files: configuration files; a change of them restarts the service. stopWithin: seconds.
 *   niceness: default -5, because other programs on this machine would not slow a real cloud.
 */

/** A cgroup hierarchy that only groups processes: cgroup v2 if it is mounted, else v1's named hierarchy. */
function cgroupRoot() {
  const hierarchies = listHierarchies();
  const found = hierarchies.find(({ type }) => type === "cgroup2") ?? hierarchies.find(({ options }) => /(^|,)name=systemd(,|$)/.test(options)) ?? hierarchies.find(({ dir }) => !dir.includes("cpuset"));
  if (!found) throw new Failure("no cgroup hierarchy is mounted; the lab's cloud needs one to track its processes");
  return found.dir;
}

export const cgroupOf = (settings, name) => join(cgroupRoot(), settings.bridge, ...(name ? [name] : []));

/** Every process of a service, or of the whole cloud. */
export const processesOf = (settings, name) => listProcesses(cgroupOf(settings, name));

const recordFile = (settings, name) => join(settings.records, `${name}.json`);

function record(settings, name) {
  try {
    return JSON.parse(readFileSync(recordFile(settings, name), "utf8"));
  } catch {
    return undefined;
  }
}

/** The pid of a running service; undefined when it is not running. */
export function pidOf(settings, name) {
  const known = record(settings, name);
  return known && processBegan(known.pid) === known.began ? known.pid : undefined;
}

/** Names of the services that have been started and not stopped. */
export const recorded = (settings) =>
  existsSync(settings.records) ? readdirSync(settings.records).filter((file) => file.endsWith(".json")).map((file) => file.slice(0, -5)).sort() : [];

const stampOf = ({ command, env = {}, files = [] }) =>
  digest({ texts: [JSON.stringify([command, Object.entries(env).sort()])], files: files.filter((file) => existsSync(file)) });

/**
 * Starts a service unless it runs as described. @param {Service} service
 * @returns {Promise<boolean>} whether it had to be started
 */
export async function start(settings, service) {
  const { name, command, env = {}, niceness = -5 } = service;
  const stamp = stampOf(service);
  if (pidOf(settings, name)) {
    if (record(settings, name).stamp === stamp) return false;
    await stop(settings, name, service.stopWithin);
  } else {
    await stop(settings, name); // ends the remaining processes of a service that has ended
  }
  const cgroup = cgroupOf(settings, name);
  mkdirSync(cgroup, { recursive: true });
  mkdirSync(settings.logs, { recursive: true });
  const log = openSync(join(settings.logs, `${name}.log`), "a");
  const child = spawn("/bin/sh", ["-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', cgroup, ...command], {
    detached: true, stdio: ["ignore", log, log], cwd: "/", env: { ...serviceEnv(), ...env },
  });
  closeSync(log);
  child.on("error", () => {}); // handled below: there is no pid
  child.unref();
  if (!child.pid) throw new Failure(`${name} cannot be started: ${command.join(" ")}`);
  setPriority(child.pid, niceness);
  // Where the kernel schedules each session as a group, only the group's niceness counts.
  const group = `/proc/${child.pid}/autogroup`;
  if (existsSync(group)) writeFileSync(group, String(niceness));
  writeFileSync(recordFile(settings, name), `${JSON.stringify({ pid: child.pid, began: processBegan(child.pid), stamp })}\n`);
  return true;
}

/** An environment with Debian's Python first in PATH, and without credentials for another cloud. */
export function serviceEnv(env = process.env) {
  const kept = Object.entries(env).filter(([name]) => ["HOME", "TERM", "USER", "LOGNAME"].includes(name));
  return { ...Object.fromEntries(kept), PATH: "/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin", LC_ALL: "C.UTF-8" };
}

/** Stops a service and all processes that it started; kills them after the time-out. */
export async function stop(settings, name, timeoutSec = 10) {
  const left = () => processesOf(settings, name);
  const main = pidOf(settings, name);
  if (main) {
    signal(main, "SIGTERM");
    await until(() => pidOf(settings, name) === undefined || left().length === 0, timeoutSec);
  }
  for (const [kind, seconds] of [["SIGTERM", 2], ["SIGKILL", 10]]) {
    if (left().length === 0) break;
    for (const pid of left()) signal(pid, kind);
    await until(() => left().length === 0, seconds);
  }
  if (left().length > 0) throw new Failure(`${name}: these processes did not exit: ${left().join(" ")}`);
  removeCgroup(cgroupOf(settings, name));
  rmSync(recordFile(settings, name), { force: true });
}

/** Ends a service at once, as a crash would. */
export async function kill(settings, name) {
  if (!pidOf(settings, name)) throw new Failure(`${name} does not run; running: ${recorded(settings).filter((one) => pidOf(settings, one)).join(", ") || "nothing"}`);
  for (let i = 0; i < 50 && processesOf(settings, name).length > 0; i++) {
    for (const pid of processesOf(settings, name)) signal(pid, "SIGKILL");
    await sleep(100);
  }
  removeCgroup(cgroupOf(settings, name)); // its record stays, so that the status reports it as down
}

/** Directories of that name in all mounted hierarchies: libvirt creates "machine" in each and never removes it. */
export const cgroupsNamed = (name) => listHierarchies().map(({ dir }) => join(dir, name));

/** Waits until `test` is true. @returns false after the time-out */
export async function until(test, seconds, pause = 100) {
  for (const end = Date.now() + seconds * 1000; ; ) {
    if (await test()) return true;
    if (Date.now() > end) return false;
    await sleep(pause);
  }
}

/** Waits until `test` is true. @throws {Failure} with the end of the service's log, after the time-out or when the service has ended */
export async function ready(settings, name, seconds, test) {
  let ended = false;
  const came = await until(async () => {
    if (await test()) return true;
    ended = pidOf(settings, name) === undefined;
    return ended;
  }, seconds, 250);
  if (came && !ended) return;
  const file = join(settings.logs, `${name}.log`);
  throw new Failure(`${name} ${ended ? "has ended" : `does not answer after ${seconds} s`}:\n${tail(file)}\n  full log: ${file}`);
}

/** Memory in MiB as proportional set sizes; instances, which have their own process namespaces, are counted separately. */
export function memoryMiB(settings, name) {
  const ours = readlinkSync("/proc/self/ns/pid");
  let service = 0;
  let guests = 0;
  for (const pid of processesOf(settings, name)) {
    try {
      const kib = Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))?.[1] ?? 0);
      if (readlinkSync(`/proc/${pid}/ns/pid`) === ours) service += kib;
      else guests += kib;
    } catch {
      // ended meanwhile
    }
  }
  return { service: Math.round(service / 1024), guests: Math.round(guests / 1024) };
}
