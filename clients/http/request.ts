/**
 * The one HTTP client. Unlike `fetch`, it can trust a site's own authority and pass through a bastion, and it knows whether a failed
 * request may have arrived. Unlike `undici`, it adds nothing to the start of a command.
 */
import { constants } from "node:buffer";
import { channel } from "node:diagnostics_channel";
import { type Agent, type IncomingMessage, type OutgoingHttpHeaders, request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import type { Duplex, Readable } from "node:stream";
import { type ConnectionOptions, TLSSocket } from "node:tls";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import { SilenceTimer } from "../../common/silenceTimer";
import type { Route } from "../ssh/connection";
import { dialPort, isDirect, startTls, timeoutVia } from "../ssh/dial";
import { prepareWays } from "../ssh/route";
import { DialError } from "../ssh/tunnel";
import { isCertificateError } from "../tls";

/** `ca` has the certificates of the authorities to trust; the default is those that Node.js trusts. */
export interface HttpRequest extends Pick<ConnectionOptions, "ca" | "cert" | "key" | "rejectUnauthorized"> {
    /** @default "GET" */
    readonly method?: string;
    readonly headers?: OutgoingHttpHeaders;
    readonly body?: string | Readable;
    /** @default - directly */
    readonly route?: Route;
    /** For a proxy, or to keep a direct connection. @default - none is kept: the server might close it just as a POST is sent */
    readonly agent?: Agent;
    readonly signal?: AbortSignal;
    /** Accepts an answer whose lines end without CR. @default false */
    readonly insecureHTTPParser?: boolean;
    /** Called now and then until the answer begins. If it resolves, the server is busy, and its silence does not count. */
    readonly checkLife?: () => Promise<unknown>;
}

/** Time for a connection, TLS included. A host that is down answers nothing at all. */
const CONNECT_MS = 10_000;
const MAX_REDIRECTS = 10;
const MAX_BYTES = constants.MAX_STRING_LENGTH;

/** Publishes the size of each part that arrives, in bytes, for a display of progress. */
export const RECEIVED_CHANNEL = "pulumi-mesos:received";
const received = channel(RECEIVED_CHANNEL);

/** A request without a whole response. */
export class RequestError extends Error {
    public readonly hasBadCertificate: boolean;
    /** Set when a bastion could not be used. */
    public readonly routeFix: string | undefined;

    public constructor(
        message: string,
        /** The server may have received the request, and acted on it. */
        public readonly mayHaveArrived: boolean,
        public override readonly cause?: NodeJS.ErrnoException,
    ) {
        super(message);
        this.hasBadCertificate = cause !== undefined && isCertificateError(cause);
        this.routeFix = cause instanceof DialError ? cause.fix : undefined;
    }
}

/** The code of a system error is clear. For certificates, the message is. */
const describeError = ({ code = "", message }: NodeJS.ErrnoException): string =>
    /^E[A-Z]+$/.test(code) ? code : message;

/** For a request with a token to one of the site's own pages. @param ca the site's authority, if its pages have certificates */
export const toSecureUrl = (url: string, ca: string | undefined): string =>
    ca === undefined ? url : url.replace(/^http:/, "https:");

export const joinHostPort = ({ address, port }: { readonly address: string; readonly port: number }): string =>
    address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`;

function serverOf({ protocol, hostname, port }: URL): [address: string, port: number] {
    // URLs have IPv6 addresses in brackets.
    return [hostname.replace(/^\[(.*)\]$/, "$1"), Number(port || (protocol === "https:" ? 443 : 80))];
}

const ignoreError = (): void => undefined;

function openTunnel(url: URL, { route, ca }: HttpRequest): Duplex {
    const [address, port] = serverOf(url);
    const tunnel = dialPort(address, port, route);
    return (url.protocol === "https:" ? startTls(tunnel, address, { ca }) : tunnel).on("error", ignoreError);
}

/**
 * Sends a request. The caller reads the response's body, which fails if it stops arriving.
 * @param silenceMs the longest silence before or during the response, without the time to pass a bastion. @default - no limit
 * @throws {RequestError} when there is no response
 */
export async function sendRequest(
    url: string | URL,
    request: HttpRequest,
    silenceMs?: number,
): Promise<IncomingMessage> {
    const { body, route, agent = false, checkLife, ...options } = request;
    const target = new URL(url);
    const [address, port] = serverOf(target);
    await prepareWays(address, route);
    const tunnel = isDirect(address, port, route) ? undefined : openTunnel(target, request);
    const length = typeof body === "string" ? { "Content-Length": Buffer.byteLength(body) } : {};
    const call = (target.protocol === "https:" ? httpsRequest : httpRequest)(target, {
        ...options,
        headers: { "User-Agent": "pulumi-mesos", ...length, ...options.headers },
        ...(tunnel === undefined ? { agent } : { createConnection: () => tunnel }),
    });
    if (typeof body === "object") body.pipe(call);
    else call.end(body);
    return new Promise((resolve, reject) => {
        let response: IncomingMessage | undefined;
        let isConnected = false;
        const fail = (message: string, cause?: Error): void => {
            const error = new RequestError(message, isConnected && !(cause instanceof DialError), cause);
            stopTimers();
            reject(error);
            if (response?.complete !== true) (response ?? call).destroy(error);
        };
        const limitMs = silenceMs && timeoutVia(address, port, route, silenceMs);
        const describeSilence = (ms: number): string =>
            response === undefined ? `no answer within ${ms / 1000} s` : "the answer has stopped arriving";
        const silence = limitMs ? new SilenceTimer(limitMs, () => fail(describeSilence(limitMs))) : undefined;
        const renew = (): void => silence?.renew();
        const check = (): void => void (isConnected && checkLife?.().then(renew, () => undefined));
        const checks = checkLife && limitMs ? setInterval(check, limitMs / 2) : undefined;
        // A tunnel has time limits of its own.
        const connecting = tunnel ? undefined : new SilenceTimer(CONNECT_MS, () => fail("no connection in time"));
        function stopTimers(): void {
            clearInterval(checks);
            silence?.stop();
            connecting?.stop();
        }
        function noteConnection(): void {
            isConnected = true;
            connecting?.stop();
        }
        call.once("socket", (socket) => {
            // A kept connection is ready. A tunnel without TLS reports only that it has not connected.
            if (socket instanceof TLSSocket ? socket.getPeerFinished() : !socket.connecting) noteConnection();
            else socket.once(socket instanceof TLSSocket ? "secureConnect" : "connect", noteConnection);
            socket.on("data", renew);
            // If an abort meets the end of the answer, Node.js has already stopped listening for the socket's error.
            if (!socket.listeners("error").includes(ignoreError)) socket.on("error", ignoreError);
            call.once("close", () => socket.off("data", renew));
        });
        call.once("response", (answer) => {
            clearInterval(checks);
            resolve((response = answer));
        });
        call.on("error", (error) => fail(options.signal?.aborted ? "no answer in time" : describeError(error), error));
        call.once("close", () => {
            stopTimers();
            tunnel?.destroy();
        });
    });
}

/** Like {@link sendRequest}, but follows redirects. Only the first server gets a login. The response's `url` is the last one. */
export async function followRedirects(
    url: string | URL,
    request: HttpRequest,
    silenceMs?: number,
): Promise<IncomingMessage> {
    const start = new URL(url);
    const elsewhere = { ...request, headers: { Accept: request.headers?.["Accept"] ?? "*/*" } };
    let next = start;
    for (let count = 0; count <= MAX_REDIRECTS; count++) {
        const response = await sendRequest(next, next.origin === start.origin ? request : elsewhere, silenceMs);
        const { location } = response.headers;
        if (location === undefined || !String(response.statusCode).startsWith("3"))
            return Object.assign(response, { url: next.href });
        response.destroy();
        next = new URL(location, next);
        if (start.protocol === "https:" && next.protocol !== "https:")
            throw new RequestError(`it redirects to ${next.origin}, which does not use HTTPS`, true);
    }
    throw new RequestError(`more than ${MAX_REDIRECTS} redirects`, true);
}

/**
 * Reads a whole body, and unpacks it.
 * @throws {RequestError} when the connection breaks, or the body is too large
 */
export async function readBody(response: IncomingMessage, maxBytes = MAX_BYTES): Promise<Buffer> {
    const parts: Buffer[] = [];
    let bytes = 0;
    try {
        for await (const part of response as AsyncIterable<Buffer>) {
            parts.push(part);
            bytes += part.length;
            if (bytes > maxBytes) throw new Error(`the answer is larger than ${Math.round(maxBytes / 2 ** 20)} MiB`);
            received.publish(part.length);
        }
        const body = Buffer.concat(parts);
        // A standby that forwards the leader's answer may unpack it, and keep the header.
        const isPacked = response.headers["content-encoding"] === "gzip" && body[0] === 0x1f;
        return isPacked ? await promisify(gunzip)(body, { maxOutputLength: maxBytes, chunkSize: 256 * 1024 }) : body;
    } catch (error) {
        throw new RequestError(describeError(error as Error), true);
    }
}

export const readText = async (response: IncomingMessage): Promise<string> => (await readBody(response)).toString();

/**
 * Sends a request and reads the answer, for as long as that keeps arriving.
 * @throws {RequestError} when there is no whole response
 */
export async function requestText(
    url: string,
    request: HttpRequest,
    silenceMs: number,
    send: (url: string, request: HttpRequest, silenceMs: number) => Promise<IncomingMessage> = sendRequest,
): Promise<{ response: IncomingMessage; text: string }> {
    const headers = { ...request.headers, "Accept-Encoding": "gzip" };
    const response = await send(url, { ...request, headers }, silenceMs);
    return { response, text: await readText(response) };
}
