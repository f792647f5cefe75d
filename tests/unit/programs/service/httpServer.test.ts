import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { Server } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { text as readText } from "node:stream/consumers";
import type { HttpLimits } from "../../../../programs/service/connectionLimits";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { createRoutes, type HttpContext, PLAIN_TEXT, readPath } from "../../../../programs/service/routes";
import { sendFile } from "../../../../programs/service/sendFile";

let server: Server;
let logged: string[];

type RequestHandler = (c: HttpContext) => Response | Promise<Response>;

const echo: RequestHandler = async (c) => c.text(`${readPath(c)} ${await c.req.text()}`);
const never: RequestHandler = () => new Promise(() => undefined);

async function serve(handle: RequestHandler, limits?: Partial<HttpLimits>): Promise<void> {
    logged = [];
    server = await startHttpServer({ port: 0, host: "127.0.0.1" }, createRoutes().on(["GET", "POST"], "*", handle), {
        limits,
        log: (line) => logged.push(line),
    });
}

const openSocket = (): Socket =>
    connect({ port: (server.address() as AddressInfo).port, host: "127.0.0.1" }).on("error", () => undefined);

/** Everything that the server sends until it closes the connection. */
function exchange(request: string): Promise<string> {
    const socket = openSocket();
    let text = "";
    socket.on("data", (data) => (text += data.toString())).write(request);
    return new Promise((resolve) => socket.once("close", () => resolve(text)));
}

const get = (path: string, header = "Connection: close"): string =>
    `GET ${path} HTTP/1.1\r\nHost: a\r\n${header}\r\n\r\n`;
const post = (header: string): string => get("/", header).replace("GET", "POST");
const statusOf = async (request: string): Promise<number> => Number((await exchange(request)).split(" ")[1]);

afterEach(() => {
    server.closeAllConnections();
    server.close();
});

