// Debian packages of programs that are one bundle for the host's Node.js. Configuration and units are not included.
import { chmodSync, copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { runVerbIfMain } from "./command.mjs";
import { packTree } from "./debian.mjs";
import { cacheDir, digest, isCheckout, packageVersion, projectDir } from "./places.mjs";
import { ensureAliBuildPackage } from "./alibuild.mjs";
import { ensureAnalysisEnvironment, readDaskModule } from "./analysis.mjs";
import { ensureModules } from "./project.mjs";
import { convertToRpm } from "./rpm.mjs";
import { run, say, step } from "./steps.mjs";

/** A line of shell that finds Node.js. The plugin installs one of its own where the system's is older than 18. */
const findNode = 'node=/opt/pulumi-mesos/node/bin/node; [ -x "$node" ] || node=/usr/bin/node';

/** The project's programs that run on a site's hosts. `what` and `more` are the package's description, `scripts` are additional files. */
export const sitePrograms = {
  "mesos-workqueue": {
    what: "Mesos framework that gives Work Queue projects workers",
    more: "It watches Work Queue catalogs (CCTools), and starts workers of the right size\nas Mesos tasks as long as projects have tasks that wait.",
  },
  "mesos-campaign": {
    what: "runs Monte Carlo productions and release validations on Work Queue",
    more: "It plans a campaign's tasks, runs them with makeflow (CCTools), resumes after a\nrestart, and accounts for every result.",
  },
  "mesos-dds": {
    what: "Mesos framework that keeps agents of DDS sessions running",
    more: "It starts agents from a session's worker package as Mesos tasks, counts them\nat the session's commander, and replaces those that are lost.",
    // The path where `dds-submit -r mesos --path /usr/lib/mesos-dds/plugins` looks. Node.js must not use the commander's libraries.
    scripts: {
      "plugins/dds-submit-mesos/dds-submit-mesos":
        `#!/bin/sh\nunset LD_LIBRARY_PATH\n${findNode}\nexec "$node" /usr/lib/mesos-dds/mesos-dds.js plug-in "$@"\n`,
    },
  },
  "mesos-analysis": {
    what: "Mesos framework that runs the workers of Dask clusters",
    more: "It starts the workers that notebooks ask for, and shares the agents among users\nby weight. Includes the Python module pulumi_mesos_dask.",
    scripts: readDaskModule(),
  },
  "mesos-builds": {
    what: "builds releases with aliBuild, and stores those that pass their tests",
    more: "One program for builders (Metronome jobs) and for the store of their packages\n(a Marathon app), which serves them by rsync and their sources by git.",
    depends: "git, rsync",
  },
};

/** The control file of a package. @param more lines of the long description, shorter than 79 letters each */
export const controlOf = (name, version, { what, more, depends }) => `Package: ${name}
Version: ${version}
Architecture: all
Maintainer: pulumi-mesos <root@localhost>
Depends: nodejs${depends === undefined ? "" : `, ${depends}`}
Section: net
Priority: optional
Description: ${what}
${more.split("\n").map((line) => ` ${line}`).join("\n")}
`;

/** The command in /usr/bin. */
export const launcherOf = (name) => `#!/bin/sh\n${findNode}\nexec "$node" /usr/lib/${name}/${name}.js "$@"\n`;

async function pack(name, bundle, control, file, scripts = {}) {
  const tree = mkdtempSync(join(tmpdir(), `${name}-`));
  try {
    for (const dir of ["DEBIAN", "usr/bin", `usr/lib/${name}`]) mkdirSync(join(tree, dir), { recursive: true });
    chmodSync(tree, 0o755);
    writeFileSync(join(tree, "DEBIAN", "control"), control);
    copyFileSync(bundle, join(tree, "usr/lib", name, `${name}.js`));
    writeFileSync(join(tree, "usr/bin", name), launcherOf(name));
    chmodSync(join(tree, "usr/bin", name), 0o755);
    for (const [path, text] of Object.entries(scripts)) {
      const to = join(tree, "usr/lib", name, path);
      mkdirSync(dirname(to), { recursive: true });
      writeFileSync(to, text);
      chmodSync(to, 0o755);
    }
    await packTree(tree, file);
  } finally {
    rmSync(tree, { recursive: true, force: true });
  }
}

/**
 * Packages of programs, built from the current sources. The version contains a digest of them.
 * @param target of build.mjs, which leaves `<bundles>/<name>.js`
 * @returns the paths of the packages in `dir`
 */
export async function ensureProgramPackages({ programs, target, bundles, dir, log = say }) {
  await ensureModules({ log });
  if (isCheckout) await run(process.execPath, [join(projectDir, "build.mjs"), target], { cwd: projectDir });
  const { version } = JSON.parse(readFileSync(join(projectDir, "package.json"), "utf8"));
  const files = [];
  for (const [name, texts] of Object.entries(programs)) {
    const bundle = join(projectDir, bundles, `${name}.js`);
    const sources = digest({ files: [bundle], texts: [controlOf(name, "", texts), launcherOf(name), JSON.stringify(texts.scripts ?? {})] });
    const full = packageVersion({ dir, name, version, sources });
    const file = join(dir, `${name}_${full}_all.deb`);
    if (!existsSync(file)) {
      mkdirSync(dir, { recursive: true });
      await step(`${name} package`, () => pack(name, bundle, controlOf(name, full, texts), file, texts.scripts).then(() => full), { log });
    }
    files.push(file);
  }
  return files;
}

/** Packages of the site's programs, and aliBuild's, for its repository. */
export async function ensureSitePackages({ dir = isCheckout ? join(projectDir, "bin", "packages") : join(cacheDir(), "packages"), log = say } = {}) {
  const programs = await ensureProgramPackages({ programs: sitePrograms, target: "programs", bundles: join("bin", "programs"), dir, log });
  return [...programs, await ensureAliBuildPackage({ dir, log })];
}

/** `pulumi-mesos packages`: builds them, and prints their paths. */
export async function buildPackages({ rpm, analysis, requirements }) {
  const files = await ensureSitePackages();
  const dir = dirname(files[0]);
  if (analysis || requirements !== undefined) files.push(await ensureAnalysisEnvironment({ requirements, dir }));
  // A repository must not offer packages of earlier builds.
  for (const name of readdirSync(dir)) if (!files.includes(join(dir, name))) rmSync(join(dir, name), { force: true });
  // The others contain libraries for Debian's Python.
  const portable = files.filter((file) => file.endsWith("_all.deb"));
  if (rpm) for (const file of portable) files.push(await convertToRpm(file, dir));
  files.forEach((file) => console.log(file));
}

runVerbIfMain(import.meta.url, ["packages"]);
