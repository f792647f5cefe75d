// Python environments in the cache. Their names contain a digest of their packages.
//   node toolchain/python.mjs      prepares Ansible and prints its path
import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { ensurePackages } from "./debian.mjs";
import { withLock } from "./lock.mjs";
import { cacheDir, digest } from "./places.mjs";
import { Failure, isProgram, main, run, say, step } from "./steps.mjs";

const requirements = join(dirname(fileURLToPath(import.meta.url)), "requirements.txt");

/** The system's Python. An environment would break if another Python on the PATH were removed. */
export const python = existsSync("/usr/bin/python3") ? "/usr/bin/python3" : "python3";

/** @returns the folder of an environment: the same for equal files in different folders, which are installations of this package */
export function venvDir(name, pipArguments, inputs) {
  const options = pipArguments.filter((argument) => !inputs.includes(argument));
  return join(cacheDir(), name, digest({ texts: [python, ...options], files: inputs }));
}

/**
 * A virtual environment with exactly these pip arguments installed (requirements, or -r FILE).
 * @param {string} name
 * @param {string[]} pipArguments
 * @param {{what?: string, log?: (line: string) => void, inputs?: string[]}} [options] `inputs`: the files among the arguments
 * @returns its directory
 */
export async function ensureVenv(name, pipArguments, { what = `Python environment ${name}`, log = say, inputs = [] } = {}) {
  const dir = venvDir(name, pipArguments, inputs);
  const ready = join(dir, ".ready");
  if (existsSync(ready)) return dir;
  await ensurePackages(venvPackages(), { log });
  mkdirSync(dirname(dir), { recursive: true });
  await withLock(`${dir}.lock`, async () => {
    if (existsSync(ready)) return;
    await step(what, async ({ note }) => {
      rmSync(dir, { recursive: true, force: true }); // scripts in an environment contain its path, so it cannot be renamed later
      const logFile = join(cacheDir(), "logs", `${name}.log`);
      await run(python, ["-m", "venv", dir], { logFile, label: "python3 -m venv" });
      await run(join(dir, "bin", "pip"), ["install", "--disable-pip-version-check", "--no-input", ...pipArguments], {
        logFile, label: "pip install", onLine: (line) => note(line.trim().slice(0, 80)),
      });
      await run("touch", [ready]);
    }, { log });
  }, { log });
  return dir;
}

/** Debian's python3 has the venv module, but pip for new environments is in python3-venv. */
export function venvPackages(prefix = "/usr") {
  const link = join(prefix, "bin", "python3");
  return [
    { file: link, package: "python3" },
    {
      // The version is known only once Python is installed: it is a link to python3.N.
      get file() {
        return join(prefix, "lib", basename(existsSync(link) ? realpathSync(link) : link), "ensurepip", "__init__.py");
      },
      package: "python3-venv",
    },
  ];
}

/** For the tests of exported playbooks, and the benchmark. @returns {Promise<string>} the path of ansible-playbook */
export async function ensureAnsible({ log = say } = {}) {
  const given = process.env.PULUMI_MESOS_ANSIBLE_PLAYBOOK;
  if (given) {
    if (!existsSync(given)) throw new Failure(`PULUMI_MESOS_ANSIBLE_PLAYBOOK is ${given}, and there is no such file`);
    return given;
  }
  const hashes = /--hash=/.test(readFileSync(requirements, "utf8")) ? ["--require-hashes"] : [];
  const dir = await ensureVenv("ansible", ["--only-binary", ":all:", ...hashes, "-r", requirements], { what: "Ansible", log, inputs: [requirements] });
  return join(dir, "bin", "ansible-playbook");
}

if (isProgram(import.meta.url)) {
  await main(async () => console.log(await ensureAnsible()));
}
