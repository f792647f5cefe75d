// Folders outside the checkout. Caches may be deleted at any time, state may not.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** The root of the checkout, or of the installed package. */
export const projectDir = resolve(dirname(fileURLToPath(import.meta.url)), "..");

/** An installed package holds bundles but not their sources. */
export const isCheckout = existsSync(join(projectDir, "build.mjs"));

/** @returns the nearest folder with a Pulumi project, from `folder` upwards; undefined when there is none */
export function findSiteDir(folder = process.cwd()) {
  if (existsSync(join(folder, "Pulumi.yaml"))) return folder;
  return dirname(folder) === folder ? undefined : findSiteDir(dirname(folder));
}

/** Build results: the engine, Python environments, the Mesos package. */
export function cacheDir(env = process.env) {
  return env.PULUMI_MESOS_CACHE || join(env.XDG_CACHE_HOME || join(homedir(), ".cache"), "pulumi-mesos");
}

/** Data that must outlive a checkout: Pulumi's home folder, stacks and their passphrase. */
export function stateDir(env = process.env) {
  return env.PULUMI_MESOS_STATE || join(env.XDG_STATE_HOME || join(homedir(), ".local", "state"), "pulumi-mesos");
}

/** The relative paths of all files and folders below a folder. Node.js 20.0 ignores the option `recursive` of `readdirSync`. */
export function listTree(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => [
    entry.name,
    ...(entry.isDirectory() ? listTree(join(folder, entry.name)) : []).map((path) => join(entry.name, path)),
  ]);
}

/** A short digest of texts and of the contents of files. */
export function digest({ texts = [], files = [] }) {
  const hash = createHash("sha256");
  for (const text of texts) hash.update(`t${text.length}:${text}`);
  for (const file of files) {
    const data = readFileSync(file);
    hash.update(`f${data.length}:`).update(data);
  }
  return hash.digest("hex").slice(0, 16);
}

/**
 * The version of a Debian package that is built from sources with this digest. Later builds have higher versions, so that apt upgrades to
 * them. The same sources keep their version while their package is in `dir`.
 * @param env SOURCE_DATE_EPOCH (seconds) replaces the clock, as for other reproducible builds
 */
export function packageVersion({ dir, name, version, sources }, env = process.env) {
  const known = (existsSync(dir) ? readdirSync(dir) : []).flatMap((file) => {
    const [, found] = /^([^_]+_[^_]+)_[^_]+\.deb$/.exec(file) ?? [];
    return found?.startsWith(`${name}_${version}+`) && found.endsWith(`.${sources}`) ? [found.slice(name.length + 1)] : [];
  });
  if (known.length > 0) return known.sort().at(-1);
  const now = env.SOURCE_DATE_EPOCH ? new Date(Number(env.SOURCE_DATE_EPOCH) * 1000) : new Date();
  return `${version}+${now.toISOString().replace(/\D/g, "").slice(0, 14)}.${sources}`;
}
