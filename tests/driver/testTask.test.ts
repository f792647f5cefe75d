/** The test task of a rollout, on agents that can run tasks and on one that has only registered. */
import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { MastersList } from "../../clients/scheduler";
import { runTestTask, type TestTask } from "../../clients/scheduler/testTask";
import { eventually } from "../e2e/support/steps";
import { Cluster, CREDENTIAL, type Server } from "./cluster";

const cluster = new Cluster();
let master: Server;
let healthy: Server;
/** Those of the scheduler: `fetch` publishes nothing on this channel. */
const sockets: Socket[] = [];
subscribe("http.client.response.finish", (message) =>
    sockets.push((message as { response: { socket: Socket } }).response.socket),
);

beforeAll(async () => {
    master = await cluster.startMaster();
    healthy = await cluster.startAgent(master.address);
});
afterAll(() => cluster.remove());

async function testAgent(server: Server, changes: Partial<TestTask> = {}, credential = CREDENTIAL) {
    const agent = (await (await fetch(`http://${server.address}/state`)).json()) as TestTask["agent"];
    sockets.length = 0;
    const result = await runTestTask(
        { masters: new MastersList([master.address]), credential },
        { agent, roles: ["a", "b"], user: "root", offerTimeoutSec: 30, taskTimeoutSec: 60, ...changes },
    );
    expect(await (await fetch(`http://${master.address}/frameworks`)).json()).toMatchObject({ frameworks: [] });
    // An open one would keep `reboot` from exiting.
    await eventually("its connections are closed", () => sockets.every(({ destroyed }) => destroyed) || undefined);
    return result;
}

test("each agent gets its own result", async () => {
    const broken = await cluster.startAgent(master.address, {
        MESOS_EXECUTOR_ENVIRONMENT_VARIABLES: '{"PYTHONHOME": "/nowhere"}',
    });
    expect(await testAgent(broken)).toMatchObject({
        kind: "failed",
        reason: "ended with TASK_FAILED: Executor terminated",
    });
    expect(await testAgent(healthy)).toEqual({ kind: "passed" });
});

test("a containerizer that does not work fails the test", async () => {
    expect(await testAgent(healthy, { image: "any" })).toMatchObject({ kind: "failed" });
});

test("reserved resources and missing rights say nothing about the agent", async () => {
    const reserved = await cluster.startAgent(master.address, { MESOS_DEFAULT_ROLE: "other" });
    const untested = (reason: RegExp) => ({ kind: "untested", reason: expect.stringMatching(reason) as string });
    expect(await testAgent(reserved, { offerTimeoutSec: 3 })).toEqual(untested(/not offered to a or b/));
    expect(await testAgent(healthy, { roles: ["forbidden"] })).toEqual(untested(/forbidden/));
    expect(await testAgent(healthy, {}, { ...CREDENTIAL, secret: "wrong" })).toEqual(untested(/tester/));
});
