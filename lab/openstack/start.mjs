// The steps that create and start the lab's cloud. Each can be repeated: it does only what is missing.
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ensurePackages } from "../../toolchain/debian.mjs";
import { digest } from "../../toolchain/places.mjs";
import { run, step } from "../../toolchain/steps.mjs";
import { outerPackages, prepareShared } from "../hosts.mjs";
import { listInterfaces } from "../hosts/network.mjs";
import { mesosBuildPackages } from "../mesos.mjs";
import { apiUrls, cloudScript, runCloudScript, waitForApi } from "./api.mjs";
import { cloudsYaml, databases, endpoints, libvirtdConfig, makeConfig, qemuConfig, serviceUsers } from "./config.mjs";
import { control, foundation, namespaces, onHost, placesOf } from "./control-plane.mjs";
import { ensureGuests } from "./guests.mjs";
import { checkNetworks, connectHost, ensureNetwork } from "./network.mjs";
import { ensureCloudPackages } from "./packages.mjs";
import { pidOf, ready, serviceEnv, start, stop } from "./services.mjs";
import { clearMark, isDone, markDone, readSecret, writeIfChanged } from "./storedState.mjs";
import { chooseVirtualisation } from "./virtualisation.mjs";

/**
 * @param hosts settings of the registered hosts, whose Debian tree and packages the instances share
 * @returns {Promise<number>} how many services had to be started
 */
export async function startCloud(settings, hosts, { log }) {
  await ensurePackages(outerPackages.filter(({ command }) => command === "ip"), { log });
  checkNetworks(settings, hosts, await listInterfaces());
  await ensurePackages([...outerPackages, ...mesosBuildPackages], { log });
  // The Debian tree and the disks of the instances take longest and are needed last, so they are built in parallel.
  const shared = prepareShared(hosts, { log });
  shared.catch(() => {}); // awaited below, so that a failure of an earlier step is reported first
  await ensureCloudPackages({ log });
  const virt = await step("openstack: virtualisation", () => chooseVirtualisation(settings), { log });
  await ensureNetwork(settings);
  const guests = shared.then(() => ensureGuests(settings, hosts, virt, { log }));
  guests.catch(() => {});
  writeConfig(settings, makeConfig(settings, (name) => readSecret(settings, name)), virt);
  let started = 0;
  const startAll = async (...services) => {
    for (const service of services) if (await start(settings, service)) started++;
  };
  await step("openstack: database, messages", () => startFoundation(settings, startAll), { log });
  if (!isDone(settings, "tables")) await step("openstack: tables", () => createTables(settings), { log });
  await step("openstack: identity", () => startIdentity(settings, startAll), { log });
  await step("openstack: services", () => startControl(settings, startAll), { log });
  await step("openstack: compute hosts", () => startComputeHosts(settings, startAll), { log });
  await createContents(settings, await guests, virt, started, { log });
  return started;
}

function writeConfig(settings, config, virt) {
  const write = (text, ...path) => writeIfChanged(join(settings.config, ...path), text);
  write(config.keystone(), "keystone.conf");
  write(config.glance(), "glance-api.conf");
  write(config.placement(), "placement", "placement.conf");
  write(config.cinder(), "cinder.conf");
  const [first] = settings.compute;
  write(config.nova({ ...first, ...placesOf(settings, first), virt, controls: true }), "nova.conf");
  for (const [path, text] of Object.entries(config.files)) write(text, path);
  for (const host of settings.compute) {
    const { home, neutron, libvirt, socket, socketDir } = placesOf(settings, host);
    for (const dir of [join(home, "instances"), neutron, socketDir]) mkdirSync(dir, { recursive: true });
    write(config.nova({ ...host, home, virt, socket }), host.name, "nova.conf");
    write(config.neutron({ name: host.name, home: neutron }), host.name, "neutron.conf");
    write(config.ml2(host), host.name, "ml2.ini");
    write(libvirtdConfig(socketDir), host.name, "libvirtd.conf");
    writeIfChanged(join(libvirt, "qemu.conf"), qemuConfig);
  }
  for (const dir of ["glance/images", "glance/staging", "glance/tasks", "glance/lock", "keystone", "cinder/conversion", "cinder/lock", ...settings.compute.map(({ zone }) => `volumes/${zone}`)])
    mkdirSync(join(settings.state, dir), { recursive: true });
  writeIfChanged(settings.clouds, cloudsYaml(settings, (name) => readSecret(settings, name)));
}

