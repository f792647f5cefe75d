/** Finds the user at the other end of a loopback connection, in Linux's tables of sockets. */
import { execFile } from "node:child_process";
import { createReadStream } from "node:fs";
import type { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import type { RelayFile } from "./settings";

const LOOPBACK = "127.0.0.1";
/** That address in the tables of a little-endian machine. Java connects from IPv6 sockets, with a mapped address. */
const LOOPBACK_FORMS = ["0100007F", "0000000000000000FFFF00000100007F"];
const ESTABLISHED = "01";
/** The kernel can skip a row when other sockets close while a table is read. */
const ATTEMPTS = 3;
const LOOKUP_TIMEOUT_MS = 5000;

function isLoopbackPort(field: string, port: number): boolean {
    const [address = "", hexPort = ""] = field.split(":");
    return LOOPBACK_FORMS.includes(address) && Number.parseInt(hexPort, 16) === port;
}

/** @param table the text of /proc/net/tcp or tcp6. @returns the id of the user that has the client's socket open */
export function findOwner(table: string, clientPort: number, serverPort: number): number | undefined {
    for (const row of table.split("\n")) {
        const fields = row.trim().split(/\s+/);
        const [, local = "", remote = "", state] = fields;
        const [uid, inode] = [fields[7], fields[9]];
        // A socket that its process has closed is listed as root's.
        const isOpen = state === ESTABLISHED && inode !== "0";
        if (isOpen && isLoopbackPort(local, clientPort) && isLoopbackPort(remote, serverPort)) return Number(uid);
    }
    return undefined;
}

async function readOwner({ remotePort = 0, localPort = 0 }: Socket): Promise<number | undefined> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1)
        for (const path of ["/proc/net/tcp", "/proc/net/tcp6"]) {
            // A host without IPv6 lacks the second table. In Node.js 18, `readFile` of fs/promises stops after the first page.
            const uid = findOwner(await text(createReadStream(path)).catch(() => ""), remotePort, localPort);
            if (uid !== undefined) return uid;
        }
    return undefined;
}

/** Also knows the users of a directory service. @returns undefined for an id without a name, as users of images have */
const readUserName = (uid: number): Promise<string | undefined> =>
    promisify(execFile)("getent", ["passwd", String(uid)], { timeout: LOOKUP_TIMEOUT_MS }).then(
        ({ stdout }) => stdout.split(":")[0],
        () => undefined,
    );

/** @returns why the client is refused; undefined if it is admitted */
export async function checkClient(socket: Socket, { users, credential }: RelayFile): Promise<string | undefined> {
    if (socket.remoteAddress !== LOOPBACK || socket.localAddress !== LOOPBACK)
        return `the relay takes calls only from its own host, at ${LOOPBACK}`;
    const uid = await readOwner(socket);
    // After a reset, the port may already belong to another client.
    if (uid === undefined || socket.destroyed) return "the user of the connection is unknown";
    if (users.includes(uid)) return undefined;
    const name = await readUserName(uid);
    if (name !== undefined && users.includes(name)) return undefined;
    return `the user ${name ?? uid} is not in frameworks.${credential.principal}.relay.users`;
}
