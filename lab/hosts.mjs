// "Bare-metal" hosts on this machine: systemd-nspawn containers or User-mode Linux, each with a real systemd, sshd and its own address.
// The command line is pulumi-mesos lab host VERB …; tests import the functions.
import { spawn } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ensurePackages } from "../toolchain/debian.mjs";
import { withLock } from "../toolchain/lock.mjs";
import { commandLine, signal } from "../toolchain/processes.mjs";
import { Failure, run, say, step } from "../toolchain/steps.mjs";
import { listEnvironments } from "../toolchain/workloads.mjs";
import { cgroups, clearCgroups, hostDir, hostNames, initPid, linkOf, supervisorPid } from "./hosts/inventory.mjs";
import { checkHostOptions, createHost, writeSshFiles } from "./hosts/make.mjs";
import { ensureNetwork, ensureWatches, ensureServer, serverPid } from "./hosts/network.mjs";
import { fillDisk, freeDisk, heal, partition, powerCut, powerOff, powerOn, reboot, ssh, sshTry, waitFor, waitWhile } from "./hosts/power.mjs";
import { ensureBase, ensureRepository } from "./images.mjs";
import { explainNoLab } from "./machine.mjs";
import { ensureMesosPackage } from "./mesos.mjs";
import { addressOf, hybridEnv, numberOf, readSchedulerFiles, readSettings } from "./settings.mjs";
import { ensureStandInPackages } from "./stand-ins.mjs";
import { offerWheels } from "./wheels.mjs";
import { refuseShared, registerLab, unregisterLab } from "./users.mjs";

export { hostNames, initPid } from "./hosts/inventory.mjs";
export { hostFiles } from "./hosts/make.mjs";
export { fillDisk, freeDisk, heal, partition, powerCut, powerOff, powerOn, reboot, ssh, waitFor } from "./hosts/power.mjs";

/** @returns {Promise<{name: string, address: string, power: "on"|"off", link: string, systemd: string, options: object}[]>} */
export async function list(settings = readSettings()) {
  return Promise.all(hostNames(settings).map(async (name) => {
    const on = initPid(name, settings) !== undefined;
    const linkState = `/sys/class/net/${linkOf(settings, name)}/operstate`;
    const ssh = on && (await sshTry(settings, name, ["systemctl", "is-system-running"]));
    return {
      name,
      address: addressOf(settings, name),
      power: on ? "on" : "off",
      link: existsSync(linkState) ? readFileSync(linkState, "utf8").trim() : "none",
      systemd: ssh ? ssh.stdout.trim() || "no ssh" : "-",
      options: JSON.parse(readFileSync(join(settings.hosts, name, "host.json"), "utf8")),
    };
  }));
}

/** Programs that this machine needs to create and run hosts. */
export const outerPackages = [
  { command: "mmdebstrap", package: "mmdebstrap" },
  { command: "systemd-nspawn", package: "systemd-container" },
  { command: "ip", package: "iproute2" },
  { command: "ssh", package: "openssh-client" },
  { command: "unshare", package: "util-linux" },
  { command: "kill", package: "procps" },
  { command: "gpg", package: "gpg" },
  { command: "gpg-agent", package: "gpg-agent" },
  { command: "mke2fs", package: "e2fsprogs" },
  { file: "/usr/bin/python3", package: "python3" },
  { file: "/usr/share/keyrings/debian-archive-keyring.gpg", package: "debian-archive-keyring" },
  // This machine encrypts and decrypts the backups of the labs' sites.
  { command: "age", package: "age" },
];

/** @throws {Failure} when this machine cannot run hosts */
export function checkMachine(settings = readSettings()) {
  const reason = explainNoLab(settings.dir);
  if (reason !== undefined)
    throw new Failure(`the lab ${reason}\n  without hosts, this previews a whole site and reports on it: npx pulumi-mesos demo`);
}

/**
 * Creates base tree, packages, network and package server. The server also offers the package files in `further`.
 * @returns the packages of this checkout's stand-ins
 */
export async function prepareMachine(settings = readSettings(), { log = say, further = [] } = {}) {
  const schedulers = readSchedulerFiles().filter((file) => file.endsWith(".deb"));
  checkMachine(settings);
  await ensurePackages(outerPackages, { log });
  mkdirSync(settings.hosts, { recursive: true });
  chmodSync(settings.dir, 0o700);
  await ensureBase(settings, { log });
  // The previous release too, because hosts may return to it.
  const mesos = [await ensureMesosPackage("1.11.0", { log }), await ensureMesosPackage("1.10.0", { log })];
  if (settings.realMesos) mesos.push(settings.realMesos.file);
  if (settings.dockerPackage) mesos.push(settings.dockerPackage);
  const programs = await ensureStandInPackages({ log });
  await ensureRepository(settings, [...mesos, ...programs, ...schedulers, ...further], { log });
  await offerWheels(settings, listEnvironments().filter(({ isLarge }) => !isLarge), { log });
  ensureWatches();
  await ensureNetwork(settings);
  await ensureServer(settings);
  await writeSshFiles(settings);
  return programs;
}