test.each([
    ["a lone percent sign", get("/%"), 200],
    ["invalid UTF-8", get("/%E0%A4%A"), 200],
    ["no host, as from HAProxy", "GET / HTTP/1.0\r\n\r\n", 200],
    ["the method HEAD", get("/").replace("GET", "HEAD"), 200],
    ["another method", get("/").replace("GET", "PUT"), 405],
    ["no path", get("*"), 400],
    ["two slashes", get("//"), 200],
    ["a whole URL", get("http://a/b"), 200],
    ["another protocol", "SSH-2.0\r\n\r\n", 400],
    ["large headers", get("/", `X: ${"x".repeat(40_000)}`), 431],
    ["a large body", post("Content-Length: 11"), 413],
    ["a large body in chunks", `${post("Transfer-Encoding: chunked")}b\r\n12345678901\r\n`, 413],
])("answers a request with %s, and goes on", async (_title, request, status) => {
    await serve(echo, { bodyBytes: 10 });
    expect(await statusOf(request)).toBe(status);
    expect(await exchange(get("/a%23b?c"))).toMatch(/\r\n\/a#b $/);
    expect(logged).toEqual([]);
});

test.each<[string, RequestHandler]>([
    [
        "throws",
        () => {
            throw new Error("no disk");
        },
    ],
    ["rejects", () => Promise.reject(new Error("no disk"))],
])("answers 500 when the handler %s, with the reason in the log only", async (_title, handle) => {
    await serve(handle);
    const answer = await exchange(get("/x"));
    expect(answer).toMatch(/^HTTP\/1.1 500/);
    expect(answer).not.toContain("no disk");
    expect(logged).toEqual(['GET "/x" failed: Error: no disk']);
});

test("gives up on a handler that does not answer", async () => {
    await serve(never, { answerMs: 20 });
    server.timeout = 0;
    expect(await statusOf(get("/"))).toBe(503);
});

test("gives up on headers that do not end", async () => {
    await serve(echo, { headersMs: 20 });
    expect(await statusOf("GET / HTTP/1.1\r\n")).toBe(408);
});

test("sends a file as text, or 404 if it is gone", async () => {
    await serve((c) => sendFile(c, c.req.path === "/" ? __filename : `${__filename}.gone`, PLAIN_TEXT));
    expect(await exchange(get("/"))).toMatch(/nosniff.*text\/plain.*import \{ once \}/s);
    expect(await statusOf(get("/gone"))).toBe(404);
});

test("answers pipelined requests in order", async () => {
    await serve(echo);
    expect(await exchange(get("/one", "X: 1") + get("/two"))).toMatch(/\/one .*\/two $/s);
});

test("drops a client that piles up requests", async () => {
    const handle = jest.fn(never);
    await serve(handle);
    expect(await exchange(get("/", "X: 1").repeat(100))).toBe("");
    expect(handle).toHaveBeenCalledTimes(1);
});

test("drops its oldest slow readers when too many bytes wait, and serves the next client", async () => {
    const body = "x".repeat(20_000_000);
    const accepted: Socket[] = [];
    await serve((c) => c.text(readPath(c) === "/large" ? body : "small"), { unsentBytes: 2.5 * body.length });
    server.on("connection", (socket: Socket) => accepted.push(socket));
    const readers = [];
    for (let count = 0; count < 4; count++) {
        readers.push(openSocket());
        readers[count]?.write(get("/large"));
        await once(readers[count] as Socket, "readable");
    }
    expect(await exchange(get("/"))).toMatch(/small$/);
    expect(accepted.slice(0, 4).map(({ destroyed }) => destroyed)).toEqual([true, true, false, false]);
    for (const reader of readers) reader.destroy();
});

test("limits the connections of one client until it closes one", async () => {
    await serve(echo, { connectionsPerClient: 1 });
    const first = openSocket();
    const [accepted] = (await once(server, "connection")) as [Socket];
    expect(await exchange(get("/"))).toBe("");
    first.end();
    await once(accepted, "close");
    expect(await statusOf(get("/"))).toBe(200);
});

describe("a download", () => {
    const whole = readFileSync(__filename);
    const download = async (headers: Record<string, string>) => {
        const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { headers });
        return { response, bytes: Buffer.from(await response.arrayBuffer()) };
    };
    beforeEach(() => serve((c) => sendFile(c, __filename)));

    test.each([
        ["bytes=10-", 206, 10, undefined],
        ["bytes=10-19", 206, 10, 20],
        ["bytes=10-999999", 206, 10, undefined],
        ["bytes=-5", 206, -5, undefined],
        ["bytes=0-1,5-6", 200, 0, undefined],
    ])("answers the range %s with %d", async (range, status, start, end) => {
        const { response, bytes } = await download({ range });
        expect([response.status, bytes]).toEqual([status, whole.subarray(start, end)]);
    });

    test("refuses a range past its end", async () => {
        const { response } = await download({ range: "bytes=999999-" });
        expect([response.status, response.headers.get("content-range")]).toEqual([416, `bytes */${whole.length}`]);
    });

    test("is resumed only if the file is still the same", async () => {
        const tag = (await download({})).response.headers.get("etag") ?? "";
        const { response } = await download({ range: "bytes=10-", "if-range": tag });
        expect(response.headers.get("content-range")).toBe(`bytes 10-${whole.length - 1}/${whole.length}`);
        expect((await download({ range: "bytes=10-", "if-range": '"older"' })).bytes).toEqual(whole);
    });
});

test("an upload may exceed the limits of size and time, and no other request may", async () => {
    const routes = createRoutes()
        .put("/PUT", async (c) => c.text(await readText(c.env.incoming), 200, { Connection: "close" }))
        .post("/POST", echo);
    server = await startHttpServer({ port: 0, host: "127.0.0.1" }, routes, {
        limits: { bodyBytes: 40, headersMs: 600, answerMs: 600 },
        uploadPath: "/PUT",
    });
    const trickle = async (method: string, bytes: number, part: string): Promise<string> => {
        const socket = openSocket();
        let answer = "";
        socket.on("data", (data) => (answer += data.toString()));
        socket.write(`${method} /${method} HTTP/1.1\r\nHost: a\r\nContent-Length: ${bytes}\r\n\r\n`);
        let sent = 0;
        const timer = setInterval(() => (sent += Number(socket.write(part)) * part.length), 100);
        await new Promise((resolve) => socket.once("close", resolve));
        clearInterval(timer);
        return `${answer.trim().split("\n").at(-1) ?? ""} after ${sent < bytes ? "a part" : "all"}`;
    };
    expect(await Promise.all([trickle("PUT", 45, "xxx"), trickle("POST", 40, "x")])).toEqual([
        `${"x".repeat(45)} after all`,
        "the request took too long after a part",
    ]);
});
