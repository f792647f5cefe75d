/** `--serve`: the status page over HTTP, for browsers on this machine only. */
import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { firstLine } from "../../common/errors";
import { type Answer, createHttpServer, type HttpRequest } from "../../programs/service/httpServer";
import { UsageError } from "../commandLine";
import { contentSecurityPolicy, renderLivePage } from "./livePage";
import type { SiteStatus } from "./model";

export interface ServeOptions {
    readonly stack: string;
    /** Reads the site. */
    readonly read: () => Promise<SiteStatus>;
    /** 0: any free port. */
    readonly port: number;
    /** How often a browser asks for a new status. The site is not read more often, however many browsers ask. */
    readonly refreshSec: number;
}

const address = "127.0.0.1";
const defaultPort = 4050;
/** Reading a large site with many unreachable hosts takes minutes. */
const maxReadingMs = 300_000;

/** @throws {UsageError} when it is no port */
export function parsePort(text = String(defaultPort)): number {
    if (!/^\d{1,5}$/.test(text) || Number(text) > 65_535)
        throw new UsageError(`--port is "${text}": 0 to 65535 are allowed`);
    return Number(text);
}

const securityHeaders = {
    "Content-Security-Policy": contentSecurityPolicy,
    "Cache-Control": "no-store",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
};

/** A web site whose name points to this machine (DNS rebinding) could read the page otherwise. Tunnels may change the port. */
const isLocalName = (host = ""): boolean => /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/i.test(host);

/** Shares one result among all callers until it is too old. Nothing is read while nobody calls. */
export function shareReading<T>(read: () => Promise<T>, maxAgeMs: number, now = Date.now): () => Promise<T> {
    let last: Promise<T> | undefined;
    let endedAt = Infinity;
    return () => {
        if (last !== undefined && now() - endedAt < maxAgeMs) return last;
        endedAt = Infinity;
        last = read().finally(() => (endedAt = now()));
        return last;
    };
}

function createPageReader({ stack, read, refreshSec }: ServeOptions): () => Promise<Answer> {
    let status: SiteStatus | undefined;
    const readPage = async (): Promise<Answer> => {
        let failure: string | undefined;
        try {
            status = await read();
        } catch (error) {
            failure = firstLine(error);
        }
        const text = renderLivePage({ stack, status, failure, refreshSec });
        return [failure === undefined ? 200 : 503, "text/html; charset=utf-8", text];
    };
    // Browsers ask again this long after the last answer, and their clocks are not exact.
    return shareReading(readPage, refreshSec * 1000 - 500);
}

async function answerRequest({ method, path, headers }: HttpRequest, readPage: () => Promise<Answer>): Promise<Answer> {
    if (!isLocalName(headers.host)) return [403, "text/plain", `open this page as http://${address}:PORT/\n`];
    if (method !== "GET" && method !== "HEAD") return [405, "text/plain", "only GET and HEAD are allowed\n"];
    return path === "/" ? readPage() : [404, "text/plain", "the only page is /\n"];
}

function explainListenError({ code, message }: NodeJS.ErrnoException, port: number): Error {
    if (code === "EADDRINUSE")
        return new Error(
            `port ${port} of ${address} is in use, perhaps by another \`--serve\`\n  fix: choose another port with --port, or any free one with --port 0`,
        );
    if (code === "EACCES") return new Error(`port ${port} requires root\n  fix: choose --port 1024 to 65535`);
    return new Error(`cannot listen on port ${port} of ${address}: ${message}`);
}

/** @throws {Error} when the port is not available */
export async function startStatusServer(
    options: ServeOptions,
): Promise<{ readonly server: Server; readonly url: string }> {
    const readPage = createPageReader(options);
    const server = createHttpServer((request) => answerRequest(request, readPage), {
        headers: securityHeaders,
        limits: { answerMs: maxReadingMs },
    });
    server.listen(options.port, address);
    try {
        await once(server, "listening");
    } catch (error) {
        throw explainListenError(error as NodeJS.ErrnoException, options.port);
    }
    return { server, url: `http://${address}:${(server.address() as AddressInfo).port}/` };
}

/** Serves the page until Ctrl-C. */
export async function serveStatus(options: ServeOptions): Promise<never> {
    const { server, url } = await startStatusServer(options);
    process.stdout.write(`status of ${options.stack}: ${url} (Ctrl-C ends it)\n`);
    await Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
    server.close();
    // Not by returning: a reading under way would keep the process for seconds.
    process.exit(0);
}
