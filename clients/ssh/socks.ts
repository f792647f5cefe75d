/** Connections through a bastion that need no process of their own: one ssh serves as a SOCKS 5 proxy (RFC 1928). */
import { spawn } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { addAbortSignal } from "node:stream";
import { pollUntil } from "../../common/poll";
import { formatFile } from "./arguments";

/** Ends ssh when the pipe closes, and so also when this process is killed. */
const RUN_SSH = 'exec 3<&0; ssh "$@" & ssh=$!; (read _ <&3; kill $ssh) & wait $ssh; kill $!';
const START_SEC = 5;
const CHECK_MS = 20;

/**
 * Starts a proxy that lasts as long as this process and the login. It listens on a private socket, because any local user could use
 * a port. `-O forward` refuses such a socket.
 *
 * @param login the control socket of a shared login
 * @returns the proxy's socket; undefined if it does not start
 */
export async function startSocksProxy(login: string): Promise<string | undefined> {
    const path = `${login}.socks`;
    rmSync(path, { force: true });
    // With the user's configuration, ssh would also open the forwardings in it.
    const options = ["-F", "/dev/null", "-o", `ControlPath=${formatFile(login)}`, "-o", "ProxyCommand=false"];
    const args = ["-c", RUN_SSH, "sh", ...options, "-O", "proxy", "-N", "-D", path, "bastion"];
    const child = spawn("/bin/sh", args, { stdio: ["pipe", "ignore", "ignore"], env: process.env });
    child.on("error", () => undefined).unref();
    await pollUntil(START_SEC, () => existsSync(path) || child.exitCode !== null, Boolean, { pauseMs: CHECK_MS });
    return child.exitCode === null && existsSync(path) ? path : undefined;
}

/** Version 5, with one method: no authentication. The socket's folder is private. */
const GREETING = Buffer.from([5, 1, 0]);
const CHOICE_BYTES = 2;
/** OpenSSH always answers with an IPv4 address. */
const REPLY_BYTES = 10;

function formatRequest(host: string, port: number): Buffer {
    const name = Buffer.from(host);
    return Buffer.from([5, 1, 0, 3, name.length, ...name, port >> 8, port & 0xff]);
}

/**
 * OpenSSH replies when the bastion has connected, and closes the socket without a reply if that fails. The package `socks` does not
 * fit: it resumes the socket by itself, and reports a missing proxy like a refusal.
 *
 * @param path of the proxy's socket
 * @param signal closes the socket
 * @returns a paused socket, or why there is none
 */
export function connectViaSocks(
    path: string,
    host: string,
    port: number,
    signal: AbortSignal,
): Promise<Socket | "refused" | "noProxy"> {
    return new Promise((resolve) => {
        const socket = addAbortSignal(signal, connect(path));
        let received = Buffer.alloc(0);
        const readReply = (data: Buffer): void => {
            received = Buffer.concat([received, data]);
            if (received.length === CHOICE_BYTES) socket.write(formatRequest(host, port));
            if (received.length < CHOICE_BYTES + REPLY_BYTES) return;
            socket.pause().off("data", readReply);
            socket.unshift(received.subarray(CHOICE_BYTES + REPLY_BYTES));
            resolve(socket);
        };
        socket.on("data", readReply);
        socket.on("error", () => undefined);
        socket.on("close", () => resolve(received.length > 0 || signal.aborted ? "refused" : "noProxy"));
        socket.write(GREETING);
    });
}
