// The pulumi command on this project's engine: npm run -s pulumi -- ARGUMENTS
// Messages about the preparation go to standard error; there are none when everything is in place.
import { spawn } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { deploying, findOption, subcommand, writing } from "./arguments.mjs";
import { findNeededPlugins, findProject, findStack } from "./commandStack.mjs";
import { ensureEngine, ensurePlugins, environment } from "./engine.mjs";
import { cacheDir } from "./places.mjs";
import { commandLine, hasProc, isRunning } from "./processes.mjs";
import { checkNode, ensureBundle } from "./project.mjs";
import { checkBackend, findStateFile, remember } from "./stacks.mjs";
import { main, say } from "./steps.mjs";

export { subcommand } from "./arguments.mjs";

/**
 * Prepares everything that a Pulumi command needs.
 * @param {string[]} [options.args] its arguments, as far as they are known
 * @param {string} [options.cwd] its working directory
 * @param {string[]} [options.needed] the plugins that it may need; all by default
 * @returns {Promise<{pulumi: string, env: object}>} `env` is the complete environment
 */
export async function preparePulumi({ log = say, args = [], cwd, needed } = {}) {
  checkNode();
  await ensureBundle({ log });
  const engine = await ensureEngine({ log, needed, projectBackend: findProject(args, cwd)?.backend });
  const env = { NODE_COMPILE_CACHE: join(cacheDir(), "node"), ...process.env, ...engine.env };
  clearDeadLocks(env.PULUMI_BACKEND_URL, { log });
  return { pulumi: engine.pulumi, env };
}

/**
 * By default the engine writes the whole state at every step, even in a preview, which keeps nothing. The memory limit is soft: for ten
 * thousand hosts the engine would let as much garbage lie as it has live data, nearly 4 GiB together. Below that limit memory is cheaper
 * than collecting it.
 */
export function previewEnv(args, env = process.env) {
  if (!["preview", "pre"].includes(subcommand(args))) return {};
  return {
    PULUMI_EXPERIMENTAL: "true",
    PULUMI_SKIP_CHECKPOINTS: "true",
    GOMEMLIMIT: env.GOMEMLIMIT || "2200MiB",
    GOGC: env.GOGC || "400",
  };
}

/**
 * The engine writes the whole state at every step: with many apps that is most of the time of an `up`, and it grows with the square of
 * their number. A stack with only apps, jobs and quotas can do without, because a killed run's objects are found again by their names.
 * Machines and generated secrets cannot be found again: every step is written if a stack file mentions hosts, or might.
 */
export function checkpointEnv(args, dir = process.cwd(), env = process.env) {
  const name = findOption(args, "-s", "--stack") ?? "";
  const project = findOption(args, "-C", "--cwd") ?? "";
  const file = join(resolve(dir, project), `Pulumi.${name.split("/").at(-1)}.yaml`);
  if (env.PULUMI_SKIP_CHECKPOINTS !== undefined || !writing.has(subcommand(args)) || !existsSync(file)) return {};
  const text = readFileSync(file, "utf8");
  const isWithoutHosts = /^ *pulumi-mesos:site:/m.test(text) && !/\b(hosts|openstack|pools|members)\b/.test(text);
  return isWithoutHosts ? { PULUMI_SKIP_CHECKPOINTS: "true" } : {};
}

/**
 * A killed run leaves its lock in a file backend, and the next run refuses. This removes the locks of processes that ran on this machine
 * and are gone, and no others.
 */
export function clearDeadLocks(backend, { log = say } = {}) {
  if (!backend?.startsWith("file:///")) return;
  const top = join(fileURLToPath(backend), ".pulumi", "locks");
  if (!existsSync(top)) return;
  for (const name of readdirSync(top, { recursive: true })) {
    if (!name.endsWith(".json")) continue;
    const file = join(top, name);
    try {
      const { pid, hostname: host } = JSON.parse(readFileSync(file, "utf8"));
      if (host !== hostname() || (hasProc ? commandLine(pid).includes("pulumi") : isRunning(pid))) continue;
      rmSync(file);
      log(`removed the lock of a killed run (process ${pid}): ${file}`);
    } catch {
      continue; // half written, or removed meanwhile
    }
  }
}

/** Runs pulumi in the foreground, with this process's terminal. @returns {Promise<number>} its exit status */
export async function pulumi(args, { prepared, cwd } = {}) {
  const ready = prepared ?? (await preparePulumi({ args, cwd, needed: [] }));
  const { env, stack } = await chooseBackend(args, { ...ready, cwd });
  const isDeployment = stack !== undefined && deploying.has(subcommand(args));
  const needed = isDeployment ? await findNeededPlugins(args, stack, { ...ready, env }) : [];
  await ensurePlugins(needed);
  const code = await runInForeground(ready.pulumi, args, { cwd, env: { ...env, ...previewEnv(args), ...checkpointEnv(args, cwd) } });
  if (isDeployment && (code === 0 || findStateFile(stack.backend, stack) !== undefined)) remember(stack, needed);
  return code;
}

/**
 * The environment for a command on a stack, so that it reaches the backend that keeps this stack.
 * @throws {Failure} when the backend in use lacks the stack and another one has it
 */
export async function chooseBackend(args, { pulumi: program, env, cwd }) {
  const stack = findStack(args, { env, cwd });
  const backend = stack && (await checkBackend(stack, { program, env }));
  if (backend === undefined) return { env, stack };
  const chosen = environment(dirname(program), env.PULUMI_HOME, { ...env, PULUMI_BACKEND_URL: backend });
  return { env: { ...env, ...chosen, PATH: env.PATH }, stack: { ...stack, backend } };
}

function runInForeground(program, args, { cwd, env }) {
  const child = spawn(program, args, { stdio: "inherit", cwd, env });
  // A terminal's Ctrl-C reaches the engine directly; a second one would mean "at once".
  const forward = (name) => () => name === "SIGINT" && process.stdin.isTTY ? undefined : child.kill(name);
  const handlers = ["SIGINT", "SIGTERM", "SIGHUP"].map((name) => [name, forward(name)]);
  for (const [name, handler] of handlers) process.on(name, handler);
  return new Promise((done, fail) => {
    child.on("error", fail);
    child.on("close", (code, signal) => {
      for (const [name, handler] of handlers) process.off(name, handler);
      if (signal) process.kill(process.pid, signal);
      done(code ?? 1);
    });
  });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await main(() => pulumi(process.argv.slice(2)));
