// Plugins in Pulumi's home folder: Pulumi's own for an official engine if they can be downloaded, else those of this folder.
import { copyFileSync, existsSync, linkSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { Failure, run, step } from "../steps.mjs";
import { builtDir, ensureBuilt } from "./build.mjs";
import { isReachable, readMirror } from "./download.mjs";
import { plugins } from "./versions.mjs";

/** `pulumi plugin install` looks here, in this order. */
const servers = ["https://api.github.com", "https://get.pulumi.com"];
/** Milliseconds for a download of 40 MB. */
const PATIENCE = 300_000;
/** A file in the folder of each plugin that is not the published one. */
export const mark = ".built-by-pulumi-mesos";

const folderOf = (home, name, version) => join(home, "plugins", `resource-${name}-v${version}`);
const programOf = (home, name, version) => join(folderOf(home, name, version), `pulumi-resource-${name}`);

/** The published plugin of our version, else the one built here. Undefined when there is neither. */
export function findPlugin(home, name) {
  const { published, built } = plugins[name];
  const isUsable = (version) => {
    const folder = folderOf(home, name, version);
    return existsSync(programOf(home, name, version)) && !existsSync(`${folder}.partial`) && (version === built || !existsSync(join(folder, mark)));
  };
  const version = [published, built].find(isUsable);
  return version && programOf(home, name, version);
}

/** @returns {Promise<boolean>} false when the plugin cannot be downloaded */
export async function installPublished(program, home, name, { log, version = plugins[name].published, otherwise = "compiling the plugin instead" }) {
  const mirror = readMirror();
  const places = mirror ? [mirror] : servers;
  const args = ["plugin", "install", "resource", name, version, "--exact", ...(mirror ? ["--server", mirror] : [])];
  const env = { ...process.env, PULUMI_HOME: home, PULUMI_SKIP_UPDATE_CHECK: "true" };
  try {
    await step(`engine: download plugin ${name} ${version}`, async () => {
      if (!(await isReachable(places))) throw new Failure(`${places.join(" and ")}: no answer`);
      // Pulumi would take it for the published one.
      if (existsSync(join(folderOf(home, name, version), mark))) args.push("--reinstall");
      await run(program, args, { timeout: PATIENCE, env });
    }, { log });
    return true;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    log(`${error.message}; ${otherwise}`);
    return false;
  }
}

/** What `pulumi plugin install --file` does, without copying 40 MB. */
function linkBuilt(from, home, name) {
  const { built } = plugins[name];
  const dir = folderOf(home, name, built);
  const program = `pulumi-resource-${name}`;
  const isPresent = existsSync(join(dir, program));
  // A plugin that was installed in another way stays.
  if (isPresent && (!existsSync(join(dir, mark)) || readFileSync(join(dir, mark), "utf8") === from)) return;
  const fresh = join(home, "plugins", `.${name}.${process.pid}`);
  rmSync(fresh, { recursive: true, force: true });
  mkdirSync(fresh, { recursive: true });
  try {
    linkSync(join(from, "bin", program), join(fresh, program));
  } catch {
    copyFileSync(join(from, "bin", program), join(fresh, program));
  }
  writeFileSync(join(fresh, mark), from);
  rmSync(dir, { recursive: true, force: true });
  try {
    renameSync(fresh, dir);
  } catch (error) {
    rmSync(fresh, { recursive: true, force: true });
    if (!existsSync(join(dir, program))) throw error; // else another run was faster
  }
}

/** Whether the program was built from other sources than today's, and may expect other inputs. */
function isOutdated(plugin, name) {
  const file = join(dirname(plugin), mark);
  return existsSync(file) && basename(readFileSync(file, "utf8")) !== basename(builtDir(name));
}

/** @param engine `isOfficial`: the engine is a release of Pulumi */
export async function ensurePlugin(name, { program, home, isOfficial, log }) {
  if (isOfficial) {
    const present = findPlugin(home, name);
    if (present ? !isOutdated(present, name) : await installPublished(program, home, name, { log })) return;
  }
  linkBuilt(await ensureBuilt(name, { log }), home, name);
}
