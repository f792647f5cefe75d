/** One login to each bastion, which all connections of this process share. */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import pLimit from "p-limit";
import { asOptions, type Bastion, CONNECT_TIMEOUT_SEC, formatFile, formatForward } from "./arguments";
import { privateFolder } from "./privateFolder";
import { startSocksProxy } from "./socks";

/** This machine cannot log in to a bastion. Nothing is known about the hosts behind it. */
export class BastionError extends Error {
    public readonly fix =
        "check that it is up, and that its host key and this machine's key are accepted; if it was recreated, run pulumi-mesos up first";

    public constructor(bastion: Pick<Bastion, "name">, reason: string) {
        super(`cannot connect through the bastion ${bastion.name} (${reason})`);
    }
}

/** An unused login ends by itself, so that none is left by a process that was killed. */
const IDLE_SEC = 30;
/** For several hops, each of which may be slow. */
const LOGIN_TIMEOUT_MS = 3 * CONNECT_TIMEOUT_SEC * 1000;
/** By default, sshd starts to refuse logins when ten are under way (MaxStartups), and other people use the bastion too. */
const limitSeparateLogins = pLimit(4);
/** It then closes the connection. Each step of `setup` is a process with a login of its own, so those are tried again. */
const DROPPED = /^Connection (closed|reset) by /;
const MAX_ATTEMPTS = 6;
const PAUSE_MS = 700;
export const NO_MESSAGE = "without a message";

/** Logins that are under way, by their sockets. */
const starting = new Map<string, Promise<readonly string[]>>();
/** When to check the user's own shared connection again, milliseconds since 1970. */
const borrowedUntil = new Map<string, number>();
/** The sockets of SOCKS proxies, by those of their logins. */
const proxies = new Map<string, Promise<string | undefined>>();

/** ssh's name for the other end of a ProxyCommand, in the message about its end. */
export const PROXY_COMMAND_END = "UNKNOWN port 65535";

/** The last line that says more than that a ProxyCommand has ended. */
export function findLastMessage(stderr: string): string | undefined {
    const lines = stderr.split("\n").map((line) => line.trim());
    return lines.findLast((line) => line !== "" && !line.includes(PROXY_COMMAND_END) && !line.startsWith("kex_"));
}

/** @returns undefined on success, otherwise ssh's message */
function runControl(args: readonly string[]): Promise<string | undefined> {
    return new Promise((resolve) => {
        const child = spawn("ssh", args, {
            stdio: ["ignore", "ignore", "pipe"],
            timeout: LOGIN_TIMEOUT_MS,
            env: process.env,
        });
        let stderr = "";
        child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
        child.on("error", ({ message }) => resolve(`cannot start ssh: ${message}`));
        child.on("exit", (code) => {
            if (code !== 0) return;
            // The connection in the background may keep the pipe open.
            child.stderr.destroy();
            resolve(undefined);
        });
        child.on("close", () => resolve(findLastMessage(stderr) ?? NO_MESSAGE));
    });
}

/** Without the socket, ssh logs in by itself: a login that has just ended costs time, but nothing fails. */
const viaSocket = ({ args }: Bastion, socket: string): string[] => ["-o", `ControlPath=${formatFile(socket)}`, ...args];

/** For a login in the background, ssh discards the messages of earlier hops. This login cannot succeed, but shows them. */
async function explainEarlierHop({ args }: Bastion): Promise<string> {
    const options = ["-N", "-o", "ControlPath=none", "-o", "PreferredAuthentications=none"];
    return (await runControl([...options, ...args])) ?? NO_MESSAGE;
}

const socketOf = ({ args }: Bastion): string =>
    join(privateFolder(), createHash("sha256").update(JSON.stringify(args)).digest("hex").slice(0, 10));

async function logIn(bastion: Bastion, socket: string): Promise<readonly string[]> {
    proxies.delete(socket);
    // Where a login needs a second factor, the user's own ControlMaster is the only way in.
    if ((await runControl(["-O", "check", ...bastion.args])) === undefined) {
        borrowedUntil.set(socket, Date.now() + IDLE_SEC * 1000);
        return bastion.args;
    }
    const options = ["ControlMaster=yes", `ControlPersist=${IDLE_SEC}`];
    const args = viaSocket(bastion, socket);
    for (let attempt = 1; ; attempt++) {
        const failure = await runControl(["-f", "-N", ...asOptions(options), ...args]);
        if (failure === undefined) return args;
        if (failure === NO_MESSAGE) throw new BastionError(bastion, await explainEarlierHop(bastion));
        if (attempt === MAX_ATTEMPTS || !DROPPED.test(failure)) throw new BastionError(bastion, failure);
        await sleep(Math.random() * attempt * PAUSE_MS);
    }
}

