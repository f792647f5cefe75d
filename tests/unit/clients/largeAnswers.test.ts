/** Slow links and many callers. The tests advance the time limits themselves, so nothing depends on this machine's speed. */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { RECEIVED_CHANNEL, requestText } from "../../../clients/http/request";
import { HttpMesosClient } from "../../../clients/mesos/client";
import { requestMesos } from "../../../clients/mesos/request";
import { probePort } from "../../../clients/ssh/dial";
import { createClassifier } from "../../../clients/ssh/userConfig";

const address = "127.0.0.1";
const answerMs = 1000;
let server: Server;
let port: number;

beforeEach(async () => {
    server = createServer().listen(0, address);
    await once(server, "listening");
    ({ port } = server.address() as AddressInfo);
    jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "queueMicrotask"] });
});
afterEach(() => {
    jest.useRealTimers();
    server.close().closeAllConnections();
});

const nextRequest = async (): Promise<ServerResponse> =>
    ((await once(server, "request")) as [IncomingMessage, ServerResponse])[1];

/** Resolves when the client has read the data. */
async function deliver(response: ServerResponse, data: Buffer | string): Promise<void> {
    await new Promise<void>((resolve) => {
        const finish = (): void => {
            unsubscribe(RECEIVED_CHANNEL, finish);
            resolve();
        };
        subscribe(RECEIVED_CHANNEL, finish);
        response.write(data);
    });
    await nextTurn();
}

describe.each([
    ["Mesos", async () => (await requestMesos({ address, port }, { path: "/" }, { answerMs })).body],
    ["other servers", async () => (await requestText(`http://${address}:${port}`, { headers: {} }, answerMs)).text],
])("an answer of %s", (_, read) => {
    const text = "größe ".repeat(100);

    test("is compressed, and may take any time while it keeps arriving", async () => {
        const [answer, response] = [read(), await nextRequest()];
        expect(response.req.headers["accept-encoding"]).toBe("gzip");
        response.setHeader("Content-Encoding", "gzip");
        for (const byte of gzipSync(text)) {
            await deliver(response, Buffer.from([byte]));
            jest.advanceTimersByTime(0.9 * answerMs);
        }
        response.end();
        expect(await answer).toBe(text);
    });

    test("fails when it stops half-way", async () => {
        const answer = read();
        await deliver(await nextRequest(), "{");
        jest.advanceTimersByTime(1.2 * answerMs);
        await expect(answer).rejects.toThrow(/no answer within 1 s|has stopped arriving/);
    });

    test("fails when its compressed form is cut short", async () => {
        const answer = read();
        (await nextRequest()).setHeader("Content-Encoding", "gzip").end(gzipSync(text).subarray(0, 20));
        await expect(answer).rejects.toThrow(/unexpected end|Z_BUF_ERROR/);
    });
});

test("a busy master is waited for while it shows that it is alive, but not for ever", async () => {
    const answer = requestMesos({ address, port }, { path: "/slaves", mayTakeLong: true }, { answerMs: 10_000 });
    await nextRequest();
    for (let waitedMs = 0; waitedMs < 60_000; waitedMs += 5000) {
        jest.advanceTimersByTime(5000);
        const check = await nextRequest();
        expect(check.req.url).toBe("/version");
        await deliver(check.setHeader("Content-Length", 2), "{}");
    }
    jest.advanceTimersByTime(12_000);
    await expect(answer).rejects.toThrow("no answer within 10 s");
});

test("callers share the list of agents, but never one that was asked for before their call", async () => {
    const client = new HttpMesosClient([{ name: "m1", address, port }], undefined, {});
    const askMany = () => Promise.all(Array.from({ length: 500 }, async () => (await client.listAgents())[0]?.id));
    const listOf = (value: string): string =>
        JSON.stringify({ get_agents: { agents: [{ agent_info: { id: { value }, hostname: "w1" }, active: true }] } });
    const early = askMany();
    (await nextRequest()).end("{}");
    const first = await nextRequest();
    const failing = askMany().catch(String);
    first.end(listOf("old"));
    const second = await nextRequest();
    const late = askMany();
    second.writeHead(500).end();
    (await nextRequest()).end(listOf("new"));
    expect([new Set(await early), new Set(await late)]).toEqual([new Set(["old"]), new Set(["new"])]);
    expect(await failing).toContain("HTTP 500");
});

test("probes take turns", async () => {
    let [open, most] = [0, 0];
    const probe = () =>
        probePort({ address, port, route: {} }, answerMs, async (stream) => {
            most = Math.max(most, ++open);
            await once(stream, "connect");
            open--;
        });
    await Promise.all(Array.from({ length: 400 }, probe));
    expect(most).toBe(192);
});

test.each([
    'Match exec "on-vpn %h"\nProxyJump gate',
    "CanonicalizeHostname yes\nHost *.example.org\nProxyJump gate",
    "Include hosts/%h",
    "Host w*\nHostName %h.example.org\nMatch host w1.example.org\nProxyJump gate",
])("ssh is asked about each host if patterns do not decide: %j", (config) => {
    expect(createClassifier(config)("w1")).toBeUndefined();
});
