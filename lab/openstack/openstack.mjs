// A real OpenStack on this machine, beside the bare-metal hosts. The command line is pulumi-mesos lab openstack VERB …
// Tests can import the same functions. The registered hosts of the hybrid site, lab/Pulumi.lab-openstack.yaml, start with it:
// pulumi-mesos lab host --hybrid VERB …
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { findSiteDir, projectDir } from "../../toolchain/places.mjs";
import { Failure, say, step } from "../../toolchain/steps.mjs";
import { checkMachine, down as hostsDown, up as hostsUp } from "../hosts.mjs";
import { hybridText, readHybridSettings, readOpenstackSettings } from "../settings.mjs";
import { apiUrls, empty, isAnswering, list, remove, runCloudScript, waitForApi } from "./api.mjs";
import { control, foundation, onHost } from "./control-plane.mjs";
import { kill as killProcesses, memoryMiB, pidOf, recorded, start, stop } from "./services.mjs";
import { startCloud } from "./start.mjs";
import { stopCloud } from "./stop.mjs";
import { createDirectories, withCloudLock } from "./storedState.mjs";

export { empty, list, remove } from "./api.mjs";

const STACK = "lab-openstack";
/** Registered hosts of the hybrid site. */
const HYBRID_HOSTS = 2;

const here = dirname(fileURLToPath(import.meta.url));

/** @returns {Promise<number>} how many services had to be started */
export async function up({ settings = readOpenstackSettings(), hosts = readHybridSettings(), log = say } = {}) {
  checkMachine({ dir: settings.dir });
  createDirectories(settings);
  return withCloudLock(settings, () => startCloud(settings, hosts, { log }));
}

/** @param {{wipe?: boolean}} [options] wipe: deletes databases, instances and volumes too; the disk images of the instances stay */
export async function down({ wipe = false, settings = readOpenstackSettings(), log = say } = {}) {
  if (process.getuid() !== 0) throw new Failure("the lab belongs to root: run this as root");
  if (!existsSync(settings.dir)) return;
  await withCloudLock(settings, () => step("openstack: down", () => stopCloud(settings, wipe), { log }));
}

/** Kills a service (nova-api, keystone, …) as a crash would. */
export const kill = (name, settings = readOpenstackSettings()) => killProcesses(settings, name);

/** Restarts a service and waits until it answers. */
export async function restart(name, settings = readOpenstackSettings()) {
  const services = [...Object.values(foundation(settings)), ...Object.values(control(settings)), ...settings.compute.flatMap((host) => {
    const pid = pidOf(settings, `host-${host.name}`);
    return pid ? Object.values(onHost(settings, host, pid)) : [];
  })];
  const service = services.find((candidate) => candidate.name === name);
  if (!service) throw new Failure(`there is no service "${name}"; services: ${services.map((candidate) => candidate.name).join(", ")}`);
  await stop(settings, name, service.stopWithin);
  await start(settings, service);
  if (apiUrls(settings)[name]) await waitForApi(settings, name);
}

/** Services, their memory, and problems. */
export async function status(settings = readOpenstackSettings()) {
  const services = recorded(settings).map((name) => {
    const { service, guests } = memoryMiB(settings, name);
    return { name, pid: pidOf(settings, name), memoryMiB: service, ...(guests > 0 && { guestsMiB: guests }) };
  });
  const virt = join(settings.state, "virt");
  return {
    clouds: settings.clouds, virtualisation: existsSync(virt) ? readFileSync(virt, "utf8").trim() : undefined, services,
    memoryMiB: services.reduce((sum, { memoryMiB: own }) => sum + own, 0), guestsMiB: services.reduce((sum, { guestsMiB: own = 0 }) => sum + own, 0),
    problems: await findProblems(settings, services),
  };
}

async function findProblems(settings, services) {
  if (services.length === 0) return ['it is down: "pulumi-mesos lab openstack" starts it'];
  const problems = services.filter(({ pid }) => !pid).map(({ name }) => `${name} does not run`);
  await Promise.all(Object.entries(apiUrls(settings)).map(async ([name, url]) => {
    if (!(await isAnswering(url))) problems.push(`${name} does not answer at ${url}`);
  }));
  // Its requests need all of the services.
  return problems.length > 0 ? problems : JSON.parse((await runCloudScript(settings, ["health", settings.adminCloud])).stdout);
}

// ---------------------------------------------------------------- command line

function statusTable({ services, memoryMiB: memory, guestsMiB, virtualisation, clouds, problems }) {
  const rows = services.map(({ name, pid, memoryMiB: own }) => [name.padEnd(34), pid ? "up" : "DOWN", String(own).padStart(6), "MiB"].join("  "));
  return [...rows, `${services.length} services, ${memory} MiB; instances (${virtualisation}): ${guestsMiB} MiB`, `clouds: ${clouds}`, "",
    ...(problems.length === 0 ? ["healthy"] : problems.map((problem) => `problem: ${problem}`))].join("\n");
}

/** Creates the stack file of the hybrid site. An existing one belongs to the user. */
function createStackFile() {
  const to = join(findSiteDir() ?? projectDir, `Pulumi.${STACK}.yaml`);
  if (existsSync(to)) return;
  writeFileSync(to, hybridText(readFileSync(join(here, "..", `Pulumi.${STACK}.yaml`), "utf8")));
  say(`wrote ${to}: the hybrid site, yours to change`);
}

async function startEverything() {
  const begun = Date.now();
  const settings = readOpenstackSettings();
  const started = await up({ settings });
  await hostsUp(HYBRID_HOSTS, { settings: readHybridSettings() });
  createStackFile();
  say(`openstack: up after ${Math.round((Date.now() - begun) / 1000)} s, ${started || "no"} service${started === 1 ? "" : "s"} started. Now:
  export OS_CLIENT_CONFIG_FILE=${settings.clouds}
  pulumi-mesos stack select --create ${STACK}
  pulumi-mesos up -s ${STACK}`);
}

async function showStatus(asJson) {
  const state = await status();
  console.log(asJson ? JSON.stringify(state, null, 2) : statusTable(state));
  return state.problems.length === 0 ? 0 : 1;
}

async function stopEverything({ wipe }) {
  await hostsDown({ disks: true, all: wipe, settings: readHybridSettings() });
  await down({ wipe });
}

async function printContents(clouds) {
  const contents = await list(clouds);
  console.log(JSON.stringify(clouds.length === 1 ? contents[0] : contents, null, 2));
}

/** What cli/lab/openstackVerb.ts calls. Only `status` returns an exit status. */
export const verbs = {
  up: startEverything,
  down: stopEverything,
  status: ({ json }) => showStatus(json),
  list: printContents,
  delete: async (cloud, kind, name) => void (await remove(cloud, kind, name)),
  empty: async (clouds) => void (await empty(clouds)),
  kill: async (service) => void (await kill(service)),
  restart: async (service) => void (await restart(service)),
};
