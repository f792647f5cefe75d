// Pulumi's language hosts for programs in YAML, and for packages in Go and Python. An installed Pulumi has them; the engine that is built
// here has only the host for Node.js.
//   node toolchain/languages.mjs             makes them, and puts them where the project's own engine finds them
//   node toolchain/languages.mjs --prepare   for tests: also installs what generated packages need, and prints {"go", "python"}
import { copyFileSync, existsSync, linkSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { ensureEngine, ensureGo, goEnvironment, pulumiVersion } from "./engine.mjs";
import { withLock } from "./lock.mjs";
import { cacheDir, digest } from "./places.mjs";
import { ensureVenv } from "./python.mjs";
import { isProgram, main, run, say, step } from "./steps.mjs";

const here = dirname(fileURLToPath(import.meta.url));
const requirements = join(here, "languages", "requirements.txt");

/** By the folder of their Go module. `version` is only the name under which the engine finds them. */
const modules = {
  yaml: { program: "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml", version: "1.36.0", hosts: ["yaml"] },
  languages: { program: ".", version: pulumiVersion, hosts: ["go", "python"] },
};

/** @returns the program of a module, built once for each state of its sources */
async function ensureProgram(module, { log }) {
  const sources = ["go.mod", "go.sum", "main.go"].map((name) => join(here, module, name)).filter((file) => existsSync(file));
  const file = join(cacheDir(), "languages", digest({ files: sources }), module);
  if (existsSync(file)) return file;
  mkdirSync(dirname(file), { recursive: true });
  await withLock(`${file}.lock`, async () => {
    if (existsSync(file)) return;
    const go = await ensureGo({ log });
    const args = ["build", "-ldflags", "-s -w", "-o", `${file}.new`, modules[module].program];
    const logFile = join(cacheDir(), "logs", "languages.log");
    await step(`language hosts: compile ${modules[module].hosts.join(", ")}`, () =>
      run(go, args, { cwd: join(here, module), env: goEnvironment(), logFile, label: `go build (${module})` }), { log });
    renameSync(`${file}.new`, file);
  }, { log });
  return file;
}

/** Puts a host into the engine's plugin folder. An installed engine prefers its own. */
function installHost(program, home, name, version) {
  const dir = join(home, "plugins", `language-${name}-v${version}`);
  const file = join(dir, `pulumi-language-${name}`);
  const fresh = `${file}.${process.pid}`;
  mkdirSync(dir, { recursive: true });
  rmSync(fresh, { force: true });
  try {
    linkSync(program, fresh);
  } catch {
    copyFileSync(program, fresh);
  }
  renameSync(fresh, file);
}

/** @param {{log?: (line: string) => void}} options */
export async function ensureLanguages({ log = say } = {}) {
  const { env } = await ensureEngine({ log });
  for (const [module, { hosts, version }] of Object.entries(modules)) {
    const program = await ensureProgram(module, { log });
    for (const name of hosts) installHost(program, env.PULUMI_HOME, name, version);
  }
}

/** @returns the Python that has Pulumi's SDK */
async function ensurePulumiPython({ log = say } = {}) {
  const pip = ["--only-binary", ":all:", "--require-hashes", "-r", requirements];
  return join(await ensureVenv("pulumi-python", pip, { what: "Pulumi's SDK for Python", log, inputs: [requirements] }), "bin", "python3");
}

if (isProgram(import.meta.url)) {
  await main(async () => {
    await ensureLanguages();
    if (process.argv.includes("--prepare"))
      console.log(JSON.stringify({ go: await ensureGo({ log: say }), python: await ensurePulumiPython() }));
  });
}
