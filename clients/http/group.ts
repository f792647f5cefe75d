/** JSON over HTTP or HTTPS to a group of servers with one leader. Requests are repeated while the leader changes. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import pLimit from "p-limit";
import { sendChange } from "../../common/changeTracker";
import { UnreachableError, UserError } from "../../common/errors";
import { joinUrl } from "../../common/formats/url";
import { authorizationHeader } from "../credential";
import type { Route } from "../ssh/connection";
import { type HttpRequest, type RequestError, requestText, sendRequest } from "./request";
import { UNKNOWN } from "../../common/json";

export interface Endpoint {
    /** Base URLs of the servers, e.g. ["http://10.0.0.1:8080"]. */
    readonly urls: readonly string[];
    readonly username?: string;
    readonly password?: string;
    /** Certificates of the authorities to trust, PEM. @default - those that Node.js trusts */
    readonly ca?: string;
    /** @default - directly */
    readonly route?: Route;
}

export interface HttpResponse {
    readonly status: number;
    readonly headers: IncomingHttpHeaders;
    /** Parsed JSON; other content as text; undefined when empty. */
    readonly body: unknown;
}

export interface HttpTimeouts {
    /** The longest silence before or during a response. */
    readonly answerMs: number;
    /** Time for a change of leader. */
    readonly failoverMs: number;
    /** First pause between two attempts; it grows to ten times that. */
    readonly retryMs: number;
}

/** An error response that the caller explains. */
export class HttpError extends UserError {
    public constructor(
        public readonly status: number,
        public readonly body: unknown,
        message: string,
    ) {
        super(message);
    }
}

/** Why an attempt failed, and how many attempts make sense in all. */
interface Failure {
    readonly reason: string;
    readonly fix: string;
    readonly maxAttempts: number;
    /** The leader may have received the request, and acted on it. */
    readonly mayHaveArrived: boolean;
    /** The fault is on the way to the servers. */
    readonly isUnreached?: boolean;
}

const DEFAULT_TIMEOUTS: HttpTimeouts = { answerMs: 30_000, failoverMs: 90_000, retryMs: 300 };
const MAX_PARALLEL_REQUESTS = 32;
const MAX_REDIRECTS = 3;
/** After a group has been given up, further requests do not wait for a leader for this long. */
const GIVEN_UP_MS = 5000;
/** Attempts for each server if all hosts have been down from the start: they will elect no leader. */
const DOWN_ATTEMPTS = 3;

const CHECK_SERVER = "check that it runs and that this machine can reach it";

/** A proxy without a leader behind it answers in HTML, the servers themselves in JSON. */
export function lacksLeader({ status, headers }: HttpResponse): boolean {
    if (status === 502 || status === 503 || status === 504) return true;
    return status === 500 && !(headers["content-type"] ?? "").includes("json");
}

/**
 * A standby also answers like that when the leader is slow or breaks the connection (AsyncUrlConnectionRequestForwarder in Marathon):
 * the leader may still carry out the request.
 */
const mayHavePassed = ({ status, body }: HttpResponse): boolean =>
    status !== 503 && !/could not determine the current leader/i.test(String(body));

function parseBody(text: string): unknown {
    try {
        return text === "" ? undefined : JSON.parse(text);
    } catch {
        return text;
    }
}

export class HttpGroup {
    /** Index of the server that requests try first. */
    private current = 0;
    private readonly streams = new Set<IncomingMessage>();
    /** Last time that a request waited in vain for a leader, milliseconds since 1970. */
    private givenUpAt = 0;
    private hasAnswered = false;
    private readonly limit = pLimit(MAX_PARALLEL_REQUESTS);

    public constructor(
        private readonly name: string,
        private readonly endpoint: Endpoint,
        private readonly timeouts: HttpTimeouts = DEFAULT_TIMEOUTS,
        /** Recognizes responses to a method that a leader would not have given. */
        private readonly isLeaderless: (response: HttpResponse, method: string) => boolean = lacksLeader,
    ) {
        if (endpoint.urls.length === 0) throw new UserError(`${name} has no address`);
    }

