/** Byte streams to ports of hosts, directly or through a bastion. */
import { connect, isIP } from "node:net";
import type { Duplex } from "node:stream";
import { connect as connectTls, type ConnectionOptions, type TLSSocket } from "node:tls";
import type { Route } from "./connection";
import { listWays } from "./route";
import { Tunnel } from "./tunnel";

/** Time to log in to a bastion, or to find that it does not answer. */
const BASTION_MS = 15_000;

/** Whether a port is reached by a plain socket. */
export const isDirect = (address: string, port: number, route: Route | undefined): boolean =>
    listWays(address, port, route).every(({ kind }) => kind === "direct");

/** The timeout for an answer, with the time to pass the bastion. */
export const timeoutVia = (address: string, port: number, route: Route | undefined, answerMs: number): number =>
    isDirect(address, port, route) ? answerMs : answerMs + BASTION_MS;

/** @param route undefined on the site's own hosts, which reach each other directly */
export function dialPort(address: string, port: number, route: Route | undefined): Duplex {
    if (isDirect(address, port, route)) return connect({ host: address, port });
    return new Tunnel(address, port, listWays(address, port, route));
}

/** The stream ends with the TLS connection. */
export function startTls(
    stream: Duplex,
    address: string,
    options: Pick<ConnectionOptions, "ca" | "rejectUnauthorized">,
): TLSSocket {
    // TLS accepts names only, not addresses.
    const servername = isIP(address) === 0 ? address : undefined;
    const socket = connectTls({ ...options, socket: stream, host: address, servername });
    socket.on("close", () => stream.destroy());
    return socket;
}
