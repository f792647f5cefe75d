/** `--serve`: the status page over HTTP, for browsers on this machine only. */
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { privateFolder } from "../../clients/ssh/privateFolder";
import { firstLine, isUsageError, UsageError } from "../../common/errors";
import type { SiteStatus } from "../../operations/observe/status/model";
import { securityHeaders } from "../../common/liveBody";
import { answer, createRoutes, HTML, readQuery, refuse, type Routes } from "../../programs/service/routes";
import type { DetailReader } from "./details";
import { renderDetailPage, renderLivePage } from "./livePage";

export interface ServeOptions {
    readonly stack: string;
    /** Reads the site. */
    readonly read: () => Promise<SiteStatus>;
    /** @default - the status is the only page */
    readonly readDetail?: DetailReader;
    /** 0: any free port. */
    readonly port: number;
    /** How often a browser asks for a new status. The site is not read more often, however many browsers ask. */
    readonly refreshSec: number;
}

/** Unlike a `Response`, it can be sent to several browsers. */
type Page = readonly [html: string, status: number];
type DetailPageReader = (name: string, query: URLSearchParams) => Promise<Page | undefined>;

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

const NOT_FOUND = "there is no such page; the key changes each time the command starts";
/** Each open tab has one. */
const maxSharedPages = 50;

/** Browsers ask again `refreshSec` after the last answer, and their clocks are not exact. */
const maxAgeMsOf = ({ refreshSec }: ServeOptions): number => refreshSec * 1000 - 500;

function createPageReader(options: ServeOptions): (hasKey: boolean) => Promise<Page> {
    const { stack, read, readDetail, refreshSec } = options;
    let status: SiteStatus | undefined;
    const readFailure = shareReading(async (): Promise<string | undefined> => {
        try {
            status = await read();
            return undefined;
        } catch (error) {
            return firstLine(error);
        }
    }, maxAgeMsOf(options));
    return async (hasKey) => {
        const failure = await readFailure();
        const details = readDetail && (hasKey ? "open" : "locked");
        return [renderLivePage({ stack, status, failure, refreshSec, details }), failure === undefined ? 200 : 503];
    };
}

function createDetailPageReader(options: ServeOptions): DetailPageReader {
    const { stack, readDetail, refreshSec } = options;
    const readPage: DetailPageReader = async (name, query) => {
        try {
            const page = await readDetail?.(name, query);
            return page && [renderDetailPage(stack, page, refreshSec), 200];
        } catch (error) {
            // The server would log the address of a request that fails, and with it the key.
            const text = renderDetailPage(stack, { title: "Not available", main: "" }, refreshSec, firstLine(error));
            return [text, isUsageError(error) ? 404 : 503];
        }
    };
    const shared = new Map<string, () => Promise<Page | undefined>>();
    return (name, query) => {
        const id = `${name}?${query.toString()}`;
        if (!shared.has(id) && shared.size === maxSharedPages) shared.clear();
        const read = shared.get(id) ?? shareReading(() => readPage(name, query), maxAgeMsOf(options));
        shared.set(id, read);
        return read();
    };
}

const digestOf = (text: string): Buffer => createHash("sha256").update(text).digest();

/**
 * Every user of this machine can connect. The status has no secrets, but the output of tasks may, so those pages are below `/KEY/`.
 * A cookie would not do: browsers send it to every port of the machine.
 */
function statusPageRoutes(options: ServeOptions, key: string): Routes {
    const readStatusPage = createPageReader(options);
    const readDetailPage = createDetailPageReader(options);
    const send = (page: Page | undefined): Response =>
        page === undefined ? refuse(404, NOT_FOUND) : answer(HTML, ...page);
    return createRoutes()
        .use((c, next) =>
            isLocalName(c.req.header("host")) ? next() : refuse(403, `open this page as http://${address}:PORT/`),
        )
        .get("/", async () => send(await readStatusPage(false)))
        .use("/:key/*", (c, next) =>
            timingSafeEqual(digestOf(c.req.param("key")), digestOf(key)) ? next() : refuse(404, NOT_FOUND),
        )
        .get("/:key/", async () => send(await readStatusPage(true)))
        .get("/:key/:page", async (c) => send(await readDetailPage(c.req.param("page"), readQuery(c))));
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
): Promise<{ readonly server: Server; readonly url: string; readonly keyUrl: string }> {
    const key = randomBytes(18).toString("base64url");
    // It loads the `fetch` of Node.js, which would slow every `status` down.
    const { createHttpServer } = await import("../../programs/service/httpServer");
    const server = createHttpServer(statusPageRoutes(options, key), {
        headers: securityHeaders,
        limits: { answerMs: maxReadingMs },
    });
    server.listen(options.port, address);
    try {
        await once(server, "listening");
    } catch (error) {
        throw explainListenError(error as NodeJS.ErrnoException, options.port);
    }
    const url = `http://${address}:${(server.address() as AddressInfo).port}/`;
    return { server, url, keyUrl: `${url}${key}/` };
}

/** Output that is not a terminal may end up in a log that others read. */
function describeKey(keyUrl: string): string {
    if (process.stdout.isTTY) return keyUrl;
    const file = join(privateFolder(), "status-url");
    writeFileSync(file, `${keyUrl}\n`, { mode: 0o600 });
    return `the address is in ${file}`;
}

/** Serves the page until Ctrl-C. */
export async function serveStatus(options: ServeOptions): Promise<never> {
    const { server, url, keyUrl } = await startStatusServer(options);
    process.stdout.write(`status of ${options.stack}: ${url} (Ctrl-C ends it)\n`);
    process.stdout.write(`private page, with tasks and their output: ${describeKey(keyUrl)}\n`);
    await Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
    server.close();
    // Not by returning: a reading under way would keep the process for seconds.
    process.exit(0);
}
