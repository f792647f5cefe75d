/** Requests to the REST APIs of GitHub and GitLab. */
import { setTimeout as sleep } from "node:timers/promises";

export class RequestError extends Error {
    public constructor(
        message: string,
        /** HTTP status; 0 without an answer. */
        public readonly status: number,
    ) {
        super(message);
    }
}

const timeoutSec = 30;
const maxAttempts = 3;
const pageSize = 100;
export const maxPages = 50;

export interface Server {
    readonly url: string;
    readonly token: string;
    /** Pause before the second attempt, milliseconds. @default 2000 */
    readonly pauseMs?: number;
}

export interface Connection {
    readonly url: string;
    /** They contain the token, so no message may show them. */
    readonly headers: Readonly<Record<string, string>>;
    readonly pauseMs?: number;
}

export const connectToGithub = ({ url, token, pauseMs }: Server): Connection => ({
    url,
    headers: {
        Accept: "application/vnd.github+json",
        Authorization: `Bearer ${token}`,
        "X-GitHub-Api-Version": "2022-11-28",
    },
    pauseMs,
});

export const connectToGitlab = ({ url, token, pauseMs }: Server): Connection => ({
    url,
    headers: { "PRIVATE-TOKEN": token },
    pauseMs,
});

async function sendOnce({ url, headers }: Connection, method: string, path: string, body?: object): Promise<unknown> {
    const request = `${method} ${url}${path}`;
    let response: Response;
    try {
        response = await fetch(`${url.replace(/\/$/, "")}${path}`, {
            method,
            headers: body === undefined ? headers : { ...headers, "Content-Type": "application/json" },
            body: body && JSON.stringify(body),
            signal: AbortSignal.timeout(timeoutSec * 1000),
        });
    } catch (error) {
        const { cause, message } = error as Error & { cause?: { code?: string } };
        throw new RequestError(`${request}: ${cause?.code ?? message}`, 0);
    }
    const text = await response.text();
    if (!response.ok)
        throw new RequestError(`${request}: HTTP ${response.status} ${text.slice(0, 300)}`, response.status);
    return text === "" ? undefined : JSON.parse(text);
}

/** Repeats requests that may succeed later, but never one that may have created something. */
function canRetry(method: string, status: number): boolean {
    if (status === 429) return true;
    return method !== "POST" && (status === 0 || status >= 500);
}

/** @throws {RequestError} */
export async function send(connection: Connection, method: string, path: string, body?: object): Promise<unknown> {
    for (let attempt = 1; ; attempt++)
        try {
            return await sendOnce(connection, method, path, body);
        } catch (error) {
            const status = error instanceof RequestError ? error.status : 0;
            if (attempt === maxAttempts || !canRetry(method, status)) throw error;
            await sleep(attempt * (connection.pauseMs ?? 2000));
        }
}

/** Reads all pages of a list. */
export async function readList(connection: Connection, path: string): Promise<unknown[]> {
    const items: unknown[] = [];
    for (let page = 1; page <= maxPages; page++) {
        const answer = await send(
            connection,
            "GET",
            `${path}${path.includes("?") ? "&" : "?"}per_page=${pageSize}&page=${page}`,
        );
        if (!Array.isArray(answer))
            throw new RequestError(`GET ${connection.url}${path}: the answer is not a list`, 200);
        items.push(...(answer as unknown[]));
        if (answer.length < pageSize) break;
    }
    return items;
}
