/** Parameters as real clients send them. */
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { createRoutes, readParameters, say } from "../../../../programs/service/routes";
import { describeSender } from "../../../../programs/service/token";

let server: Server;
beforeAll(async () => {
    const routes = createRoutes().post("/cancel", async (c) => {
        const { task } = await readParameters(c, ["task"]);
        return say(200, `${task} for ${describeSender(c)}`);
    });
    server = await startHttpServer({ port: 0, host: "127.0.0.1" }, routes);
});
afterAll(() => server.close().closeAllConnections());

const post = (query: string, init: RequestInit): Promise<Response> =>
    fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/cancel${query}`, { method: "POST", ...init });
const json = (body: string): RequestInit => ({ body, headers: { "content-type": "application/json" } });
const login = (text: string): RequestInit => ({ headers: { authorization: `Basic ${btoa(text)}` } });
const multipart = new FormData();
multipart.set("task", "a");

test.each<[string, RequestInit, string]>([
    ["?task=a", {}, "a for 127.0.0.1"],
    ["", { body: new URLSearchParams({ task: "a" }) }, "a for 127.0.0.1"],
    ["", json('{"task": "a"}'), "a for 127.0.0.1"],
    ["", login("ann\nx:token"), "undefined for ann x at 127.0.0.1"],
    ["", login("token:token"), "undefined for 127.0.0.1"],
])("the query %j with %j is read", async (query, init, expected) => {
    expect(await (await post(query, init)).text()).toBe(`${expected}\n`);
});

test.each<[string, RequestInit]>([
    ["?tsak=a", {}],
    ["?task=a&task=b", {}],
    ["?task=a", { body: "task=b" }],
    ["", { body: "job-000002" }],
    ["", { body: '{"task": "a"}' }],
    ["", json('{"task": null}')],
    ["", json('["a"]')],
    ["", json("task=a")],
    ["", { body: multipart }],
])("the query %j with %j is refused", async (query, init) => {
    expect((await post(query, init)).status).toBe(400);
});
