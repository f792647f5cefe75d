import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import timers from "node:timers/promises";
import { EventStream } from "../../../../clients/http/eventStream";
import { HttpGroup } from "../../../../clients/http/group";

const server = createServer((_, response) => response.writeHead(503).end());
beforeAll(() => once(server.listen(0, "127.0.0.1"), "listening"));
afterEach(() => jest.restoreAllMocks());
afterAll(() => once(server.close(), "close"));

test("a stream connects again until its last listener is removed", async () => {
    const { port } = server.address() as AddressInfo;
    const http = new HttpGroup("Marathon", { urls: [`http://127.0.0.1:${port}`] });
    const openStream = jest.spyOn(http, "openStream");
    const pauses = new EventEmitter();
    jest.spyOn(timers, "setTimeout").mockImplementation(async () => {
        pauses.emit("begin");
        await once(pauses, "end");
    });
    const events = new EventStream(http);
    const removeFirst = events.addListener(() => undefined);
    const removeLast = events.addListener(() => undefined);
    for (const remove of [removeFirst, removeLast]) {
        await once(pauses, "begin");
        remove();
        pauses.emit("end");
    }
    await timers.setImmediate();
    expect(openStream).toHaveBeenCalledTimes(2);
});
