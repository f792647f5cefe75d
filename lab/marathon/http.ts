/** Requests and responses of a JSON API, for both stand-ins. */
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { Refused } from "./marathon";
import type { Json, JsonObject } from "../../common/json";

export interface ApiRequest {
    readonly method: string;
    /** Decoded, without a query. */
    readonly path: string;
    readonly query: URLSearchParams;
    readonly headers: IncomingMessage["headers"];
    readonly text: string;
    readonly remoteAddress: string;
}

export interface ApiResponse {
    readonly status: number;
    /** Strings are sent unchanged, everything else as JSON. */
    readonly body?: unknown;
    readonly type?: string;
    readonly headers?: Readonly<Record<string, string>>;
}

export type RequestHandler = (request: ApiRequest, incoming: IncomingMessage, response: ServerResponse) => Promise<ApiResponse | "taken">;

const MAX_BODY = 16 * 1024 * 1024;

export const isTrue = (query: URLSearchParams, name: string, otherwise = false): boolean => {
    const value = query.get(name);
    return value === null ? otherwise : value === "true" || value === "";
};

async function readBody(request: IncomingMessage): Promise<string> {
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of request) {
        chunks.push(chunk as Buffer);
        size += (chunk as Buffer).length;
        if (size > MAX_BODY) {
            throw new Refused(413, { message: "Request Entity Too Large" });
        }
    }
    return Buffer.concat(chunks).toString("utf8");
}

/** @param credentials undefined when everybody has access */
function isAllowed(credentials: string | undefined, { authorization = "" }: IncomingMessage["headers"]): boolean {
    return credentials === undefined || authorization === `Basic ${Buffer.from(credentials).toString("base64")}`;
}

/** A PKCS #12 keystore: a certificate, its private key, and the trusted authorities. */
export interface Keystore {
    readonly pfx: Buffer;
    readonly passphrase: string;
}

async function answerRequest(
    handle: RequestHandler,
    credentials: string | undefined,
    incoming: IncomingMessage,
    response: ServerResponse,
): Promise<ApiResponse | "taken"> {
    const { method = "GET", headers, socket } = incoming;
    if (!isAllowed(credentials, headers)) {
        incoming.resume();
        return {
            status: 401,
            body: { message: "Unauthorized" },
            headers: { "WWW-Authenticate": 'Basic realm="Mesosphere"' },
        };
    }
    const url = new URL(incoming.url ?? "/", "http://localhost");
    const request: ApiRequest = {
        method,
        path: decodeURIComponent(url.pathname),
        query: url.searchParams,
        headers,
        text: await readBody(incoming),
        remoteAddress: socket.remoteAddress?.replace(/^::ffff:/, "") ?? "",
    };
    return handle(request, incoming, response);
}

function answerError({ method = "", url = "" }: IncomingMessage, error: unknown): ApiResponse {
    if (error instanceof Refused) {
        return { status: error.status, body: error.body };
    }
    process.stderr.write(`${method} ${url}: ${(error as Error).stack ?? String(error)}\n`);
    return { status: 500, body: { message: String(error) } };
}

/**
 * @param credentials `user:password` that every request must have
 * @param keystore for HTTPS
 */
export function createApiServer(handle: RequestHandler, credentials?: string, keystore?: Keystore): Server {
    const listener: RequestListener = (incoming, response) => {
        void answerRequest(handle, credentials, incoming, response)
            .catch((error: unknown) => answerError(incoming, error))
            .then((answer) => answer !== "taken" && sendResponse(response, answer));
    };
    const server = keystore === undefined ? createServer(listener) : createSecureServer(keystore, listener);
    server.keepAliveTimeout = 60_000;
    return server;
}

function formatBody(body: unknown): string {
    if (body === undefined) {
        return "";
    }
    return typeof body === "string" ? body : JSON.stringify(body);
}

export function sendResponse(response: ServerResponse, { status, body, type = "application/json", headers = {} }: ApiResponse): void {
    if (response.headersSent || response.destroyed) {
        response.end();
        return;
    }
    const text = formatBody(body);
    response.writeHead(status, {
        ...(text !== "" && { "Content-Type": type }),
        "Content-Length": Buffer.byteLength(text),
        ...headers,
    });
    response.end(text);
}

/** @throws {Refused} 400 with the message of the real Marathon */
export function parseJson(text: string): Json {
    if (text.trim() === "") {
        const details = 'No content to map due to end-of-input\n at [Source: (byte[])""; line: 1, column: 0]';
        throw new Refused(400, { message: "Please specify data in JSON format", details });
    }
    try {
        return JSON.parse(text) as Json;
    } catch (error) {
        throw new Refused(400, { message: "Invalid JSON", details: (error as Error).message });
    }
}

export const refuse = (status: number, body: JsonObject): never => {
    throw new Refused(status, body);
};
