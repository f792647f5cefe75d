// The bridge that connects the hosts, and the server of their packages.
import { spawn } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { livePid } from "../../toolchain/processes.mjs";
import { Failure, run, say } from "../../toolchain/steps.mjs";

/** This machine's IPv4 addresses, also those of interfaces that are down. */
export const listInterfaces = async () => JSON.parse((await run("ip", ["-j", "-4", "addr", "show"])).stdout);

/** @throws {Failure} when another interface than the lab's bridge is in the lab's network */
export function checkNetworkFree({ net, bridge, netVariable }, interfaces) {
  const other = interfaces.find(({ ifname, addr_info: addresses }) => ifname !== bridge && addresses.some((a) => a.local?.startsWith(`${net}.`)));
  if (other) throw new Failure(`the network ${net}.0/24 is in use on ${other.ifname}: set ${netVariable} to the first three numbers of a free one`);
}

export async function ensureNetwork(settings) {
  const ip = (...args) => run("ip", args);
  checkNetworkFree(settings, await listInterfaces());
  if (!existsSync(`/sys/class/net/${settings.bridge}`))
    await ip("link", "add", settings.bridge, "type", "bridge", "stp_state", "0", "forward_delay", "0");
  await ip("addr", "replace", `${settings.gateway}/24`, "dev", settings.bridge);
  await ip("link", "set", settings.bridge, "up");
}

/** Limit of inotify instances for root: each host's systemd uses about a dozen, and all of them count for this machine's root. */
const watches = { file: "/proc/sys/fs/inotify/max_user_instances", least: 1024 };

/** Raises the limit where it is lower: a host without enough instances hangs during its boot without any message. */
export function ensureWatches({ file, least } = watches) {
  if (Number(readFileSync(file, "utf8")) < least) writeFileSync(file, `${least}\n`);
}

export const serverPid = (settings) => livePid(join(settings.dir, "server.pid"), "http.server", settings.repository);

/** With HTTP/1.1, apt keeps its connection. `python3 -m http.server` has an option for that only from Python 3.11 on. */
const serverProgram = [
  "import functools, http.server, sys",
  "handler = http.server.SimpleHTTPRequestHandler",
  "handler.protocol_version = 'HTTP/1.1'",
  "http.server.ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), functools.partial(handler, directory=sys.argv[3])).serve_forever()",
].join("; ");

export async function ensureServer(settings, python = "/usr/bin/python3") {
  if (serverPid(settings)) return;
  const args = ["-c", serverProgram, settings.gateway, String(settings.port), settings.repository];
  startBackground(python, args, { pidFile: join(settings.dir, "server.pid"), logFile: join(settings.logs, "server.log") });
  for (let i = 0; i < 100; i++) {
    if (await isListening(settings.gateway, settings.port)) return;
    if (i > 5 && !serverPid(settings)) break;
    await sleep(100);
  }
  throw new Failure(`the package server does not answer on ${settings.gateway}:${settings.port}; see ${join(settings.logs, "server.log")}`);
}

/** Starts a program that outlives this process. */
export function startBackground(file, args, { pidFile, logFile, env = process.env }) {
  mkdirSync(dirname(logFile), { recursive: true });
  const log = openSync(logFile, "a");
  const child = spawn(file, args, { detached: true, stdio: ["ignore", log, log], env, cwd: "/" });
  closeSync(log);
  child.on("error", (error) => say(`${file}: ${error.message}`));
  child.unref();
  if (child.pid) writeFileSync(pidFile, `${child.pid}\n`);
}

/** Whether the port accepts a connection in time. A dead host does not even refuse one. */
export function isListening(host, port, timeout = 1000) {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout });
    const end = (result) => (socket.destroy(), resolve(result));
    socket.on("connect", () => end(true)).on("error", () => end(false)).on("timeout", () => end(false));
  });
}
