/** Bodies of responses, which may be large and compressed. */
import { constants } from "node:buffer";
import { channel } from "node:diagnostics_channel";
import type { IncomingMessage } from "node:http";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";

export const ACCEPT_GZIP = { "Accept-Encoding": "gzip" } as const;

/** Publishes the size of each part that arrives, in bytes, for a display of progress. */
export const RECEIVED_CHANNEL = "pulumi-mesos:received";
const received = channel(RECEIVED_CHANNEL);

const MAX_BYTES = constants.MAX_STRING_LENGTH;

/**
 * @param onData called whenever a part arrives
 * @throws {Error} when the connection breaks, or the body is endless
 */
export async function readBody(response: IncomingMessage, onData?: () => void): Promise<Buffer> {
    const parts: Buffer[] = [];
    let bytes = 0;
    for await (const part of response as AsyncIterable<Buffer>) {
        parts.push(part);
        bytes += part.length;
        if (bytes > MAX_BYTES) throw new Error(`the answer is larger than ${Math.round(MAX_BYTES / 2 ** 20)} MiB`);
        received.publish(part.length);
        onData?.();
    }
    return Buffer.concat(parts);
}

export async function decodeBody({ headers }: IncomingMessage, body: Buffer): Promise<string> {
    // A standby that forwards the leader's answer may unpack it, and keep the header.
    const isPacked = headers["content-encoding"] === "gzip" && body[0] === 0x1f;
    const options = { maxOutputLength: MAX_BYTES, chunkSize: 256 * 1024 };
    return (isPacked ? await promisify(gunzip)(body, options) : body).toString("utf8");
}
