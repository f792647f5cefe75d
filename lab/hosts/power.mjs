// Power, network link, disk and SSH access of a host.
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { signal } from "../../toolchain/processes.mjs";
import { Failure, run } from "../../toolchain/steps.mjs";
import { addressOf, readSettings, scriptEnv } from "../settings.mjs";
import { hasOwnKernel, hostDir, hostProcesses, initPid, linkOf, machineOf, supervisorPid } from "./inventory.mjs";
import { isListening, startBackground } from "./network.mjs";

const supervisor = join(dirname(fileURLToPath(import.meta.url)), "..", "supervise.sh");

/** @returns {number} the time to allow for what takes a container `ms`: system calls are far slower in User-mode Linux */
const allow = (settings, name, ms) => (hasOwnKernel(settings, name) ? 8 * ms : ms);

/** Boots a host, after it has removed the remains of an earlier run. */
export async function powerOn(name, settings = readSettings(), { withoutDataDisk = false } = {}) {
  const dir = hostDir(settings, name);
  if (withoutDataDisk && !existsSync(join(dir, "data.img")))
    throw new Failure(`${name} has no data disk: create a host with "add NAME --own-kernel --data-disk 2G" for this`);
  if (withoutDataDisk && supervisorPid(settings, name)) throw new Failure(`${name} is on: power it off before it boots without its data disk`);
  if (supervisorPid(settings, name)) return;
  await killProcesses(settings, name);
  await run("ip", ["link", "del", linkOf(settings, name)], { allowFailure: true });
  const env = scriptEnv(settings, {
    LAB_MACHINE: machineOf(settings, name),
    LAB_OWN_KERNEL: hasOwnKernel(settings, name) ? "1" : "",
    LAB_WITHOUT_DATA_DISK: withoutDataDisk ? "1" : "",
  });
  startBackground(supervisor, [dir], { pidFile: join(dir, "pid"), logFile: join(dir, "console.log"), env });
}

/** The power button: an orderly shutdown, and a power cut after `patience` ms. */
export async function powerOff(name, { settings = readSettings(), patience = allow(settings, name, 15_000) } = {}) {
  hostDir(settings, name);
  const pid = initPid(name, settings);
  if (pid && hasOwnKernel(settings, name)) await sshTry(settings, name, ["systemctl", "poweroff"]);
  // SIGRTMIN+4 is systemd's poweroff.target; Node has no name for it.
  else if (pid) await run("kill", ["-s", "RTMIN+4", String(pid)], { allowFailure: true });
  if (pid && (await waitWhile(() => hostProcesses(settings, name).length > 0, patience))) return;
  await powerCut(name, settings);
}

/** A power cut. The network is disconnected first: dying processes would still close their connections, a dead machine does not. */
export async function powerCut(name, settings = readSettings()) {
  hostDir(settings, name);
  await run("ip", ["link", "set", linkOf(settings, name), "down"], { allowFailure: true });
  // Its page cache ends with these processes.
  if (hasOwnKernel(settings, name)) return killProcesses(settings, name);
  const pid = initPid(name, settings);
  if (pid) signal(pid, "SIGKILL"); // the kernel ends the whole pid namespace with it
  if (!pid || !(await waitWhile(() => hostProcesses(settings, name).length > 0, 5000))) await killProcesses(settings, name);
}

async function killProcesses(settings, name) {
  const left = () => hostProcesses(settings, name);
  // A process may start another one just before it ends.
  const killLeft = () => left().map((pid) => signal(pid, "SIGKILL")).length > 0;
  if (!(await waitWhile(killLeft, 10_000))) throw new Failure(`${name}: these processes did not exit: ${left().join(" ")}`);
}

/** @returns {Promise<boolean>} false when `test` is still true after the time-out */
export async function waitWhile(test, timeoutMs) {
  const end = Date.now() + timeoutMs;
  while (test()) {
    if (Date.now() > end) return false;
    await sleep(50);
  }
  return true;
}

/** Reboots a host and returns when the old system has ended. `waitFor` waits for the new one. */
export async function reboot(name, settings = readSettings()) {
  const before = initPid(name, settings);
  if (!before) throw new Failure(`${name} is off`);
  await sshTry(settings, name, ["systemctl", "reboot"]);
  if (!(await waitWhile(() => initPid(name, settings) === before, allow(settings, name, 30_000)))) throw new Failure(`${name} does not shut down for its reboot`);
}

/** Disconnects and reconnects the network; the host keeps running. */
export const partition = (name, settings = readSettings()) => setLink(settings, name, "down");
export const heal = (name, settings = readSettings()) => setLink(settings, name, "up");

async function setLink(settings, name, state) {
  hostDir(settings, name);
  await run("ip", ["link", "set", linkOf(settings, name), state]);
}

export async function sshTry(settings, name, command, timeout = allow(settings, name, 8000)) {
  return run("ssh", ["-F", settings.sshConfig, "-o", `ConnectTimeout=${allow(settings, name, 2000) / 1000}`, name, ...command], { allowFailure: true, timeout });
}

/** Runs a shell command on a host. @returns {Promise<{code: number, stdout: string, stderr: string}>} */
export async function ssh(name, command, { input, allowFailure = false, timeout = 60_000, settings = readSettings() } = {}) {
  hostDir(settings, name);
  return run("ssh", ["-F", settings.sshConfig, name, command], { input, allowFailure, timeout, label: `${name}: ${command.slice(0, 80)}` });
}

/** Waits until the host accepts SSH connections. */
export async function waitFor(name, { settings = readSettings(), patience = allow(settings, name, 60_000) } = {}) {
  const dir = hostDir(settings, name);
  const end = Date.now() + patience;
  while (Date.now() < end) {
    if ((await isListening(addressOf(settings, name), 22)) && (await sshTry(settings, name, ["true"])).code === 0) return;
    await sleep(150);
  }
  throw new Failure(`${name}: no ssh after ${patience / 1000} s; its console: ${join(dir, "console.log")}`);
}

/** Fills a host's disk completely. Only for hosts that were created with their own disk. */
export async function fillDisk(name, settings = readSettings()) {
  if (!existsSync(join(hostDir(settings, name), "disk.img")))
    throw new Failure(`${name} shares this machine's disk: create a host with "add NAME --disk 300M" for this`);
  await ssh(name, "dd if=/dev/zero of=/var/tmp/filler bs=1M status=none; dd if=/dev/zero bs=4k status=none >>/var/tmp/filler; df -h /", { timeout: allow(settings, name, 60_000), settings });
}

export const freeDisk = (name, settings = readSettings()) => ssh(name, "rm -f /var/tmp/filler", { settings });
