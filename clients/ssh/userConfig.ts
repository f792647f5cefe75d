/** What the user's own SSH configuration says about the way to a host, as `ssh -G` prints it. */
import { execFile, spawnSync } from "node:child_process";
import type { Connection } from "./connection";

export type Destination = Pick<Connection, "address" | "port" | "user">;

export interface ConfiguredProxy {
    /** The host's name or address behind the proxy. */
    readonly hostname: string;
    /** As written, with tokens such as `%h`. Only one of the two is set. */
    readonly proxyJump?: string;
    readonly proxyCommand?: string;
    /** Values of the tokens that do not depend on the port, by letter. */
    readonly tokens: Readonly<Record<string, string>>;
}

/** `Match exec` may run any command. */
const TIMEOUT_MS = 10_000;

const proxies = new Map<string, ConfiguredProxy | undefined>();

function listArguments({ address, port, user }: Destination): string[] {
    const args = ["-G"];
    if (port !== undefined) args.push("-p", String(port));
    if (user !== undefined) args.push("-l", user);
    return [...args, "--", address];
}

function parseProxy(address: string, output: string): ConfiguredProxy | undefined {
    const read = (name: string): string | undefined => {
        const value = new RegExp(`^${name} (.*?)\\r?$`, "m").exec(output)?.[1];
        return value === "none" ? undefined : value;
    };
    const [proxyJump, proxyCommand, hostname = address, user = ""] = [
        "proxyjump",
        "proxycommand",
        "hostname",
        "user",
    ].map(read);
    if (proxyJump === undefined && proxyCommand === undefined) return undefined;
    return { hostname, proxyJump, proxyCommand, tokens: { "%": "%", h: hostname, n: address, r: user } };
}

/** Replaces the tokens of a `ProxyJump` or `ProxyCommand`. */
export const expandTokens = (text: string, { tokens }: ConfiguredProxy, port: number): string =>
    text.replace(/%(.)/g, (token, letter: string) => (letter === "p" ? String(port) : (tokens[letter] ?? token)));

/** @returns undefined for a direct connection, also without ssh or with a faulty configuration, which a login reports */
export function readProxySync(destination: Destination): ConfiguredProxy | undefined {
    const args = listArguments(destination);
    const key = args.join(" ");
    if (!proxies.has(key)) {
        const { status, stdout } = spawnSync("ssh", args, { encoding: "utf8", timeout: TIMEOUT_MS, env: process.env });
        proxies.set(key, status === 0 ? parseProxy(destination.address, stdout) : undefined);
    }
    return proxies.get(key);
}

/** Like {@link readProxySync}, for callers that ask about many hosts. */
export async function readProxy(destination: Destination): Promise<ConfiguredProxy | undefined> {
    const args = listArguments(destination);
    const key = args.join(" ");
    if (!proxies.has(key)) {
        const output = await new Promise<string>((resolve) => {
            execFile("ssh", args, { timeout: TIMEOUT_MS, env: process.env }, (_, stdout) => resolve(stdout));
        });
        proxies.set(key, parseProxy(destination.address, output));
    }
    return proxies.get(key);
}
