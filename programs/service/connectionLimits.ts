/** Limits the connections of a TCP server, so that one client can neither exhaust it nor lock out the others. */
import type { Server, Socket } from "node:net";

export interface ConnectionLimits {
    readonly connections: number;
    /** Connections from one address. */
    readonly connectionsPerClient: number;
}

/** All headers of a request. They have room for a login with 500 groups. */
export const MAX_HEADER_BYTES = 32 * 1024;

export interface HttpLimits extends ConnectionLimits {
    readonly bodyBytes: number;
    /** Of all answers together, the bytes that may wait for their clients. */
    readonly unsentBytes: number;
    /** Time for the client to send the headers. */
    readonly headersMs: number;
    /** Time from the headers to the start of the answer. A client that stops reading is dropped after twice this time. */
    readonly answerMs: number;
}

export const DEFAULT_LIMITS: HttpLimits = {
    connections: 4096,
    connectionsPerClient: 256,
    bodyBytes: 64 * 1024,
    unsentBytes: 64 * 1024 * 1024,
    headersMs: 10_000,
    answerMs: 60_000,
};

/** Connections beyond the limits are closed at once. */
export function limitConnections(server: Server, { connections, connectionsPerClient }: ConnectionLimits): void {
    const counts = new Map<string, number>();
    const addToCount = (address: string, change: number): number => {
        const count = (counts.get(address) ?? 0) + change;
        if (count === 0) counts.delete(address);
        else counts.set(address, count);
        return count;
    };
    server.maxConnections = connections;
    server.on("connection", (socket: Socket) => {
        const address = socket.remoteAddress ?? "";
        socket.once("close", () => addToCount(address, -1));
        if (addToCount(address, 1) > connectionsPerClient) socket.destroy();
    });
    // Without a listener, a connection that cannot be accepted would end the process.
    server.once("listening", () => server.on("error", ({ message }) => process.stderr.write(`${message}\n`)));
}
