/** Byte streams to ports of hosts, directly or through a bastion. */
import { connect, isIP } from "node:net";
import type { Duplex } from "node:stream";
import { connect as connectTls, type ConnectionOptions, type TLSSocket } from "node:tls";
import pLimit from "p-limit";
import { SilenceTimer } from "../../common/silenceTimer";
import type { Route } from "./connection";
import { listWays, prepareWays } from "./route";
import { hasAnsweredDirectly, Tunnel } from "./tunnel";

/** Comes before {@link isDirect}, {@link timeoutVia} and {@link dialPort}, which would otherwise block. */
export { prepareWays };

/** Time to log in to a bastion, or to find that it does not answer. */
const BASTION_MS = 15_000;

/** Whether a port is reached by a plain socket. */
export const isDirect = (address: string, port: number, route: Route | undefined): boolean =>
    listWays(address, port, route).every(({ kind }) => kind === "direct");

/** The timeout for an answer, with the time to pass the bastion. */
export function timeoutVia(address: string, port: number, route: Route | undefined, answerMs: number): number {
    const needsNoLogin = listWays(address, port, route).every(
        ({ kind }) => kind === "direct" || (kind === "gateway" && hasAnsweredDirectly(address, port)),
    );
    return needsNoLogin ? answerMs : answerMs + BASTION_MS;
}

/** @param route undefined on the site's own hosts, which reach each other directly */
export function dialPort(address: string, port: number, route: Route | undefined): Duplex {
    if (isDirect(address, port, route)) return connect({ host: address, port });
    return new Tunnel(address, port, listWays(address, port, route));
}

/** A process may have 1,024 file descriptors. A tunnel takes up to three, and as many in the shared login. */
const directProbes = pLimit(192);
const tunnelledProbes = pLimit(64);

export interface ProbedPort {
    readonly address: string;
    readonly port: number;
    readonly route: Route | undefined;
}

/** Any number of probes may be asked for at once: they take turns. */
export async function probeInTurn<T>({ address, port, route }: ProbedPort, probe: () => Promise<T>): Promise<T> {
    await prepareWays(address, route);
    const limit = isDirect(address, port, route) ? directProbes : tunnelledProbes;
    return limit(probe);
}

/**
 * Runs a short exchange that changes nothing. Its time starts with its turn.
 *
 * @param answerMs without the time to pass a bastion
 * @throws {Error} when the exchange fails, or does not end in time
 */
export function probePort<T>(
    target: ProbedPort,
    answerMs: number,
    exchange: (stream: Duplex) => Promise<T>,
): Promise<T> {
    const { address, port, route } = target;
    return probeInTurn(target, async () => {
        const timeoutMs = timeoutVia(address, port, route, answerMs);
        const stream = dialPort(address, port, route);
        let timer: SilenceTimer | undefined;
        try {
            return await new Promise<T>((resolve, reject) => {
                timer = new SilenceTimer(timeoutMs, () => reject(new Error(`no answer within ${timeoutMs / 1000} s`)));
                stream.on("error", reject);
                exchange(stream).then(resolve, reject);
            });
        } finally {
            timer?.stop();
            stream.destroy();
        }
    });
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
