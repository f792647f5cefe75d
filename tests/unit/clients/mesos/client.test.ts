import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { HttpMesosClient } from "../../../../clients/mesos/client";
import { UnreachableError } from "../../../../common/errors";
import { FakeMesos } from "../../../fakes/mesos/mesos";

let server: Server | undefined;
afterEach(() => void server?.close());

async function listen(listener: Server): Promise<number> {
    await new Promise<void>((resolve) => listener.listen(0, "127.0.0.1", resolve));
    return (listener.address() as AddressInfo).port;
}

/** A leading master whose operator API answers with these statuses in turn, and then always with the last one. */
function master(statuses: number[]): { client: HttpMesosClient; asked: () => number } {
    const mesos = new FakeMesos();
    let asked = 0;
    mesos.intercept = (type) => {
        const status = statuses[Math.min(asked, statuses.length - 1)] ?? 200;
        if (type === "GET_VERSION" && status !== 503) return undefined;
        if (type !== "GET_VERSION") asked += 1;
        return status === 200 ? undefined : { status, body: "Master has not finished recovery" };
    };
    return { client: mesos.connect(), asked: () => asked };
}

test("a call is repeated while the leader reads its registry", async () => {
    const { client, asked } = master([503, 503, 200]);
    expect(await client.listAgents()).toEqual([]);
    expect(asked()).toBe(3);
});

test("a leader that stays in its recovery counts as unreachable, so that a refresh goes on", async () => {
    const { client } = master([503]);
    let now = Date.now();
    const clock = jest.spyOn(Date, "now").mockImplementation(() => (now += 20_000));
    const error = await client.listAgents().catch((thrown: unknown) => thrown);
    clock.mockRestore();
    expect(error).toBeInstanceOf(UnreachableError);
    expect(String(error)).toMatch(/m1 leads, but does not serve.*\n.*systemctl restart mesos-master/);
});

test("the previous credential is used only with masters that do not accept the current one", async () => {
    const seen: string[] = [];
    server = createServer((request, response) => {
        const [, sent = ""] = (request.headers.authorization ?? "").split(" ");
        const login = Buffer.from(sent, "base64").toString();
        seen.push(login);
        response.statusCode = login === "operator:old" ? 200 : 401;
        response.end(JSON.stringify({ "master/elected": 1, "registrar/log/recovered": 1 }));
    });
    const port = await listen(server);
    const master = { name: "m1", address: "127.0.0.1", port };
    const credential = (secret: string) => ({ principal: "operator", secret });
    const client = new HttpMesosClient([master], credential("new"), {
        route: {},
        previousOperator: credential("old"),
    });
    expect(await client.getHealth(master)).toMatchObject({ elected: true });
    expect(seen).toEqual(["operator:new", "operator:old"]);
    const accepted = new HttpMesosClient([master], credential("old"), {
        route: {},
        previousOperator: credential("new"),
    });
    expect(await accepted.getHealth(master)).toMatchObject({ elected: true });
    expect(seen.slice(2)).toEqual(["operator:old"]);
    expect(await new HttpMesosClient([master], credential("new"), { route: {} }).getHealth(master)).toBeUndefined();
});

test.each([401, 403, 500])("masters that answer %i still report the leader, but receive no calls", async (status) => {
    server = createServer((request, response) => {
        const isOpen = request.url === "/redirect";
        response.writeHead(isOpen ? 307 : status, isOpen ? { Location: "//m2:5050" } : {}).end();
    });
    const port = await listen(server);
    const [m1, m2] = ["m1", "m2"].map((name) => ({ name, address: "127.0.0.1", port }));
    if (m1 === undefined || m2 === undefined) throw new Error("two masters");
    const client = new HttpMesosClient([m1, m2], { principal: "operator", secret: "other" }, { route: {} });
    const unknown = { recovered: true, activeAgents: 0, rejectsCredential: true };
    expect(await client.getHealth(m1)).toEqual({ ...unknown, elected: false });
    expect(await client.getHealth(m2)).toEqual({ ...unknown, elected: true });
    const problem = status === 401 ? "the masters refuse this stack's login" : "no Mesos master leads";
    await expect(client.listAgents()).rejects.toThrow(new RegExp(`${problem} .*HTTP ${status}`));
});

test.each([404, 503])("a master whose /redirect answers %i has not joined the quorum", async (status) => {
    server = createServer((request, response) => {
        const isMetrics = request.url === "/metrics/snapshot";
        response.writeHead(isMetrics ? 200 : status).end(isMetrics ? '{"registrar/log/recovered": 1}' : "");
    });
    const starting = { name: "m1", address: "127.0.0.1", port: await listen(server) };
    const client = new HttpMesosClient([starting], undefined, { route: {} });
    expect(await client.getHealth(starting)).toMatchObject({ recovered: true, knowsNoLeader: true });
});

test("other error responses are reported at once, with the master's name", async () => {
    const { client, asked } = master([403]);
    await expect(client.listAgents()).rejects.toThrow("GET_AGENTS on master m1: HTTP 403");
    expect(asked()).toBe(1);
});

test("the tasks of an agent are listed with the names of their frameworks", async () => {
    const mesos = new FakeMesos();
    mesos.frameworks = [{ id: "F0", name: "marathon" }];
    mesos.tasks = [
        { id: "t1", agentId: "S0", frameworkId: "F0" },
        { id: "t2", agentId: "S1", frameworkId: "F0" },
        { id: "t3", agentId: "S0", frameworkId: "F9" },
    ];
    expect(await mesos.connect().listTasks("S0")).toEqual([
        { id: "t1", framework: "marathon", state: "TASK_RUNNING" },
        { id: "t3", framework: "F9", state: "TASK_RUNNING" },
    ]);
});
