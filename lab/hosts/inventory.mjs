// The hosts of a lab, with their processes and cgroups.
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { livePid } from "../../toolchain/processes.mjs";
import { Failure } from "../../toolchain/steps.mjs";
import { listHierarchies, listProcesses, removeCgroup } from "../cgroups.mjs";
import { numberOf, readSettings } from "../settings.mjs";

/**
 * nspawn's name for a host on this machine. Two labs may have hosts of the same name, so the network of a lab other than the default one is
 * part of it. A long prefix leaves no room for that (the name of an interface has 15 characters) and is unique enough.
 */
export function machineOf(settings, name) {
  if (settings.net === readSettings({}).net || settings.prefix.length > 4) return name;
  const [, second, third] = settings.net.split(".").map(Number);
  return `${name}-${(second * 256 + third).toString(36)}`;
}

/** nspawn's name for this machine's end of a host's network link. */
export const linkOf = (settings, name) => `vb-${machineOf(settings, name)}`;

/** Names of the hosts that exist, powered or not, in the order of their numbers. */
export function hostNames(settings = readSettings()) {
  const names = existsSync(settings.hosts) ? readdirSync(settings.hosts).filter((name) => !name.startsWith(".")) : [];
  return names.sort((a, b) => numberOf(settings, a) - numberOf(settings, b));
}

export function hostDir(settings, name) {
  const dir = join(settings.hosts, name);
  if (!/^[a-z]+\d+$/.test(name) || !existsSync(dir))
    throw new Failure(`this lab has no host "${name}"; its hosts: ${hostNames(settings).join(", ") || "none"}`);
  return dir;
}

export const supervisorPid = (settings, name) =>
  livePid(join(settings.hosts, name, "pid"), "supervise.sh", join(settings.hosts, name));

/** The directories of a cgroup of the lab, one in each mounted hierarchy. */
export const cgroups = (settings, ...path) =>
  listHierarchies().filter(({ dir }) => dir.startsWith("/sys/fs/cgroup")).map(({ dir }) => join(dir, settings.bridge, ...path)).filter((dir) => existsSync(dir));

/** The processes in a host's cgroups, which include its supervisor. */
export const hostProcesses = (settings, name) => [...new Set(cgroups(settings, name).flatMap(listProcesses))];

/** @returns {boolean} whether the host runs on User-mode Linux, and is not a container */
export function hasOwnKernel(settings, name) {
  const file = join(settings.hosts, name, "host.json");
  return existsSync(file) && JSON.parse(readFileSync(file, "utf8")).ownKernel === true;
}

/** The pid of a host's systemd on this machine, or that of its own kernel; undefined when the host is off. */
export function initPid(name, settings = readSettings()) {
  if (hasOwnKernel(settings, name)) return livePid(join(settings.hosts, name, "kernel.pid"), join(settings.hosts, name, "disk.img"));
  return hostProcesses(settings, name).find((pid) => {
    try {
      return /^NSpid:\s+\d+\s+1$/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
    } catch {
      return false;
    }
  });
}

/** Removes the lab's cgroups, except those that have processes. */
export const clearCgroups = (settings, ...path) => cgroups(settings, ...path).forEach(removeCgroup);
