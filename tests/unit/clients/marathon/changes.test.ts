/** Changes whose answer is lost or refused for a moment: each takes effect exactly once. */
import { MarathonClient } from "../../../../clients/marathon/client";
import type { App } from "../../../../definitions/marathon";
import type { ApiResponse } from "../../../../lab/marathon/http";
import { FakeMarathon } from "../../../fakes/marathon";

const web = { id: "/web", cmd: "serve" } as App;

let fake: FakeMarathon;
let client: MarathonClient;
beforeEach(async () => {
    fake = new FakeMarathon();
    client = new MarathonClient(
        { urls: [await fake.start()] },
        { answerMs: 5000, failoverMs: 5000, retryMs: 10 },
        { lockMs: 200, retryMs: 10 },
    );
});
afterEach(() => fake.stop());

/** What a standby answers when the leader needs longer than `leader_proxy_read_timeout` (recorded from Marathon 1.11). */
const tooSlow: ApiResponse = {
    status: 500,
    body: "<html><title>Error 500 Server Error</title></html>",
    type: "text/html;charset=iso-8859-1",
};

/** Loses the answer to the first change. @param acts whether the leader carries it out */
function loseAnswer(acts: boolean): void {
    let isLost = false;
    fake.interrupt = async ({ method }, serve) => {
        if (method === "GET" || isLost) return undefined;
        isLost = true;
        if (acts) await serve();
        return tooSlow;
    };
}

const versionOf = async (): Promise<string> => (await client.getDetailedStatus("app", "/web"))?.version ?? "";

test.each([
    ["a creation that the leader has carried out is not sent again", true, 1],
    ["one that it has not is", false, 2],
])("%s", async (_, acts, sent) => {
    loseAnswer(acts);
    const { version } = await client.create("app", web);
    expect(fake.changes).toHaveLength(sent);
    expect(version).toBe(await versionOf());
});

test.each([
    ["an update that the leader has carried out is not sent again", true, 1],
    ["one that it has not is", false, 2],
])("%s", async (_, acts, sent) => {
    await client.create("app", web);
    const before = await versionOf();
    fake.changes.length = 0;
    loseAnswer(acts);
    const { version } = await client.replace("app", { ...web, cmd: "v2" }, before);
    expect(fake.changes).toHaveLength(sent);
    expect(fake.marathon.specs.get("/web")).toMatchObject({ version, definition: { cmd: "v2" } });
});

test("a creation that takes effect only after it was sent again is no error", async () => {
    let late: (() => Promise<unknown>) | undefined;
    fake.interrupt = async ({ method }, serve) => {
        if (method === "GET") return undefined;
        if (late === undefined) {
            late = serve;
            return tooSlow;
        }
        await late();
        return undefined;
    };
    expect((await client.create("app", web)).version).toBe(await versionOf());
    expect(fake.changes).toHaveLength(2);
});

/** AppLockedException in Marathon reads the conflicting deployments again, and may find none left. */
const unnamedLock: ApiResponse = {
    status: 409,
    body: { message: "App is locked by one or more deployments.", deployments: [] },
};

test("a lock without a deployment is waited for", async () => {
    await client.create("app", web);
    let refusals = 3;
    fake.interrupt = ({ method }) => Promise.resolve(method === "PUT" && refusals-- > 0 ? unnamedLock : undefined);
    await client.replace("app", { ...web, cmd: "v2" }, await versionOf());
    expect(fake.marathon.specs.get("/web")?.definition["cmd"]).toBe("v2");
});

test("a lock that stays without a deployment is an error", async () => {
    fake.interrupt = ({ method }) => Promise.resolve(method === "PUT" ? unnamedLock : undefined);
    await expect(client.replace("app", web, "")).rejects.toThrow(
        "updating /web: locked by a deployment that Marathon does not name; nothing was changed\n  fix: run up again",
    );
});

test("the suggested command has the user's name, never the password", async () => {
    await client.create("app", web);
    fake.interrupt = ({ method }) =>
        Promise.resolve(method === "PUT" ? { status: 409, body: { deployments: [{ id: "d-1" }] } } : undefined);
    const url = client.http.resolveUrl("/");
    const user = { urls: [url], username: "ops", password: "geheim", ca: "PEM" };
    const authenticated = new MarathonClient(user, undefined, { lockMs: 0, retryMs: 1 });
    const refusal: unknown = await authenticated.replace("app", web, "").catch((error: unknown) => error);
    expect(String(refusal)).toContain(
        `curl --noproxy '*' -X DELETE -u ops --cacert authorities.pem '${url}v2/deployments/d-1?force=true'`,
    );
    expect(String(refusal)).not.toContain("geheim");
});

test("of many changes at once, four wait at the server and the others at the client", async () => {
    let open = 0;
    let mostOpen = 0;
    fake.interrupt = async ({ method }) => {
        if (method === "GET") return undefined;
        mostOpen = Math.max(mostOpen, ++open);
        await new Promise((resolve) => setTimeout(resolve, 20));
        open--;
        return undefined;
    };
    const ids = Array.from({ length: 40 }, (_, index) => `/web${index}`);
    await Promise.all(ids.map((id) => client.create("app", { ...web, id })));
    expect([...fake.marathon.specs.keys()].sort()).toEqual(ids.sort());
    expect(mostOpen).toBeGreaterThan(1);
    expect(mostOpen).toBeLessThanOrEqual(4);
});
