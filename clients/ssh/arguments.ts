/** Argument vectors for OpenSSH's client. Agents and the user's ssh_config keep working. */
import { createHash } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { quoteForShell } from "../formats/shell";
import { escapeSshTokens, quoteForSsh } from "../formats/sshConfig";
import type { Connection, Route } from "./connection";
import { privateFolder } from "./privateFolder";

/** Without a limit, a connection to a dead host takes over a minute. */
export const CONNECT_TIMEOUT_SEC = 10;

/** Host keys are always checked, questions fail, and silent hosts are given up. */
const STRICT_OPTIONS: readonly string[] = [
    "BatchMode=yes",
    "StrictHostKeyChecking=yes",
    `ConnectTimeout=${CONNECT_TIMEOUT_SEC}`,
    // A host that loses its power does not close the connection: three unanswered probes do.
    "ServerAliveInterval=5",
    "ServerAliveCountMax=3",
].flatMap((option) => ["-o", option]);

/** New host keys of bastions that this run has recreated. The hosts behind them still have the old ones in their state. */
const replacedKeys = new Map<string, readonly string[]>();

export function replaceHostKeys(host: string, keys: readonly string[]): void {
    replacedKeys.set(host, keys);
}

export const loginUser = ({ user = "root" }: Connection): string => user;

/** All arguments to reach a host. */
export function sshArguments(connection: Connection): string[] {
    const { port = 22, address } = connection;
    return [...sshOptions(connection), "-p", String(port), "-l", loginUser(connection), address];
}

/** The options without port, user and address, for callers that name these themselves. */
export function sshOptions(connection: Connection): string[] {
    const { privateKeyFile } = connection;
    const options = [...STRICT_OPTIONS, ...knownHostsOptions(connection)];
    if (privateKeyFile !== undefined) options.push(...identityOptions(privateKeyFile), "-o", "IdentitiesOnly=yes");
    const bastion = bastionArguments(connection);
    // Not -J, which does not apply these options to the bastion.
    if (bastion !== undefined) options.push("-o", `ProxyCommand=${formatProxyCommand(bastion)}`);
    return options;
}

/** A path as the value of an option. If no file has this very name, tokens such as `%d` keep their meaning. */
function formatFile(path: string): string {
    const hasTokens = /^([^%]|%[%CdhikLlnpru])*$/.test(path) && !existsSync(path);
    return quoteForSsh(hasTokens ? path : escapeSshTokens(path));
}

/** With `-i`, ssh looks for the file both before and after it replaces tokens, so no spelling of `%` works there. */
const identityOptions = (file: string): string[] =>
    file.includes("%") ? ["-o", `IdentityFile=${formatFile(file)}`] : ["-i", file];

function knownHostsOptions({ hostKeys, knownHostsFile }: Connection): string[] {
    // In a preview, the keys may be unknown yet.
    if (Array.isArray(hostKeys) && hostKeys.length > 0)
        return [
            "-o",
            `UserKnownHostsFile=${formatFile(writeKnownHosts(hostKeys))}`,
            "-o",
            "GlobalKnownHostsFile=/dev/null",
        ];
    return knownHostsFile === undefined ? [] : ["-o", `UserKnownHostsFile=${formatFile(knownHostsFile)}`];
}

/** A known_hosts file for one host, whatever its name is. @returns its path */
function writeKnownHosts(keys: readonly string[]): string {
    const text = keys.map((key) => `* ${key}\n`).join("");
    const path = join(privateFolder(), `keys-${createHash("sha256").update(text).digest("hex").slice(0, 16)}`);
    if (!existsSync(path)) writeFileSync(path, text, { mode: 0o600 });
    return path;
}

/** A command for a shell, in which ssh replaces `%h` and `%p`. */
function formatProxyCommand(bastion: readonly string[]): string {
    const words = ["ssh", ...bastion].map((word) => quoteForShell(escapeSshTokens(word)));
    return [...words, "-W", "'[%h]:%p'"].join(" ");
}

/** All arguments to reach the bastion; undefined without a bastion. */
export function bastionArguments({ jump, proxyJump, privateKeyFile, knownHostsFile }: Route): string[] | undefined {
    if (jump !== undefined) return sshArguments({ ...jump, hostKeys: replacedKeys.get(jump.host) ?? jump.hostKeys });
    if (proxyJump === undefined) return undefined;
    const hops = proxyJump.split(",");
    const [, user, address = proxyJump, port] = /^(?:([^@]+)@)?(.*?)(?::(\d+))?$/.exec(hops.pop() ?? "") ?? [];
    const args = [...STRICT_OPTIONS];
    // The user's own files may know the bastion too.
    if (knownHostsFile !== undefined)
        args.push("-o", `UserKnownHostsFile=${formatFile(knownHostsFile)} ~/.ssh/known_hosts ~/.ssh/known_hosts2`);
    if (privateKeyFile !== undefined) args.push(...identityOptions(privateKeyFile));
    if (hops.length > 0) args.push("-J", hops.join(","));
    if (port !== undefined) args.push("-p", port);
    if (user !== undefined) args.push("-l", user);
    return [...args, address];
}