/** Runs a program with a log file of its own. */
const runLogged = (settings, program, args, env = {}) =>
  run(program, args, { env: { ...serviceEnv(), ...env }, logFile: join(settings.logs, `${program}.log`), label: `${program} ${args.slice(0, 4).join(" ")}` });

const runSql = (settings, text, options) =>
  run("mariadb", [`--defaults-file=${settings.config}/my.cnf`, "-N", "-B"], { env: serviceEnv(), input: text, label: "mariadb", ...options });

async function startFoundation(settings, startAll) {
  const { database, mapper, messages, cache } = foundation(settings);
  await prepareDatabase(settings);
  await prepareMessages(settings);
  await startAll(database, mapper, messages, cache);
  await ready(settings, "database", 120, async () => (await runSql(settings, "select 1", { allowFailure: true })).code === 0);
  if (!isDone(settings, "accounts")) {
    const statements = Object.entries(databases).map(([name, user]) =>
      `create database if not exists ${name}; create user if not exists '${user}'@'%' identified by '${readSecret(settings, `database-${user}`)}'; grant all on ${name}.* to '${user}'@'%';`);
    await runSql(settings, statements.join("\n"));
    markDone(settings, "accounts");
  }
  await ready(settings, "messages", 180, async () => (await run("bash", ["-c", `exec 3<>/dev/tcp/${settings.gateway}/${settings.ports.messages}`], { allowFailure: true })).code === 0);
}

async function prepareDatabase(settings) {
  const data = join(settings.state, "mysql");
  await run("install", ["-d", "-o", "mysql", "-g", "mysql", join(settings.records, "mysql"), data]);
  if (existsSync(join(data, "mysql"))) return;
  const args = [`--defaults-file=${settings.config}/my.cnf`, "--user=mysql", "--skip-test-db", "--auth-root-authentication-method=socket", "--auth-root-socket-user=root"];
  await runLogged(settings, "mariadb-install-db", args);
}

async function prepareMessages(settings) {
  const home = join(settings.state, "rabbitmq");
  const owner = ["-o", "rabbitmq", "-g", "rabbitmq"];
  for (const dir of [home, join(home, "mnesia"), join(home, "log")]) await run("install", ["-d", ...owner, dir]);
  writeIfChanged(join(home, ".erlang.cookie"), readSecret(settings, "messages-cookie"), 0o400);
  await run("chown", ["rabbitmq:", join(home, ".erlang.cookie")]);
  // RabbitMQ's user cannot enter the directory of the configuration.
  await run("install", [...owner, "-m", "600", join(settings.config, "rabbitmq.conf"), join(settings.config, "rabbitmq-plugins"), home]);
}