    /** Hosts and ports, without credentials. */
    public get address(): string {
        return this.endpoint.urls.map((url) => new URL(url).host).join(", ");
    }

    /** @param server its index. @default - the current one */
    public resolveUrl(path: string, server = this.current): string {
        return joinUrl(this.endpoint.urls[server % this.endpoint.urls.length] ?? "", path);
    }

    /** Indexes of all servers, the current one first. */
    private listServers(): number[] {
        return this.endpoint.urls.map((_, step, { length }) => (this.current + step) % length);
    }

    /** Requests that fail together advance by one server only. */
    private leaveServer(server: number): void {
        if (this.current === server) this.current = (server + 1) % this.endpoint.urls.length;
    }

    /**
     * An endless response of the leader. It is closed when a request fails, because a dead host would never close it.
     * @param failures of earlier attempts: each leads to another server
     */
    public async openStream(
        path: string,
        accept: string,
        signal: AbortSignal,
        silenceMs: number,
        failures = 0,
    ): Promise<IncomingMessage> {
        const url = this.resolveUrl(path, this.current + failures);
        const stream = await this.sendToLeader(url, { headers: { Accept: accept }, signal }, silenceMs);
        this.streams.add(stream);
        return stream.once("close", () => this.streams.delete(stream));
    }

    /**
     * Sends a request, and repeats it while the leader changes. Every server is tried, however long the others took.
     * @param findEffect looks for the effect of a change whose answer was lost, before and after it is repeated; undefined if there is none
     * @throws {UnreachableError} when no server answers
     */
    public async requestJson(
        method: string,
        path: string,
        body?: unknown,
        findEffect?: () => Promise<HttpResponse | undefined>,
    ): Promise<HttpResponse> {
        const { failoverMs, retryMs } = this.timeouts;
        const serverCount = this.endpoint.urls.length;
        const startedAt = Date.now();
        // Of a thousand apps on servers that are down, each would otherwise wait for a leader.
        const isGivenUp = startedAt - this.givenUpAt < GIVEN_UP_MS;
        let pauseMs = retryMs;
        const isRepeatable = method !== "POST" || findEffect !== undefined;
        let mayHaveEffect = false;
        let areHostsDown = true;
        const tried = new Set<number>();
        for (let attempt = 1; ; attempt++) {
            const result = await this.attempt(method, path, body, isRepeatable, tried);
            // A repeated change is refused, or has nothing to do, if the first one has arrived.
            if ("status" in result) return (mayHaveEffect ? await findEffect?.() : undefined) ?? result;
            mayHaveEffect ||= result.mayHaveArrived;
            for (const stream of this.streams) stream.destroy();
            const isRoundOver = tried.size === serverCount;
            areHostsDown &&= !this.hasAnswered && result.reason === "EHOSTUNREACH";
            const isHopeless = isGivenUp || (areHostsDown && attempt >= DOWN_ATTEMPTS * serverCount);
            const isLate = attempt >= serverCount && (isHopeless || Date.now() + pauseMs > startedAt + failoverMs);
            if (isLate) this.givenUpAt = Date.now();
            if (isLate || attempt >= result.maxAttempts) {
                const fault = result.isUnreached
                    ? "cannot be reached"
                    : `does not serve ${method} ${path.split("?")[0] ?? path}`;
                throw new UnreachableError(
                    `${this.name} at ${this.address} ${fault}: ${result.reason}\n  fix: ${result.fix}`,
                );
            }
            if (isRoundOver) tried.clear();
            if (isRoundOver || mayHaveEffect) {
                await sleep(pauseMs);
                pauseMs = Math.min(pauseMs * 2, retryMs * 10);
            }
            const effect = mayHaveEffect ? await findEffect?.() : undefined;
            if (effect !== undefined) return effect;
        }
    }

