/**
 * Plans and the state hold only text. A binary or very long file is packed there: a line with its digest, and one with its bytes in gzip
 * and base64. Only the digest identifies the file, because zlib's output differs between versions and processors.
 */
import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";

const HEADER = /^@@packed bytes:(\d+) sha256:([0-9a-f]{64})@@\n/;

export function packFile(data: Buffer): string {
    const sha256 = createHash("sha256").update(data).digest("hex");
    return `@@packed bytes:${data.length} sha256:${sha256}@@\n${gzipSync(data).toString("base64")}\n`;
}

/** @returns undefined for the content of any other file */
export function parsePackedFile(content: string): { readonly bytes: number; readonly sha256: string } | undefined {
    const [, bytes, sha256] = HEADER.exec(content) ?? [];
    return sha256 === undefined ? undefined : { bytes: Number(bytes), sha256 };
}

/** The bytes of a packed file, or of a text. */
export const unpackFile = (content: string): Buffer =>
    HEADER.test(content) ? gunzipSync(Buffer.from(content.replace(HEADER, ""), "base64")) : Buffer.from(content);

/** One line for a packed file, to show and to compare. Other texts stay as they are. */
export function abridgePackedFile(content: string): string {
    const packed = parsePackedFile(content);
    return packed === undefined ? content : `(${packed.bytes} bytes, sha256 ${packed.sha256})\n`;
}
