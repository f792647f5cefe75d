/** One request to a master or an agent, over plain text or TLS, directly or through a bastion. */
import { authorizationHeader, type Credential } from "../credential";
import { joinHostPort, RequestError, requestText } from "../http/request";
import type { Route } from "../ssh/connection";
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

/**
 * A master builds and compresses a whole list before it sends the first byte. `/version` has an actor of its own, and answers
 * meanwhile (src/version/version.cpp of Mesos).
 */
const SIGN_OF_LIFE = "/version";
const MAX_BUSY_MS = 60_000;

/**
 * Sends with TLS if the site has it. While that is only offered, a server may still speak plain text alone.
 * @param server `host:port`
 * @param send gets the server's URL, without a path
 */
export async function tryTlsFirst<T>(
    server: string,
    tls: Pick<MesosTls, "mode"> | undefined,
    send: (origin: string) => Promise<T>,
): Promise<T> {
    try {
        if (tls !== undefined) return await send(`https://${server}`);
    } catch (error) {
        const isPlaintext = error instanceof RequestError && !error.mayHaveArrived && indicatesPlaintext(error.cause);
        if (tls?.mode !== "offered" || !isPlaintext) throw error;
    }
    return send(`http://${server}`);
}

/** @throws {RequestError} when there is no response */
export function requestMesos(
    server: ServerAddress,
    { method, path, body, credential, mayTakeLong = false }: MesosRequest,
    { route, tls, answerMs = 5000 }: MesosTransport,
): Promise<MesosResponse> {
    const type = body === undefined ? {} : { "Content-Type": "application/json" };
    const headers = { Accept: "application/json", ...authorizationHeader(credential), ...type };
    const transport = { route, ca: tls?.ca };
    const busyUntil = performance.now() + MAX_BUSY_MS;
    return tryTlsFirst(joinHostPort(server), tls, async (origin) => {
        const checkLife = (): Promise<unknown> =>
            performance.now() > busyUntil
                ? Promise.reject(new Error("it has been busy for too long"))
                : requestText(`${origin}${SIGN_OF_LIFE}`, transport, answerMs);
        const request = {
            ...transport,
            method,
            headers,
            body: JSON.stringify(body),
            checkLife: mayTakeLong ? checkLife : undefined,
        };
        const { response, text } = await requestText(`${origin}${path}`, request, answerMs);
        return { status: response.statusCode ?? 0, body: text, location: response.headers.location ?? "" };
    });
}
