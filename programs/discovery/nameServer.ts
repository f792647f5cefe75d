/** A DNS server for one domain, by UDP and TCP. It does not resolve other domains. */
import { createSocket } from "node:dgram";
import { createServer, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import {
    decode,
    type DecodedPacket,
    encode,
    type Packet,
    streamDecode,
    streamEncode,
    TRUNCATED_RESPONSE,
} from "dns-packet";
import { limitConnections } from "../service/connectionLimits";
import { answerQuery } from "./answerQuery";
import type { Names, NameSettings } from "./names";

/** The longest answer by UDP to a client that does not ask for more, bytes. */
const MAX_UDP_BYTES = 512;
/** A question with the longest name and the usual options is far below this. */
const MAX_QUERY_BYTES = 4096;
/** Time for a TCP client to send a whole query and take its answer. */
const QUERY_MS = 10_000;
const TCP_LIMITS = { connections: 1024, connectionsPerClient: 64 };
/** Answers by UDP that the network has not taken yet. Further queries are dropped. */
const MAX_QUEUED_ANSWERS = 1024;

export interface NameServer {
    readonly port: number;
    close(): Promise<void>;
}

/** A truncated answer makes the client ask again by TCP. */
function encodeForUdp(answer: Packet): Buffer {
    const full = encode(answer);
    if (full.length <= MAX_UDP_BYTES) return full;
    const flags = (answer.flags ?? 0) | TRUNCATED_RESPONSE;
    return encode({ ...answer, answers: [], additionals: [], authorities: [], flags });
}

/** Reads the next query only when the previous answer is sent, so a client that does not read holds no more than one. */
async function serveTcpClient(socket: Socket, answer: (query: DecodedPacket) => Packet | undefined): Promise<void> {
    // Not the socket's own timeout, which every single byte would renew.
    const deadline = setTimeout(() => socket.destroy(), QUERY_MS);
    let received = Buffer.alloc(0);
    socket.on("error", () => undefined);
    try {
        for await (const data of socket as AsyncIterable<Buffer>) {
            received = Buffer.concat([received, data]);
            // Each query begins with its length.
            while (received.length >= 2 && !socket.destroyed) {
                const end = 2 + received.readUInt16BE(0);
                if (end > MAX_QUERY_BYTES) return;
                if (end > received.length) break;
                const response = answer(streamDecode(received.subarray(0, end)) as DecodedPacket);
                if (response === undefined) return;
                received = received.subarray(end);
                await new Promise((resolve) => socket.write(streamEncode(response), resolve));
                deadline.refresh();
                // Gives other clients their turn.
                await setImmediate();
            }
        }
    } catch {
        // An invalid query or a lost connection concerns this client only.
    } finally {
        clearTimeout(deadline);
        socket.destroy();
    }
}

/**
 * @param names are read for each query
 * @throws {Error} when the address or port is not available
 */
export async function startNameServer(
    listen: { readonly address: string; readonly port: number },
    settings: NameSettings,
    names: () => Names,
): Promise<NameServer> {
    let queryCount = 0;
    const answer = (query: DecodedPacket): Packet | undefined => answerQuery(query, names(), settings, queryCount++);
    const udp = createSocket("udp4");
    udp.on("message", (message, { address, port }) => {
        if (message.length > MAX_QUERY_BYTES || udp.getSendQueueCount() > MAX_QUEUED_ANSWERS) return;
        try {
            const response = answer(decode(message));
            if (response !== undefined) udp.send(encodeForUdp(response), port, address);
        } catch {
            // Invalid packets get no answer.
        }
    });
    const tcp = createServer({ allowHalfOpen: true }, (socket) => void serveTcpClient(socket, answer));
    limitConnections(tcp, TCP_LIMITS);
    await new Promise<void>((resolve, reject) => {
        tcp.once("error", reject);
        tcp.listen(listen.port, listen.address, resolve);
    });
    const { port } = tcp.address() as { port: number };
    await new Promise<void>((resolve, reject) => {
        // Stays, so that a later error of a single packet does not end the process.
        udp.on("error", reject);
        udp.bind(port, listen.address, resolve);
    });
    return {
        port,
        close: async () => {
            await new Promise<void>((resolve) => udp.close(() => resolve()));
            await new Promise<void>((resolve) => tcp.close(() => resolve()));
        },
    };
}
