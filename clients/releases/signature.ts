/**
 * The store, its deliveries and its campaigns listen on ports that any task can take while they are down. So each answer in the chain is
 * signed, with a key that only the store and one other part have, for one subject and one request.
 */
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { readFileSync } from "node:fs";
import { asObject, asString } from "../../common/json";
import { requestText } from "../http/request";

const SILENCE_MS = 20_000;

const sign = (keyFile: string, ...parts: readonly string[]): Buffer =>
    createHmac("sha256", readFileSync(keyFile, "utf8").trim()).update(JSON.stringify(parts)).digest();

/** Lets a request read one path of a private store or delivery. It opens nothing else, so it may travel in plain text. */
export const TICKET_HEADER = "x-ticket";

/** @param keyFile of the delivery that reads the store, or that serves the path */
export const createTicket = (keyFile: string, path: string): string => sign(keyFile, "read", path).toString("hex");

export function isTicket(given: string, keyFile: string, path: string): boolean {
    return (
        /^[0-9a-f]{64}$/.test(given) && timingSafeEqual(Buffer.from(given), Buffer.from(createTicket(keyFile, path)))
    );
}

/** Hides a ticket from all who lack a campaign's key. A second call reveals it. */
export function maskTicket(ticket: string, keyFile: string, path: string): string {
    const mask = sign(keyFile, "mask", path);
    return Buffer.from(Buffer.from(ticket, "hex").map((byte, index) => byte ^ (mask[index] ?? 0))).toString("hex");
}

export interface Exchange {
    /** What the answer is, such as "verdicts". */
    readonly subject: string;
    /** @default - the answer is not signed, as for a delivery outside the site */
    readonly keyFile: string | undefined;
}

/** The body of an answer. It is plain JSON unless the request has a `challenge`. */
export function formatSigned(value: unknown, { subject, keyFile }: Exchange, query: URLSearchParams): string {
    const [text, challenge] = [JSON.stringify(value), query.get("challenge")];
    if (challenge === null || keyFile === undefined) return text;
    return JSON.stringify({ signature: sign(keyFile, subject, challenge, text).toString("hex"), text });
}

export async function fetchSigned(
    url: string,
    { subject, keyFile }: Exchange,
    parameters: Readonly<Record<string, string>> = {},
): Promise<unknown> {
    const challenge = randomBytes(16).toString("hex");
    const query = new URLSearchParams(keyFile === undefined ? parameters : { ...parameters, challenge }).toString();
    const { response, text } = await requestText(query === "" ? url : `${url}?${query}`, { headers: {} }, SILENCE_MS);
    const { statusCode = 0 } = response;
    if (statusCode !== 200) throw new Error(`it answers HTTP ${statusCode}`);
    if (keyFile === undefined) return JSON.parse(text);
    const envelope = asObject(text.startsWith("{") ? JSON.parse(text) : undefined);
    const [signed, given] = [asString(envelope["text"]), Buffer.from(asString(envelope["signature"]), "hex")];
    const expected = sign(keyFile, subject, challenge, signed);
    if (given.length === expected.length && timingSafeEqual(given, expected)) return JSON.parse(signed);
    throw new Error(
        "the answer has no valid signature: either another program listens on the port, or `up` has not yet updated both hosts",
    );
}
