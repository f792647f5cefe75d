/**
 * The protocol between a DDS commander (3.16) and its tools and plug-ins.
 *
 * A message has a header of 16 bytes (checksum, command, length of the body, id) and a body. Integers are big-endian, and strings begin
 * with their length in 16 bits. Only the checksum is computed over a little-endian header.
 */
import { randomBytes } from "node:crypto";
import { Connection } from "../../../programs/service/connection";

export const COMMAND = { handshake: 4, handshakeOk: 7, handshakeError: 8, custom: 34 } as const;
const PROTOCOL_VERSION = 2;
/** The kind of client that tools and plug-ins are. */
const UI_CLIENT = 2;
const HEADER_BYTES = 16;
/** More than any message to a tool. */
const MAX_BODY_BYTES = 16 * 1024 * 1024;

/** CRC-16/ARC. */
export function crc16(data: Buffer): number {
    let crc = 0;
    for (const byte of data) {
        crc ^= byte;
        for (let bit = 0; bit < 8; bit += 1) {
            crc = (crc & 1) === 1 ? (crc >>> 1) ^ 0xa001 : crc >>> 1;
        }
    }
    return crc;
}

function computeChecksum(command: number, length: number, id: bigint): number {
    const header = Buffer.alloc(14);
    header.writeUInt16LE(command, 0);
    header.writeUInt32LE(length, 2);
    header.writeBigUInt64LE(id, 6);
    return crc16(header);
}

export interface Message {
    readonly command: number;
    readonly id: bigint;
    readonly body: Buffer;
}

export function encodeMessage({ command, id, body }: Message): Buffer {
    const header = Buffer.alloc(HEADER_BYTES);
    header.writeUInt16BE(computeChecksum(command, body.length, id), 0);
    header.writeUInt16BE(command, 2);
    header.writeUInt32BE(body.length, 4);
    header.writeBigUInt64BE(id, 8);
    return Buffer.concat([header, body]);
}

/** @throws {Error} when the data is not of this protocol */
export function decodeHeader(header: Buffer): { command: number; id: bigint; length: number } {
    const command = header.readUInt16BE(2);
    const length = header.readUInt32BE(4);
    const id = header.readBigUInt64BE(8);
    if (header.readUInt16BE(0) !== computeChecksum(command, length, id) || length > MAX_BODY_BYTES) {
        throw new Error("the server is not a DDS commander");
    }
    return { command, id, length };
}

function encodeUint16(value: number): Buffer {
    const bytes = Buffer.alloc(2);
    bytes.writeUInt16BE(value);
    return bytes;
}

function encodeText(value: string): Buffer {
    const bytes = Buffer.from(value);
    return Buffer.concat([encodeUint16(bytes.length), bytes]);
}

const decodeText = (body: Buffer, start: number): string =>
    body.toString("utf8", start + 2, start + 2 + body.readUInt16BE(start));

/** The body of a custom command: 16 bytes for time and sender, a text, and the condition that receivers must meet. */
export const encodeCustomCommand = (text: string, condition: string): Buffer =>
    Buffer.concat([Buffer.alloc(16), encodeText(text), encodeText(condition)]);

export const decodeCustomCommand = (body: Buffer): string => decodeText(body, 16);

/** A commander has refused the handshake. */
class HandshakeRefused extends Error {
    public override readonly name = "HandshakeRefused";
}

/** A tool's connection to a commander. */
export class CommanderConnection {
    private readonly id = randomBytes(8).readBigUInt64BE();

    private constructor(private readonly connection: Connection) {}

    /**
     * Connects and completes the handshake.
     * @throws {HandshakeRefused} when the commander belongs to another session
     */
    public static async open(
        host: string,
        port: number,
        sessionId: string,
        timeoutMs: number,
    ): Promise<CommanderConnection> {
        const commander = new CommanderConnection(new Connection(`${host}:${port}`, timeoutMs));
        try {
            const handshake = [encodeText(sessionId), encodeUint16(PROTOCOL_VERSION), encodeUint16(UI_CLIENT)];
            commander.send(COMMAND.handshake, Buffer.concat(handshake));
            const { command, body } = await commander.receive();
            if (command === COMMAND.handshakeError) {
                throw new HandshakeRefused(decodeText(body, 4));
            }
            if (command !== COMMAND.handshakeOk) {
                throw new Error(`unexpected answer to the handshake: command ${command}`);
            }
            commander.connection.removeTimeout();
            return commander;
        } catch (error) {
            commander.close();
            throw error;
        }
    }

    public send(command: number, body: Buffer): void {
        this.connection.send(encodeMessage({ command, id: this.id, body }));
    }

    /** @throws {ConnectionClosed} */
    public async receive(): Promise<Message> {
        const { command, id, length } = decodeHeader(await this.connection.readBytes(HEADER_BYTES));
        return { command, id, body: await this.connection.readBytes(length) };
    }

    /** Closes the connection after all messages are sent. */
    public close(): void {
        this.connection.close();
    }
}

export type CommanderState =
    | { readonly kind: "answers" }
    /** The commander at this address belongs to another session, so this session has ended. */
    | { readonly kind: "other session"; readonly message: string }
    /** Nothing listens at this address. */
    | { readonly kind: "closed"; readonly message: string }
    /** The commander may still run: it is out of reach, or speaks another version. */
    | { readonly kind: "unreachable"; readonly message: string };

/** Makes a handshake only. DDS' own tools need more than a minute to detect that a commander has ended. */
export async function probeCommander(
    host: string,
    port: number,
    sessionId: string,
    timeoutMs: number,
): Promise<CommanderState> {
    try {
        const connection = await CommanderConnection.open(host, port, sessionId, timeoutMs);
        connection.close();
        return { kind: "answers" };
    } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        const message = (error as Error).message.replaceAll(sessionId, "…");
        if (error instanceof HandshakeRefused && /session/i.test(message)) {
            return { kind: "other session", message };
        }
        return { kind: code === "ECONNREFUSED" ? "closed" : "unreachable", message };
    }
}
