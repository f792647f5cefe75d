/**
 * How GitHub and GitLab ask a client to wait:
 * https://docs.github.com/rest/using-the-rest-api/rate-limits-for-the-rest-api and
 * https://docs.gitlab.com/administration/settings/user_and_ip_rate_limits
 */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";

/** What GitHub asks for when no header gives a time. */
const DEFAULT_WAIT_MS = 60_000;
/** GitHub's limits are per hour, so a longer time is a fault of the server. */
const MAX_WAIT_MS = 3_600_000;
const MIN_WAIT_MS = 1000;

const isExhausted = (headers: IncomingHttpHeaders): boolean =>
    (headers["x-ratelimit-remaining"] ?? headers["ratelimit-remaining"]) === "0";

/** GitHub answers with 403 both for a rate limit and for a missing permission. */
export const isRateLimited = ({ statusCode: status, headers }: IncomingMessage, body: string): boolean =>
    status === 429 ||
    (status === 403 && ("retry-after" in headers || isExhausted(headers) || /rate limit/i.test(body)));

/** @returns NaN if no header gives a time */
function readRequestedMs(headers: IncomingHttpHeaders, nowMs: number): number {
    // The server's clock may differ from ours.
    const serverMs = Date.parse(headers.date ?? "") || nowMs;
    const after = headers["retry-after"] ?? "";
    const afterMs = /^\d+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - serverMs;
    if (!Number.isNaN(afterMs) || !isExhausted(headers)) return afterMs;
    return Number.parseInt(String(headers["x-ratelimit-reset"] ?? headers["ratelimit-reset"])) * 1000 - serverMs;
}

/** @returns how long to wait after a failed request, from a second to an hour; undefined if the server asks for no wait */
export function readWaitMs(response: IncomingMessage, body: string, nowMs: number): number | undefined {
    const isLimited = isRateLimited(response, body);
    if (!isLimited && (response.statusCode ?? 0) < 500) return undefined;
    const requestedMs = readRequestedMs(response.headers, nowMs);
    if (Number.isNaN(requestedMs)) return isLimited ? DEFAULT_WAIT_MS : undefined;
    return Math.min(Math.max(requestedMs, MIN_WAIT_MS), MAX_WAIT_MS);
}
