/** The open ports of simulated hosts. Each is a loopback port, which tests/fakes/siteNetwork.ts finds through a file. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import type { AddressInfo, Server, Socket } from "node:net";
import { join } from "node:path";
import { type Process, readSetting } from "./host";

export interface Listener {
    /** `ADDRESS:PORT` */
    readonly name: string;
    /** Its connections end with it. */
    readonly process: Process;
    readonly createServer: () => Server;
}

/** @param prefix of the paths of the certificate and its key. Without these files, the server speaks plain text. */
export function serveHttp(process: Process, prefix: string, listener: RequestListener): Server {
    const [cert, key] = ["certificate", "key"].map((name) => readSetting(process, `${prefix}tls-${name}.pem`));
    return cert === "" ? createHttpServer(listener) : createHttpsServer({ cert, key }, listener);
}

export class SimulatedPorts {
    private readonly open = new Map<string, { readonly process: Process; readonly close: () => void }>();

    public constructor(public readonly folder: string) {
        mkdirSync(folder);
    }

    private listen({ name, process, createServer }: Listener): void {
        const file = join(this.folder, name);
        const sockets = new Set<Socket>();
        const server = createServer().on("connection", (socket: Socket) => {
            sockets.add(socket);
            socket.on("error", () => socket.destroy()).on("close", () => sockets.delete(socket));
        });
        server.listen(0, "127.0.0.1", () => writeFileSync(file, String((server.address() as AddressInfo).port)));
        const close = (): void => {
            rmSync(file, { force: true });
            server.close();
            for (const socket of sockets) socket.destroy();
        };
        this.open.set(name, { process, close });
    }

    /** Opens these ports, and closes all others. */
    public update(listeners: readonly Listener[]): void {
        for (const [name, { process, close }] of this.open) {
            if (listeners.some((one) => one.name === name && one.process === process)) continue;
            close();
            this.open.delete(name);
        }
        for (const listener of listeners) if (!this.open.has(listener.name)) this.listen(listener);
    }
}
