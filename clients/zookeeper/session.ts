/**
 * A ZooKeeper session that moves from server to server until it is closed or expires.
 *
 * Requests that only read are repeated on the next server when the connection is lost. Others fail with `connectionLoss`, as they may
 * have been performed.
 */
import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { pollUntil } from "../../common/poll";
import { type Acl, CREATOR_ALL_ACL, OPEN_ACL } from "./acl";
import type { Digest } from "./address";
import { ServerConnection, type SessionState } from "./connection";
import { ERROR_CODE, hasErrorCode, ifNodeExists, ZooKeeperError } from "./errors";
import { type JuteReader, JuteWriter } from "./wire";

const OPERATION = {
    create: 1,
    delete: 2,
    exists: 3,
    getData: 4,
    setData: 5,
    getAcl: 6,
    setAcl: 7,
    getChildren: 8,
    authenticate: 100,
    close: -11,
};
const XID_AUTHENTICATE = -4;
/** Matches any version of a node. */
const ANY_VERSION = -1;
/** Pause between failed connections. */
const RECONNECT_MS = 100;
/** Interval of checks for a new connection. */
const POLL_MS = 20;

export interface CreateOptions {
    /** The node is removed with the session. @default false */
    readonly ephemeral?: boolean;
    /** Appends an increasing number of ten digits to the name. @default false */
    readonly sequential?: boolean;
    /** @default - CREATOR_ALL_ACL for a session with a credential, otherwise OPEN_ACL */
    readonly acl?: readonly Acl[];
}

export interface SessionOptions {
    /** `host:port` each. */
    readonly servers: readonly string[];
    /** How long the servers keep the session of a silent client. @default 10000 */
    readonly timeoutMs?: number;
    readonly digest?: Digest;
    /** Time until the session exists. @default 20000 */
    readonly openTimeoutMs?: number;
    /** Connects to a server. @default - a TCP connection */
    readonly dial?: (host: string, port: number) => Duplex;
    /** Time for a server's greeting. @default 3000 */
    readonly greetingMs?: number;
    /** Finds the way to the servers before any timer starts. @returns the time limits for that way */
    readonly prepare?: () => Promise<Pick<SessionOptions, "timeoutMs" | "openTimeoutMs" | "greetingMs">>;
}

type Watcher = () => void;

/** @param server `host:port` */
export function splitServer(server: string): [host: string, port: number] {
    const colon = server.lastIndexOf(":");
    return [server.slice(0, colon), Number(server.slice(colon + 1))];
}

export class ZooKeeperSession {
    public expired = false;
    public closed = false;
    /** The servers that the session has been connected to, in order. */
    public readonly attached: string[] = [];
    private readonly state: SessionState;
    private connection: ServerConnection | undefined;
    private lastXid = 0;
    private readonly digests: Digest[];
    private readonly watchers = new Map<string, Set<Watcher>>();
    private readonly expiryListeners = new Set<Watcher>();

    private constructor(private readonly options: SessionOptions) {
        this.state = { id: 0n, password: Buffer.alloc(16), timeoutMs: options.timeoutMs ?? 10_000, zxid: 0n };
        this.digests = options.digest === undefined ? [] : [options.digest];
    }

    /** @throws {Error} when no server grants a session in time */
    public static async open(given: SessionOptions): Promise<ZooKeeperSession> {
        const options = { ...(await given.prepare?.()), ...given };
        const session = new ZooKeeperSession(options);
        void session.stayConnected();
        const { openTimeoutMs = 20_000, servers } = options;
        const isOpen = (): boolean => session.connection !== undefined;
        if (await pollUntil(openTimeoutMs / 1000, isOpen, Boolean, { pauseMs: POLL_MS })) return session;
        await session.close();
        throw new Error(
            `no session could be opened with the ZooKeeper servers ${servers.join(", ")} within ${openTimeoutMs} ms`,
        );
    }

