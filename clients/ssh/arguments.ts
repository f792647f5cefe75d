/** Argument vectors for OpenSSH's client. Agents and the user's ssh_config keep working. */
import { createHash } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { quoteForShell } from "../../common/formats/shell";
import { escapeSshTokens, quoteForSsh } from "../../common/formats/sshConfig";
import { UNKNOWN } from "../../common/json";
import { resolveLocalPath } from "../localPath";
import { type Connection, type Route, sshAddressOf } from "./connection";
import { privateFolder } from "./privateFolder";

/** Without a limit, a connection to a dead host takes over a minute. */
export const CONNECT_TIMEOUT_SEC = 10;

export const asOptions = (options: readonly string[]): string[] => options.flatMap((option) => ["-o", option]);

const TIME_LIMITS = asOptions([
    `ConnectTimeout=${CONNECT_TIMEOUT_SEC}`,
    // A host that loses its power does not close the connection: three unanswered probes do.
    "ServerAliveInterval=5",
    "ServerAliveCountMax=3",
]);

/** Overrides what a user's configuration may have for work at a terminal. ssh uses the first value of each option. */
export const WITHOUT_TERMINAL: readonly string[] = asOptions([
    "RequestTTY=no",
    "RemoteCommand=none",
    "PermitLocalCommand=no",
    "ForwardX11=no",
    // Only one login at a time can have a forwarded port.
    "ClearAllForwardings=yes",
    // A login that others share cannot end before they do. One that the user has opened is still used.
    "ControlMaster=no",
    // Failures are recognized by their last messages.
    "LogLevel=INFO",
]);

/** Never prompts, and gives up on silent hosts. Keys, host keys and routes are left to the user's configuration. */
export const UNATTENDED_OPTIONS: readonly string[] = [...WITHOUT_TERMINAL, "-o", "BatchMode=yes", ...TIME_LIMITS];

/** Host keys are always checked, too. */
const STRICT_OPTIONS: readonly string[] = [
    ...asOptions(["BatchMode=yes", "StrictHostKeyChecking=yes"]),
    ...TIME_LIMITS,
];

export interface Bastion {
    /** For messages. */
    readonly name: string;
    /** All arguments to log in there; none while a preview does not know its address. */
    readonly args: readonly string[];
}

/** New host keys of bastions that this run has recreated. The hosts behind them still have the old ones in their state. */
const replacedKeys = new Map<string, readonly string[]>();

export function replaceHostKeys(host: string, keys: readonly string[]): void {
    replacedKeys.set(host, keys);
}

export const loginUser = ({ user = "root" }: Connection): string => user;

/** All arguments to reach a host. */
export function sshArguments(connection: Connection, options: readonly string[] = sshOptions(connection)): string[] {
    const { port = 22 } = connection;
    return [...options, "-p", String(port), "-l", loginUser(connection), sshAddressOf(connection)];
}

/**
 * The options without port, user and address, for callers that name these themselves.
 *
 * @param bastion the arguments to reach it. @default - a login of its own to the declared one
 */
export function sshOptions(connection: Connection, bastion = declaredBastion(connection)?.args): string[] {
    const { privateKeyFile } = connection;
    const options = [...STRICT_OPTIONS, ...knownHostsOptions(connection)];
    if (privateKeyFile !== undefined) options.push(...identityOptions(privateKeyFile), "-o", "IdentitiesOnly=yes");
    // Not -J, which does not apply these options to the bastion.
    if (bastion !== undefined) options.push("-o", `ProxyCommand=${formatProxyCommand(bastion)}`);
    return options;
}

/** A path as the value of an option. If no file has this very name, tokens such as `%d` keep their meaning. */
export function formatFile(file: string): string {
    const path = resolveLocalPath(file);
    const hasTokens = /^([^%]|%[%CdhikLlnpru])*$/.test(path) && !existsSync(path);
    return quoteForSsh(hasTokens ? path : escapeSshTokens(path));
}

/** With `-i`, ssh looks for the file both before and after it replaces tokens, so no spelling of `%` works there. */
function identityOptions(file: string): string[] {
    const path = resolveLocalPath(file);
    return path.includes("%") ? ["-o", `IdentityFile=${formatFile(path)}`] : ["-i", path];
}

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

/** The value of ssh's `-W`. */
export const formatForward = (host: string, port: number): string => `[${host}]:${port}`;

/** @param proxyJump hops of the form `[ssh://][user@]host[:port]`, separated by commas */
function hopArguments(proxyJump: string): string[] {
    const hops = proxyJump.split(",");
    const last = hops.pop() ?? "";
    const [, user, bracketed, plain = last, port] =
        /^(?:ssh:\/\/)?(?:(.+)@)?(?:\[(.+)\]|(.*?))(?::(\d+))?$/.exec(last) ?? [];
    const args = hops.length > 0 ? ["-J", hops.join(",")] : [];
    if (port !== undefined) args.push("-p", port);
    if (user !== undefined) args.push("-l", user);
    return [...args, bracketed ?? plain];
}

/** The bastion of a `ProxyJump` in the user's configuration. */
export const configuredBastion = (proxyJump: string): Bastion => ({
    name: proxyJump,
    args: [...UNATTENDED_OPTIONS, ...hopArguments(proxyJump)],
});

/** The bastion that the stack file names; undefined if it names none. */
export function declaredBastion({ jump, proxyJump, privateKeyFile, knownHostsFile }: Route): Bastion | undefined {
    if (JSON.stringify([jump, proxyJump]).includes(UNKNOWN)) return { name: "of the site", args: [] };
    if (jump !== undefined) {
        const hostKeys = replacedKeys.get(jump.host) ?? jump.hostKeys;
        return { name: jump.host, args: [...WITHOUT_TERMINAL, ...sshArguments({ ...jump, hostKeys })] };
    }
    if (proxyJump === undefined) return undefined;
    const args = [...WITHOUT_TERMINAL, ...STRICT_OPTIONS];
    // The user's own files may know the bastion too.
    if (knownHostsFile !== undefined)
        args.push("-o", `UserKnownHostsFile=${formatFile(knownHostsFile)} ~/.ssh/known_hosts ~/.ssh/known_hosts2`);
    if (privateKeyFile !== undefined) args.push(...identityOptions(privateKeyFile));
    return { name: proxyJump, args: [...args, ...hopArguments(proxyJump)] };
}
