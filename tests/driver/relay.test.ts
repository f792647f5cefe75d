/** The relay between frameworks without a login and real masters that require one. */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import type { Server as HttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { userInfo } from "node:os";
import { makeAuthority, makeCertificate } from "../../clients/x509/issue";
import { createRelay } from "../../programs/relay/relay";
import type { RelayFile } from "../../programs/relay/settings";
import { tlsEnvironment } from "../../site/plan/mesosTls";
import type { SiteConfig } from "../../site/schema";
import { eventually } from "../e2e/support/steps";
import { jenkinsFramework, jenkinsSubscription } from "../support/jenkinsSubscription";
import { Cluster, CREDENTIAL, frameworkState, kill, type Server } from "./cluster";
import { killSchedulers, Scheduler } from "./scheduler";

const OTHER = { principal: "other", secret: "another secret" };
const cluster = new Cluster();
const relays: HttpServer[] = [];
const log: string[] = [];
let master: Server;

/** @returns its `host:port` */
async function startRelay(changes: Partial<RelayFile> = {}, servers = [master]): Promise<string> {
    const listen = { address: "127.0.0.1", port: 0 };
    const masters = servers.map(({ port }) => ({ address: "127.0.0.1", port }));
    const relay = createRelay(
        { listen, users: [userInfo().username], credential: CREDENTIAL, masters, ...changes },
        (line) => log.push(line),
    );
    relays.push(relay);
    await once(relay.listen(listen.port, listen.address), "listening");
    return `127.0.0.1:${(relay.address() as AddressInfo).port}`;
}

/** @returns the status, and the start of the answer */
async function post(
    address: string,
    body = jenkinsSubscription(randomUUID(), "ci"),
    { path = "/api/v1/scheduler", headers = {} } = {},
): Promise<string> {
    const answer = await fetch(`http://${address}${path}`, {
        method: "POST",
        headers: { "Content-Type": "application/json", ...headers },
        body,
    });
    for await (const chunk of answer.body ?? [])
        return `${answer.status} ${Buffer.from(chunk as Uint8Array).toString()}`;
    return String(answer.status);
}

const awaitHealth = (relay: string) =>
    eventually("the relay is healthy", async () => (await fetch(`http://${relay}`)).ok || undefined);

beforeAll(async () => {
    const credentials = cluster.writeFile("two.json", JSON.stringify({ credentials: [CREDENTIAL, OTHER] }));
    master = await cluster.startMaster({ MESOS_CREDENTIALS: credentials });
    await cluster.startAgent(master.address);
});
afterEach(async () => {
    await killSchedulers();
    for (const relay of relays.splice(0)) relay.close().closeAllConnections();
});
afterAll(() => cluster.remove());

test("a framework like Jenkins' runs a task in protobuf, under the relay's principal whatever login it sends", async () => {
    const framework = jenkinsFramework("jenkins", "ci");
    const scheduler = new Scheduler(await startRelay(), { framework, credential: OTHER });
    await scheduler.launch("build", { command: { value: "true" } });
    await scheduler.status("TASK_FINISHED");
    expect(await frameworkState(master, "jenkins")).toMatchObject({ principal: CREDENTIAL.principal, active: true });
    await killSchedulers();
    await eventually(
        "the master notices its end",
        async () => (await frameworkState(master, "jenkins"))?.active === false || undefined,
    );
});

test("the master refuses other roles, other principals and their frameworks", async () => {
    const [relay, otherRelay] = [await startRelay(), await startRelay({ credential: OTHER })];
    expect(await post(master.address)).toMatch(/^401/);
    expect(await post(relay, jenkinsSubscription("a", "forbidden"))).toContain("Not authorized");
    expect(await post(relay, jenkinsSubscription("b", "ci", { principal: "other" }))).toMatch(/^400 .*does not match/);
    const theirs = jenkinsSubscription("theirs", "ci", { failover_timeout: 60 });
    expect(await post(otherRelay, theirs)).toContain("SUBSCRIBED");
    expect(await post(relay, theirs)).toMatch(/principal is not allowed/);
    const teardown = JSON.stringify({ type: "TEARDOWN", framework_id: { value: "theirs" } });
    expect(await post(relay, teardown)).toMatch(/^400 .*does not match/);
    expect(await frameworkState(master, "theirs")).toMatchObject({ principal: "other" });
});

test("only the listed users get in, and only to the scheduler API", async () => {
    const { uid, username } = userInfo();
    expect(await post(await startRelay({ users: [uid + 1, "somebody"] }))).toContain(
        `403 the user ${username} is not in`,
    );
    const relay = await startRelay({ users: [uid] });
    expect(await post(relay)).toContain("SUBSCRIBED");
    for (const path of ["/", "/api/v1", "/state", "/reserve", "/api/v1/scheduler/more"])
        expect(await post(relay, "{}", { path })).toContain("403 the relay passes on only");
    expect(await post(relay, "{}", { headers: { Origin: "null" } })).toMatch(/^403 .*browsers/);
    expect(await post(relay, "{}", { headers: { "Mesos-Stream-Id": "old" } })).toMatch(/^503 .*subscribe again/);
});

test("with a wrong secret it is not healthy, and asks the framework to try again", async () => {
    const relay = await startRelay({ credential: { ...CREDENTIAL, secret: "outdated" } });
    expect((await fetch(`http://${relay}`)).status).toBe(503);
    expect(await post(relay)).toBe(`503 no master is available: ${master.address} refuses the framework's secret\n`);
    expect(log.filter((line) => line.includes("refuses the framework's secret"))).toHaveLength(1);
});

test("a subscription ends with its master, and the next one skips that master", async () => {
    const doomed = await cluster.startMaster();
    const scheduler = new Scheduler(await startRelay({}, [doomed]));
    await scheduler.next("registered");
    await kill(doomed.process);
    await scheduler.next("disconnected");
    expect(await post(await startRelay({}, [doomed, master]))).toContain("SUBSCRIBED");
});

test("it verifies the master's certificate, and uses plain text only while TLS is offered", async () => {
    const subject = { organisation: "tests", name: "mesos", days: 1 };
    const authority = await makeAuthority(subject, Date.now());
    const { certificate, key } = await makeCertificate({ ...subject, names: ["127.0.0.1"] }, authority, Date.now());
    const caFile = cluster.writeFile("ca.pem", authority.certificate);
    const variables = tlsEnvironment({ masters: { tls: { mode: "required" } } } as SiteConfig, {
        certificate: cluster.writeFile("master.crt", certificate),
        key: cluster.writeFile("master.key", key),
        authorities: caFile,
    });
    const secure = await cluster.startMaster(
        Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, String(value)])),
    );
    const relay = await startRelay({ tls: { mode: "required", caFile } }, [secure]);
    await awaitHealth(relay);
    expect(await post(relay)).toContain("SUBSCRIBED");
    const stranger = cluster.writeFile("stranger.pem", (await makeAuthority(subject, Date.now())).certificate);
    expect(await post(await startRelay({ tls: { mode: "offered", caFile: stranger } }, [secure]))).toMatch(
        /^503 .*certificate/,
    );
    expect(await post(await startRelay({ tls: { mode: "offered", caFile } }))).toContain("SUBSCRIBED");
    expect(await post(await startRelay({ tls: { mode: "required", caFile } }))).toMatch(/^503/);
});
