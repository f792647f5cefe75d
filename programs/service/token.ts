/** Who has sent a request, and whether they own the work. */
import { timingSafeEqual } from "node:crypto";
import { readFileSync } from "node:fs";
import { sha256Of } from "./files";
import type { HttpContext } from "./routes";

const MAX_NAME_CHARS = 100;

/** For a text from a client that goes into a log. */
export const toLine = (text: string): string => text.replace(/\p{Cc}+/gu, " ").trim();

/** A bearer token, or the password of basic authentication. What is not given is empty. */
export function readLogin(c: HttpContext): { readonly user: string; readonly token: string } {
    const [, scheme = "", value = ""] = /^(basic|bearer) +(\S+)$/i.exec(c.req.header("authorization") ?? "") ?? [];
    if (!/^basic$/i.test(scheme)) return { user: "", token: value };
    const login = Buffer.from(value, "base64").toString();
    const colon = login.indexOf(":");
    return { user: login.slice(0, Math.max(0, colon)), token: login.slice(colon + 1) };
}

/** A member of the page's owners, or whoever has its token. */
export const isOwner = (c: HttpContext, tokenFile: string | undefined): boolean =>
    c.var.person?.isOwner === true || hasToken(c, tokenFile);

/** Takes a bearer token, or the password of any user. */
export function hasToken(c: HttpContext, tokenFile: string | undefined): boolean {
    const given = readLogin(c).token;
    if (given === "" || tokenFile === undefined) return false;
    const token = readFileSync(tokenFile, "utf8").trim();
    return timingSafeEqual(Buffer.from(sha256Of(given)), Buffer.from(sha256Of(token)));
}

/**
 * The name of the person who has logged in, or else e.g. "ann at 192.0.2.7". Anyone who has the token can give any name, so where people
 * log in, such a name must not look like theirs.
 * @param givenName from a parameter. @default - the user of the basic authentication
 */
export function describeSender(c: HttpContext, givenName?: string): string {
    const { person, hasLogins, clientAddress } = c.var;
    if (person !== undefined) return toLine(person.name);
    const { user, token } = readLogin(c);
    const address = clientAddress.replace(/^::ffff:/, "");
    // Some clients send the token as the name too.
    const name = toLine(givenName ?? (user.includes(token) ? "" : user)).slice(0, MAX_NAME_CHARS);
    if (hasLogins === true) return `the token (from ${address}${name === "" ? "" : `, as ${JSON.stringify(name)}`})`;
    if (givenName !== undefined) return toLine(givenName);
    return name === "" ? address : `${name} at ${address}`;
}
