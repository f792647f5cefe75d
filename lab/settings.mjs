// The settings of the lab, from the environment. The shell scripts beside this file receive the same values as LAB_*.
import { execFileSync } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { Failure } from "../toolchain/steps.mjs";

/** Installed on every host from the start: init, sshd, and Python. */
const basePackages = [
  "systemd-sysv", "dbus", "libpam-systemd", "openssh-server", "openssh-sftp-server", "iproute2", "iputils-ping",
  "procps", "python3", "python3-apt", "ca-certificates", "curl", "sudo", "less", "netcat-openbsd",
];

/** Packages that hosts may install later, besides their dependencies. */
const repositoryPackages = [
  "libzookeeper-java", "openjdk-17-jre-headless", "zookeeper", "haproxy", "prometheus", "prometheus-node-exporter", "chrony", "rsync",
  "libsvn1", "libapr1", "libcurl4", "libsasl2-2", "libsasl2-modules", "zlib1g", "nodejs", "coop-computing-tools", "python3-workqueue", "age", "git", "python3-boto3",
  "nftables", "keepalived", "python3-venv", "restic", "gnupg",
  // The database of the suites that restore data.
  "postgresql-15",
  // For hosts from which a test has removed them.
  "curl", "ca-certificates",
  // Ubuntu Server has these.
  "needrestart", "ufw",
  // Marathon's own package depends on these.
  "lsb-release", "unzip",
];

const defaults = { dir: "/var/lib/pulumi-mesos/lab", net: "10.213.0", prefix: "bm", port: 8213 };

/**
 * The packages of a real Marathon and Metronome that the user has named.
 * @returns {string[]} their paths
 */
export function readSchedulerFiles(env = process.env) {
  return ["PULUMI_MESOS_LAB_MARATHON", "PULUMI_MESOS_LAB_METRONOME"].filter((name) => env[name]).map((name) => {
    const file = env[name];
    if (!isAbsolute(file) || !/\.(deb|tgz|tar(\.(gz|xz|bz2))?)$/.test(file))
      throw new Failure(`${name} is "${file}": must be the absolute path of a .deb, .tgz or .tar.gz file; unset it for the stand-in`);
    if (!statSync(file, { throwIfNoEntry: false })?.isFile()) throw new Failure(`${name} is "${file}": there is no such file`);
    return file;
  });
}

/**
 * The package of a real Mesos or clusterd that the user has named.
 * @returns {{file: string, isClusterd: boolean, needs: string[]} | undefined} `needs` are its dependencies, and Docker
 */
function readRealMesos({ PULUMI_MESOS_LAB_MESOS: file }) {
  if (!file) return undefined;
  const refuse = (reason) => new Failure(`PULUMI_MESOS_LAB_MESOS is "${file}": ${reason}; unset it for the lab's own Mesos`);
  if (!isAbsolute(file) || !file.endsWith(".deb")) throw refuse("must be the absolute path of a .deb file");
  if (!statSync(file, { throwIfNoEntry: false })?.isFile()) throw refuse("there is no such file");
  let fields;
  try {
    fields = execFileSync("dpkg-deb", ["-W", "--showformat", "${Package},${Depends}", file], { encoding: "utf8", stdio: "pipe" });
  } catch {
    throw refuse("it is not a Debian package");
  }
  const [name, ...dependencies] = fields.split(",").flatMap((entry) => /[\w.+-]+/.exec(entry)?.[0] ?? []);
  return { file, isClusterd: /aventer|clusterd/.test(name), needs: [...dependencies, "docker.io", "apparmor", "procps"] };
}

/** A newer `docker.io` than Debian's, which the user has named. */
function readDockerPackage({ PULUMI_MESOS_LAB_DOCKER: file }) {
  if (!file) return undefined;
  if (/^\/.*\.deb$/.test(file) && existsSync(file)) return file;
  throw new Failure(`PULUMI_MESOS_LAB_DOCKER is "${file}": it must be the absolute path of a .deb file; unset it for Debian's Docker`);
}

/** Where the hosts' packages come from; "" leaves the choice to sources.sh. */
function readArchive({ PULUMI_MESOS_LAB_MIRROR: mirror = "", PULUMI_MESOS_LAB_KEYRING: keyring = "" }) {
  if (mirror && !/^https?:\/\/\S+$/.test(mirror))
    throw new Failure(`PULUMI_MESOS_LAB_MIRROR is "${mirror}": must be the URL of a Debian mirror, like http://deb.debian.org/debian`);
  if (keyring && !(/^\/\S+$/.test(keyring) && statSync(keyring, { throwIfNoEntry: false })?.isFile()))
    throw new Failure(`PULUMI_MESOS_LAB_KEYRING is "${keyring}": must be the absolute path, without spaces, of a file with the mirror's keys`);
  return { mirror, keyring };
}

