// The cloud's part of the machine's network: the provider bridge, the route to the bare-metal hosts, and the removal of
// everything that Neutron's agents leave behind.
import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Failure, run } from "../../toolchain/steps.mjs";
import { checkNetworkFree } from "../hosts/network.mjs";

const ip = (...args) => run("ip", args);
const linkExists = (name) => existsSync(`/sys/class/net/${name}`);

/** Interfaces of the second and further compute hosts: for their own address, and for the provider network. */
export const cables = (settings, { number }) => ({ own: `${settings.prefix}-${number}-own`, port: `${settings.prefix}-${number}-port` });

/** @throws {Failure} when the provider network or that of the registered hosts is taken */
export function checkNetworks(settings, hosts, interfaces) {
  if (settings.net === hosts.net)
    throw new Failure(`${settings.netVariable} and ${hosts.netVariable} are both ${hosts.net}: set one of them to another network`);
  // Neutron's own bridges may have addresses of the provider network.
  checkNetworkFree(settings, interfaces.filter(({ ifname }) => !ifname.startsWith("brq")));
  checkNetworkFree(hosts, interfaces);
}

export async function ensureNetwork(settings) {
  const { bridge, prefix, gateway, net } = settings;
  if (!linkExists(bridge)) {
    await ip("link", "add", bridge, "type", "bridge", "stp_state", "0", "forward_delay", "0");
    // A bridge without its own MAC address takes the lowest one of its ports, which changes with them.
    const mac = ["52", "54", ...net.split(".").map((n) => Number(n).toString(16).padStart(2, "0")), "01"].join(":");
    await ip("link", "set", bridge, "address", mac);
  }
  await ip("addr", "replace", `${gateway}/24`, "dev", bridge);
  await ip("link", "set", bridge, "up");
  // The provider network's interface for Neutron, which connects it to its own bridge.
  if (!linkExists(`${prefix}-phys`)) {
    await ip("link", "add", `${prefix}-phys`, "type", "veth", "peer", "name", `${prefix}-port`);
    await ip("link", "set", `${prefix}-port`, "master", bridge, "up");
    await ip("link", "set", `${prefix}-phys`, "up");
  }
  configureKernel(settings);
  await setForwarding(settings, true);
}

const kernelSettings = ["ipv4/ip_forward", "bridge/bridge-nf-call-iptables", "bridge/bridge-nf-call-ip6tables"].map((name) => `/proc/sys/net/${name}`);
const kernelBefore = (settings) => join(settings.records, "kernel-before");

/** Turns on forwarding, and iptables for bridges. The previous values are stored for `restoreKernel`. */
function configureKernel(settings) {
  const there = kernelSettings.filter((file) => existsSync(file));
  if (!existsSync(kernelBefore(settings))) writeFileSync(kernelBefore(settings), there.map((file) => `${file} ${readFileSync(file, "utf8").trim()}\n`).join(""));
  for (const file of there) writeFileSync(file, "1");
}

function restoreKernel(settings) {
  if (!existsSync(kernelBefore(settings))) return;
  for (const line of readFileSync(kernelBefore(settings), "utf8").split("\n").filter(Boolean)) {
    const [file, value] = line.split(" ");
    writeFileSync(file, value);
  }
  rmSync(kernelBefore(settings));
}

/** Lets instances and bare-metal hosts reach each other, whatever the machine's own forwarding policy is. */
async function setForwarding({ bridge }, isAllowed) {
  for (const rule of [["-i", bridge], ["-o", bridge]]) {
    const spec = ["FORWARD", ...rule, "-m", "comment", "--comment", "pulumi-mesos lab", "-j", "ACCEPT"];
    const there = (await run("iptables", ["-w", "-C", ...spec], { allowFailure: true })).code === 0;
    if (isAllowed && !there) await run("iptables", ["-w", "-A", ...spec]);
    if (!isAllowed && there) await run("iptables", ["-w", "-D", ...spec]);
  }
}

