// The end of the lab's cloud: services, instances, and everything that they leave on this machine.
import { readFileSync, rmSync } from "node:fs";
import { Failure, run } from "../../toolchain/steps.mjs";
import { removeCgroup } from "../cgroups.mjs";
import { placesOf } from "./control-plane.mjs";
import { removeNetwork } from "./network.mjs";
import { cgroupOf, cgroupsNamed, pidOf, processesOf, recorded, serviceEnv, stop, until } from "./services.mjs";

/** @param wipe deletes databases, instances and volumes too; the disk images of the instances stay */
export async function stopCloud(settings, wipe) {
  await stopServices(settings);
  for (const dir of [cgroupOf(settings), ...cgroupsNamed("machine")]) removeCgroup(dir);
  await removeNetwork(settings);
  await releaseDisks(settings);
  if (wipe) for (const dir of [settings.state, settings.records, settings.config, settings.logs, settings.secrets, settings.clouds]) rmSync(dir, { recursive: true, force: true });
  const left = processesOf(settings);
  if (left.length > 0) throw new Failure(`these processes did not exit: ${left.join(" ")}`);
}

async function stopServices(settings) {
  const names = recorded(settings);
  const withPrefix = (prefix) => names.filter((name) => name.startsWith(prefix));
  const stopAll = (list) => Promise.all(list.map((name) => stop(settings, name, 20)));
  // Nova first: it would record the end of its instances as their owners' wish.
  await stopAll(withPrefix("nova-compute-"));
  await Promise.all(settings.compute.map((host) => destroyInstances(settings, host)));
  const last = ["database", "messages", "epmd", "memcached", ...withPrefix("host-")];
  await stopAll(names.filter((name) => !last.includes(name)));
  await stopAll(last);
  // A start that was interrupted can leave processes without a record.
  for (let i = 0; i < 50 && processesOf(settings).length > 0; i++) {
    await run("kill", ["-KILL", ...processesOf(settings).map(String)], { allowFailure: true });
    await until(() => processesOf(settings).length === 0, 0.2);
  }
}

async function destroyInstances(settings, host) {
  if (!pidOf(settings, `libvirtd-${host.name}`)) return;
  // Both drivers are asked, so that the cloud also stops when nothing records which of them it uses.
  for (const driver of ["lxc", "qemu"]) {
    const virsh = (...args) => run("virsh", ["-q", "-c", `${driver}+unix:///system?socket=${placesOf(settings, host).socket}`, ...args], { allowFailure: true, timeout: 60_000, env: serviceEnv() });
    const listNames = async (...options) => (await virsh("list", "--name", ...options)).stdout.split("\n").filter(Boolean);
    for (const name of await listNames()) await virsh("destroy", name);
    for (const name of await listNames("--all")) await virsh("undefine", name);
  }
}

/** Frees the loop devices of instances and volumes. Mounts inside namespaces have ended with them. */
async function releaseDisks(settings) {
  const { stdout } = await run("losetup", ["--json", "--list", "--output", "NAME,BACK-FILE"], { allowFailure: true });
  for (const { name, "back-file": file } of stdout.trim() ? JSON.parse(stdout).loopdevices : []) {
    if (file?.startsWith(`${settings.state}/`)) await run("losetup", ["--detach", name], { allowFailure: true });
  }
  const mounts = readFileSync("/proc/mounts", "utf8").split("\n").map((line) => line.split(" ")[1]).filter((dir) => dir?.startsWith(`${settings.dir}/`));
  for (const dir of mounts.sort().reverse()) await run("umount", [dir], { allowFailure: true });
}