/**
 * Logs in to a bastion, unless a login is open.
 *
 * @returns the arguments with which ssh uses this login
 * @throws {BastionError} when the login fails
 */
export async function shareLogin(bastion: Bastion): Promise<readonly string[]> {
    if (bastion.args.length === 0) throw new BastionError(bastion, "it does not exist yet");
    const socket = socketOf(bastion);
    let login = starting.get(socket);
    if (login !== undefined) return login;
    if (existsSync(socket)) return viaSocket(bastion, socket);
    if (Date.now() < (borrowedUntil.get(socket) ?? 0)) return bastion.args;
    login = logIn(bastion, socket).finally(() => starting.delete(socket));
    starting.set(socket, login);
    return login;
}

/** Names of the gateways whose last login has failed. */
const failedGateways = new Set<string>();

/**
 * Logs in to the first gateway that answers. Those that have failed before come last.
 *
 * @throws {BastionError} of the first one, when all fail
 */
export async function chooseGateway(gateways: readonly Bastion[]): Promise<Bastion> {
    const hasFailed = ({ name }: Bastion): number => Number(failedGateways.has(name));
    const errors: unknown[] = [];
    for (const gateway of [...gateways].sort((a, b) => hasFailed(a) - hasFailed(b)))
        try {
            await shareLogin(gateway);
            failedGateways.delete(gateway.name);
            return gateway;
        } catch (error) {
            failedGateways.add(gateway.name);
            errors.push(error);
        }
    throw errors[0];
}

/**
 * A SOCKS proxy over the login of {@link shareLogin}.
 *
 * @returns the proxy's socket; undefined if ssh refuses, or if the login is the user's own, which must outlive it unharmed
 */
export async function shareProxy(bastion: Bastion): Promise<string | undefined> {
    const socket = socketOf(bastion);
    if (!existsSync(socket)) return undefined;
    const proxy = proxies.get(socket) ?? startSocksProxy(socket);
    proxies.set(socket, proxy);
    return proxy;
}

/** ssh's message when the bastion did not connect to a port. Over a shared login it has no reason: see {@link testForward}. */
export const isForwardRefused = (stderr: string): boolean =>
    /session open refused by peer|stdio forwarding failed/i.test(stderr);

export type ForwardResult =
    | { readonly kind: "open" | "silent" }
    /** @see RFC 4254, 5.1. For example "connect failed: No route to host", or "administratively prohibited: open failed". */
    | { readonly kind: "failed"; readonly reason: string }
    /** There was no login. */
    | { readonly kind: "unknown" };

/**
 * Asks a bastion to connect to a port, over a login of its own: only then does ssh report the bastion's answer.
 *
 * @param waitMs for the answer, after the login
 */
export function testForward(bastion: Bastion, host: string, port: number, waitMs: number): Promise<ForwardResult> {
    const args = ["-o", "ControlPath=none", "-o", "LogLevel=DEBUG2", "-W", formatForward(host, port), ...bastion.args];
    return new Promise((resolve) => {
        const run = (endLogin: () => void): void => {
            const child = spawn("ssh", args, { stdio: ["pipe", "ignore", "pipe"], env: process.env });
            const finish = (result: ForwardResult): void => {
                clearTimeout(timer);
                child.kill();
                endLogin();
                resolve(result);
            };
            let timer = setTimeout(() => finish({ kind: "unknown" }), LOGIN_TIMEOUT_MS);
            const target = `channel_connect_stdio_fwd.* ${host.replace(/\W/g, "\\$&")}:${port}$`;
            let isAsked = false;
            createInterface({ input: child.stderr }).on("line", (line) => {
                // Earlier hops log their own channels.
                if (new RegExp(target).test(line)) {
                    isAsked = true;
                    endLogin();
                    clearTimeout(timer);
                    timer = setTimeout(() => finish({ kind: "silent" }), waitMs);
                }
                const reason = /open failed: (.*)/.exec(line)?.[1];
                if (isAsked && reason !== undefined) finish({ kind: "failed", reason });
                if (isAsked && line.includes("open confirm")) finish({ kind: "open" });
            });
            child.on("error", () => finish({ kind: "unknown" })).on("close", () => finish({ kind: "unknown" }));
        };
        void limitSeparateLogins(() => new Promise<void>(run));
    });
}