/** Connects a compute host's network namespace to the provider bridge. @param pid process that holds its namespaces */
export async function connectHost(settings, host, pid) {
  const { own, port } = cables(settings, host);
  const inside = (...args) => run("nsenter", ["-t", String(pid), "-n", ...args]);
  for (const [outer, inner] of [[own, "eth0"], [port, `${settings.prefix}-phys`]]) {
    if (linkExists(outer)) await ip("link", "del", outer); // from an earlier start of the host
    await ip("link", "add", outer, "type", "veth", "peer", "name", inner, "netns", String(pid));
    await ip("link", "set", outer, "master", settings.bridge, "up");
    await inside("ip", "link", "set", inner, "up");
  }
  await inside("ip", "addr", "add", `${host.address}/24`, "dev", "eth0");
  await inside("ip", "route", "add", "default", "via", settings.gateway);
  await run("nsenter", ["-t", String(pid), "-n", "sysctl", "-q", "-w", "net.bridge.bridge-nf-call-iptables=1", "net.bridge.bridge-nf-call-ip6tables=1"], { allowFailure: true });
}

const agentNamespace = /^(qdhcp|qrouter)-[0-9a-f-]{36}$/;
const agentDevice = /^(brq[0-9a-f]{8}-[0-9a-f]{2}|vxlan-1[0-9]{3}|tap[0-9a-f]{8}-[0-9a-f]{2})$/;

/** Removes bridges, interfaces and rules of the cloud, but no rules of other programs. */
export async function removeNetwork(settings) {
  const { stdout } = await run("ip", ["-j", "netns", "list"], { allowFailure: true });
  for (const { name } of JSON.parse(stdout.trim() || "[]")) if (agentNamespace.test(name)) await ip("netns", "del", name);
  const own = [`${settings.prefix}-phys`, settings.bridge, ...settings.compute.flatMap((host) => Object.values(cables(settings, host)))];
  for (const name of readdirSync("/sys/class/net")) {
    if (agentDevice.test(name) || own.includes(name)) await run("ip", ["link", "del", name], { allowFailure: true });
  }
  restoreKernel(settings);
  if (!existsSync("/usr/sbin/iptables")) return;
  await setForwarding(settings, false);
  for (const program of ["iptables", "ip6tables"]) for (const table of ["raw", "mangle", "nat", "filter"]) await removeAgentRules(program, table);
  await removeFrameRules();
  const sets = (await run("ipset", ["list", "-n"], { allowFailure: true })).stdout.split("\n");
  for (const name of sets) if (/^[Nn]IPv[46]/.test(name)) await run("ipset", ["destroy", name], { allowFailure: true });
}

async function removeAgentRules(program, table) {
  const call = (...args) => run(program, ["-w", "-t", table, ...args], { allowFailure: true });
  const rules = (await call("-S")).stdout.split("\n");
  for (const rule of rules) if (/^-A [A-Z]+ -j neutron[-_]/.test(rule)) await call("-D", ...rule.split(" ").slice(1));
  const chains = rules.map((rule) => /^-N (neutron[-_]\S+)$/.exec(rule)?.[1]).filter(Boolean);
  for (const action of ["-F", "-X"]) for (const chain of chains) await call(action, chain);
}

/** Removes the agents' ebtables rules against forged addresses. */
async function removeFrameRules() {
  const saved = (await run("ebtables-save", [], { allowFailure: true })).stdout.split("\n");
  for (const table of ["nat", "filter"]) {
    const call = (...args) => run("ebtables", ["-t", table, ...args], { allowFailure: true });
    for (const rule of saved) if (/^-A [A-Z]+ .*-j neutron(ARP|MAC)-/.test(rule)) await call("-D", ...rule.trim().split(" ").slice(1));
    const chains = saved.map((rule) => /^:(neutron(?:ARP|MAC)-\S+) /.exec(rule)?.[1]).filter(Boolean);
    for (const action of ["-F", "-X"]) for (const chain of chains) await call(action, chain);
  }
}
