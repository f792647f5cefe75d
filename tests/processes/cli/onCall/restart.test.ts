/** Restarts on the lab's Marathon, with simulated tasks. */
import { MarathonClient, withoutVersion } from "../../../../clients/marathon/client";
import { DeploymentWatch } from "../../../../clients/marathon/deploymentWatch";
import { restartInstances } from "../../../../operations/work/restart";
import { FakeMarathon } from "../../../fakes/marathon";
import { until } from "../../../support/until";

let server: FakeMarathon;
let client: MarathonClient;
/** The fewest instances that have served at a time. */
let fewest: number;

beforeEach(async () => {
    server = new FakeMarathon();
    server.cluster.agents = ["w1", "w2"];
    client = new MarathonClient({ urls: [await server.start()] });
});
afterEach(() => server.stop());

const listTasks = (): string[] => server.readyInstances("/web").flatMap(({ tasks }) => tasks);
const readDefinition = (): unknown => withoutVersion(server.marathon.specs.get("/web")?.definition ?? {});

async function create(more: object = {}): Promise<void> {
    await client.create("app", { id: "/web", cmd: "serve", cpus: 1, instances: 2, ...more });
    await until(() => listTasks().length === 2 && server.marathon.deployments.size === 0);
    server.changes.length = 0;
    fewest = 2;
    const killTask = server.cluster.killTask.bind(server.cluster);
    const killed = new Set<string>();
    server.cluster.killTask = (task) => {
        killed.add(task);
        fewest = Math.min(fewest, listTasks().filter((one) => !killed.has(one)).length);
        killTask(task);
    };
}

const restart = (timeoutSec = 5) =>
    restartInstances({
        client,
        watch: new DeploymentWatch(client, 10, 1),
        kind: "app",
        id: "/web",
        timeoutSec,
        log: () => undefined,
    });

const checked = { portDefinitions: [{ port: 0 }], healthChecks: [{ protocol: "HTTP" }] };

test.each<[string, object, number, RegExp]>([
    ["an app with room loses no instance", checked, 2, /^POST \/v2\/apps\/web\/restart\?force=false$/],
    // Marathon 1.11 would never begin these.
    [
        "no additional instance is allowed",
        { ...checked, upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } },
        1,
        /^DELETE /,
    ],
    ["an additional instance finds no agent", { constraints: [["hostname", "UNIQUE"]] }, 1, /^DELETE /],
])("%s", async (_, more, serving, request) => {
    await create(more);
    const [before, definition] = [listTasks(), structuredClone(readDefinition())];
    expect(await restart()).toEqual({ state: "restarted", instances: 2 });
    expect(listTasks().filter((task) => !before.includes(task))).toHaveLength(2);
    expect(fewest).toBe(serving);
    expect(readDefinition()).toEqual(definition);
    expect(server.changes.filter((change) => !request.test(change))).toEqual([]);
});

test("a restart that cannot finish keeps the old instances, and finishes when the cause is gone", async () => {
    await create();
    const before = listTasks();
    server.cluster.agents = [];
    expect(await restart(0.2)).toMatchObject({
        state: "failed",
        reason: expect.stringContaining("keeps trying") as string,
    });
    // Ending the deployment would end them.
    expect([listTasks(), server.marathon.deployments.size]).toEqual([before, 1]);
    server.cluster.agents = ["w1"];
    await until(() => server.marathon.deployments.size === 0);
    expect(listTasks().filter((task) => !before.includes(task))).toHaveLength(2);
});

test.each([
    [1, { state: "restarted", instances: 2 }],
    [4, { state: "failed", reason: expect.stringMatching(/lost with its agent$/) as string }],
])("a restart keeps serving when %i of its tries lose their new instances", async (losses, result) => {
    await create();
    const { cluster, marathon } = server;
    const { agents } = cluster;
    const hit = new Set<string>();
    cluster.agents = [];
    server.onRest = () => {
        const waiting = marathon.listWaiting();
        for (const id of marathon.deployments.keys()) hit.add(id);
        if (hit.size > losses) cluster.agents = agents;
        else for (const instance of waiting) marathon.loseInstance(instance);
    };
    expect(await restart(20)).toMatchObject(result);
    expect(fewest).toBe(2);
});

test("in turn, no second instance ends when the first does not come back", async () => {
    await create({ constraints: [["hostname", "UNIQUE"]] });
    server.cluster.agents = [];
    expect(await restart(0.2)).toMatchObject({
        state: "failed",
        reason: expect.stringContaining("before 1 other instance") as string,
    });
    expect(listTasks()).toHaveLength(1);
    // Nor when it is tried again.
    expect(await restart(0.2)).toMatchObject({ state: "failed" });
    expect(listTasks()).toHaveLength(1);
});

test("an app in a deployment, or one that does not exist, is left alone", async () => {
    expect(await restart()).toMatchObject({ state: "refused", reason: "Marathon does not have /web" });
    await client.create("app", { id: "/web", cmd: "serve", cpus: 100 });
    server.changes.length = 0;
    expect(await restart()).toMatchObject({
        state: "refused",
        reason: expect.stringMatching(/^deployment /) as string,
    });
    expect(server.changes).toEqual([]);
});

test("a restart whose answer is lost is not sent twice", async () => {
    await create();
    server.interrupt = async ({ method }, serve) => {
        if (method !== "POST") return undefined;
        await serve();
        return { status: 502, body: "<html>the leader has closed the connection</html>", type: "text/html" };
    };
    expect(await restart()).toMatchObject({ state: "restarted" });
    expect(server.changes).toHaveLength(1);
});
