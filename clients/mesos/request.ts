/** One request to a master or an agent, over plain text or TLS, directly or through a bastion. */
import { type IncomingMessage, request as httpRequest } from "node:http";
import { Socket } from "node:net";
import { SilenceTimer } from "../../common/silenceTimer";
import { authorizationHeader, type Credential } from "../credential";
import { ACCEPT_GZIP, decodeBody, readBody } from "../http/body";
import type { Route } from "../ssh/connection";
import { dialPort, startTls, timeoutVia } from "../ssh/dial";
import { prepareWays } from "../ssh/route";
import { DialError } from "../ssh/tunnel";
import { indicatesPlaintext, type MesosTls } from "../tls";

interface ServerAddress {
    readonly address: string;
    readonly port: number;
}

export interface MesosRequest {
    /** @default "GET" */
    readonly method?: string;
    readonly path: string;
    /** Sent as JSON. @default - none */
    readonly body?: unknown;
    readonly credential?: Credential | undefined;
    /** The server may need long for its answer, and is waited for while it shows that it is alive. @default false */
    readonly mayTakeLong?: boolean;
}

export interface MesosTransport {
    /** @default - directly */
    readonly route?: Route;
    /** @default - plain text */
    readonly tls?: MesosTls | undefined;
    /** The longest silence before or during the response. @default 5000 */
    readonly answerMs?: number;
}

export interface MesosResponse {
    readonly status: number;
    readonly body: string;
    /** Target of a redirect, otherwise "". */
    readonly location: string;
}

/** There was no connection, so the server has received nothing of the request. */
export class NotSentError extends Error {
    public constructor(public override readonly cause: NodeJS.ErrnoException) {
        super(describeError(cause));
    }
}

/** The code of a system error is clear. For certificates, the message is. */
const describeError = ({ code = "", message }: NodeJS.ErrnoException): string =>
    /^E[A-Z]+$/.test(code) ? code : message;

/** @throws {Error} when there is no response */
export async function requestMesos(
    server: ServerAddress,
    request: MesosRequest,
    transport: MesosTransport,
): Promise<MesosResponse> {
    const { tls } = transport;
    await prepareWays(server.address, transport.route);
    try {
        return await requestOnce(server, request, transport, tls?.ca);
    } catch (error) {
        const isPlaintext = error instanceof NotSentError && indicatesPlaintext(error.cause);
        if (tls?.mode !== "offered" || !isPlaintext) throw error;
        return requestOnce(server, request, transport, undefined);
    }
}

/**
 * A master builds and compresses a whole list before it sends the first byte. `/version` has an actor of its own, and answers
 * meanwhile (src/version/version.cpp of Mesos).
 */
const SIGN_OF_LIFE: MesosRequest = { path: "/version" };
const MAX_BUSY_MS = 60_000;

function requestOnce(
    { address, port }: ServerAddress,
    { method = "GET", path, body, credential, mayTakeLong = false }: MesosRequest,
    { route, answerMs = 5000 }: MesosTransport,
    ca: string | undefined,
): Promise<MesosResponse> {
    const text = body === undefined ? "" : JSON.stringify(body);
    const contentHeaders =
        body === undefined ? {} : { "Content-Type": "application/json", "Content-Length": Buffer.byteLength(text) };
    return new Promise((resolve, reject) => {
        const timeoutMs = timeoutVia(address, port, route, answerMs);
        const stream = dialPort(address, port, route);
        const tlsStream = ca === undefined ? undefined : startTls(stream, address, { ca });
        // A tunnel reports only that it has not reached the server.
        let isConnected = tlsStream === undefined && !(stream instanceof Socket);
        const event = tlsStream === undefined ? "connect" : "secureConnect";
        (tlsStream ?? stream).once(event, () => (isConnected = true));
        const request = httpRequest({
            createConnection: () => tlsStream ?? stream,
            host: address,
            port,
            method,
            path,
            headers: {
                Accept: "application/json",
                ...ACCEPT_GZIP,
                Connection: "close",
                ...authorizationHeader(credential),
                ...contentHeaders,
            },
        });
        const fail = (error: Error): void => {
            timer.stop();
            clearInterval(checks);
            // Otherwise a connection attempt to a dead host continues for minutes.
            stream.destroy();
            reject(
                isConnected && !(error instanceof DialError)
                    ? new Error(describeError(error))
                    : new NotSentError(error),
            );
        };
        const timer = new SilenceTimer(timeoutMs, () => {
            const error = new Error(`no answer within ${timeoutMs / 1000} s`);
            request.destroy(error);
            fail(error);
        });
        const renew = (): void => timer.renew();
        const busyUntil = performance.now() + MAX_BUSY_MS;
        const checkLife = (): void => {
            if (!isConnected || performance.now() > busyUntil) return;
            requestOnce({ address, port }, SIGN_OF_LIFE, { route, answerMs }, ca).then(renew, () => undefined);
        };
        const checks = mayTakeLong ? setInterval(checkLife, timeoutMs / 2) : undefined;
        let answer: IncomingMessage | undefined;
        request.on("response", (response) => {
            answer = response;
            clearInterval(checks);
            renew();
            const { statusCode: status = 0, headers } = response;
            readBody(response, renew)
                .finally(() => timer.stop())
                .then((bytes) => decodeBody(response, bytes))
                .then((received) => resolve({ status, body: received, location: headers.location ?? "" }), fail);
        });
        request.on("error", (error) => {
            // The connection may be reset while a whole answer is being unpacked.
            if (answer?.complete !== true) fail(error);
        });
        request.end(text);
    });
}
