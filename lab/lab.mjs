// `pulumi-mesos lab`: a whole Mesos site on this machine.
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { ensurePackages } from "../toolchain/debian.mjs";
import { ensureEngine, hasEngine } from "../toolchain/engine.mjs";
import { runCommandLine } from "../toolchain/command.mjs";
import { cacheDir, findSiteDir, isCheckout, projectDir } from "../toolchain/places.mjs";
import { checkNode, ensureBundle, ensureModules } from "../toolchain/project.mjs";
import { venvPackages } from "../toolchain/python.mjs";
import { loadEngineRunner } from "../toolchain/pulumi.mjs";
import { Failure, run, say, step, stopChildren } from "../toolchain/steps.mjs";
import { listEnvironments } from "../toolchain/workloads.mjs";
import { add as addHost, checkMachine, down as hostsDown, outerPackages, up as hostsUp } from "./hosts.mjs";
import { hasCgroupV1 } from "./machine.mjs";
import { mesosBuildPackages } from "./mesos.mjs";
import { localizeText, readSchedulerFiles, readSettings } from "./settings.mjs";
import { readStatus, statusTable } from "./status.mjs";
import { refuseShared } from "./users.mjs";
import { offerWheels } from "./wheels.mjs";

const here = dirname(fileURLToPath(import.meta.url));
const stack = "lab";
const hostCount = 6;
/** The project that the lab's stack belongs to: the one in the current folder, or this checkout. */
let siteDir;

async function up({ bare, example = [] } = {}) {
  const begun = Date.now();
  checkNode();
  const settings = readSettings();
  checkMachine(settings);
  if (findSiteDir() === undefined && !isCheckout) await run(process.execPath, [join(projectDir, "cli", "pulumi-mesos.mjs"), "init"], { cwd: siteDir });
  refuseForeignLab(settings);
  // A wrong path is refused before anything is installed.
  readSchedulerFiles();
  await ensurePackages([...outerPackages, ...mesosBuildPackages, ...venvPackages()]);
  // The first build of the engine takes minutes on both cores; the other steps mostly wait for the network.
  const [startedHosts] = await awaitAll([
    hostsUp(hostCount, { settings }),
    // Plugins are prepared when a stack needs them. The lab's own stack file needs none.
    ensureEngine({ needed: [] }),
    ensureModules().then(() => ensureBundle()),
  ]);
  const { chooseBackend, preparePulumi } = await loadEngineRunner();
  const prepared = await preparePulumi({ cwd: siteDir, needed: [] });
  claimLab(settings);
  const site = openSite(settings);
  site.write({ bare, example });
  await offerSoftware(site.listWorkloads(), settings);
  const { env } = await chooseBackend(["up", "--stack", stack], { ...prepared, cwd: siteDir });
  const quiet = { cwd: siteDir, env };
  await step(`stack ${stack}`, () => run(prepared.pulumi, ["stack", "select", "--create", "--non-interactive", stack], quiet).then(() => ""));
  say("pulumi up");
  const args = ["up", "--stack", stack, "--yes", "--skip-preview", "--non-interactive", "--suppress-permalink=true", "--suppress-outputs"];
  // Hosts that were off or recreated may differ from the state.
  if (startedHosts > 0) args.push("--refresh");
  await runCommandLine([...args, "--cwd", siteDir]);
  const code = process.exitCode ?? 0;
  if (code !== 0) throw new Failure(`pulumi up: exit status ${code}; see its output above. Then run "pulumi-mesos lab" again to continue`);
  const outputs = await readOutputs(prepared);
  for (const { folder, hosts } of site.listPrograms(example)) {
    for (const name of hosts) await addHost(name, {}, { settings });
    const { deployProgram, findServers } = loadSiteCode();
    deployProgram(folder, findServers(outputs, join(settings.dir, "authorities.pem")));
  }
  const status = await readSettledStatus(outputs);
  console.log(`\n${statusTable(status)}\n`);
  process.stdout.write(site.describe(example));
  say(`done in ${Math.round((Date.now() - begun) / 1000)} s. More to run: pulumi-mesos lab --example NAME (see --help). To remove the lab: pulumi-mesos lab down`);
  return status.problems.length === 0 ? 0 : 1;
}

/** Like Promise.all, but the first failure also ends the programs that the other steps are running. */
async function awaitAll(steps) {
  try {
    return await Promise.all(steps);
  } catch (error) {
    stopChildren();
    await Promise.allSettled(steps);
    throw error;
  }
}

