// What all hosts share: the Debian base tree, and the repository of packages that they may install.
import { copyFileSync, existsSync, linkSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { withLock } from "../toolchain/lock.mjs";
import { digest } from "../toolchain/places.mjs";
import { run, say, step } from "../toolchain/steps.mjs";
import { scriptEnv } from "./settings.mjs";
import { signAptRepository } from "./signing.mjs";

const here = dirname(fileURLToPath(import.meta.url));
const script = (name) => join(here, name);

/** The directory of the base tree. Each set of packages has its own. */
function baseDir(settings) {
  const stamp = digest({
    texts: [settings.suite, settings.basePackages.join(" ")],
    files: [script("base.sh"), script("sources.sh")],
  });
  return join(settings.images, "base", stamp);
}

export async function ensureBase(settings, { log = say } = {}) {
  const dir = baseDir(settings);
  if (existsSync(dir)) return dir;
  await withLock(`${dir}.lock`, () =>
    step(
      "hosts: Debian tree",
      async ({ note }) => {
        await run(script("base.sh"), [dir], {
          env: scriptEnv(settings),
          logFile: join(settings.logs, "base.log"),
          onLine: (line) => note(line.replace(/[\r[].*/, "").slice(0, 80)),
          label: "lab/base.sh",
        });
      },
      { log },
    ), { log });
  return dir;
}

/**
 * Creates the repository from Debian's packages for this base and the given package files. The package server stays up meanwhile: apt reads
 * the index first, so the files are added before it changes.
 */
export async function ensureRepository(settings, packages, { log = say } = {}) {
  const base = await ensureBase(settings, { log });
  const stamp = digest({ texts: [basename(base), settings.repositoryPackages.join(" ")], files: [script("repository.sh")] });
  const pool = join(settings.images, "packages", stamp);
  await withLock(`${pool}.lock`, async () => {
    const env = scriptEnv(settings);
    const logFile = join(settings.logs, "repository.log");
    if (!existsSync(pool)) {
      await step(
        "hosts: Debian packages",
        async ({ note }) => {
          let got = 0;
          await run(script("repository.sh"), ["fetch", base, pool], {
            env, logFile, label: "lab/repository.sh fetch",
            onLine: (line) => line.startsWith("Get:") && note(`${++got} files`),
          });
          return `${readdirSync(pool).filter((f) => f.endsWith(".deb")).length} packages`;
        },
        { log },
      );
    }
    const contents = `${stamp} signed\n${packages.map((file) => `${basename(file)} ${digest({ files: [file] })}`).sort().join("\n")}\n`;
    const marker = join(settings.repository, ".contents");
    if (existsSync(marker) && readFileSync(marker, "utf8") === contents) return;
    await step(
      "hosts: package index",
      async () => {
        mkdirSync(settings.repository, { recursive: true });
        const files = [...readdirSync(pool).filter((f) => f.endsWith(".deb")).map((f) => join(pool, f)), ...packages];
        const wanted = new Set(files.map((file) => basename(file)));
        for (const file of files) replaceFile(file, join(settings.repository, basename(file)));
        for (const name of readdirSync(settings.repository)) {
          if (name.endsWith(".deb") && !wanted.has(name)) rmSync(join(settings.repository, name));
        }
        await writeIndex(settings.repository, pool, packages, { env, logFile, label: "lab/repository.sh index" });
        await signAptRepository(settings, settings.repository);
        writeFileSync(marker, contents);
      },
      { log },
    );
  }, { log });
}

/** Debian's hundreds of packages are read only once. The others are few, and change with the checkout. */
async function writeIndex(repository, pool, packages, options) {
  if (!existsSync(join(pool, "Packages"))) await run(script("repository.sh"), ["index", pool], options);
  const own = join(repository, ".own");
  rmSync(own, { recursive: true, force: true });
  mkdirSync(own);
  for (const file of packages) replaceFile(join(repository, basename(file)), join(own, basename(file)));
  await run(script("repository.sh"), ["index", own], options);
  const isReplaced = (entry) => packages.some((file) => entry.includes(`\nFilename: ./${basename(file)}\n`));
  const debian = readFileSync(join(pool, "Packages"), "utf8").split(/(?<=\n\n)/).filter((entry) => !isReplaced(entry));
  const text = debian.join("") + readFileSync(join(own, "Packages"), "utf8");
  for (const [name, content] of [["Packages", text], ["Packages.gz", gzipSync(text)]]) {
    writeFileSync(join(own, name), content);
    renameSync(join(own, name), join(repository, name));
  }
  rmSync(own, { recursive: true });
}

/** Replaces a file in one step: by a hard link on the same file system, else by a copy. */
function replaceFile(from, to) {
  rmSync(`${to}.new`, { force: true });
  try {
    linkSync(from, `${to}.new`);
  } catch {
    copyFileSync(from, `${to}.new`);
  }
  renameSync(`${to}.new`, to);
  // A rename does nothing if both names are links to one file.
  rmSync(`${to}.new`, { force: true });
}
