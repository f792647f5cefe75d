/** Decides how a host is reached: through the bastion of the stack file, as the user's SSH configuration says, or directly. */
import { type Bastion, configuredBastion, declaredBastion, UNATTENDED_OPTIONS } from "./arguments";
import { type Connection, hasBastion, type Route, routeOf, sshAddressOf } from "./connection";
import { type ConfiguredProxy, expandTokens, readProxy, readProxySync } from "./userConfig";

/** One way to a port. */
export type Way =
    | { readonly kind: "direct" }
    | { readonly kind: "bastion"; readonly bastion: Bastion; readonly host: string }
    /** Only for a port that another way has found closed. The first gateway that accepts a login is used. */
    | { readonly kind: "gateway"; readonly gateways: readonly Bastion[] }
    /** The user's `ProxyCommand`, for a shell. */
    | { readonly kind: "command"; readonly command: string };

const DIRECT: Way = { kind: "direct" };

/** A port of this machine, such as the end of the user's own tunnel, is never behind a `Host *`. */
const isLoopback = (address: string): boolean => /^(localhost|127\.[\d.]+|::1)$/i.test(address);

/** `ssh OPTIONS -W %h:%p HOST`, the form of `ProxyJump` before OpenSSH 7.3, without anything that needs a shell. */
function parseForwardingCommand(command: string): Bastion | undefined {
    const words = command.replace(/^exec /, "").split(/\s+/);
    const at = words.findIndex((word, index) => word === "-W" && /^(%h|\[%h\]):%p$/.test(words[index + 1] ?? ""));
    const args = words.filter((_, index) => index !== 0 && index !== at && index !== at + 1);
    if (words[0] !== "ssh" || at < 0 || !args.every((word) => /^[\w@.:/=,+-]+$/.test(word))) return undefined;
    return { name: `of "${command}"`, args: [...UNATTENDED_OPTIONS, ...args] };
}

function findConfiguredBastion(proxy: ConfiguredProxy, port: number): Bastion | undefined {
    const { proxyJump, proxyCommand = "" } = proxy;
    if (proxyJump === undefined) return parseForwardingCommand(proxyCommand);
    return configuredBastion(expandTokens(proxyJump, proxy, port));
}

/** The bastion on the way to a host's sshd; undefined if there is none, or only a `ProxyCommand` that ssh runs itself. */
export async function findBastion(connection: Connection): Promise<{ bastion: Bastion; host: string } | undefined> {
    const { port = 22 } = connection;
    const address = sshAddressOf(connection);
    const declared = declaredBastion(connection);
    if (declared !== undefined) return { bastion: declared, host: address };
    const proxy = await readProxy({ ...connection, address });
    const bastion = proxy && findConfiguredBastion(proxy, port);
    return proxy && bastion && { bastion, host: proxy.hostname };
}

function findConfiguredWay(address: string, port: number): Way | undefined {
    const proxy = isLoopback(address) ? undefined : readProxySync({ address });
    if (proxy === undefined) return undefined;
    const bastion = findConfiguredBastion(proxy, 22);
    if (bastion !== undefined) return { kind: "bastion", bastion, host: proxy.hostname };
    const { proxyCommand = "" } = proxy;
    // A command without the port leads to sshd.
    if (port !== 22 && !proxyCommand.includes("%p")) return undefined;
    return { kind: "command", command: expandTokens(proxyCommand, proxy, port) };
}

const toRoute = (route: Route | Connection): Route => ("address" in route ? routeOf(route) : route);

function isOnlyViaBastion(address: string, route: Route): boolean {
    const { jump, tryDirect } = route;
    const isBastionItself = jump?.isBastion === true && jump.address === address && !hasBastion(jump);
    return hasBastion(route) && tryDirect !== true && !isBastionItself;
}

/** Asks the SSH configuration about an address in the background. Otherwise {@link listWays} does so, and blocks meanwhile. */
export async function prepareWays(address: string, route: Route | Connection | undefined): Promise<void> {
    if (route === undefined || isLoopback(address) || isOnlyViaBastion(address, toRoute(route))) return;
    await readProxy({ address });
}

/**
 * The ways to a port, in the order in which they are tried.
 *
 * @param route undefined on the site's own hosts, which reach each other directly
 */
export function listWays(address: string, port: number, route: Route | Connection | undefined): readonly Way[] {
    if (route === undefined) return [DIRECT];
    const ways = listOuterWays(address, port, toRoute(route));
    const { gateways = [] } = route;
    const isSsh = "address" in route && port === (route.port ?? 22);
    if (gateways.length === 0 || isSsh || isLoopback(address)) return ways;
    // A host that has refused a connection is up.
    const ordered = [...gateways].sort((a, b) => Number(b.address === address) - Number(a.address === address));
    return [...ways, { kind: "gateway", gateways: ordered.flatMap((jump) => declaredBastion({ jump }) ?? []) }];
}

function listOuterWays(address: string, port: number, settings: Route): readonly Way[] {
    const bastion = declaredBastion(settings);
    const declared: Way[] = bastion === undefined ? [] : [{ kind: "bastion", bastion, host: address }];
    if (isOnlyViaBastion(address, settings)) return declared;
    // The SSH configuration covers only SSH: its bastion may refuse other ports that this machine reaches by itself.
    const configured = findConfiguredWay(address, port);
    return [...(configured === undefined ? [] : [configured]), DIRECT, ...(isLoopback(address) ? [] : declared)];
}
