/** HTTP connections to one master: a long response with the events, and short calls beside it. */
import * as http from "node:http";
import * as https from "node:https";
import type { Duplex } from "node:stream";
import { authorizationHeader, type Credential } from "../credential";
import type { MesosTls } from "../tls";
import type { Call } from "./messages";
import { RecordIoDecoder } from "./recordIo";
import { type MasterResponse, readResponse, RecordStream, type StreamListener } from "./recordStream";

export interface ConnectionOptions {
    readonly credential?: Credential;
    /** @default - plain text */
    readonly tls?: MesosTls;
    /**
     * Opens a connection for one request, with TLS if it gets authorities. Calls then keep their order only if each is awaited.
     * @default - one direct connection for all calls
     */
    readonly connect?: (address: string, port: number, ca: string | undefined) => Duplex;
    /** @default 64 MiB */
    readonly maxRecordBytes?: number;
    /** Time for the answer to a call. @default 10000 */
    readonly callTimeoutMs?: number;
}

const PATH = "/api/v1/scheduler";

/** Mesos handles the calls of one connection in their order. On several, a KILL could overtake its LAUNCH. */
const SINGLE_CONNECTION = { keepAlive: true, maxSockets: 1 };

export class MasterConnection {
    private readonly agents: { readonly plain: http.Agent; readonly tls: https.Agent };
    /** The protocol of the event stream, which the calls use as well. */
    private protocol: "plain" | "tls" = "plain";
    private readonly pendingCalls = new Set<http.ClientRequest>();

    /** @param master `host:port` */
    public constructor(
        private readonly master: string,
        private readonly options: ConnectionOptions,
    ) {
        const ca = options.tls?.ca;
        this.agents = { plain: new http.Agent(SINGLE_CONNECTION), tls: new https.Agent({ ...SINGLE_CONNECTION, ca }) };
    }

    /** Sends the SUBSCRIBE call. @returns a function that ends the stream; the listener is not called after that */
    public openStream(call: object, listener: StreamListener): () => void {
        const { tls, maxRecordBytes } = this.options;
        const open = (protocol: "plain" | "tls", onPlaintext?: () => void): RecordStream => {
            this.protocol = protocol;
            const request = this.createRequest({ Connection: "keep-alive" }, false);
            const created = new RecordStream(request, listener, new RecordIoDecoder(maxRecordBytes), onPlaintext);
            request.end(JSON.stringify(call));
            return created;
        };
        const retryInPlaintext = (): void => {
            stream = open("plain");
        };
        let stream = open(tls === undefined ? "plain" : "tls", tls?.mode === "offered" ? retryInPlaintext : undefined);
        return () => stream.hangUp();
    }

    /**
     * Sends a call once: without an answer, it may still have had its effect.
     * @returns status 0 and the reason when there was no answer
     */
    public sendCall(streamId: string, call: Call & { readonly framework_id: unknown }): Promise<MasterResponse> {
        const { callTimeoutMs = 10_000 } = this.options;
        return new Promise((resolve) => {
            const request = this.createRequest({ "Mesos-Stream-Id": streamId }, this.agents[this.protocol]);
            request.once("socket", () => {
                // Only now, because hundreds of large launches may be waiting for their turn.
                request.end(JSON.stringify(call));
                // The connection need not be a socket with time limits of its own.
                const timer = setTimeout(
                    () => request.destroy(new Error(`no answer within ${callTimeoutMs} ms`)),
                    callTimeoutMs,
                );
                request.once("close", () => clearTimeout(timer));
            });
            this.pendingCalls.add(request);
            request.on("close", () => this.pendingCalls.delete(request));
            request.on("error", (error) => resolve({ status: 0, body: error.message }));
            request.on("response", (response) => void readResponse(response).then(resolve));
        });
    }

    /** Fails all unanswered calls, also those that are not sent yet. */
    public close(): void {
        this.pendingCalls.forEach((request) => request.destroy(new Error("the subscription has ended")));
        Object.values(this.agents).forEach((agent) => agent.destroy());
    }

    private createRequest(headers: http.OutgoingHttpHeaders, agent: http.Agent | false): http.ClientRequest {
        const { credential, tls, connect } = this.options;
        const colon = this.master.lastIndexOf(":");
        const host = this.master.slice(0, colon).replace(/^\[|\]$/g, "");
        const port = Number(this.master.slice(colon + 1));
        const options: https.RequestOptions = {
            host,
            port,
            method: "POST",
            path: PATH,
            agent: connect === undefined ? agent : undefined,
            createConnection: connect && (() => connect(host, port, this.protocol === "tls" ? tls?.ca : undefined)),
            ca: tls?.ca,
            headers: {
                "Content-Type": "application/json",
                Accept: "application/json",
                ...authorizationHeader(credential),
                ...headers,
            },
        };
        const request = this.protocol === "tls" ? https.request(options) : http.request(options);
        // No agent looks after such a connection once its response has ended.
        if (connect !== undefined)
            request.once("socket", (socket) => {
                socket.on("error", () => undefined);
                request.once("close", () => socket.destroy());
            });
        return request;
    }
}