/**
 * Shell command that replaces other versions of these packages on a host. `pulumi up` does not replace stand-ins of an earlier checkout,
 * because their names are the same. Running services keep their program until they restart.
 */
export function upgradeCommand(files) {
  const wanted = files.map((file) => /^([^_]+)_([^_]+)_/.exec(basename(file)).slice(1).join("="));
  return `due=
for one in ${wanted.join(" ")}; do
  has=$(dpkg-query -W -f '\${Version}' "\${one%%=*}" 2>/dev/null) || continue
  [ -z "$has" ] || [ "$has" = "\${one#*=}" ] || due="$due $one"
done
[ -z "$due" ] || { apt-get update -qq && apt-get install -y -qq --allow-downgrades $due; }`;
}

const withLabLock = (settings, work) => withLock(join(settings.dir, "lock"), work, { log: say });

/** Creates tree and packages for users other than hosts: the lab's OpenStack instances. */
export async function prepareShared(settings = readSettings(), options = {}) {
  mkdirSync(settings.dir, { recursive: true });
  registerLab(settings);
  await withLabLock(settings, () => prepareMachine(settings, options));
}

/** On two cores, dozens of simultaneous boots or logins would time out. */
const HOSTS_AT_ONCE = 6;

/**
 * Creates, starts and reconnects hosts until hosts 1 … `count` accept SSH connections.
 * @returns {Promise<number>} how many had to be created or started
 */
export async function up(count = 6, { settings = readSettings(), log = say } = {}) {
  checkMachine(settings);
  mkdirSync(settings.dir, { recursive: true });
  registerLab(settings);
  return withLabLock(settings, async () => {
    const programs = await prepareMachine(settings, { log });
    const names = Array.from({ length: count }, (_, i) => `${settings.prefix}${i + 1}`);
    let started = 0;
    await step(`hosts: ${names.join(" ")}`, async () => {
      for (let first = 0; first < count; first += HOSTS_AT_ONCE) {
        const batch = names.slice(first, first + HOSTS_AT_ONCE);
        started += await startHosts(settings, batch);
        await Promise.all(batch.map((name) => ssh(name, upgradeCommand(programs), { timeout: 120_000, settings })));
      }
      return started > 0 ? `${started} started` : "all were running";
    }, { log });
    return started;
  });
}

async function startHosts(settings, names, options) {
  for (const name of names) if (!existsSync(join(settings.hosts, name))) await createHost(settings, name, options);
  await writeSshFiles(settings);
  let started = 0;
  await Promise.all(names.map(async (name) => {
    if (!supervisorPid(settings, name)) started++;
    await powerOn(name, settings);
    if (existsSync(`/sys/class/net/${linkOf(settings, name)}`)) await heal(name, settings);
    await waitFor(name, { settings });
  }));
  return started;
}

/** Creates and starts a host. @param {{disk?: string, os?: string, ownKernel?: boolean, dataDisk?: string}} [options] */
export async function add(name, options = {}, { settings = readSettings() } = {}) {
  numberOf(settings, name);
  checkHostOptions(options);
  if (existsSync(join(settings.hosts, name)) && JSON.stringify(options) !== readFileSync(join(settings.hosts, name, "host.json"), "utf8").trim())
    throw new Failure(`${name} exists with other options; remove it first`);
  mkdirSync(settings.dir, { recursive: true });
  registerLab(settings);
  await withLabLock(settings, async () => {
    await prepareMachine(settings);
    await startHosts(settings, [name], options);
  });
}

/** Cuts the power of a host and deletes its disk. */
export async function remove(name, { settings = readSettings() } = {}) {
  hostDir(settings, name);
  await withLabLock(settings, async () => {
    await powerCut(name, settings);
    clearCgroups(settings, name);
    await run("ip", ["link", "del", linkOf(settings, name)], { allowFailure: true });
    rmSync(join(settings.hosts, name), { recursive: true, force: true });
    await writeSshFiles(settings);
  });
}