    /** Asks each server once. @returns the first successful response's body; undefined when there is none */
    public async tryGet(path: string, timeoutMs: number): Promise<unknown> {
        // A preview may not know them.
        for (const server of this.listServers().filter((index) => this.endpoint.urls[index] !== UNKNOWN)) {
            const url = this.resolveUrl(path, server);
            const response = await this.requestOnce("GET", url, undefined, timeoutMs).catch(() => undefined);
            if (response === undefined) this.leaveServer(server);
            else if (response.status >= 200 && response.status < 300) return response.body;
        }
        return undefined;
    }

    /** @param tried servers to leave out; the one that is asked is added */
    private async attempt(
        method: string,
        path: string,
        body: unknown,
        isRepeatable: boolean,
        tried: Set<number>,
    ): Promise<HttpResponse | Failure> {
        let server = this.current;
        const send = (): Promise<HttpResponse> => {
            // Other requests may have found a better server while this one waited for its turn.
            server = this.listServers().find((index) => !tried.has(index)) ?? this.current;
            tried.add(server);
            return this.requestOnce(method, this.resolveUrl(path, server), body, this.timeouts.answerMs);
        };
        try {
            const response = await this.limit(() => (method === "GET" ? send() : sendChange(send)));
            if (!this.isLeaderless(response, method)) return response;
            this.leaveServer(server);
            return {
                reason: `HTTP ${response.status}: there is no leader`,
                fix: CHECK_SERVER,
                maxAttempts: Infinity,
                mayHaveArrived: mayHavePassed(response),
            };
        } catch (error) {
            this.leaveServer(server);
            return this.explainFailure(isRepeatable, error as Error);
        }
    }

    private explainFailure(isRepeatable: boolean, error: Error & Partial<Omit<RequestError, "cause">>): Failure {
        const { message, mayHaveArrived = true, hasBadCertificate = false, routeFix } = error;
        // The other servers are behind the same bastion, so waiting for a leader would not help.
        if (routeFix !== undefined)
            return { reason: message, fix: routeFix, maxAttempts: 2, mayHaveArrived, isUnreached: true };
        // A POST that may have arrived is not sent twice, unless its effect can be found.
        const maxAttempts = !isRepeatable && mayHaveArrived ? 1 : Infinity;
        if (!hasBadCertificate) return { reason: message, fix: CHECK_SERVER, maxAttempts, mayHaveArrived };
        return {
            reason: `its certificate is refused, ${message}`,
            fix: "set `ca` to the certificate of the authority that signed it, or renew it",
            // Waiting does not help, but another server may have a valid certificate.
            maxAttempts: Math.min(maxAttempts, this.endpoint.urls.length),
            mayHaveArrived,
        };
    }

    private async requestOnce(method: string, url: string, body: unknown, timeoutMs: number): Promise<HttpResponse> {
        const type: Record<string, string> = body === undefined ? {} : { "Content-Type": "application/json" };
        const request = {
            method,
            headers: { Accept: "application/json", ...type },
            body: body === undefined ? undefined : JSON.stringify(body),
        };
        const { response, text } = await requestText(url, request, timeoutMs, this.sendToLeader.bind(this));
        return { status: response.statusCode ?? 0, headers: response.headers, body: parseBody(text) };
    }

    /** Follows redirects to the leader with the same method, body and credentials. */
    private async sendToLeader(
        url: string,
        request: HttpRequest,
        silenceMs: number,
        redirects = 0,
    ): Promise<IncomingMessage> {
        const { username, password = "", ca, route } = this.endpoint;
        const credential = username === undefined ? undefined : { principal: username, secret: password };
        const headers = { ...request.headers, ...authorizationHeader(credential) };
        const response = await sendRequest(url, { ...request, headers, ca, route }, silenceMs);
        this.hasAnswered = true;
        const { location } = response.headers;
        const isRedirect = [301, 302, 307, 308].includes(response.statusCode ?? 0) && location !== undefined;
        if (!isRedirect || redirects === MAX_REDIRECTS) return response;
        response.resume();
        return this.sendToLeader(new URL(location, url).href, request, silenceMs, redirects + 1);
    }
}
