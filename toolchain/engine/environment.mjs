// What the engine's environment has besides the user's: programs, plugins, and the backend that keeps the stacks.
import { randomBytes } from "node:crypto";
import { existsSync, linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";
import { stateDir } from "../places.mjs";

/** Pulumi's default when an access token is set and nobody has logged in. */
const PULUMI_CLOUD = "https://api.pulumi.com";

/** A folder on this machine: the backend of users who have not chosen one. */
export const localBackend = (env = process.env) => pathToFileURL(join(stateDir(env), "stacks")).href;

/** The backend of `pulumi login`, or undefined. "" if the file is encrypted, so that only Pulumi can read it. */
function readLogin(home, env) {
  try {
    const credentials = JSON.parse(readFileSync(join(env.PULUMI_CREDENTIALS_PATH || home, "credentials.json"), "utf8"));
    return credentials.$pulumiSecureStore === undefined ? credentials.current || undefined : "";
  } catch {
    return undefined;
  }
}

/**
 * The URL of the backend that Pulumi will use, in Pulumi's own order; the local one comes last.
 * @param {string} [projectBackend] `backend.url` of Pulumi.yaml
 * @returns {string} "" if only Pulumi knows it
 */
export function findBackend(home, env = process.env, projectBackend = undefined) {
  const chosen = env.PULUMI_BACKEND_URL || projectBackend || readLogin(home, env);
  if (chosen !== undefined) return chosen;
  return env.PULUMI_ACCESS_TOKEN ? PULUMI_CLOUD : localBackend(env);
}

/**
 * The variables for a run of the engine in `bin`.
 * @param {string} [projectBackend] `backend.url` of Pulumi.yaml
 */
export function environment(bin, home, env = process.env, projectBackend = undefined) {
  const out = {
    PATH: [bin, env.PATH].filter(Boolean).join(delimiter),
    PULUMI_HOME: home,
    // Plugins on the PATH would be used whatever their version, with two warnings in each run.
    PULUMI_IGNORE_AMBIENT_PLUGINS: "true",
    // The language host asks for the plugin of every npm package, whether the program uses it or not.
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: env.PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION || "true",
    PULUMI_SKIP_UPDATE_CHECK: "true",
    // The default is four per processor of the administrator's machine, but nearly all operations only wait for deployments or hosts.
    // The plugin itself orders what must not happen at the same time.
    PULUMI_PARALLEL: env.PULUMI_PARALLEL || "64",
  };
  const local = localBackend(env);
  if (findBackend(home, env, projectBackend) !== local) return out;
  mkdirSync(join(stateDir(env), "stacks"), { recursive: true, mode: 0o700 });
  out.PULUMI_BACKEND_URL = local;
  if (env.PULUMI_CONFIG_PASSPHRASE === undefined && env.PULUMI_CONFIG_PASSPHRASE_FILE === undefined)
    out.PULUMI_CONFIG_PASSPHRASE_FILE = ensurePassphrase(join(stateDir(env), "passphrase"));
  return out;
}

/** @returns the path of the file */
function ensurePassphrase(file) {
  if (existsSync(file)) return file;
  // Written to another file and linked: if two first runs happen at the same time, both use the same passphrase.
  const draft = `${file}.${process.pid}`;
  writeFileSync(draft, randomBytes(32).toString("base64"), { mode: 0o600 });
  try {
    linkSync(draft, file);
  } catch (error) {
    if (error.code !== "EEXIST") throw error;
  }
  rmSync(draft);
  return file;
}
