/** A program's pages: `/` for people, `/status.json` for programs, `/metrics` for Prometheus, `/health` for supervisors. */
import { answer, createRoutes, type HttpContext, type Routes, say } from "./routes";

export interface StatusPages {
    readonly page: (c: HttpContext) => string;
    readonly status: (c: HttpContext) => unknown;
    readonly metrics: (c: HttpContext) => string;
    readonly health: (c: HttpContext) => string;
}

export const formatJson = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`;

/** Indented, for people who read it with curl. */
export const answerJson = (value: unknown): Response => answer("application/json", formatJson(value));

export const answerMetrics = (text: string): Response => answer("text/plain; version=0.0.4; charset=utf-8", text);

export const statusRoutes = ({ page, status, metrics, health }: StatusPages): Routes =>
    createRoutes()
        .get("/", (c) => c.html(page(c)))
        .get("/status.json", (c) => answerJson(status(c)))
        .get("/metrics", (c) => answerMetrics(metrics(c)))
        .get("/health", (c) => say(200, health(c)));
