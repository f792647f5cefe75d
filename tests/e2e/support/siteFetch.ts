/**
 * Requests to the site's servers, whichever authority a suite has left them with. They verify no certificate: the product's own clients
 * do, and so does tests/long/tls.test.ts.
 */
import { type IncomingMessage, request as plainRequest } from "node:http";
import { request as tlsRequest } from "node:https";
import { buffer } from "node:stream/consumers";
import { indicatesPlaintext } from "../../../clients/tls";

export interface SiteRequest {
    readonly method?: string | undefined;
    readonly headers?: Readonly<Record<string, string>> | undefined;
    readonly body?: string | undefined;
    readonly signal?: AbortSignal;
    /** Certificates of those who may have signed the server's; "" for plain text. @default - any, or plain text if it speaks no TLS */
    readonly ca?: string | undefined;
}

function send(url: string, request: SiteRequest): Promise<IncomingMessage> {
    const { method, body, signal, ca } = request;
    const headers = { ...request.headers, ...(body !== undefined && { "Content-Length": Buffer.byteLength(body) }) };
    const options = { method, headers, signal, agent: false };
    return new Promise((resolve, reject) => {
        const call =
            ca === ""
                ? plainRequest(url.replace(/^https:/, "http:"), options)
                : tlsRequest(url.replace(/^http:/, "https:"), { ...options, ca, rejectUnauthorized: ca !== undefined });
        let isSecure = false;
        call.on("socket", (socket) => socket.once("secureConnect", () => (isSecure = true)));
        call.on("response", resolve).on("error", (error) => {
            if (ca === undefined && !isSecure && indicatesPlaintext(error)) resolve(send(url, { ...request, ca: "" }));
            else reject(error);
        });
        call.end(body);
    });
}

/** Like `fetch`, but it follows no redirect, and the URL's scheme does not matter. */
export async function siteFetch(url: string, request: SiteRequest = {}): Promise<Response> {
    const reply = await send(url, request);
    const body = await buffer(reply);
    const headers = Object.entries(reply.headers).map(([name, value]): [string, string] => [name, String(value)]);
    return new Response(body.length === 0 ? null : body, { status: reply.statusCode, headers });
}
