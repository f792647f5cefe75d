// Creates hosts: the files over the shared tree, the disk, the key.
import { randomUUID } from "node:crypto";
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Failure, run } from "../../toolchain/steps.mjs";
import { enterpriseFiles, replacePython } from "../enterprise.mjs";
import { ensureBase } from "../images.mjs";
import { hasCgroupV1 } from "../machine.mjs";
import { addressOf, numberOf } from "../settings.mjs";
import { publicKeyFile } from "../signing.mjs";
import { findSystem, prepareSystem, systemSettings } from "../systems.mjs";
import { hostNames } from "./inventory.mjs";

const texts = join(dirname(fileURLToPath(import.meta.url)), "..", "host-files");

/**
 * clusterd does not start where both versions of cgroups are mounted. Without v2, systemd in a container can miss that a unit has ended,
 * and waits for its timeout; for a user's manager, so does the next login.
 */
const onlyCgroupV1 = [
  ["etc/kernel/cmdline", "systemd.legacy_systemd_cgroup_controller=1\n", 0o644],
  ["etc/systemd/system.conf.d/lab.conf", "[Manager]\nDefaultTimeoutStopSec=10s\n", 0o644],
  ["var/lib/systemd/linger/root", "", 0o644],
];

/** What the tree of a host with its own kernel has besides. */
const kernelPackages = ["user-mode-linux", "udev", "kmod", "e2fsprogs"];

/** @returns {[string, string, number][]} the files that choose the version of cgroups that the lab's Mesos needs */
function cgroupFiles({ realMesos }, { ownKernel }) {
  if (ownKernel) return [["etc/kernel/cmdline", `systemd.unified_cgroup_hierarchy=${realMesos?.isClusterd ? 1 : 0}\n`, 0o644]];
  return realMesos?.isClusterd && hasCgroupV1() ? onlyCgroupV1 : [];
}

/** @param {{disk?: string, os?: string, ownKernel?: boolean, dataDisk?: string}} options */
export function checkHostOptions({ disk, os, ownKernel, dataDisk }) {
  for (const [flag, size] of [["--disk", disk], ["--data-disk", dataDisk]])
    if (size && !/^\d+[MG]$/.test(size)) throw new Failure(`${flag} ${size}: must be a size like 300M`);
  if (dataDisk && !ownKernel) throw new Failure(`--data-disk ${dataDisk}: only a host with its own kernel can have one; add --own-kernel`);
  if (ownKernel && os) throw new Failure(`--os ${os}: a host with its own kernel runs Debian 12; leave out --os or --own-kernel`);
  if (ownKernel && disk && Number.parseInt(disk) < (disk.endsWith("G") ? 1 : 1024))
    throw new Failure(`--disk ${disk}: with --own-kernel, the disk holds the whole system; give it at least 1G`);
}

/** The files in which a host differs from the shared tree: [path, text, mode]. */
export function hostFiles(settings, name, options = {}) {
  const { release, suite = "", hasDnf } = findSystem(options.os);
  const url = `http://${settings.gateway}:${settings.port}`;
  const network = `[Match]\nName=host0\n\n[Network]\nAddress=${addressOf(settings, name)}/24\nGateway=${settings.gateway}\nLinkLocalAddressing=no\nIPv6AcceptRA=no\nConfigureWithoutCarrier=yes\n`;
  const names = Array.from({ length: 40 }, (_, i) => `${settings.prefix}${i + 1}`);
  if (!names.includes(name)) names.push(name);
  return [
    ["etc/hostname", `${name}\n`, 0o644],
    ["etc/machine-id", `${randomUUID().replaceAll("-", "")}\n`, 0o444],
    ["etc/hosts", `127.0.0.1 localhost\n${names.map((n) => `${addressOf(settings, n)} ${n}\n`).join("")}`, 0o644],
    ["etc/systemd/network/10-host0.network", network, 0o644],
    // Hosts have no access beyond the lab: this machine serves their packages.
    ["etc/apt/sources.list", `deb [signed-by=/etc/apt/keyrings/lab.asc] ${url}/${suite} ./\n`, 0o644],
    // apt has its stock settings, not those with which the tree was made.
    ["etc/apt/apt.conf.d/99mmdebstrap", "", 0o644],
    ["etc/pip.conf", `[global]\nno-index = true\nfind-links = ${url}/wheels/\ntrusted-host = ${settings.gateway}\n`, 0o644],
    ["etc/dpkg/dpkg.cfg.d/90lab", "force-unsafe-io\n", 0o644],
    // Debian's first choice costs several times as much processor time for each login.
    ["etc/ssh/sshd_config.d/90-lab.conf", "KexAlgorithms curve25519-sha256\n", 0o644],
    // Nearly every login would otherwise start a service manager for root, and stop it again ten seconds later.
    ["etc/systemd/logind.conf.d/90-lab.conf", "[Login]\nUserStopDelaySec=infinity\n", 0o644],
    // Java's optimizing compiler would take a quarter of ZooKeeper's processor time, and gains nothing on so small a site.
    ["usr/lib/systemd/system/zookeeper.service.d/90-lab.conf", "[Service]\nEnvironment=JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1\n", 0o644],
    ["etc/systemd/system/lab-cgroups.service", readFileSync(join(texts, "lab-cgroups.service"), "utf8"), 0o644],
    ["usr/local/sbin/lab-cgroups", readFileSync(join(texts, "lab-cgroups"), "utf8"), 0o755],
    ["root/.ssh/authorized_keys", readFileSync(`${settings.key}.pub`, "utf8"), 0o600],
    ...cgroupFiles(settings, options),
    ...(release ? [["etc/os-release", release, 0o644]] : []),
    ...(hasDnf ? enterpriseFiles(url, options.os) : []),
  ];
}

