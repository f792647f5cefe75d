/** For requests that only the owner of some work may make. */
import { timingSafeEqual } from "node:crypto";
import { readFileSync } from "node:fs";
import { sha256Of } from "./files";
import type { Answer, HttpRequest } from "./httpServer";

export const say = (status: number, text: string): Answer => [status, "text/plain; charset=utf-8", `${text}\n`];

/** Takes a bearer token, or the password of any user. */
export function hasToken({ headers }: HttpRequest, tokenFile: string | undefined): boolean {
    const [, scheme = "", value = ""] = /^(basic|bearer) +(\S+)$/i.exec(headers.authorization ?? "") ?? [];
    const given = /^basic$/i.test(scheme)
        ? Buffer.from(value, "base64")
              .toString()
              .replace(/^[^:]*:/, "")
        : value;
    if (given === "" || tokenFile === undefined) return false;
    const token = readFileSync(tokenFile, "utf8").trim();
    return timingSafeEqual(Buffer.from(sha256Of(given)), Buffer.from(sha256Of(token)));
}
