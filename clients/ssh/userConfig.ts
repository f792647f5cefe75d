/** What the user's own SSH configuration says about the way to a host, as `ssh -G` prints it. */
import { execFile, spawnSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import pLimit from "p-limit";
import { wildcardPattern } from "../../common/formats/pattern";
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
/** By the same keys, also while ssh still runs. */
const questions = new Map<string, Promise<ConfiguredProxy | undefined>>();
const limitProcesses = pLimit(8);

/** After so many hosts, those that match the same patterns share an answer. */
const MAX_SINGLE_HOSTS = 32;

/** The same text for hosts whose proxy is the same; undefined if ssh must be asked about this very host. */
type Classifier = (address: string) => string | undefined;

/** With these, more than the patterns in the files decides: a command, the name service, or files that are chosen by host. */
const UNPREDICTABLE = /^\s*(match\b.*\bexec\b|canonicalizehostname[\s="]+(yes|true|always))/im;
const INCLUDE_BY_HOST = /^\s*include\b.*%/im;

/**
 * Finds the hosts that the user's SSH configuration cannot tell apart, so that ssh is asked about only one of them.
 * @param config the text of all files that ssh reads
 */
export function createClassifier(config: string): Classifier {
    if (INCLUDE_BY_HOST.test(config)) return () => undefined;
    if (!/^\s*"?proxy(jump|command)\b/im.test(config)) return () => "";
    const matchesReplacedNames = /^\s*hostname\b.*%/im.test(config) && /^\s*match\b.*\bhost\b/im.test(config);
    if (UNPREDICTABLE.test(config) || matchesReplacedNames) return () => undefined;
    // A word that is no pattern only makes more classes. `Match` ignores case, and `Host` does not.
    const lines = config.match(/^\s*"?(host|hostname|match)\b.*/gim) ?? [];
    const words = new Set(lines.flatMap((line) => `${line} ${line.toLowerCase()}`.split(/[\s,="'!]+/)));
    const patterns = [...words].filter((word) => /[*?]/.test(word)).map(wildcardPattern);
    return (address) => {
        if (words.has(address) || address !== address.toLowerCase()) return undefined;
        return patterns.map((pattern) => Number(pattern.test(address))).join("");
    };
}

let classifier: Promise<Classifier> | undefined;
/** The first host of each class. */
const examples = new Map<string, Destination>();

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

function runSsh(args: readonly string[]): Promise<{ stdout: string; stderr: string }> {
    const options = { timeout: TIMEOUT_MS, env: process.env };
    return limitProcesses(
        () =>
            new Promise((resolve) =>
                execFile("ssh", args, options, (_, stdout, stderr) => resolve({ stdout, stderr })),
            ),
    );
}

function askSsh(destination: Destination): Promise<ConfiguredProxy | undefined> {
    const args = listArguments(destination);
    const key = args.join(" ");
    const answer = questions.get(key) ?? runSsh(args).then(({ stdout }) => parseProxy(destination.address, stdout));
    questions.set(key, answer);
    return answer;
}

/** ssh names every file that it reads, also those that a section for other hosts includes. */
async function readClassifier(destination: Destination): Promise<Classifier> {
    const { stderr } = await runSsh(["-v", ...listArguments(destination)]);
    const files = Array.from(stderr.matchAll(/Reading configuration data (.*)/g), ([, file = ""]) => file);
    const texts = await Promise.all(files.map((file) => readFile(file, "utf8"))).catch(() => []);
    return texts.length === 0 ? () => undefined : createClassifier(texts.join("\n"));
}

async function askByExample(destination: Destination): Promise<ConfiguredProxy | undefined> {
    const { address, port, user } = destination;
    const hostClass = (await (classifier ??= readClassifier(destination)))(address);
    if (hostClass === undefined) return askSsh(destination);
    const key = JSON.stringify([hostClass, port, user]);
    const example = examples.get(key) ?? destination;
    examples.set(key, example);
    const proxy = await askSsh(example);
    if (proxy === undefined) return undefined;
    // `HostName` has replaced the address.
    if (proxy.hostname !== example.address) return askSsh(destination);
    return { ...proxy, hostname: address, tokens: { ...proxy.tokens, h: address, n: address } };
}

/** Like {@link readProxySync}, which then knows the answer. Thousands of hosts usually need only a few dozen processes. */
export async function readProxy(destination: Destination): Promise<ConfiguredProxy | undefined> {
    const key = listArguments(destination).join(" ");
    const ask = questions.size < MAX_SINGLE_HOSTS ? askSsh : askByExample;
    if (!proxies.has(key)) proxies.set(key, await ask(destination));
    return proxies.get(key);
}