/** Ends shared SSH connections that a killed Pulumi run left open: without their hosts they would stay for a long time. */
async function closeConnections(settings) {
  const { stdout } = await run("ss", ["-H", "-t", "-n", "-p", "dst", `${settings.net}.0/24`, "and", "dport", "=", "22"], { allowFailure: true });
  for (const [, pid] of stdout.matchAll(/pid=(\d+)/g)) {
    if (/^ssh: \S*pulumi-mesos-\S* \[mux\]/.test(commandLine(Number(pid)))) signal(Number(pid), "SIGTERM");
  }
}

/**
 * Stops hosts and package server; removes bridge, mounts and cgroups.
 * @param {{disks?: boolean, all?: boolean}} [options] disks: also deletes the hosts' disks; all: also deletes base tree and packages, which is
 * refused while another lab on this machine has hosts
 */
export async function down({ disks = false, all = false, settings = readSettings(), log = say } = {}) {
  if (process.getuid() !== 0) throw new Failure("the lab belongs to root: run this as root");
  // Tree and packages of another lab are never deleted.
  if (all && settings.images === settings.dir) refuseShared(settings);
  if (!existsSync(settings.dir)) return;
  await withLabLock(settings, () =>
    step("hosts: off", async () => {
      const names = hostNames(settings);
      await Promise.all(names.map((name) => (disks || all ? powerCut(name, settings) : powerOff(name, { settings }))));
      for (const name of names) {
        await run("ip", ["link", "del", linkOf(settings, name)], { allowFailure: true });
        rmSync(join(settings.hosts, name, "pid"), { force: true });
      }
      await closeConnections(settings);
      const server = serverPid(settings);
      if (server) {
        signal(server, "SIGTERM");
        await waitWhile(() => serverPid(settings) === server, 3000);
      }
      rmSync(join(settings.dir, "server.pid"), { force: true });
      if (existsSync(`/sys/class/net/${settings.bridge}`)) await run("ip", ["link", "del", settings.bridge]);
      for (let i = 0; i < 20 && cgroups(settings).length > 0; i++) {
        clearCgroups(settings);
        await sleep(100);
      }
      if (disks || all) {
        for (const path of [settings.hosts, settings.knownHosts, settings.sshConfig]) rmSync(path, { recursive: true, force: true });
        // A project's claim protects the secrets on these disks.
        rmSync(join(settings.dir, "project.json"), { force: true });
        unregisterLab(settings);
      }
      if (all) {
        if (settings.images === settings.dir) for (const path of ["base", "packages", "suites"]) rmSync(join(settings.dir, path), { recursive: true, force: true });
        for (const path of [settings.repository, settings.logs, settings.key, `${settings.key}.pub`]) rmSync(path, { recursive: true, force: true });
      }
      const left = cgroups(settings);
      if (left.length > 0) throw new Failure(`cgroups cannot be removed: ${left.join(" ")}`);
    }, { log }));
}

function logIn(name, command) {
  const settings = readSettings();
  hostDir(settings, name);
  const terminal = command.length === 0 && process.stdin.isTTY ? ["-t"] : [];
  const child = spawn("ssh", ["-F", settings.sshConfig, ...terminal, name, ...command], { stdio: "inherit" });
  return new Promise((resolve) => child.on("close", (code) => resolve(code ?? 1)));
}

async function printHosts({ json }) {
  const hosts = await list();
  if (json) console.log(JSON.stringify(hosts, null, 2));
  else for (const h of hosts) console.log([h.name.padEnd(6), h.address.padEnd(15), h.power.padEnd(4), h.link.padEnd(6), h.systemd].join(" "));
}

const actions = {
  remove, "power-off": powerOff, "power-cut": powerCut, reboot, partition, heal, wait: waitFor, "fill-disk": fillDisk, "free-disk": freeDisk,
};

async function change(action, name, { disk, os, ownKernel, dataDisk, withoutDataDisk } = {}) {
  if (process.getuid() !== 0) throw new Failure("the lab belongs to root: run this as root");
  const work = {
    ...actions,
    add: () => add(name, { disk, os, ownKernel, dataDisk }),
    "power-on": () => powerOn(name, readSettings(), { withoutDataDisk }),
  }[action];
  await step(`${name}: ${action}`, async () => void (await work(name)));
}

/** What cli/lab/hostVerb.ts calls. Only `ssh` returns an exit status. */
export const verbs = {
  useHybrid: () => void Object.assign(process.env, hybridEnv()),
  up: async (count) => void (await up(count)),
  down: async ({ purge, all }) => void (await down({ disks: purge, all })),
  list: printHosts,
  ssh: logIn,
  change,
};
