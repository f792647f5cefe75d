import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { sendRequest } from "../../../../clients/http/request";

test("an abort during the last part of an answer leaves no error without a listener", async () => {
    const server = createServer((_, response) => response.write("last") && response.end());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const stream = new AbortController();
    const request = { signal: stream.signal, headers: { Connection: "keep-alive" } };
    const response = await sendRequest(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, request);
    const { socket } = response;
    response.on("error", () => undefined).on("data", () => stream.abort());
    await new Promise((resolve) => socket.once("close", resolve));
    server.close().closeAllConnections();
    expect(socket.listenerCount("error")).toBeGreaterThan(0);
});
