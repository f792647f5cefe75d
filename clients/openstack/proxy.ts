/** Chooses a proxy from the environment as openstacksdk does, that is, as `get_environ_proxies` of Python's requests. */
import type { Agent } from "node:http";
import { BlockList, isIPv4 } from "node:net";
import type { ConnectionOptions } from "node:tls";

export interface CloudProxy {
    readonly url: URL;
    /** For messages: without its credentials, and with its variable. */
    readonly title: string;
}

const SCHEMES = ["http", "https", "socks4", "socks4a", "socks5", "socks5h"];

function isInNetwork(address: string, cidr: string): boolean {
    const [, first = "", bits] = /^(.*)\/([1-9]|[12]\d|3[0-2])$/.exec(cidr) ?? [];
    if (!isIPv4(address) || !isIPv4(first)) return false;
    const network = new BlockList();
    network.addSubnet(first, Number(bits));
    return network.check(address);
}

/** Unlike requests, but like the OpenStack plugin, a port also counts after an address, and if it is the scheme's own. */
function isExempt({ hostname, port, protocol }: URL, list: string): boolean {
    const host = hostname.replace(/^\[|\]$/g, "");
    const names = [host, `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`];
    const matches = (entry: string): boolean =>
        isIPv4(host)
            ? names.includes(entry) || isInNetwork(host, entry)
            : host === entry.replace(/^\.+/, "") || names.some((name) => name.endsWith(entry));
    return list === "*" || list.toLowerCase().replaceAll(" ", "").split(",").filter(Boolean).some(matches);
}

/**
 * @returns undefined for a direct connection
 * @throws {Error} for a variable that has no proxy's URL. Its value may have a password, and is not shown.
 */
export function findProxy(target: URL, env: NodeJS.ProcessEnv): CloudProxy | undefined {
    // A name in lower case counts even if it is empty.
    const variable = [`${target.protocol.slice(0, -1)}_proxy`, "all_proxy"]
        .map((name) => (env[name] === undefined ? name.toUpperCase() : name))
        .find((name) => env[name]);
    if (variable === undefined || isExempt(target, env["no_proxy"] || env["NO_PROXY"] || "")) return undefined;
    const value = env[variable] ?? "";
    const text = value.includes("://") ? value : `http://${value}`;
    const url = URL.canParse(text) ? new URL(text) : undefined;
    if (
        url === undefined ||
        !SCHEMES.includes(url.protocol.slice(0, -1)) ||
        `${url.pathname}${url.search}${url.hash}`.includes("@")
    )
        throw new Error(
            `${variable} is not a proxy's URL; write SCHEME://[USER:PASSWORD@]HOST:PORT with one of ${SCHEMES.join(", ")}, and percent-encode the password`,
        );
    return { url, title: `the proxy ${url.protocol}//${url.host} (${variable})` };
}

/** @param options for the connection to the proxy itself */
export async function createProxyAgent(
    { url }: CloudProxy,
    target: URL,
    options: Pick<ConnectionOptions, "ca" | "rejectUnauthorized"> & {
        readonly signal: AbortSignal;
        readonly timeout: number;
    },
): Promise<Agent> {
    if (url.protocol.startsWith("socks"))
        return new (await import("socks-proxy-agent")).SocksProxyAgent(url, { timeout: options.timeout });
    return target.protocol === "https:"
        ? new (await import("https-proxy-agent")).HttpsProxyAgent(url, options)
        : new (await import("http-proxy-agent")).HttpProxyAgent(url, options);
}
