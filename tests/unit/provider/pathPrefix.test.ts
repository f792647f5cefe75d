/** A Marathon that can be reached only through a reverse proxy, below a path. */
import { createServer, request } from "node:http";
import { joinUrl } from "../../../common/formats/url";
import { Connections } from "../../../provider/resources/connections";
import { marathonDefinitionType } from "../../../provider/resources/marathonDefinition";
import type { CheckResult } from "../../../provider/resources/resource";
import { listen } from "../../engine/command";
import { FakeMarathon } from "../../fakes/marathon";
import { changed, faultsOf } from "../site/sites";

const PREFIX = "/marathon/prod";

test.each([
    ["", ""],
    ["/", ""],
    ["//other/", "/other"],
    ["/ui/#/apps", ""],
    ["/v2", ""],
    ["/marathon/v2/", "/marathon/v2"],
])("after the path %j, requests begin with %j", (path, prefix) => {
    expect(joinUrl(`http://m:8080${path}`, "/v2/apps?force=true")).toBe(`http://m:8080${prefix}/v2/apps?force=true`);
});

test("every request of an app's life keeps the path", async () => {
    const marathon = new FakeMarathon();
    const target = await marathon.start();
    const paths: string[] = [];
    const proxy = createServer((incoming, outgoing) => {
        const { url = "", method, headers } = incoming;
        paths.push(url);
        const forwarded = request(target + url.replace(PREFIX, ""), { method, headers }, (answer) =>
            answer.pipe(outgoing.writeHead(answer.statusCode ?? 502, answer.headers)),
        );
        incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
    });
    try {
        const server = { urls: [`http://127.0.0.1:${await listen(proxy)}${PREFIX}`] };
        expect(faultsOf(changed({ "marathon existing": server }))).toEqual([]);
        const app = marathonDefinitionType("app", new Connections());
        const context = { urn: "web", name: "web", log: () => undefined };
        const definition = { id: "/web", cmd: "serve", healthChecks: [{ protocol: "MESOS_TCP", portIndex: 0 }] };
        const { inputs = {} } = (await app.check({ server, definition }, undefined, context)) as CheckResult;
        const { id, outputs } = await app.create(inputs, false, context);
        expect(marathon.readyInstances("/web")).toHaveLength(1);
        await app.delete(id, inputs, outputs, context);
        expect(paths.filter((path) => !path.startsWith(`${PREFIX}/v2/`))).toEqual([]);
    } finally {
        proxy.close().closeAllConnections();
        await marathon.stop();
    }
}, 60_000);
