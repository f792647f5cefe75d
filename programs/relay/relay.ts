/**
 * Passes the scheduler API on to the leading master, and adds a framework's credential. Calls are not parsed: the master gives the
 * framework the credential's principal, and applies its ACLs.
 */
import {
    createServer,
    type IncomingHttpHeaders,
    type IncomingMessage,
    type Server,
    type ServerResponse,
} from "node:http";
import type { Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { DEFAULT_LIMITS, limitConnections } from "../service/connectionLimits";
import { messageOf } from "../service/process";
import { checkClient } from "./localUser";
import { type Master, Masters, SCHEDULER_PATH } from "./masters";
import type { RelayFile } from "./settings";

const STREAM_ID = "mesos-stream-id";
const PASSED_HEADERS = ["accept", "content-type", "content-length", STREAM_ID];
/** Five of the master's heartbeats. */
const SILENCE_MS = 75_000;

const pickHeaders = (headers: IncomingHttpHeaders): IncomingHttpHeaders =>
    Object.fromEntries(Object.entries(headers).filter(([name]) => PASSED_HEADERS.includes(name)));

function sendText(response: ServerResponse, status: number, text: string): void {
    response.writeHead(status, { "Content-Type": "text/plain; charset=utf-8", Connection: "close" }).end(`${text}\n`);
}

class Relay {
    private readonly masters: Masters;
    private readonly refusals = new WeakMap<Socket, Promise<string | undefined>>();
    /** The master of each open subscription, by its stream id. */
    private readonly subscriptions = new Map<string, Master>();
    private lastFailure = "";

    public constructor(
        private readonly settings: RelayFile,
        private readonly log: (line: string) => void,
    ) {
        this.masters = new Masters(settings);
    }

    public async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
        try {
            // For health checks, and "Test Connection" in Jenkins.
            if (request.method === "GET" && request.url === "/") {
                await this.masters.findLeader();
                sendText(response, 200, "the leading master accepts the relay");
                return;
            }
            const refusal = await this.findRefusal(request);
            if (refusal === undefined) await this.forward(request, response);
            else this.fail(response, 403, refusal);
        } catch (error) {
            if (response.headersSent) response.destroy();
            else this.fail(response, 503, messageOf(error));
        }
    }

    /** Not every framework shows the answer, so it is logged too, but not for each retry. */
    private fail(response: ServerResponse, status: number, reason: string): void {
        if (reason !== this.lastFailure) this.log(`answered ${status}: ${reason}`);
        this.lastFailure = reason;
        sendText(response, status, reason);
    }

    private async findRefusal({ method, url, headers, socket }: IncomingMessage): Promise<string | undefined> {
        if (method !== "POST" || url !== SCHEDULER_PATH) return `the relay passes on only POST ${SCHEDULER_PATH}`;
        // A web page in the browser of an admitted user would have that user's rights.
        if (headers.origin !== undefined) return "the relay takes no calls from browsers";
        if (!this.refusals.has(socket)) this.refusals.set(socket, checkClient(socket, this.settings));
        return this.refusals.get(socket);
    }

    private async forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
        // Drivers keep their connection for calls open, and take its end for the loss of the master.
        request.socket.setTimeout(0);
        const streamId = request.headers[STREAM_ID]?.toString();
        const master = streamId === undefined ? await this.masters.findLeader() : this.subscriptions.get(streamId);
        if (master === undefined) throw new Error("the subscription has ended; subscribe again");
        if (request.socket.destroyed) return;
        const gone = new AbortController();
        response.once("close", () => gone.abort());
        const call = { method: "POST", headers: pickHeaders(request.headers), body: request, signal: gone.signal };
        const answer = await this.masters.send(master.origin, call, SILENCE_MS);
        // The framework would follow the redirect without a login.
        if (answer.statusCode === 307) throw new Error(`${master.name} no longer leads; subscribe again`);
        const newStreamId = answer.headers[STREAM_ID]?.toString();
        if (newStreamId !== undefined) {
            this.log(`passed a subscription on to ${master.name}`);
            this.lastFailure = "";
            this.subscriptions.set(newStreamId, master);
            response.once("close", () => this.subscriptions.delete(newStreamId));
        }
        await pipeline(answer, response.writeHead(answer.statusCode ?? 502, pickHeaders(answer.headers)));
    }
}

/** Has the limits of `createHttpServer`, but no routes: it pipes both directions as they are. */
export function createRelay(settings: RelayFile, log: (line: string) => void): Server {
    const relay = new Relay(settings, log);
    const server = createServer((request, response) => void relay.answer(request, response));
    server.headersTimeout = DEFAULT_LIMITS.headersMs;
    server.requestTimeout = DEFAULT_LIMITS.headersMs + DEFAULT_LIMITS.answerMs;
    server.timeout = DEFAULT_LIMITS.answerMs;
    server.keepAliveTimeout = 0;
    limitConnections(server, DEFAULT_LIMITS);
    return server;
}
