/** A program's pages: `/` for people, `/status.json` for programs, `/metrics` for Prometheus, `/health` for supervisors. */
import type { Answer } from "./httpServer";

export interface StatusPages {
    readonly page: () => string;
    readonly status: () => unknown;
    readonly metrics: () => string;
    readonly health: () => string;
}

export const formatJson = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`;

export function answerStatus(path: string, { page, status, metrics, health }: StatusPages): Answer {
    switch (path) {
        case "/":
            return [200, "text/html; charset=utf-8", page()];
        case "/status.json":
            return [200, "application/json", formatJson(status())];
        case "/metrics":
            return [200, "text/plain; version=0.0.4; charset=utf-8", metrics()];
        case "/health":
            return [200, "text/plain", `${health()}\n`];
        default:
            return [404, "text/plain", "not found; see /, /status.json, /metrics and /health\n"];
    }
}
