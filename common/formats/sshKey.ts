/** An Ed25519 key that follows from a secret, in the formats of OpenSSH (its PROTOCOL.key, and RFC 8709). */
import { createHash, createPrivateKey, createPublicKey } from "node:crypto";

const TYPE = "ssh-ed25519";
/** What precedes the seed in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");
const KEY_BYTES = 32;
const BLOCK_BYTES = 8;

function encodeNumber(value: number): Buffer {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(value);
    return bytes;
}

const encodeStrings = (...values: (string | Buffer)[]): Buffer =>
    Buffer.concat(values.flatMap((value) => [encodeNumber(value.length), Buffer.from(value)]));

function deriveKey(secret: string): { readonly seed: Buffer; readonly publicKey: Buffer } {
    const seed = createHash("sha256").update(secret).digest();
    const key = createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: "der", type: "pkcs8" });
    return { seed, publicKey: createPublicKey(key).export({ format: "der", type: "spki" }).subarray(-KEY_BYTES) };
}

/** @returns `type key`, as in authorized_keys */
export const formatPublicKey = (secret: string): string =>
    `${TYPE} ${encodeStrings(TYPE, deriveKey(secret).publicKey).toString("base64")}`;

/** Node.js writes PKCS #8, from which OpenSSH before 9.6 reads no Ed25519 key. */
export function formatPrivateKey(secret: string): string {
    const { seed, publicKey } = deriveKey(secret);
    const checks = Buffer.alloc(8);
    const key = Buffer.concat([checks, encodeStrings(TYPE, publicKey, Buffer.concat([seed, publicKey]), "")]);
    const padding = Buffer.from([1, 2, 3, 4, 5, 6, 7]).subarray(
        0,
        (BLOCK_BYTES - (key.length % BLOCK_BYTES)) % BLOCK_BYTES,
    );
    const file = Buffer.concat([
        Buffer.from("openssh-key-v1\0"),
        encodeStrings("none", "none", ""),
        encodeNumber(1),
        encodeStrings(encodeStrings(TYPE, publicKey), Buffer.concat([key, padding])),
    ]);
    const label = "OPENSSH PRIVATE KEY";
    return `-----BEGIN ${label}-----\n${file.toString("base64").replace(/.{1,70}/g, "$&\n")}-----END ${label}-----`;
}
