/**
 * An OpenPGP key (RFC 4880) that follows from a secret, so that a delivery on a new host has the key that its clients know. Gpg makes only
 * random keys. It is an RSA key, because older versions of rpm check no other kind.
 */
import { checkPrime, createHash, createPrivateKey, hkdfSync, sign } from "node:crypto";
import { promisify } from "node:util";

/** A change of any of these gives every site another key. */
const PRIME_BYTES = 192;
const EXPONENT = 65_537n;
const CREATED_SEC = 1_577_836_800;
const USER_ID = Buffer.from("Releases (pulumi-mesos)");

const [VERSION, RSA, SHA256, CERTIFICATION] = [4, 1, 8, 0x13];
const TAGS = { signature: 2, secretKey: 5, userId: 13 };

const toNumber = (bytes: Buffer): bigint => BigInt(`0x${bytes.toString("hex")}`);
const toBytes = (value: bigint | number, length = Math.ceil(value.toString(16).length / 2)): Buffer =>
    Buffer.from(value.toString(16).padStart(2 * length, "0"), "hex");
const concat = (...parts: (number | Buffer)[]): Buffer =>
    Buffer.concat(parts.map((part) => (typeof part === "number" ? Buffer.of(part) : part)));
const withLength = (size: number, body: Buffer): Buffer => concat(toBytes(body.length, size), body);
const toInteger = (value: bigint): Buffer => concat(toBytes(value.toString(2).length, 2), toBytes(value));
const toPacket = (tag: number, body: Buffer): Buffer => concat(0xc0 | tag, 0xff, withLength(4, body));

/** The inverse of `value` modulo `modulus`, by Euclid's algorithm. */
const invert = (value: bigint, modulus: bigint): bigint =>
    value === 1n ? 1n : (1n + modulus * (value - invert(modulus % value, value))) / value;

async function derivePrime(secret: string, name: string): Promise<bigint> {
    // Odd, and so large that the product of two has all its bits.
    const fixedBits = (3n << BigInt(8 * PRIME_BYTES - 2)) | 1n;
    for (let count = 0; ; count++) {
        const candidate =
            toNumber(Buffer.from(hkdfSync("sha256", secret, name, String(count), PRIME_BYTES))) | fixedBits;
        if (candidate % EXPONENT !== 1n && (await promisify(checkPrime)(candidate))) return candidate;
    }
}

/** Takes about a second. @returns the secret key, as `gpg --export-secret-keys` would write it */
export async function deriveKey(secret: string): Promise<Buffer> {
    const [first, second] = [await derivePrime(secret, "first"), await derivePrime(secret, "second")];
    const [p, q] = first < second ? [first, second] : [second, first];
    const [n, d, u] = [p * q, invert(EXPONENT, (p - 1n) * (q - 1n)), invert(p, q)];
    const publicKey = concat(VERSION, toBytes(CREATED_SEC, 4), RSA, toInteger(n), toInteger(EXPONENT));
    const secretPart = concat(...[d, p, q, u].map(toInteger));
    const checksum = secretPart.reduce((sum, byte) => sum + byte) % 65_536;

    const signedKey = concat(0x99, withLength(2, publicKey));
    const keyId = createHash("sha1").update(signedKey).digest().subarray(-8);
    // Its time, that the key certifies and signs, and its issuer.
    const attributes = concat(5, 2, toBytes(CREATED_SEC, 4), 2, 27, 3, 9, 16, keyId);
    const head = concat(VERSION, CERTIFICATION, RSA, SHA256, withLength(2, attributes));
    const signed = concat(signedKey, 0xb4, withLength(4, USER_ID), head, VERSION, 0xff, toBytes(head.length, 4));
    // A JSON Web Key names the primes the other way round.
    const numbers = Object.entries({ n, e: EXPONENT, d, p: q, q: p, dp: d % (q - 1n), dq: d % (p - 1n), qi: u });
    const jwk = Object.fromEntries(numbers.map(([name, value]) => [name, toBytes(value).toString("base64url")]));
    const signature = sign("sha256", signed, createPrivateKey({ format: "jwk", key: { kty: "RSA", ...jwk } }));
    const digestStart = createHash("sha256").update(signed).digest().subarray(0, 2);
    return concat(
        toPacket(TAGS.secretKey, concat(publicKey, 0, secretPart, toBytes(checksum, 2))),
        toPacket(TAGS.userId, USER_ID),
        toPacket(TAGS.signature, concat(head, 0, 0, digestStart, toInteger(toNumber(signature)))),
    );
}
