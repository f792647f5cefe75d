/** The logins of builders. Requests to the store are not encrypted, so they carry a signature instead of the password. */
import { createHmac, timingSafeEqual } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";

export const SIGNATURE_HEADER = "x-signature";
/** The signature of this text is the key to private sources. It does not reveal the password, which also allows uploads. */
export const MIRROR_KEY = "git over HTTP";

export const sign = (password: string, text: string): string =>
    createHmac("sha256", password.trim()).update(text).digest("hex");

/** Reads rsync's secrets file. */
export function readLogins(file: string): { user: string; password: string }[] {
    const text = existsSync(file) ? readFileSync(file, "utf8") : "";
    return Array.from(text.matchAll(/^([^:\n]+):(.+)$/gm), ([, user = "", password = ""]) => ({ user, password }));
}

/** The user who has signed a text; undefined if the signature is wrong. */
export function findSigner(file: string, text: string, signature: string): string | undefined {
    if (!/^[0-9a-f]{64}$/.test(signature)) return undefined;
    const given = Buffer.from(signature);
    return readLogins(file).find(({ password }) => timingSafeEqual(Buffer.from(sign(password, text)), given))?.user;
}
