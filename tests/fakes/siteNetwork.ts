/**
 * Preloaded into the product's processes: a connection to a simulated host goes to the loopback port that stands in the file
 * `ADDRESS:PORT` of the folder `SIMULATED_PORTS`. Without that file, it is refused.
 */
import { existsSync, readFileSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";

const CLOSED_PORT = 1;

function findPort(name: string): number {
    const file = join(process.env["SIMULATED_PORTS"] ?? "", name);
    return (existsSync(file) && Number(readFileSync(file, "utf8"))) || CLOSED_PORT;
}

const connect = Reflect.get(Socket.prototype, "connect") as (...args: unknown[]) => Socket;

Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    // `net.connect` passes its arguments as one array.
    const list = Array.isArray(args[0]) ? (args[0] as unknown[]) : args;
    const options = list[0] as { readonly host?: string; readonly port?: number };
    if (options.host?.startsWith("192.0.2.") === true)
        list[0] = { ...options, host: "127.0.0.1", port: findPort(`${options.host}:${options.port ?? 0}`) };
    return connect.apply(this, args);
};
