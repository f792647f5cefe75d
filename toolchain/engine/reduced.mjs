// Pulumi's module without commands that no site needs. They cost a third of the time that a build takes.
import { copyFileSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { listTree } from "../places.mjs";

const core = join(dirname(dirname(fileURLToPath(import.meta.url))), "core");
const MODULE = "github.com/pulumi/pulumi/pkg/v3";

/** By folder of the module: which files are left out. The one called `substitute` is replaced by that of core/_omitted. */
const omitted = [
  // `pulumi api`, with a library for OpenAPI. Other commands use the package's login and errors.
  { folder: "cmd/pulumi/cloud", isOmitted: (name) => !["envelope.go", "resolve.go"].includes(name), substitute: "api.go" },
  // `pulumi env setup`, with the libraries that manage accounts of AWS, Azure and Google.
  { folder: "cmd/esc/cli", isOmitted: (name) => /^setup(_[a-z]+)?\.go$/.test(name), substitute: "setup.go" },
];

/** Copies what a build needs. Folders in Go's cache are read-only, the new ones are not. */
function copySources(from, to) {
  mkdirSync(to);
  for (const path of listTree(from).sort()) {
    if (/(^|\/)testdata(\/|$)|_test\.go$/.test(path)) continue;
    if (statSync(join(from, path)).isDirectory()) mkdirSync(join(to, path));
    else copyFileSync(join(from, path), join(to, path));
  }
}

/**
 * Copies the module into `dir`, with a go.mod that names the copy.
 * @returns {Promise<string[]>} the options with which Go uses it
 */
export async function reduceModule(dir, { call, onLine }) {
  const { stdout } = await call(["mod", "download", "-json", MODULE], { onLine });
  const copy = join(dir, "pkg");
  copySources(JSON.parse(stdout).Dir, copy);
  for (const { folder, isOmitted, substitute } of omitted) {
    const at = join(copy, folder);
    for (const name of readdirSync(at).filter((file) => file.endsWith(".go") && isOmitted(file))) rmSync(join(at, name));
    copyFileSync(join(core, "_omitted", substitute), join(at, substitute));
  }
  const modfile = join(dir, "reduced.mod");
  copyFileSync(join(core, "go.mod"), modfile);
  copyFileSync(join(core, "go.sum"), join(dir, "reduced.sum"));
  await call(["mod", "edit", `-replace=${MODULE}=${copy}`, modfile]);
  return [`-modfile=${modfile}`];
}
