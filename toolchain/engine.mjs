// The Pulumi engine: an installed one, else the official release, else one compiled from the Go modules of this folder.
//   node toolchain/engine.mjs      prepares it with all plugins, and prints their paths
//   PULUMI_MESOS_ENGINE            auto (default), installed, download or build: only this one
//   PULUMI_MESOS_DOWNLOADS         URL of a folder with Pulumi's release files, in place of Pulumi's own servers
import { existsSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { builtDir, ensureBuilt } from "./engine/build.mjs";
import { environment } from "./engine/environment.mjs";
import { findInstalled, pulumiHome } from "./engine/installed.mjs";
import { ensurePlugin, findPlugin } from "./engine/plugins.mjs";
import { ensureRelease, isReleaseBack, releaseDir } from "./engine/release.mjs";
import { compareVersions, laterCommands, plugins, pulumiVersion } from "./engine/versions.mjs";
import { stateDir } from "./places.mjs";
import { Failure, isProgram, main, run, say } from "./steps.mjs";

export { ensureGo, goEnvironment } from "./engine/build.mjs";
export { environment, findBackend } from "./engine/environment.mjs";
export { findPlugin, installPublished, mark } from "./engine/plugins.mjs";
export { compareVersions, plugins, pulumiVersion } from "./engine/versions.mjs";

const modes = ["auto", "installed", "download", "build"];

function readMode(env = process.env) {
  const mode = env.PULUMI_MESOS_ENGINE || "auto";
  if (!modes.includes(mode)) throw new Failure(`PULUMI_MESOS_ENGINE is "${mode}": ${modes.slice(0, -1).join(", ")} or ${modes.at(-1)} is allowed`);
  return mode;
}

/** True if an engine can start without a download or a build. */
export async function hasEngine() {
  const isCached = existsSync(releaseDir()) || existsSync(builtDir("engine"));
  return isCached || (await findInstalled({ log: () => {} })).program !== undefined;
}

async function readVersion(program) {
  const { stdout } = await run(program, ["version"], { env: { ...process.env, PULUMI_SKIP_UPDATE_CHECK: "true" } });
  return stdout.trim().replace(/^v/, "");
}

/** @returns {Promise<{program: string, isOfficial: boolean, home: string}>} */
async function findEngine({ log, command }) {
  const mode = readMode();
  const ownHome = join(stateDir(), "pulumi-home");
  let home = process.env.PULUMI_HOME || ownHome;
  if (mode === "auto" || mode === "installed") {
    const { program, problem } = await findInstalled({ log });
    if (program) {
      home = pulumiHome(ownHome);
      const first = laterCommands.get(command);
      if (first === undefined || compareVersions(await readVersion(program), first) >= 0) return { program, isOfficial: true, home };
      const lack = `"${command}" needs Pulumi ${first} or later, and ${program} is older`;
      if (mode === "installed") throw new Failure(`${lack}\n  fix: upgrade it, or unset PULUMI_MESOS_ENGINE for this command`);
      log(`${lack}; using Pulumi ${pulumiVersion} for this command`);
    }
    if (mode === "installed") throw new Failure(`PULUMI_MESOS_ENGINE is "installed", but ${problem}`);
  }
  const isBuilt = existsSync(builtDir("engine"));
  if (mode === "download" || (mode === "auto" && (!isBuilt || existsSync(releaseDir()) || (await isReleaseBack())))) {
    try {
      return { program: join(await ensureRelease({ log }), "bin", "pulumi"), isOfficial: true, home };
    } catch (error) {
      if (mode === "download" || !(error instanceof Failure)) throw error;
      log(`${error.message}; ${isBuilt ? "the compiled Pulumi stays in use" : "compiling Pulumi instead, which takes minutes the first time"}`);
    }
  }
  return { program: join(await ensureBuilt("engine", { log }), "bin", "pulumi"), isOfficial: false, home };
}

/** The engine that the next command would use, in one line. Downloads and builds nothing. */
export async function describeEngine() {
  const mode = process.env.PULUMI_MESOS_ENGINE || "auto";
  const allows = (source) => mode === "auto" || mode === source;
  const { program } = allows("installed") ? await findInstalled({ log: say }) : {};
  if (program) return `Pulumi ${await readVersion(program)}, installed (${program})`;
  if (allows("download") && existsSync(releaseDir())) return `Pulumi ${pulumiVersion}, official release (${releaseDir()})`;
  if (allows("build") && existsSync(builtDir("engine"))) return `Pulumi ${pulumiVersion}, compiled from source (${builtDir("engine")})`;
  return mode === "auto" ? `none yet; the first run downloads or compiles Pulumi ${pulumiVersion}` : `none yet for PULUMI_MESOS_ENGINE=${mode}`;
}

/** Prepares plugins for the engine that `ensureEngine` finds. */
export async function ensurePlugins(names, { log = say } = {}) {
  if (names.length === 0) return;
  const engine = await findEngine({ log });
  for (const name of names) await ensurePlugin(name, { ...engine, log });
}

/**
 * Prepares the engine.
 * @param {string[]} [options.needed] the plugins that the run may need; all by default
 * @param {string} [options.projectBackend] `backend.url` of Pulumi.yaml
 * @param {string} [options.command] the subcommand that it must have, such as "stack migrate"
 * @returns {Promise<{pulumi: string, env: Record<string, string>}>} the program, and what its environment needs besides process.env
 */
export async function ensureEngine({ log = say, needed = Object.keys(plugins), projectBackend, command } = {}) {
  const { program, home } = await findEngine({ log, command });
  await ensurePlugins(needed, { log });
  return { pulumi: program, env: environment(dirname(program), home, process.env, projectBackend) };
}

if (isProgram(import.meta.url)) {
  await main(async () => {
    const { pulumi, env } = await ensureEngine();
    const paths = Object.fromEntries(Object.keys(plugins).map((name) => [name, findPlugin(env.PULUMI_HOME, name)]));
    console.log(JSON.stringify({ pulumi, plugins: paths, env: { ...env, PATH: `${env.PATH.split(delimiter)[0]}${delimiter}…` } }, null, 2));
  });
}
