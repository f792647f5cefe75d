import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { askBalancers } from "../../../../clients/marathon/serving";

const report = { group: "external", apps: [{ app: "/web", changedAt: "2026-01-01T00:00:00.000Z", served: 1 }] };

test.each([
    ["follows Marathon", 200, report, "serving"],
    ["has an old list of apps", 200, { ...report, isOutdated: true }, "dead"],
    ["is starting", 200, { ...report, isStarting: true }, "dead"],
    ["has lost the program that configures it", 302, report, "dead"],
    ["fails", 503, report, "dead"],
    ["reports no apps", 200, { isOutdated: false }, "old"],
])("a load balancer that %s", async (_, status, body, kind) => {
    const server = createServer((_request, response) => response.writeHead(status).end(JSON.stringify(body)));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const answers = await askBalancers({ urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] });
    server.close().closeAllConnections();
    expect(answers).toMatchObject([{ kind }]);
});
