import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { probeClient } from "../../../clients/probe";

test.each([
    ["200 OK", true],
    ["500 Internal Server Error", false],
])("a catalog that answers %s, with lines that end as in CCTools, is healthy: %s", async (status, isHealthy) => {
    const answer = `HTTP/1.1 ${status}\nServer: catalog_server\nConnection: close\n\n[\n]\n`;
    const server = createServer((socket) => socket.on("error", () => undefined).once("data", () => socket.end(answer)));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo;
    try {
        expect(await probeClient.isHealthy({ kind: "catalog", port }, "127.0.0.1", {})).toBe(isHealthy);
    } finally {
        server.close();
    }
});
