/** Serves routes so that no request ends the process, or holds its memory or its connections for long. */
import { getRequestListener } from "@hono/node-server";
import type { MiddlewareHandler } from "hono";
import { bodyLimit } from "hono/body-limit";
import { except } from "hono/combine";
import { HTTPException } from "hono/http-exception";
import { methodNotAllowed } from "hono/method-not-allowed";
import { timeout } from "hono/timeout";
import { once } from "node:events";
import { createServer, type RequestListener, type Server, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { TlsOptions } from "node:tls";
import { DEFAULT_LIMITS, type HttpLimits, limitConnections, MAX_HEADER_BYTES } from "./connectionLimits";
import { offerTls } from "./optionalTls";
import { createRoutes, type HttpEnv, refuse, type Routes, say } from "./routes";

export interface HttpOptions {
    readonly limits?: Partial<HttpLimits>;
    /** Added to every answer. */
    readonly headers?: Readonly<Record<string, string>>;
    /** Receives the errors of the routes, which clients do not see. @default standard error */
    readonly log?: (line: string) => void;
    /** While it returns a certificate, the port speaks HTTPS too. @default - only HTTP */
    readonly readTls?: () => TlsOptions | undefined;
    /** Runs before every route. */
    readonly guard?: MiddlewareHandler<HttpEnv>;
    /** The path of a route that limits its bodies itself. They may take any time while data arrives. */
    readonly uploadPath?: string;
}

/** Requests on one connection that have no answer yet. */
const MAX_PIPELINED = 16;

/** A client that sends many requests and reads nothing gets only one answer made for it. */
function answerInTurn(listener: RequestListener): RequestListener {
    const unanswered = new WeakMap<Socket, number>();
    return (incoming, outgoing) => {
        const { socket } = incoming;
        const count = (unanswered.get(socket) ?? 0) + 1;
        unanswered.set(socket, count);
        outgoing.once("finish", () => unanswered.set(socket, (unanswered.get(socket) ?? 1) - 1));
        if (count > MAX_PIPELINED) socket.destroy();
        else if (outgoing.socket === null) outgoing.once("socket", () => listener(incoming, outgoing));
        else listener(incoming, outgoing);
    };
}

/** Before each request, drops the clients that have been slow for the longest time, so that a new one is always served. */
function limitUnsent(maxBytes: number, listener: RequestListener): RequestListener {
    const unfinished = new Set<ServerResponse>();
    return (incoming, outgoing) => {
        const waiting = [...unfinished].filter(({ writableLength }) => writableLength > 0);
        let bytes = waiting.reduce((sum, { writableLength }) => sum + writableLength, 0);
        // A single answer may have any size.
        for (const response of waiting.slice(0, -1)) {
            if (bytes <= maxBytes) break;
            bytes -= response.writableLength;
            unfinished.delete(response);
            response.destroy();
        }
        unfinished.add(outgoing.once("close", () => unfinished.delete(outgoing)));
        listener(incoming, outgoing);
    };
}

/** Answers 400, 404, 405, 408, 413 or 431 to bad requests, 500 when a route fails, and 503 when it takes too long. */
export function createHttpServer(routes: Routes, options: HttpOptions = {}): Server {
    const { guard, readTls, log = (line: string): void => void process.stderr.write(`${line}\n`) } = options;
    const limits = { ...DEFAULT_LIMITS, ...options.limits };
    const { bodyBytes, headersMs, answerMs } = limits;
    const headers = Object.entries({ "X-Content-Type-Options": "nosniff", ...options.headers });
    const app = createRoutes({ getPath: routes.getPath });
    app.use((c, next) => {
        for (const [name, value] of headers) c.env.outgoing.setHeader(name, value);
        // Without a status, the adapter for Node.js fails to answer HEAD from `c.text`.
        c.status(200);
        c.set("clientAddress", c.env.incoming.socket.remoteAddress ?? "");
        return guard === undefined ? next() : guard(c, next);
    })
        .use(
            except(
                options.uploadPath ?? [],
                timeout(answerMs, () => new HTTPException(503, { message: "the request took too long" })),
                bodyLimit({ maxSize: bodyBytes, onError: () => refuse(413, `the body exceeds ${bodyBytes} bytes`) }),
            ),
        )
        .use(
            methodNotAllowed({
                app,
                onMethodNotAllowed: (c, methods) =>
                    c.text(`use ${methods.join(" or ")}\n`, 405, { Allow: methods.join(", ") }),
            }),
        )
        .route("/", routes)
        .notFound(() => say(404, "not found"))
        .onError((error, { req, env }) => {
            if (error instanceof HTTPException)
                return error.res ? error.getResponse() : say(error.status, error.message);
            const hasClientGone = env.incoming.destroyed && !env.incoming.complete;
            if (!hasClientGone) log(`${req.method} ${JSON.stringify(req.path.slice(0, 200))} failed: ${String(error)}`);
            return say(500, "internal error; see the server's log");
        });
    // HAProxy's health checks name no host.
    const listener = getRequestListener(app.fetch, { hostname: "localhost" });
    const server = createServer(
        { connectionsCheckingInterval: Math.ceil(headersMs / 4), maxHeaderSize: MAX_HEADER_BYTES },
        answerInTurn(limitUnsent(limits.unsentBytes, (incoming, outgoing) => void listener(incoming, outgoing))),
    );
    Object.assign(server, { headersTimeout: headersMs, requestTimeout: 0, timeout: 2 * answerMs });
    if (readTls !== undefined) offerTls(server, { readTls, timeoutMs: headersMs, log });
    limitConnections(server, limits);
    return server;
}

/**
 * Resolves when the server listens.
 * @param listen without a host, on all addresses
 * @throws {Error} when the address or port is not available
 */
export async function startHttpServer(
    listen: { readonly port: number; readonly host?: string },
    routes: Routes,
    options?: HttpOptions,
): Promise<Server> {
    const server = createHttpServer(routes, options).listen(listen);
    await once(server, "listening");
    return server;
}