    /** As granted by the servers. */
    public get timeoutMs(): number {
        return this.state.timeoutMs;
    }

    /** The listener is called once, when the session and its ephemeral nodes are gone. */
    public onExpired(listener: Watcher): void {
        this.expiryListeners.add(listener);
    }

    private async stayConnected(): Promise<void> {
        const { servers } = this.options;
        for (let turn = 0; !this.closed && !this.expired; turn++) {
            const server = servers[turn % servers.length] ?? "";
            const connection = await this.connect(server);
            if (connection === undefined) {
                await sleep(RECONNECT_MS);
                continue;
            }
            this.connection = connection;
            this.attached.push(server);
            this.digests.forEach((digest) => void this.sendDigest(digest).catch(() => undefined));
            // Changes may have been missed.
            this.callWatchers([...this.watchers.keys()]);
            await connection.closed;
            this.connection = undefined;
            await sleep(POLL_MS);
        }
        if (!this.expired) return;
        this.expiryListeners.forEach((listener) => listener());
        this.callWatchers([...this.watchers.keys()]);
    }

    /** @returns undefined when the server does not continue the session */
    private async connect(server: string): Promise<ServerConnection | undefined> {
        const { dial = (host: string, port: number) => connect({ host, port }), greetingMs = 3000 } = this.options;
        let connection: ServerConnection | undefined;
        try {
            const stream = dial(...splitServer(server));
            connection = new ServerConnection(stream, this.state, (path) => this.callWatchers([path]));
            await connection.greet(Math.min(greetingMs, this.timeoutMs / 3));
            if (!this.closed) return connection;
        } catch (error) {
            this.expired = hasErrorCode(error, ERROR_CODE.sessionExpired);
        }
        connection?.close();
        return undefined;
    }

    private callWatchers(paths: readonly string[]): void {
        for (const path of paths) {
            const watchers = this.watchers.get(path);
            this.watchers.delete(path);
            watchers?.forEach((watcher) => watcher());
        }
    }

    private sendDigest({ user, password }: Digest): Promise<JuteReader> {
        const body = new JuteWriter().writeInt(0).writeText("digest").writeText(`${user}:${password}`);
        return this.send(XID_AUTHENTICATE, OPERATION.authenticate, body, "");
    }

    private async send(xid: number, operation: number, body: JuteWriter, path: string): Promise<JuteReader> {
        if (this.connection !== undefined) return this.connection.sendRequest(xid, operation, body, path);
        throw new ZooKeeperError(this.expired ? ERROR_CODE.sessionExpired : ERROR_CODE.connectionLoss, path);
    }

    private sendOnce(operation: number, body: JuteWriter, path: string): Promise<JuteReader> {
        this.lastXid += 1;
        return this.send(this.lastXid, operation, body, path);
    }

    /** Sends a request that only reads, and repeats it while the session changes servers. */
    private async sendRead(operation: number, body: JuteWriter, path: string): Promise<JuteReader> {
        const ask = () => this.sendOnce(operation, body, path).catch((error: unknown) => error as Error);
        const isFinal = (result: unknown): boolean =>
            this.expired || this.closed || !hasErrorCode(result, ERROR_CODE.connectionLoss);
        // Servers take about one session timeout to notice that their leader is gone. A new leader restarts that timeout.
        const result = await pollUntil((2 * this.timeoutMs) / 1000, ask, isFinal, { pauseMs: POLL_MS });
        if (result instanceof Error) throw result;
        return result;
    }

    /** Registers the watcher before the request, as a change may arrive together with the answer. */
    private async readAndWatch(operation: number, path: string, watcher: Watcher | undefined): Promise<JuteReader> {
        const body = new JuteWriter().writeText(path).writeByte(watcher === undefined ? 0 : 1);
        if (watcher === undefined) return this.sendRead(operation, body, path);
        const watchers = this.watchers.get(path) ?? new Set();
        this.watchers.set(path, watchers.add(watcher));
        try {
            return await this.sendRead(operation, body, path);
        } catch (error) {
            // `exists` also watches for the creation of a node.
            const isWatched = operation === OPERATION.exists && hasErrorCode(error, ERROR_CODE.noNode);
            if (!isWatched) watchers.delete(watcher);
            throw error;
        }
    }

