/** HTTP connections to one master: a long response with the events, and short calls beside it. */
import { Agent as PlainAgent, type IncomingMessage } from "node:http";
import { Agent as TlsAgent } from "node:https";
import { authorizationHeader, type Credential } from "../credential";
import { type HttpRequest, readBody, type RequestError, sendRequest } from "../http/request";
import { tryTlsFirst } from "../mesos/request";
import type { Route } from "../ssh/connection";
import type { MesosTls } from "../tls";
import type { Call } from "./messages";
import { RecordIoDecoder } from "./recordIo";

export interface MasterResponse {
    readonly status: number;
    readonly body: string;
    readonly location?: string;
}

export interface StreamListener {
    onOpened(streamId: string): void;
    onRefused(response: MasterResponse): void;
    onRecord(text: string): void;
    /** Data has arrived, possibly only a part of a record. */
    onData(): void;
    /** Called once, for a stream that ended and for a connection that failed. */
    onClosed(reason: string): void;
}

export interface ConnectionOptions {
    readonly credential?: Credential;
    /** @default - plain text */
    readonly tls?: MesosTls;
    /** @default - directly */
    readonly route?: Route;
    /** @default 64 MiB */
    readonly maxRecordBytes?: number;
    /** Time for the answer to a call. @default 10000 */
    readonly callTimeoutMs?: number;
}

const PATH = "/api/v1/scheduler";
const MAX_REFUSAL_BYTES = 2 ** 20;
const CERTIFICATE_RULE = "the master's certificate must name its address, and a trusted authority must have signed it";

async function readResponse(response: IncomingMessage): Promise<MasterResponse> {
    // The status is enough for a message.
    const body = await readBody(response, MAX_REFUSAL_BYTES).then(String, () => "");
    return { status: response.statusCode ?? 0, body, location: response.headers.location };
}

export class MasterConnection {
    /** That of the event stream, which the calls use as well. */
    private origin = "";
    private agent: PlainAgent | undefined;
    /** Calls are sent one by one. Side by side, a KILL could overtake its LAUNCH. */
    private lastCall: Promise<unknown> = Promise.resolve();
    private readonly closing = new AbortController();

    /** @param master `host:port` */
    public constructor(
        private readonly master: string,
        private readonly options: ConnectionOptions,
    ) {}

    /** Sends the SUBSCRIBE call. @returns a function that ends the stream; the listener is not called after that */
    public openStream(call: object, listener: StreamListener): () => void {
        const stream = new AbortController();
        const { signal } = stream;
        const end = (report: () => void): void => {
            if (signal.aborted) return;
            stream.abort();
            report();
        };
        const close = (reason: string): void => end(() => listener.onClosed(reason));
        void tryTlsFirst(this.master, this.options.tls, (origin) => {
            this.origin = origin;
            return this.post(call, { headers: { Connection: "keep-alive" }, signal });
        }).then(
            (response) =>
                response.statusCode === 200
                    ? this.readEvents(response, listener, signal, close)
                    : readResponse(response).then((refusal) => end(() => listener.onRefused(refusal))),
            (error: unknown) => {
                const { message, hasBadCertificate } = error as RequestError;
                close(hasBadCertificate ? `${message} (${CERTIFICATE_RULE})` : message);
            },
        );
        return () => stream.abort();
    }

    private readEvents(
        response: IncomingMessage,
        listener: StreamListener,
        signal: AbortSignal,
        close: (reason: string) => void,
    ): void {
        const decoder = new RecordIoDecoder(this.options.maxRecordBytes);
        // The listener may hang up at any record.
        const isOpen = (): boolean => !signal.aborted;
        if (isOpen()) listener.onOpened(String(response.headers["mesos-stream-id"] ?? ""));
        response.on("data", (data: Buffer) => {
            if (isOpen()) listener.onData();
            try {
                for (const record of decoder.decodeChunk(data)) if (isOpen()) listener.onRecord(record.toString());
            } catch (error) {
                close(`invalid event: ${(error as Error).message}`);
            }
        });
        response.on("error", ({ message }) => close(message));
        response.on("close", () =>
            close(decoder.isWithinRecord ? "the stream was cut within an event" : "the stream has ended"),
        );
    }

    /**
     * Sends a call once: without an answer, it may still have had its effect.
     * @returns status 0 and the reason when there was no answer
     */
    public sendCall(streamId: string, call: Call & { readonly framework_id: unknown }): Promise<MasterResponse> {
        const { signal } = this.closing;
        const send = (): Promise<IncomingMessage> => {
            signal.throwIfAborted();
            this.agent ??= new (this.origin.startsWith("https:") ? TlsAgent : PlainAgent)({
                keepAlive: true,
                maxSockets: 1,
            });
            const request = { headers: { "Mesos-Stream-Id": streamId }, agent: this.agent, signal };
            return this.post(call, request, this.options.callTimeoutMs ?? 10_000);
        };
        const answer = this.lastCall.then(send).then(readResponse, (error: unknown) => ({
            status: 0,
            body: signal.aborted ? "the subscription has ended" : (error as Error).message,
        }));
        this.lastCall = answer;
        return answer;
    }

    /** Fails all unanswered calls, also those that are not sent yet. */
    public close(): void {
        this.closing.abort();
        this.agent?.destroy();
    }

    private post(call: object, request: HttpRequest, silenceMs?: number): Promise<IncomingMessage> {
        const { credential, tls, route } = this.options;
        const json = "application/json";
        const headers = { "Content-Type": json, Accept: json, ...authorizationHeader(credential), ...request.headers };
        const body = JSON.stringify(call);
        return sendRequest(
            `${this.origin}${PATH}`,
            { ...request, method: "POST", headers, body, ca: tls?.ca, route },
            silenceMs,
        );
    }
}
