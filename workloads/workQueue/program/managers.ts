/** Asks catalogs, and managers of Work Queue and TaskVine. */
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { Connection, ConnectionClosed } from "../../../programs/service/connection";

/** A list of a hundred thousand tasks is shorter. */
const MAX_ANSWER_BYTES = 64 * 1024 * 1024;
const HELLO = "auth password sha1";
/** Begins the framework's challenges. Both sides prove the password in the same way, so it must never answer one of its own. */
const OWN_CHALLENGE = "framework-";

/**
 * Reads a catalog's list. Its answer is not valid HTTP (Debian's 9.9-2 ends lines with a line feed alone), and Node.js' client refuses it.
 * @param address `host:port`
 * @throws {Error} when there is no such answer in time
 */
export async function askCatalog(address: string, timeoutMs: number): Promise<unknown> {
    const connection = new Connection(address, timeoutMs);
    try {
        connection.send(`GET /query.json HTTP/1.0\r\nHost: ${address}\r\n\r\n`);
        const answer = await connection.readRest(MAX_ANSWER_BYTES);
        const status = /^HTTP\/1\.\d (\d{3})/.exec(answer)?.[1];
        if (status !== "200") {
            throw new Error(status === undefined ? "not a catalog" : `HTTP status ${status}`);
        }
        // The list begins on its own line, unlike any header.
        const start = answer.search(/^\[/m);
        if (start < 0) {
            throw new Error("the answer contains no list");
        }
        return JSON.parse(answer.slice(start));
    } finally {
        connection.close();
    }
}

class PasswordError extends Error {}

/** `gone`: the manager has ended. `password`: workers could not connect either. `unknown`: any other cause. */
type FailureKind = "gone" | "password" | "unknown";

export class ManagerError extends Error {
    public override readonly name = "ManagerError";

    public constructor(
        public readonly kind: FailureKind,
        message: string,
    ) {
        super(message);
    }
}

const createProof = (password: string, challenge: string): string =>
    createHash("sha1").update(`${password} ${challenge}`).digest("hex");

const isEqual = (a: string, b: string): boolean =>
    a.length === b.length && timingSafeEqual(Buffer.from(a, "latin1"), Buffer.from(b, "latin1"));

/** Both sides prove that they know the password, which is never sent. */
async function authenticate(connection: Connection, password: string): Promise<void> {
    connection.send(`${HELLO}\n`);
    if ((await connection.readLine()) !== HELLO) {
        throw new PasswordError("the manager does not use this kind of password");
    }
    const theirs = await connection.readLine();
    if (theirs.includes(OWN_CHALLENGE)) {
        throw new PasswordError("the manager replayed one of the framework's own authentication challenges");
    }
    const challenge = OWN_CHALLENGE + randomBytes(27).toString("hex");
    connection.send(`${challenge}\n${createProof(password, theirs)}\n`);
    if (!isEqual(await connection.readLine(), createProof(password, challenge))) {
        throw new PasswordError("the manager does not know the password");
    }
    connection.send("ok\n");
    if ((await connection.readLine()) !== "ok") {
        throw new PasswordError("the manager refuses the password");
    }
}

interface AskOptions {
    readonly timeoutMs: number;
    readonly connectMs?: number;
    readonly password?: string | undefined;
    readonly tls?: boolean;
}

/**
 * Asks a manager as `work_queue_status` does.
 * @param address `host:port`
 * @throws {ManagerError}
 */
export async function askManager(
    address: string,
    question: "queue_status" | "manager_status" | "task_status",
    { timeoutMs, connectMs, password, tls }: AskOptions,
): Promise<unknown> {
    // Managers sign their own certificates, and CCTools' workers do not verify them either.
    const connection = new Connection(address, timeoutMs, { connectMs, unverifiedTls: tls });
    try {
        if (password !== undefined) {
            await authenticate(connection, password);
        }
        connection.send(`${question}\n`);
        const answer = await connection.readRest(MAX_ANSWER_BYTES);
        if (answer.trim() === "") {
            throw new ConnectionClosed();
        }
        return JSON.parse(answer);
    } catch (error) {
        throw explainFailure(address, error as NodeJS.ErrnoException);
    } finally {
        connection.close();
    }
}

function explainFailure(address: string, error: NodeJS.ErrnoException): ManagerError {
    if (error instanceof ConnectionClosed) {
        return new ManagerError("password", `${address} closed the connection: wrong or missing password`);
    }
    if (error instanceof PasswordError) {
        return new ManagerError("password", `${address}: ${error.message}`);
    }
    return new ManagerError(error.code === "ECONNREFUSED" ? "gone" : "unknown", `${address}: ${error.message}`);
}
