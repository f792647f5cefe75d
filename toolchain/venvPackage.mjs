// Debian packages of Python environments. They contain pinned wheels for the Python and the architecture of the machine that builds them
// (Debian 12 has Python 3.11).
import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { packTree } from "./debian.mjs";
import { digest, packageVersion, projectDir } from "./places.mjs";
import { ensureVenv } from "./python.mjs";
import { Failure, run, say, step } from "./steps.mjs";

const controlOf = ({ name, packages, description }, version, architecture, python) => `Package: ${name}
Version: ${version}
Architecture: ${architecture}
Maintainer: pulumi-mesos <root@localhost>
Depends: ${[python, ...packages].join(", ")}
Section: devel
Priority: optional
Description: ${description}
`;

/** @returns the folder of the environment on this machine */
export function ensurePinnedVenv({ name, title, lockFile }, { log = say, requirements = join(projectDir, lockFile) } = {}) {
  const pip = ["--only-binary", ":all:", "--no-deps", "--require-hashes", "-r", requirements];
  return ensureVenv(name, pip, { what: title, log, inputs: [requirements] });
}

/** That of the project that the environment is named after, or else this package's. */
function readVersion({ name, pins = [] }, requirements) {
  if (!existsSync(requirements)) throw new Failure(`there is no file ${requirements}`);
  const text = readFileSync(requirements, "utf8");
  const versionOf = (project) => new RegExp(`^${project}==(\\S+)`, "im").exec(text)?.[1];
  const lacking = pins.filter((project) => versionOf(project) === undefined);
  if (lacking.length > 0)
    throw new Failure(`${requirements} does not pin ${lacking.join(", ")}: add what is missing, and run pip-compile --generate-hashes`);
  return versionOf(name) ?? JSON.parse(readFileSync(join(projectDir, "package.json"), "utf8")).version;
}

/**
 * @param {import("./workloads.mjs").Environment} environment
 * @param options `requirements`: a lock file in place of the environment's own
 * @returns path of the package below `dir`
 */
export async function ensureVenvPackage(environment, { dir, log = say, requirements: given }) {
  const { name, lockFile, commands, omitted } = environment;
  const requirements = given === undefined ? join(projectDir, lockFile) : resolve(given);
  const ownVersion = readVersion(environment, requirements);
  const { stdout } = await run("dpkg", ["--print-architecture"]);
  const architecture = stdout.trim();
  const texts = [controlOf(environment, "", "", ""), String(commands), String(omitted)];
  const sources = digest({ files: [requirements, fileURLToPath(import.meta.url)], texts });
  const version = packageVersion({ dir, name, version: ownVersion, sources });
  const file = join(dir, `${name}_${version}_${architecture}.deb`);
  if (existsSync(file)) return file;
  const venv = await ensurePinnedVenv(environment, { log, requirements });
  mkdirSync(dir, { recursive: true });
  await step(`${name} package`, () => pack(environment, { venv, version, architecture, file }).then(() => version), { log });
  return file;
}

/** The first line of a script names the environment's Python. */
function copyScripts(venv, to, home, isPacked) {
  for (const entry of readdirSync(join(venv, "bin"), { withFileTypes: true })) {
    const path = join(venv, "bin", entry.name);
    if (!entry.isFile() || !isPacked(path)) continue;
    const script = readFileSync(path, "utf8");
    if (script.startsWith("#!")) writeFileSync(join(to, "bin", entry.name), script.replaceAll(venv, home), { mode: 0o755 });
  }
}

/** Packs a separate environment below /usr/lib that uses the host's Python, but not Debian's Python modules. */
async function pack(environment, { venv, version, architecture, file }) {
  const { name, commands = [], omitted } = environment;
  const home = `/usr/lib/${name}`;
  const [python] = readdirSync(join(venv, "lib"));
  const isPacked = (path) => omitted === undefined || !new RegExp(omitted).test(path);
  const tree = mkdtempSync(join(tmpdir(), `${name}-`));
  try {
    chmodSync(tree, 0o755);
    const to = join(tree, home);
    for (const made of ["DEBIAN", "usr/bin", join(home, "bin")]) mkdirSync(join(tree, made), { recursive: true });
    writeFileSync(join(tree, "DEBIAN", "control"), controlOf(environment, version, architecture, python));
    writeFileSync(join(to, "pyvenv.cfg"), "home = /usr/bin\ninclude-system-site-packages = false\n");
    for (const link of ["python", "python3"]) symlinkSync(`/usr/bin/${python}`, join(to, "bin", link));
    // A compiled module is valid only as long as its source keeps its time.
    for (const folder of ["lib", "etc", "share"].filter((one) => existsSync(join(venv, one))))
      cpSync(join(venv, folder), join(to, folder), { recursive: true, preserveTimestamps: true, filter: isPacked });
    copyScripts(venv, to, home, isPacked);
    for (const command of commands) symlinkSync(`${home}/bin/${command}`, join(tree, "usr/bin", command));
    await packTree(tree, file);
  } finally {
    rmSync(tree, { recursive: true, force: true });
  }
}
