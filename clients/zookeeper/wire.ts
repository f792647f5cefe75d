/** ZooKeeper's encoding "jute": big-endian numbers; texts, buffers and lists after their length. */

export class JuteWriter {
    private readonly parts: Buffer[] = [];

    public writeByte(value: number): this {
        return this.writeNumber(1, (buffer) => buffer.writeInt8(value));
    }

    public writeInt(value: number): this {
        return this.writeNumber(4, (buffer) => buffer.writeInt32BE(value));
    }

    public writeLong(value: bigint): this {
        return this.writeNumber(8, (buffer) => buffer.writeBigInt64BE(value));
    }

    public writeBuffer(value: Buffer): this {
        this.writeInt(value.length);
        this.parts.push(value);
        return this;
    }

    public writeText(value: string): this {
        return this.writeBuffer(Buffer.from(value));
    }

    public writeList<T>(items: readonly T[], writeItem: (item: T) => void): this {
        this.writeInt(items.length);
        items.forEach(writeItem);
        return this;
    }

    public append({ parts }: JuteWriter): this {
        this.parts.push(...parts);
        return this;
    }

    /** The whole message after its length. */
    public toFrame(): Buffer {
        const message = Buffer.concat(this.parts);
        return Buffer.concat([...new JuteWriter().writeInt(message.length).parts, message]);
    }

    private writeNumber(size: number, write: (buffer: Buffer) => void): this {
        const buffer = Buffer.alloc(size);
        write(buffer);
        this.parts.push(buffer);
        return this;
    }
}

export class JuteReader {
    private position = 0;

    public constructor(private readonly data: Buffer) {}

    public skipBytes(count: number): this {
        this.position += count;
        return this;
    }

    public readBoolean(): boolean {
        return this.data.readUInt8(this.position++) !== 0;
    }

    public readInt(): number {
        this.position += 4;
        return this.data.readInt32BE(this.position - 4);
    }

    public readLong(): bigint {
        this.position += 8;
        return this.data.readBigInt64BE(this.position - 8);
    }

    public readBuffer(): Buffer {
        const length = Math.max(0, this.readInt());
        this.position += length;
        return Buffer.from(this.data.subarray(this.position - length, this.position));
    }

    public readText(): string {
        return this.readBuffer().toString("utf8");
    }

    public readList<T>(readItem: () => T): T[] {
        return Array.from({ length: Math.max(0, this.readInt()) }, readItem);
    }
}

/** Splits a stream into messages. */
export class FrameDecoder {
    private received = Buffer.alloc(0);

    /** @returns the messages that this chunk completes */
    public decodeChunk(chunk: Buffer): JuteReader[] {
        this.received = Buffer.concat([this.received, chunk]);
        const messages: JuteReader[] = [];
        while (this.received.length >= 4 && this.received.length >= 4 + this.received.readInt32BE(0)) {
            const end = 4 + this.received.readInt32BE(0);
            messages.push(new JuteReader(this.received.subarray(4, end)));
            this.received = this.received.subarray(end);
        }
        return messages;
    }
}
