import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";

export class ConnectionClosed extends Error {
    public override readonly name = "ConnectionClosed";

    public constructor() {
        super("the server has closed the connection");
    }
}

export interface ConnectionOptions {
    /** Limit for establishing the TCP connection. */
    readonly connectMs?: number | undefined;
    /** Encrypts with TLS, and accepts any certificate. */
    readonly unverifiedTls?: boolean | undefined;
}

/** A TCP connection whose data is read step by step. */
export class Connection {
    private readonly socket: Socket;
    private readonly chunks: AsyncIterableIterator<Buffer>;
    private readonly timer: NodeJS.Timeout;
    private received = Buffer.alloc(0);

    /**
     * @param address `host:port`
     * @param timeoutMs limit for the whole connection, until {@link removeTimeout}
     */
    public constructor(
        address: string,
        timeoutMs: number,
        { connectMs, unverifiedTls = false }: ConnectionOptions = {},
    ) {
        const colon = address.lastIndexOf(":");
        const [host, port] = [address.slice(0, colon), Number(address.slice(colon + 1))];
        this.socket = unverifiedTls
            ? connectTls({ host, port, rejectUnauthorized: false })
            : connect({ host, port, keepAlive: true });
        if (connectMs !== undefined) {
            const timer = setTimeout(
                () => this.socket.destroy(new Error(`no connection within ${connectMs} ms`)),
                connectMs,
            );
            this.socket.once("connect", () => clearTimeout(timer)).once("close", () => clearTimeout(timer));
        }
        // The reader of the chunks receives errors too.
        this.socket.on("error", () => undefined);
        this.chunks = this.socket[Symbol.asyncIterator]();
        this.timer = setTimeout(() => this.socket.destroy(new Error(`no answer within ${timeoutMs} ms`)), timeoutMs);
        this.socket.once("close", () => this.removeTimeout());
    }

    public removeTimeout(): void {
        clearTimeout(this.timer);
    }

    public send(data: string | Buffer): void {
        this.socket.write(data);
    }

    /** Closes the connection after all data is sent. */
    public close(): void {
        this.socket.destroySoon();
    }

    private async receiveChunk(): Promise<void> {
        const chunk = await this.chunks.next();
        if (chunk.done === true) {
            throw new ConnectionClosed();
        }
        this.received = Buffer.concat([this.received, chunk.value]);
    }

    private takeBytes(count: number): Buffer {
        const bytes = this.received.subarray(0, count);
        this.received = this.received.subarray(count);
        return bytes;
    }

    /** @throws {ConnectionClosed} */
    public async readBytes(count: number): Promise<Buffer> {
        while (this.received.length < count) {
            await this.receiveChunk();
        }
        return this.takeBytes(count);
    }

    /** Reads a line without the white space around it. @throws {ConnectionClosed} */
    public async readLine(): Promise<string> {
        while (!this.received.includes("\n")) {
            await this.receiveChunk();
        }
        return this.takeBytes(this.received.indexOf("\n") + 1)
            .toString("latin1")
            .trim();
    }

    /** Reads until the server closes the connection. */
    public async readRest(maxBytes: number): Promise<string> {
        const chunks: Uint8Array[] = [this.received];
        let size = this.received.length;
        for await (const chunk of this.chunks) {
            chunks.push(chunk);
            size += chunk.length;
            if (size > maxBytes) {
                throw new Error(`the answer is longer than ${maxBytes} bytes`);
            }
        }
        return Buffer.concat(chunks).toString("utf8");
    }
}