export function readSettings(env = process.env) {
  const realMesos = readRealMesos(env);
  const dir = env.PULUMI_MESOS_LAB || defaults.dir;
  const net = env.PULUMI_MESOS_LAB_NET || defaults.net;
  // The labs of the hybrid site and of the tests take their networks from variables of their own.
  const netVariable = env.PULUMI_MESOS_LAB_NET_FROM || "PULUMI_MESOS_LAB_NET";
  if (!/^(\d{1,3}\.){2}\d{1,3}$/.test(net))
    throw new Failure(`${netVariable} is "${net}": must be the first three numbers of a /24 network, like 10.213.0`);
  const prefix = env.PULUMI_MESOS_LAB_PREFIX || defaults.prefix;
  // "vb-NAME" is a network interface: 15 characters at most.
  if (!/^[a-z]{1,9}$/.test(prefix))
    throw new Failure(`PULUMI_MESOS_LAB_PREFIX is "${prefix}": must be one to nine lower-case letters`);
  return {
    dir,
    net,
    netVariable,
    prefix,
    bridge: env.PULUMI_MESOS_LAB_BRIDGE || "br-mesoslab",
    gateway: `${net}.1`,
    port: Number(env.PULUMI_MESOS_LAB_PORT || defaults.port),
    suite: env.PULUMI_MESOS_LAB_SUITE || "bookworm",
    ...readArchive(env),
    basePackages: [...basePackages, ...(env.PULUMI_MESOS_LAB_BAKE ?? "").split(" ").filter(Boolean)],
    repositoryPackages: [...repositoryPackages, ...(realMesos?.needs ?? []), ...(env.PULUMI_MESOS_LAB_PACKAGES ?? "").split(" ").filter(Boolean)],
    realMesos,
    dockerPackage: readDockerPackage(env),
    el8Python: env.PULUMI_MESOS_LAB_EL8_PYTHON,
    hosts: join(dir, "hosts"),
    // Labs can share one base tree and its packages.
    images: env.PULUMI_MESOS_LAB_IMAGES || dir,
    repository: join(dir, "repository"),
    logs: join(dir, "logs"),
    key: join(dir, "id_ed25519"),
    knownHosts: join(dir, "known_hosts"),
    sshConfig: join(dir, "ssh_config"),
  };
}

// ---------------------------------------------------------------- the OpenStack, and the hosts beside it

/** The environment of the hybrid site's own lab, which has its registered hosts and the packages of its instances. */
export function hybridEnv(env = process.env) {
  const given = (name) => env[`PULUMI_MESOS_HYBRID${name}`];
  return {
    PULUMI_MESOS_LAB: given("") || "/var/lib/pulumi-mesos/hybrid",
    PULUMI_MESOS_LAB_NET: given("_NET") || "10.214.0",
    PULUMI_MESOS_LAB_NET_FROM: "PULUMI_MESOS_HYBRID_NET",
    PULUMI_MESOS_LAB_BRIDGE: given("_BRIDGE") || "br-hybrid",
    PULUMI_MESOS_LAB_PORT: given("_PORT") || "8214",
    PULUMI_MESOS_LAB_PREFIX: given("_PREFIX") || "hy",
    PULUMI_MESOS_LAB_IMAGES: readSettings(env).images,
    PULUMI_MESOS_LAB_PACKAGES: ["xfsprogs", env.PULUMI_MESOS_LAB_PACKAGES ?? ""].join(" "),
  };
}

export const readHybridSettings = (env = process.env) => readSettings({ ...env, ...hybridEnv(env) });

const openstackDefaults = { dir: "/var/lib/pulumi-mesos/openstack", net: "10.77.0", zones: 3 };

/** TCP ports of the control plane, from PULUMI_MESOS_OPENSTACK_PORT (15000) on. */
const openstackPorts = ["identity", "image", "placement", "compute", "metadata", "network", "volume", "database", "messages", "cluster", "mapper", "cache"];

