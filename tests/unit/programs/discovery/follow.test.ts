/** Follows a Marathon that sends events, becomes silent, and fails. */
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { followMarathon } from "../../../../programs/discovery/followMarathon";
import { EventStream } from "../../../../clients/http/eventStream";
import { HttpGroup } from "../../../../clients/http/group";
import { watchLeader } from "../../../../programs/discovery/watchLeader";
import { startServer, stopServer } from "../../../fakes/httpFake";
import { until } from "../../../support/until";

test("apps are read after an event, and regularly without one; the last ones stay while Marathon fails", async () => {
    const streams: ServerResponse[] = [];
    let answer: unknown = { apps: [{ id: "/a", tasks: [] }] };
    let [status, failures] = [200, 0];
    const server = createServer((request, response) => {
        if (request.url?.startsWith("/v2/events") === true) {
            response.writeHead(200, { "Content-Type": "text/event-stream" });
            response.write("event: event_stream_attached\ndata: {}\n\n");
            streams.push(response);
            return;
        }
        if (status !== 200) failures += 1;
        response.writeHead(status, { "Content-Type": "application/json" });
        response.end(JSON.stringify(answer));
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const seen: string[] = [];
    const lines: string[] = [];
    const stop = followMarathon({
        endpoint: { urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] },
        everyMs: 300,
        gatherMs: 20,
        onServices: (services) => void seen.push(services.map(({ app }) => app).join()),
        log: (line) => void lines.push(line),
    });
    await until(() => seen.at(-1) === "/a" && streams.length === 1);
    answer = { apps: [{ id: "/b", tasks: [] }] };
    streams.forEach((stream) => stream.write("event: status_update_event\ndata: {}\n\n"));
    await until(() => seen.at(-1) === "/b");

    status = 500;
    answer = { message: "no leader" };
    await until(() => failures > 0);
    const count = seen.length;
    await until(() => failures > 1);
    expect([seen.length, lines.length]).toEqual([count, 1]);
    expect(lines[0]).toMatch(/^cannot update the list of apps, so the previous list stays in use: /);

    answer = { apps: [] };
    status = 200;
    await until(() => seen.at(-1) === "");
    await until(() => lines.at(-1) === "Marathon is available again");
    stop();
    streams.forEach((stream) => stream.destroy());
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
});

/** `stop()` closes all connections and refuses new ones. */
async function startMarathon(apps: () => object[]) {
    const streams: ServerResponse[] = [];
    const server = createServer((request, response) => {
        if (request.url?.startsWith("/v2/events") === true) {
            response.writeHead(200, { "Content-Type": "text/event-stream" });
            response.flushHeaders();
            streams.push(response);
            return;
        }
        response.writeHead(200, { "Content-Type": "application/json" });
        response.end(JSON.stringify({ apps: apps() }));
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return {
        url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
        streams,
        async stop() {
            server.closeAllConnections();
            await new Promise((resolve) => server.close(resolve));
        },
    };
}

test("if a server is lost, the next one is followed, and apps are read often until it sends events", async () => {
    let app = "/a";
    const apps = () => [{ id: app, tasks: [] }];
    const [first, second] = [await startMarathon(apps), await startMarathon(apps)];
    const seen: string[] = [];
    const stop = followMarathon({
        endpoint: { urls: [first.url, second.url] },
        everyMs: 60_000,
        gatherMs: 20,
        onServices: (services) => void seen.push(services.map(({ app: id }) => id).join()),
        log: () => undefined,
    });
    await until(() => seen.at(-1) === "/a" && first.streams.length === 1);
    app = "/b";
    await first.stop();
    await until(() => seen.at(-1) === "/b" && second.streams.length === 1);
    // Without events, apps are read every second. Afterwards only an event makes a difference.
    await new Promise((resolve) => setTimeout(resolve, 1100));
    app = "/c";
    second.streams.forEach((stream) => stream.write("event: status_update_event\ndata: {}\n\n"));
    await until(() => seen.at(-1) === "/c");
    stop();
    await second.stop();
});

test("a silent event stream is replaced by a new one", async () => {
    const server = await startMarathon(() => []);
    const events = new EventStream(new HttpGroup("Marathon", { urls: [server.url] }), 300);
    const stop = events.addListener(() => undefined);
    await until(() => events.isOpen && server.streams.length === 1);
    await until(() => server.streams.length > 1);
    stop();
    await server.stop();
});

test.each(["idle", "reading"])(
    "a new leader is followed although the old one closes no connection (%s)",
    async (moment) => {
        let leader = 0;
        const streams = new Set<ServerResponse>();
        const unanswered: ServerResponse[] = [];
        const servers = [0, 1].map((index) =>
            createServer(({ url = "" }, response) => {
                if (index !== leader) {
                    if (url.startsWith("/v2/apps")) unanswered.push(response);
                } else if (url.startsWith("/v2/events")) {
                    response.flushHeaders();
                    streams.add(response.on("close", () => streams.delete(response)));
                } else response.end(JSON.stringify({ leader: `m${index}`, apps: [{ id: `/of-${index}` }] }));
            }),
        );
        const seen: string[] = [];
        const stop = followMarathon({
            endpoint: { urls: await Promise.all(servers.map((server) => startServer(server))) },
            everyMs: 600_000,
            gatherMs: 0,
            onServices: (services) => void seen.push(services.map(({ app }) => app).join()),
            log: () => undefined,
        });
        // The stream never times out, so only the question for the leader can end it.
        const heartbeat = setInterval(() => streams.forEach((stream) => stream.write("\n")), 1000);
        try {
            await until(() => seen.length > 1 && streams.size === 1);
            leader = 1;
            if (moment === "reading") streams.forEach((stream) => stream.write("event: status_update_event\n\n"));
            await until(() => seen.includes("/of-1"));
            expect(unanswered.filter(({ closed }) => closed)).toEqual([]);
            for (const response of unanswered) response.end(JSON.stringify({ apps: [{ id: "/late" }] }));
            await sleep(200);
            expect(seen).not.toContain("/late");
        } finally {
            clearInterval(heartbeat);
            stop();
            await Promise.all(servers.map((server) => stopServer(server)));
        }
    },
    60_000,
);

test("a server that leads again after a time without a leader counts as a new one", async () => {
    let isLeaderless = false;
    const server = createServer((_request, response) => {
        response.end(JSON.stringify(isLeaderless ? {} : { leader: "m1" }));
        isLeaderless = false;
    });
    const [stop, onChange] = [new AbortController(), jest.fn(() => (isLeaderless = true))];
    const watching = watchLeader({ urls: [await startServer(server)] }, stop.signal, onChange);
    await until(() => onChange.mock.calls.length === 2).finally(() => stop.abort());
    await Promise.all([watching, stopServer(server)]);
    expect(onChange).toHaveBeenCalledTimes(2);
}, 60_000);
