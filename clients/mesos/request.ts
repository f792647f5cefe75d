/** One request to a master or an agent, over plain text or TLS, directly or through a bastion. */
import { request as httpRequest } from "node:http";
import { Socket } from "node:net";
import { authorizationHeader, type Credential } from "../credential";
import type { Route } from "../ssh/connection";
import { dialPort, startTls, timeoutVia } from "../ssh/dial";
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
}

export interface MesosTransport {
    /** @default - directly */
    readonly route?: Route;
    /** @default - plain text */
    readonly tls?: MesosTls | undefined;
    /** Time for the response. @default 5000 */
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
    try {
        return await requestOnce(server, request, transport, tls?.ca);
    } catch (error) {
        const isPlaintext = error instanceof NotSentError && indicatesPlaintext(error.cause);
        if (tls?.mode !== "offered" || !isPlaintext) throw error;
        return requestOnce(server, request, transport, undefined);
    }
}

function requestOnce(
    { address, port }: ServerAddress,
    { method = "GET", path, body, credential }: MesosRequest,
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
                Connection: "close",
                ...authorizationHeader(credential),
                ...contentHeaders,
            },
        });
        const fail = (error: Error): void => {
            clearTimeout(timer);
            // Otherwise a connection attempt to a dead host continues for minutes.
            stream.destroy();
            reject(
                isConnected && !(error instanceof DialError)
                    ? new Error(describeError(error))
                    : new NotSentError(error),
            );
        };
        const timer = setTimeout(() => {
            request.destroy(new Error(`no answer within ${timeoutMs / 1000} s`));
            stream.destroy();
        }, timeoutMs);
        request.on("response", (response) => {
            let received = "";
            response.setEncoding("utf8");
            response.on("data", (chunk: string) => (received += chunk));
            response.on("end", () => {
                clearTimeout(timer);
                const { statusCode = 0, headers } = response;
                resolve({ status: statusCode, body: received, location: headers.location ?? "" });
            });
            response.on("error", fail);
        });
        request.on("error", fail);
        request.end(text);
    });
}
