/** Who may read a page and act on it. The requests come as those of a load balancer do, with its certificate. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import { request } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeAuthority, makeCertificate } from "../../../../clients/x509/issue";
import { startPage } from "../../../../programs/pages/server";
import { BALANCER_NAME, FORWARDED, pagePaths } from "../../../../programs/pages/settings";
import { createRoutes, say } from "../../../../programs/service/routes";
import { isOwner } from "../../../../programs/service/token";

const dir = mkdtempSync(join(tmpdir(), "page-"));
const tokenFile = join(dir, "token");
const callers: Record<string, { key: string; cert: string; ca: string }> = {};
let server: Server;

beforeAll(async () => {
    const authority = await makeAuthority({ organisation: "test", name: "authority", days: 1 }, Date.now());
    const issue = (name: string) =>
        makeCertificate({ organisation: "test", name, names: [name], days: 1 }, authority, Date.now());
    for (const name of [BALANCER_NAME, "agent.test"]) {
        const { key, certificate } = await issue(name);
        callers[name] = { key, cert: certificate, ca: authority.certificate };
    }
    const own = await issue("127.0.0.1");
    const files = pagePaths(0, dir);
    const groups = { readers: ["physicists"], owners: ["release-team"] };
    writeFileSync(files.access, JSON.stringify({ requiresTls: true, isBehindBalancers: true, groups }));
    writeFileSync(files.key, own.key + own.certificate);
    writeFileSync(files.authorities, authority.certificate);
    process.env["MESOS_PAGES_FILE"] = join(dir, "pages.json");
    const routes = createRoutes()
        .get("/", () => say(200, "page"))
        .post("/", (c) => (isOwner(c, tokenFile) ? say(200, "done") : say(401, "owners only")));
    server = await startPage({ port: 0, host: "127.0.0.1" }, routes, { tokenFile: () => tokenFile });
});
beforeEach(() => writeFileSync(tokenFile, "the-token\n"));
afterAll(() => {
    server.close().closeAllConnections();
    delete process.env["MESOS_PAGES_FILE"];
    rmSync(dir, { recursive: true });
});

function send(method: string, headers: Record<string, string>, caller = BALANCER_NAME): Promise<number | undefined> {
    const { port } = server.address() as AddressInfo;
    const options = { host: "127.0.0.1", port, method, headers, agent: false, ...callers[caller] };
    return new Promise((resolve, reject) => {
        request(options, (response) => resolve(response.resume().statusCode))
            .on("error", reject)
            .end();
    });
}

const memberOf = (group: string) => ({
    [FORWARDED.name]: "ann@example.org",
    [FORWARDED.groups]: `Basic ${btoa(`${group}:password`)}`,
});

test.each([
    ["physicists", 200, 403],
    ["release-team", 200, 200],
    ["guests", 403, 403],
    ["former,release-team", 403, 403],
    ["/release-team", 403, 403],
])("a member of %s gets %d for the page and %d for an action", async (group, read, act) => {
    expect([await send("GET", memberOf(group)), await send("POST", memberOf(group))]).toEqual([read, act]);
});

test("only a load balancer may say who is asking", async () => {
    expect(await send("POST", memberOf("release-team"), "agent.test")).toBe(401);
});

test("an owner's browser acts only for a form on the page itself", async () => {
    const own = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const from = (origin: string) => send("POST", { ...memberOf("release-team"), origin });
    expect([await from(`https://${own}`), await from("https://other.test"), await from("null")]).toEqual([
        200, 403, 403,
    ]);
});

test("a script needs the page's token", async () => {
    const bearer = (token: string) => send("POST", { authorization: `Bearer ${token}` });
    expect([await bearer("the-token"), await bearer("another"), await send("POST", {})]).toEqual([200, 401, 401]);
});

test("an empty token file admits nobody", async () => {
    writeFileSync(tokenFile, "");
    const emptyPassword = { authorization: `Basic ${btoa("ann:")}` };
    expect([await send("POST", {}), await send("POST", emptyPassword)]).toEqual([401, 401]);
});