async function createTables(settings) {
  const configFile = (file) => ["--config-file", join(settings.config, file)];
  const manage = (program, file, ...args) => runLogged(settings, program, [...configFile(file), ...args]);
  const keystone = (...args) =>
    runLogged(settings, "keystone-manage", [...configFile("keystone.conf"), ...args], { OS_BOOTSTRAP_PASSWORD: readSecret(settings, "admin") });
  const nova = (...args) => manage("nova-manage", "nova.conf", ...args);
  const [{ name }] = settings.compute;
  const auth = endpoints(settings).identity;
  const owner = ["--keystone-user", "root", "--keystone-group", "root"];
  await Promise.all([
    (async () => {
      await keystone("db_sync");
      await keystone("fernet_setup", ...owner);
      await keystone("credential_setup", ...owner);
      await keystone("bootstrap", "--bootstrap-admin-url", auth, "--bootstrap-internal-url", auth, "--bootstrap-public-url", auth, "--bootstrap-region-id", settings.region);
    })(),
    (async () => {
      await manage("glance-manage", "glance-api.conf", "db_sync");
      await manage("placement-manage", "placement/placement.conf", "db", "sync");
      await manage("cinder-manage", "cinder.conf", "db", "sync");
    })(),
    manage("neutron-db-manage", `${name}/neutron.conf`, ...configFile(`${name}/ml2.ini`), "upgrade", "heads"),
    (async () => {
      await nova("api_db", "sync");
      await nova("cell_v2", "map_cell0"); // uses the database NAME_cell0, so that no URL with a password is on a command line
      if (!/ cell1 /.test((await nova("cell_v2", "list_cells")).stdout)) await nova("cell_v2", "create_cell", "--name", "cell1");
      await nova("db", "sync");
    })(),
  ]);
  markDone(settings, "tables");
}

async function startIdentity(settings, startAll) {
  await startAll(control(settings).keystone);
  await waitForApi(settings, "keystone");
  const { adminCloud, users, regions } = settings;
  const wanted = { adminCloud, users, regions, endpoints: endpoints(settings) };
  const stamp = digest({ texts: [JSON.stringify(wanted)] });
  if (isDone(settings, "identity", stamp)) return;
  const names = [...Object.values(serviceUsers).map((user) => `service-${user}`), ...users.map(({ name }) => `user-${name}`)];
  const passwords = Object.fromEntries(names.map((name) => [name, readSecret(settings, name)]));
  await runCloudScript(settings, ["identity"], { ...wanted, passwords });
  markDone(settings, "identity", stamp);
}

async function startControl(settings, startAll) {
  const { keystone, ...others } = control(settings);
  await startAll(...Object.values(others));
  await Promise.all(Object.keys(apiUrls(settings)).filter((name) => name !== keystone.name).map((name) => waitForApi(settings, name)));
}

/** @returns {Promise<string>} the compute hosts with their zones */
async function startComputeHosts(settings, startAll) {
  for (const host of settings.compute) {
    const name = `host-${host.name}`;
    const places = placesOf(settings, host);
    if (!pidOf(settings, name)) {
      // Services in the namespaces of an earlier start cannot join the new ones.
      for (const service of Object.values(onHost(settings, host, 0))) await stop(settings, service.name);
      rmSync(places.ready, { force: true });
      await startAll(namespaces(settings, host));
      await ready(settings, name, 20, () => existsSync(places.ready));
      if (host.number > 1) await connectHost(settings, host, pidOf(settings, name));
    }
    const { libvirt, network, compute } = onHost(settings, host, pidOf(settings, name));
    await startAll(libvirt, network);
    await ready(settings, libvirt.name, 30, () => existsSync(places.socket));
    await startAll(compute);
  }
  return settings.compute.map(({ name, zone }) => `${name} (${zone})`).join(", ");
}

/** Creates images, flavors, networks and zones, after a start of any service or a change of what is wanted. */
async function createContents(settings, directory, virt, started, { log }) {
  const { compute, network, gateway, images, flavors, volumeTypes, projects, adminCloud } = settings;
  const wanted = { adminCloud, compute, network, gateway, images, flavors, volumeTypes, projects, virt, directory, build: directory.split("/").pop() };
  const stamp = digest({ texts: [JSON.stringify(wanted)], files: [cloudScript] });
  if (started === 0 && isDone(settings, "contents", stamp)) return;
  clearMark(settings, "contents");
  await step("openstack: images, flavors, networks, zones", async () => {
    await runCloudScript(settings, ["contents"], wanted);
    markDone(settings, "contents", stamp);
  }, { log });
}
