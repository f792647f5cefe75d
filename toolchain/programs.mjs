// Debian packages of programs that are one bundle for the host's Node.js. Configuration and units are not included.
import { chmodSync, copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { packTree } from "./debian.mjs";
import { cacheDir, digest, isCheckout, packageVersion, projectDir } from "./places.mjs";
import { ensureModules } from "./project.mjs";
import { convertToRpm } from "./rpm.mjs";
import { run, say, step } from "./steps.mjs";
import { ensureVenvPackage } from "./venvPackage.mjs";
import { listEnvironments, listPrograms } from "./workloads.mjs";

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
const launcherOf = (name) =>
  readFileSync(join(projectDir, "ansible-templates", "templates", "program-launch.j2"), "utf8").replaceAll("{{ name }}", name);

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

/** As `ensureProgramPackages` takes it. */
function describeProgram({ name, summary, description, packages, files = {} }) {
  const scripts = Object.entries(files).map(([path, source]) => [path, readFileSync(join(projectDir, source), "utf8")]);
  return [name, { what: summary, more: description, depends: packages?.join(", "), scripts: Object.fromEntries(scripts) }];
}

/** @returns the paths of the packages of the workloads' programs in `dir` */
export function ensureWorkloadPackages({ dir, log = say }) {
  const programs = Object.fromEntries(listPrograms().map(describeProgram));
  return ensureProgramPackages({ programs, target: "programs", bundles: join("bin", "programs"), dir, log });
}

/** `pulumi-mesos packages`: builds them, and prints their paths. */
export async function buildPackages({ rpm, analysis, requirements }) {
  const dir = isCheckout ? join(projectDir, "bin", "packages") : join(cacheDir(), "packages");
  const files = await ensureWorkloadPackages({ dir });
  for (const environment of listEnvironments().filter(({ isLarge }) => !isLarge)) files.push(await ensureVenvPackage(environment, { dir }));
  if (analysis || requirements !== undefined)
    for (const environment of listEnvironments().filter(({ isLarge }) => isLarge))
      files.push(await ensureVenvPackage(environment, { dir, requirements }));
  // A repository must not offer packages of earlier builds.
  for (const name of readdirSync(dir)) if (!files.includes(join(dir, name))) rmSync(join(dir, name), { force: true });
  // The others contain libraries for Debian's Python.
  const portable = files.filter((file) => file.endsWith("_all.deb"));
  if (rpm) for (const file of portable) files.push(await convertToRpm(file, dir));
  files.forEach((file) => console.log(file));
}
