/** Lets an HTTP server speak HTTPS too, on the same port. Tokens then travel encrypted, while package managers, jobs and health checks, which do not know the site's authority, keep HTTP. */
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { createServer, type Server as TlsServer, type TlsOptions } from "node:tls";

/** The first byte of a client's first record (RFC 8446, section 5.1). No HTTP method begins with it. */
const HANDSHAKE = 22;

interface OptionalTls {
    /** Returns the same object until the certificate changes; undefined while there is none. */
    readonly readTls: () => TlsOptions | undefined;
    /** Time for a client's first byte, and again for its handshake. */
    readonly timeoutMs: number;
    readonly log: (line: string) => void;
}

/** Call it before anything else listens for the server's connections. */
export function offerTls(server: Server, { readTls, timeoutMs, log }: OptionalTls): void {
    const listeners = server.listeners("connection") as ((socket: Socket) => void)[];
    const serve = (socket: Socket): void => listeners.forEach((listener) => listener.call(server, socket));
    let current: { readonly options: TlsOptions; readonly server: TlsServer } | undefined;
    let loggedError = "";

    function findTlsServer(): TlsServer | undefined {
        try {
            const options = readTls();
            if (options === undefined) return undefined;
            if (current?.options !== options) {
                const created = createServer({ ...options, handshakeTimeout: timeoutMs }, serve);
                current = { options, server: created.on("tlsClientError", (_error, socket) => socket.destroy()) };
            }
        } catch (error) {
            if (String(error) !== loggedError) log(`the certificate cannot be loaded: ${String(error)}`);
            loggedError = String(error);
        }
        return current?.server;
    }

    server.removeAllListeners("connection").on("connection", (socket: Socket) => {
        const tlsServer = findTlsServer();
        if (tlsServer === undefined) return serve(socket);
        const timer = setTimeout(() => socket.destroy(), timeoutMs).unref();
        socket.on("error", () => socket.destroy()).once("close", () => clearTimeout(timer));
        socket.once("data", (first: Buffer) => {
            clearTimeout(timer);
            socket.pause().unshift(first);
            if (first[0] === HANDSHAKE) tlsServer.emit("connection", socket);
            else {
                serve(socket);
                socket.resume();
            }
        });
    });
}