/** The lab's cloud: one control plane, a compute host and volumes in each zone, and a provider network with a route to the bare-metal hosts. */
export function readOpenstackSettings(env = process.env) {
  const dir = env.PULUMI_MESOS_OPENSTACK || openstackDefaults.dir;
  const net = env.PULUMI_MESOS_OPENSTACK_NET || openstackDefaults.net;
  if (!/^(\d{1,3}\.){2}\d{1,3}$/.test(net))
    throw new Failure(`PULUMI_MESOS_OPENSTACK_NET is "${net}": must be the first three numbers of a /24 network, like ${openstackDefaults.net}`);
  const prefix = env.PULUMI_MESOS_OPENSTACK_PREFIX || "oslab";
  // "PREFIX-1-port" is a network interface: 15 characters at most.
  if (!/^[a-z]{1,8}$/.test(prefix))
    throw new Failure(`PULUMI_MESOS_OPENSTACK_PREFIX is "${prefix}": must be one to eight lower-case letters`);
  const virt = env.PULUMI_MESOS_OPENSTACK_VIRT || "auto";
  if (!["auto", "kvm", "qemu", "lxc"].includes(virt))
    throw new Failure(`PULUMI_MESOS_OPENSTACK_VIRT is "${virt}": must be auto, kvm, qemu or lxc`);
  const zones = Number(env.PULUMI_MESOS_OPENSTACK_ZONES || openstackDefaults.zones);
  if (!Number.isInteger(zones) || zones < 1 || zones > 5)
    throw new Failure(`PULUMI_MESOS_OPENSTACK_ZONES is "${env.PULUMI_MESOS_OPENSTACK_ZONES}": must be 1 to 5`);
  const firstPort = Number(env.PULUMI_MESOS_OPENSTACK_PORT || 15_000);
  const projects = ["lab-one", "lab-two"];
  const compute = Array.from({ length: zones }, (_, i) => ({
    name: `${prefix}${i + 1}`, zone: `az${i + 1}`, number: i + 1, address: `${net}.${i + 1}`,
  }));
  return {
    dir,
    net,
    netVariable: "PULUMI_MESOS_OPENSTACK_NET",
    prefix,
    virt,
    region: "RegionOne",
    // Both regions have the same services: enough to test that a project's region is respected.
    regions: ["RegionOne", "RegionTwo"],
    bridge: `br-${prefix}`,
    gateway: `${net}.1`,
    ports: Object.fromEntries(openstackPorts.map((name, i) => [name, firstPort + i])),
    compute,
    network: { name: "provider", subnet: "provider-v4", cidr: `${net}.0/24`, pool: [`${net}.100`, `${net}.199`] },
    projects,
    // Each is also the name of a cloud in clouds.yaml.
    users: projects.flatMap((project) => [project, `${project}-colleague`].map((name) => ({ name, project }))),
    adminCloud: "lab-admin",
    images: [{ name: "debian-12.1", generation: 1 }, { name: "debian-12.2", generation: 2 }],
    flavors: [
      { name: "m1.tiny", vcpus: 1, ramMiB: 512, diskGiB: 3 },
      { name: "m1.small", vcpus: 1, ramMiB: 1024, diskGiB: 4 },
      { name: "m1.medium", vcpus: 2, ramMiB: 2048, diskGiB: 8 },
      // Fits every quota and no compute host.
      { name: "m1.nowhere", vcpus: 1, ramMiB: 512, diskGiB: 1_000_000 },
    ],
    volumeTypes: ["standard", "io1"],
    config: join(dir, "etc"),
    records: join(dir, "run"),
    logs: join(dir, "log"),
    state: join(dir, "state"),
    secrets: join(dir, "secrets"),
    guests: join(dir, "images"),
    clouds: join(dir, "clouds.yaml"),
  };
}

/** The environment of the shell scripts. */
export function scriptEnv(settings, more = {}) {
  return {
    ...process.env,
    LAB_DIR: settings.dir,
    LAB_SUITE: settings.suite,
    LAB_MIRROR: settings.mirror,
    LAB_KEYRING: settings.keyring,
    LAB_BRIDGE: settings.bridge,
    LAB_BASE_PACKAGES: settings.basePackages.join(" "),
    LAB_REPOSITORY_PACKAGES: settings.repositoryPackages.join(" "),
    ...more,
  };
}

/** The number in a host's name: bm7 → 7. */
export function numberOf(settings, name) {
  const match = new RegExp(`^${settings.prefix}([1-9]\\d{0,2})$`).exec(name);
  const number = match ? Number(match[1]) : 0;
  if (number < 1 || number > 240)
    throw new Failure(`"${name}" is not a valid host name: must be ${settings.prefix}1 to ${settings.prefix}240`);
  return number;
}

/** A host's address follows from its name: bm7 → NET.17. */
export const addressOf = (settings, name) => `${settings.net}.${10 + numberOf(settings, name)}`;

/** Replaces the default directory, network and host names in a text (the stack file) with those of this lab. */
export const localizeText = (text, settings, { dir, net, prefix } = defaults) =>
  text
    .replaceAll(`${dir}/`, `${settings.dir}/`)
    .replaceAll(`${net}.1:${defaults.port}`, `${net}.1:${settings.port}`)
    .replaceAll(`${net}.`, `${settings.net}.`)
    .replaceAll(new RegExp(`\\b${prefix}(?=[\\d[])`, "g"), settings.prefix);

/** Like `localizeText`, for the stack file of the hybrid site. */
export const hybridText = (text, env = process.env) =>
  localizeText(text, readHybridSettings(env), readHybridSettings({})).replaceAll(`${openstackDefaults.net}.`, `${readOpenstackSettings(env).net}.`);
