import type { AddressInfo } from "node:net";
import { connectToGithub, send } from "../../../clients/forge/request";
import { startHttpServer } from "../../../programs/service/httpServer";
import { createRoutes } from "../../../programs/service/routes";

const DATE = "Tue, 01 Dec 2026 12:00:00 GMT";
const inSeconds = (seconds: number): string => String(Date.parse(DATE) / 1000 + seconds);
let waitsSec: number[];

/** Sends a request that is refused so many times. Our clock is years behind the server's. */
async function request(
    method: string,
    status: number,
    headers: Record<string, string>,
    body = "",
    refusals = 1,
): Promise<unknown> {
    waitsSec = [];
    const routes = createRoutes().all("/", () => {
        const refusal = new Response(body, { status, headers: { date: DATE, ...headers } });
        return waitsSec.length < refusals ? refusal : new Response("7");
    });
    const clock = { now: () => 0, sleep: (ms: number) => Promise.resolve(void waitsSec.push(ms / 1000)) };
    const server = await startHttpServer({ host: "127.0.0.1", port: 0 }, routes);
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return send(connectToGithub({ url, token: "t", clock }), method, "/").finally(() => server.close());
}

test.each<[number, Record<string, string>, string, number]>([
    [429, { "retry-after": "30" }, "", 30],
    [403, { "retry-after": "Tue, 01 Dec 2026 12:00:45 GMT" }, "", 45],
    [403, { "x-ratelimit-remaining": "0", "x-ratelimit-reset": inSeconds(90) }, "", 90],
    [429, { "ratelimit-remaining": "0", "ratelimit-reset": inSeconds(20) }, "", 20],
    [429, { "ratelimit-remaining": "0", "ratelimit-reset": inSeconds(-5) }, "", 2],
    [403, { "x-ratelimit-remaining": "9", "x-ratelimit-reset": inSeconds(900) }, "a secondary rate limit", 60],
    [429, { "retry-after": "soon" }, "", 60],
])("HTTP %d with %j %s is repeated after %d s", async (status, headers, body, seconds) => {
    expect(await request("POST", status, headers, body)).toBe(7);
    expect(waitsSec).toEqual([seconds]);
});

test("an unavailable server is given its time, but a POST is not repeated", async () => {
    await request("GET", 503, { "retry-after": "10" });
    expect(waitsSec).toEqual([10]);
    await expect(request("POST", 503, { "retry-after": "10" })).rejects.toMatchObject({ status: 503 });
});

test("waits are bounded, and a rate limit is not taken for a missing permission", async () => {
    await expect(request("GET", 403, { "retry-after": "999999" })).rejects.toMatchObject({
        status: 429,
        waitMs: 3_600_000,
    });
    expect(waitsSec).toEqual([]);
    await expect(request("GET", 429, {}, "", Infinity)).rejects.toThrow("try again in 60 s");
    expect(waitsSec).toEqual([60, 60]);
    await expect(request("GET", 403, { "x-ratelimit-remaining": "9" })).rejects.toMatchObject({ status: 403 });
    expect(waitsSec).toEqual([]);
});
