// Debian packages: installs those that this folder and the lab need, and builds the project's own.
import { accessSync, constants, existsSync, readFileSync, renameSync } from "node:fs";
import { delimiter, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { withLock } from "./lock.mjs";
import { cacheDir } from "./places.mjs";
import { Failure, run, step } from "./steps.mjs";

/** The full path of a command on the PATH or in root's folders, or undefined. */
export function which(command, path = process.env.PATH ?? "") {
  for (const dir of [...path.split(delimiter), "/usr/sbin", "/sbin"]) {
    if (!dir) continue;
    try {
      accessSync(join(dir, command), constants.X_OK);
      return join(dir, command);
    } catch {
      continue;
    }
  }
  return undefined;
}

/** Packs a tree with its DEBIAN folder. If two processes write the same package, the last complete file stays. */
export async function packTree(tree, file) {
  const part = `${file}.${process.pid}`;
  await run("dpkg-deb", ["-Zzstd", "--root-owner-group", "-b", tree, part]);
  renameSync(part, file);
}

/** What checks and tests of the scheduler driver need. Its pom.xml pins the compiler and all other tools. */
export const javaPackages = [
  { command: "javac", package: "default-jdk-headless" },
  { command: "mvn", package: "maven" },
];

/** The number of names in a line of progress, which is printed repeatedly. */
const SHOWN = 5;

/** Those of `wants` whose command or file is missing. */
export function missing(wants) {
  return wants.filter(({ command, file }) => (command && !which(command)) || (file && !existsSync(file)));
}

const isBusy = (error) => error instanceof Failure && /Could not get lock|Unable to lock/.test(error.message);

/**
 * Runs apt-get, and waits while another one runs, such as the system's daily update. apt's own DPkg::Lock::Timeout waits only for dpkg's
 * lock, not for those of the package lists and downloads.
 * @param {string[]} args
 * @param {{env?: object, onLine?: (line: string) => void, patience?: number, pause?: number}} [options] times in milliseconds
 */
export async function aptGet(args, { env = process.env, onLine, patience = 300_000, pause = 1000 } = {}) {
  const options = ["-q", "-y", "-o", `DPkg::Lock::Timeout=${Math.ceil(patience / 1000)}`];
  // The message about the lock is recognized by its text.
  const settings = { ...env, LC_ALL: "C.UTF-8", DEBIAN_FRONTEND: "noninteractive", NEEDRESTART_MODE: "l" };
  const end = Date.now() + patience;
  for (;;) {
    try {
      return await run("apt-get", [...options, ...args], { env: settings, onLine });
    } catch (error) {
      if (!isBusy(error) || Date.now() >= end) throw error;
      onLine?.("waiting for another apt-get");
      await sleep(pause);
    }
  }
}

/**
 * Installs missing packages, after one `apt-get update`.
 * @param {{command?: string, file?: string, package: string}[]} wants
 * @throws {Failure} when something is missing and this is not Debian or not root
 */
export async function ensurePackages(wants, { log } = {}) {
  const names = [...new Set(missing(wants).map((want) => want.package))];
  if (names.length === 0) return;
  const by = `install them yourself: apt-get install ${names.join(" ")}`;
  if (!existsSync("/etc/debian_version") || !which("apt-get")) {
    const os = existsSync("/etc/os-release") && /^PRETTY_NAME="?([^"\n]*)/m.exec(readFileSync("/etc/os-release", "utf8"))?.[1];
    throw new Failure(
      `missing: ${wantsText(wants)}. They can be installed automatically on Debian only (this is ${os || process.platform}): install their equivalents`,
    );
  }
  if (process.getuid() !== 0) throw new Failure(`missing: ${names.join(", ")}, and only root can install packages; ${by}`);
  await step(
    `Debian packages: ${names.length > SHOWN + 1 ? [...names.slice(0, SHOWN), `and ${names.length - SHOWN} more`].join(" ") : names.join(" ")}`,
    async ({ note }) => {
      const onLine = (line) => note(line.slice(0, 100));
      // The lab's hosts and its cloud can be set up at the same time. The second one waits for the packages of the first.
      const install = async () => {
        await aptGet(["update"], { onLine });
        await aptGet(["install", "--no-install-recommends", ...names], { onLine });
      };
      await withLock(join(cacheDir(), "locks", "apt"), install, { log: note });
    },
    { log },
  );
  const still = missing(wants);
  if (still.length > 0) throw new Failure(`still missing after the installation: ${wantsText(still)}`);
}

const wantsText = (wants) =>
  missing(wants).map((w) => `${w.command ?? w.file} (Debian package ${w.package})`).join(", ");