    /** Adds a credential to the session. */
    public async authenticate(user: string, password: string): Promise<void> {
        this.digests.push({ user, password });
        await this.sendDigest({ user, password });
    }

    /** @param watcher called once, at the next change of the list or when a change may have been missed */
    public async getChildren(path: string, watcher?: Watcher): Promise<string[]> {
        const answer = await this.readAndWatch(OPERATION.getChildren, path, watcher);
        return answer.readList(() => answer.readText());
    }

    /** @param watcher called once, at the next change of the node or when a change may have been missed */
    public async getData(path: string, watcher?: Watcher): Promise<Buffer> {
        return (await this.readAndWatch(OPERATION.getData, path, watcher)).readBuffer();
    }

    /** @param watcher called once, when the node is created, changed or removed, or when that may have been missed */
    public async nodeExists(path: string, watcher?: Watcher): Promise<boolean> {
        return (await ifNodeExists(this.readAndWatch(OPERATION.exists, path, watcher))) !== undefined;
    }

    public async getAcl(path: string): Promise<Acl[]> {
        const answer = await this.sendRead(OPERATION.getAcl, new JuteWriter().writeText(path), path);
        return answer.readList(() => ({ perms: answer.readInt(), scheme: answer.readText(), id: answer.readText() }));
    }

    /** Requires the permission to administrate the node. */
    public async setAcl(path: string, acl: readonly Acl[]): Promise<void> {
        const body = new JuteWriter().writeText(path);
        await this.sendOnce(OPERATION.setAcl, writeAcl(body, acl).writeInt(ANY_VERSION), path);
    }

    /** @returns the path, with the number of a sequential node */
    public async createNode(path: string, data: string | Buffer = "", options: CreateOptions = {}): Promise<string> {
        const defaultAcl = this.digests.length > 0 ? CREATOR_ALL_ACL : OPEN_ACL;
        const { ephemeral = false, sequential = false, acl = defaultAcl } = options;
        const body = writeAcl(new JuteWriter().writeText(path).writeBuffer(Buffer.from(data)), acl);
        body.writeInt(Number(ephemeral) + 2 * Number(sequential));
        return (await this.sendOnce(OPERATION.create, body, path)).readText();
    }

    /** Creates a node and its ancestors where they are missing. */
    public async ensureNode(path: string): Promise<void> {
        const names = path.split("/").filter(Boolean);
        for (let depth = 1; depth <= names.length; depth++) {
            const node = `/${names.slice(0, depth).join("/")}`;
            if (await this.nodeExists(node)) continue;
            await this.createNode(node).catch((error: unknown) => {
                if (!hasErrorCode(error, ERROR_CODE.nodeExists)) throw error;
            });
        }
    }

    public async setData(path: string, data: string | Buffer): Promise<void> {
        const body = new JuteWriter().writeText(path).writeBuffer(Buffer.from(data)).writeInt(ANY_VERSION);
        await this.sendOnce(OPERATION.setData, body, path);
    }

    public async removeNode(path: string): Promise<void> {
        await this.sendOnce(OPERATION.delete, new JuteWriter().writeText(path).writeInt(ANY_VERSION), path);
    }

    /** Ends the session, and removes its ephemeral nodes. */
    public async close(): Promise<void> {
        this.closed = true;
        await this.sendOnce(OPERATION.close, new JuteWriter(), "").catch(() => undefined);
        this.connection?.close();
    }
}

function writeAcl(body: JuteWriter, acl: readonly Acl[]): JuteWriter {
    return body.writeList(acl, ({ perms, scheme, id }) => body.writeInt(perms).writeText(scheme).writeText(id));
}