export async function createHost(settings, name, options = {}) {
  numberOf(settings, name);
  const system = findSystem(options.os);
  await prepareSystem(settings, system);
  const base = await ensureBase(options.ownKernel ? { ...settings, basePackages: [...settings.basePackages, ...kernelPackages] } : systemSettings(settings, system));
  const dir = join(settings.hosts, `.${name}.new`);
  rmSync(dir, { recursive: true, force: true });
  const upper = join(dir, "upper");
  for (const sub of ["work", "data", "root"]) mkdirSync(join(dir, sub), { recursive: true });
  for (const [path, text, mode] of hostFiles(settings, name, options)) {
    const file = join(upper, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    chmodSync(file, mode);
  }
  mkdirSync(join(upper, "etc/apt/keyrings"), { recursive: true });
  copyFileSync(publicKeyFile(settings), join(upper, "etc/apt/keyrings/lab.asc"));
  if (options.os === "el8" && settings.el8Python) replacePython(upper, settings.el8Python);
  chmodSync(join(upper, "root"), 0o700);
  chmodSync(join(upper, "root", ".ssh"), 0o700);
  const wants = join(upper, "etc/systemd/system/sysinit.target.wants");
  mkdirSync(wants, { recursive: true });
  symlinkSync("../lab-cgroups.service", join(wants, "lab-cgroups.service"));
  // The host's key is created here, so that known_hosts has it before the first connection.
  const key = join(upper, "etc/ssh/ssh_host_ed25519_key");
  mkdirSync(dirname(key), { recursive: true });
  await run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", name, "-f", key]);
  copyFileSync(`${key}.pub`, join(dir, "host_key.pub"));
  symlinkSync(base, join(dir, "base"));
  writeFileSync(join(dir, "host.json"), `${JSON.stringify(options)}\n`);
  if (options.ownKernel) {
    const install = [join(texts, "..", "own-kernel.sh"), "install", dir, options.disk ?? "6G", options.dataDisk ?? ""];
    await run("unshare", ["--mount", "--propagation", "private", ...install], { label: "lab/own-kernel.sh install" });
  } else if (options.disk) {
    const seed = join(dir, "seed");
    mkdirSync(seed);
    renameSync(upper, join(seed, "upper"));
    await run("mke2fs", ["-q", "-t", "ext4", "-b", "4096", "-m", "0", "-O", "^has_journal", "-d", seed, join(dir, "disk.img"), options.disk]);
    rmSync(seed, { recursive: true });
  }
  renameSync(dir, join(settings.hosts, name));
}

/** Writes known_hosts and the SSH configuration for all hosts. */
export async function writeSshFiles(settings) {
  if (!existsSync(settings.key)) await run("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "pulumi-mesos-lab", "-f", settings.key]);
  const names = hostNames(settings);
  const replace = (file, text) => {
    writeFileSync(`${file}.new`, text, { mode: 0o600 });
    renameSync(`${file}.new`, file);
  };
  replace(settings.knownHosts, names.map((name) => {
    const key = readFileSync(join(settings.hosts, name, "host_key.pub"), "utf8").split(" ").slice(0, 2).join(" ").trim();
    return `${name},${addressOf(settings, name)} ${key}\n`;
  }).join(""));
  replace(settings.sshConfig, `${names.map((name) => `Host ${name}\n  HostName ${addressOf(settings, name)}\n`).join("")}Host *
  User root
  IdentityFile ${settings.key}
  IdentitiesOnly yes
  UserKnownHostsFile ${settings.knownHosts}
  StrictHostKeyChecking yes
  BatchMode yes
  ConnectTimeout 5
`);
}
