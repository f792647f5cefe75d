/** Requests to the REST APIs of GitHub and GitLab. */
import type { IncomingHttpHeaders } from "node:http";
import { type Clock, realClock } from "../../common/clock";
import { followRedirects, requestText } from "../http/request";
import { isRateLimited, readWaitMs } from "./rateLimit";

export class RequestError extends Error {
    public constructor(
        message: string,
        /** HTTP status; 0 without an answer, and 429 for every rate limit. */
        public readonly status: number,
        /** How long the server wants no requests. @default - it did not say */
        public readonly waitMs?: number,
    ) {
        super(message);
    }
}

const timeoutSec = 30;
const maxAttempts = 3;
const pageSize = 100;
const maxPages = 50;

interface Patience {
    /** Pause before the second attempt, milliseconds. @default 2000 */
    readonly pauseMs?: number;
    /** A request fails at once if the server asks for a longer wait. @default 120000 */
    readonly maxWaitMs?: number;
    /** @default realClock */
    readonly clock?: Clock;
}

export interface Server extends Patience {
    readonly url: string;
    readonly token: string;
}

export interface Connection extends Patience {
    readonly url: string;
    /** They contain the token, so no message may show them. */
    readonly headers: Readonly<Record<string, string>>;
}

export const connectToGithub = ({ token, ...server }: Server): Connection => ({
    ...server,
    headers: {
        Accept: "application/vnd.github+json",
        Authorization: `Bearer ${token}`,
        "X-GitHub-Api-Version": "2022-11-28",
    },
});

export const connectToGitlab = ({ token, ...server }: Server): Connection => ({
    ...server,
    headers: { "PRIVATE-TOKEN": token },
});

interface Answer {
    readonly body: unknown;
    readonly headers: IncomingHttpHeaders;
}

async function sendOnce(
    { url, headers, clock = realClock }: Connection,
    method: string,
    path: string,
    body?: object,
): Promise<Answer> {
    const request = `${method} ${url}${path}`;
    const type = body && { "Content-Type": "application/json" };
    const call = { method, headers: { ...headers, ...type }, body: JSON.stringify(body) };
    const { response, text } = await requestText(
        `${url.replace(/\/$/, "")}${path}`,
        call,
        timeoutSec * 1000,
        followRedirects,
    ).catch((error: unknown) => {
        throw new RequestError(`${request}: ${(error as Error).message}`, 0);
    });
    const status = response.statusCode ?? 0;
    if (status < 300)
        return { body: text === "" ? undefined : (JSON.parse(text) as unknown), headers: response.headers };
    const waitMs = readWaitMs(response, text, clock.now());
    const advice = waitMs === undefined ? "" : `; try again in ${Math.ceil(waitMs / 1000)} s`;
    const message = `${request}: HTTP ${status} ${text.slice(0, 300)}${advice}`;
    throw new RequestError(message, isRateLimited(response, text) ? 429 : status, waitMs);
}

/** Repeats requests that may succeed later, but never one that may have created something. */
function canRetry(method: string, status: number): boolean {
    if (status === 429) return true;
    return method !== "POST" && (status === 0 || status >= 500);
}

async function sendWithRetries(connection: Connection, method: string, path: string, body?: object): Promise<Answer> {
    const { pauseMs = 2000, maxWaitMs = 120_000, clock = realClock } = connection;
    for (let attempt = 1; ; attempt++)
        try {
            return await sendOnce(connection, method, path, body);
        } catch (error) {
            const status = error instanceof RequestError ? error.status : 0;
            const waitMs = error instanceof RequestError ? (error.waitMs ?? 0) : 0;
            if (attempt === maxAttempts || !canRetry(method, status) || waitMs > maxWaitMs) throw error;
            await clock.sleep(Math.max(waitMs, attempt * pauseMs));
        }
}

/** @throws {RequestError} */
export async function send(connection: Connection, method: string, path: string, body?: object): Promise<unknown> {
    return (await sendWithRetries(connection, method, path, body)).body;
}

/** Reads all pages of a list. */
export async function readList(connection: Connection, path: string): Promise<unknown[]> {
    const items: unknown[] = [];
    for (let page = 1; page <= maxPages; page++) {
        const { body: answer, headers } = await sendWithRetries(
            connection,
            "GET",
            `${path}${path.includes("?") ? "&" : "?"}per_page=${pageSize}&page=${page}`,
        );
        if (!Array.isArray(answer))
            throw new RequestError(`GET ${connection.url}${path}: the answer is not a list`, 200);
        items.push(...(answer as unknown[]));
        // GitLab removes the notes that a reader may not see after it has cut the page.
        if (answer.length < pageSize && (headers["x-next-page"] ?? "") === "") break;
    }
    return items;
}