const projectName = () => /^name: *(\S+)/m.exec(readFileSync(join(siteDir, "Pulumi.yaml"), "utf8"))?.[1];

/** Refuses the lab of another project: its hosts have the secrets of that project. */
function refuseForeignLab({ dir }) {
  const file = join(dir, "project.json");
  const owner = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { name: projectName() };
  if (owner.name !== projectName())
    throw new Failure(`the lab belongs to the project ${owner.name} in ${owner.folder}: use it there, or remove it with "pulumi-mesos lab down"`);
}

function claimLab(settings) {
  // Another project may have claimed it while the hosts started.
  refuseForeignLab(settings);
  writeFileSync(join(settings.dir, "project.json"), JSON.stringify({ name: projectName(), folder: siteDir }));
}

const loadSiteCode = () => createRequire(import.meta.url)("../bin/labSite.js");

function openSite(settings) {
  const { LabSite } = loadSiteCode();
  return new LabSite({ siteDir, prefix: settings.prefix, localize: (text) => localizeText(text, settings), hasCgroupV1: hasCgroupV1(), say });
}

/** Puts on the package server what only some sites need. */
async function offerSoftware(workloads, settings) {
  if (workloads.includes("analysis")) await offerWheels(settings, listEnvironments());
  if (existsSync(join(siteDir, "lab-work", "pythia")))
    await offerWheels(settings, [{ name: "pythia", title: "Pythia 8", lockFile: "examples/pythia/requirements.txt" }]);
  if (workloads.includes("dds")) cpSync(join(here, "dds"), join(settings.repository, "dds"), { recursive: true });
}

async function readOutputs({ pulumi: program, env }) {
  const { code, stdout, stderr } = await run(program, ["stack", "output", "--show-secrets", "--json", "--stack", stack], { cwd: siteDir, env, allowFailure: true });
  if (code !== 0) throw new Failure(`the lab is not up: ${stderr.trim().replace(/^error: /, "")}. Start it with "pulumi-mesos lab"`);
  const site = JSON.parse(stdout);
  if (!site.endpoints) throw new Failure('the stack has no endpoints yet: its first "pulumi-mesos lab" has not finished');
  return site;
}

/** Waits for problems to end: right after a change, an agent may not have registered again yet. */
async function readSettledStatus(site, timeoutMs = 30_000) {
  for (const end = Date.now() + timeoutMs; ; await sleep(1000)) {
    const status = await readStatus(site);
    if (status.problems.length === 0 || Date.now() > end) return status;
  }
}

async function status({ json }) {
  const { preparePulumi } = await loadEngineRunner();
  const state = await readStatus(await readOutputs(await preparePulumi({ cwd: siteDir, needed: [] })));
  console.log(json ? JSON.stringify(state, null, 2) : statusTable(state));
  return state.problems.length === 0 ? 0 : 1;
}

async function down({ all }) {
  const settings = readSettings();
  if (all) refuseShared(settings);
  await hostsDown({ disks: true, all, settings });
  // Without an engine there is no stack, so none is built for this.
  if (await hasEngine()) {
    const { preparePulumi } = await loadEngineRunner();
    const { pulumi: program, env } = await preparePulumi({ cwd: siteDir, needed: [] });
    await step(`stack ${stack}: removed`, async () => {
      for (const cwd of [siteDir, ...openSite(settings).listPrograms().map(({ folder }) => folder)]) {
        const { code, stderr } = await run(program, ["stack", "rm", stack, "--force", "--yes", "--preserve-config", "--non-interactive"], { cwd, env, allowFailure: true });
        if (code !== 0 && !/no stack named|not found/.test(stderr)) throw new Failure(stderr.trim().replace(/^error: /, ""));
      }
    });
  }
  if (all) {
    rmSync(cacheDir(), { recursive: true, force: true });
    rmSync(settings.dir, { recursive: true, force: true });
  }
  return 0;
}

const inSiteDir = (verb) => (options) => {
  siteDir = findSiteDir() ?? (isCheckout ? projectDir : process.cwd());
  return verb(options);
};

/** What cli/lab/verb.ts calls. Each returns the exit status. */
export const verbs = { up: inSiteDir(up), status: inSiteDir(status), down: inSiteDir(down) };
