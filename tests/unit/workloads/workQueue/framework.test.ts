/** The framework with a fake master, catalog and manager, over real HTTP and TCP. */
import { MastersList, MemoryIdStore, type Offer, type TaskInfo, type TaskState } from "../../../../clients/scheduler";
import { WorkQueueFramework } from "../../../../workloads/workQueue/program/framework";
import { readConfig } from "../../../../workloads/workQueue/program/settings";
import { FakeMaster, type HeardCall } from "../../../fakes/master";
import { FakeCatalog, FakeManager } from "../../../fakes/workqueue";
import { until } from "../../../support/until";
import { category, SAME } from "./samples";

let master: FakeMaster;
let catalog: FakeCatalog;
let manager: FakeManager;
let framework: WorkQueueFramework | undefined;
const log: string[] = [];

beforeEach(async () => {
    [master, catalog, manager] = await Promise.all([
        FakeMaster.start(),
        FakeCatalog.start(),
        FakeManager.start("word"),
    ]);
    catalog.records = [{ ...SAME, port: manager.port, lastheardfrom: Math.floor(Date.now() / 1000) }];
    log.length = 0;
    setWaitingTasks(0);
});
afterEach(async () => {
    await framework?.stop();
    framework = undefined;
    await Promise.all([master.stop(), catalog.stop(), manager.stop()]);
});

const setWaitingTasks = (waiting: number): void => {
    const total = { tasks_total_cores: waiting, tasks_total_memory: 0, tasks_total_disk: 0, tasks_total_gpus: 0 };
    const categories = [category("whole queue", waiting, { max_cores: "1.000" })];
    manager.queue = [{ ...SAME, ...total, categories, tasks_waiting: waiting, tasks_on_workers: 0, cores_total: 0 }];
};

async function startFramework(store = new MemoryIdStore(), settings: object = {}): Promise<WorkQueueFramework> {
    const config = readConfig(
        JSON.stringify({
            ...settings,
            masters: [master.address],
            zookeeper: "zk://none/wq",
            user: "wq",
            catalogs: [catalog.address],
            projects: "alirelval_.*",
            passwordFile: "/not/read/here",
            passwordFileOnAgents: "/on/agents",
            pollSec: 0.05,
            sizes: [{ name: "small", memMiB: 100, diskMiB: 100 }],
        }),
    );
    framework = new WorkQueueFramework({
        config,
        version: "1",
        address: "localhost:9099",
        masters: new MastersList([master.address]),
        store,
        credential: { principal: "workqueue", secret: "s3cret" },
        password: "word",
        log: (line) => log.push(line),
    });
    await framework.start();
    return framework;
}

const offer = (id: string, cpus: number): Offer => ({
    id: { value: id },
    framework_id: { value: "framework-1" },
    agent_id: { value: `agent-${id}` },
    hostname: `host-${id}`,
    resources: ["cpus", "mem", "disk"].map((name) => ({
        name,
        type: "SCALAR",
        scalar: { value: name === "cpus" ? cpus : 10_000 },
    })),
});
const sendOffers = (...offers: Offer[]): void => master.send({ type: "OFFERS", offers: { offers } });
const sendUpdate = (id: string, state: TaskState, agent?: string): void =>
    master.send({
        type: "UPDATE",
        update: {
            status: {
                task_id: { value: id },
                state,
                uuid: Buffer.from(`${id}${state}`).toString("base64"),
                agent_id: { value: agent ?? "agent-1" },
            },
        },
    });
const callsOf = (type: string): HeardCall[] => master.calls.filter((call) => call.type === type);
const launchedTasks = (): TaskInfo[] =>
    callsOf("ACCEPT").flatMap(({ accept }) =>
        (accept as { operations: { launch: { task_infos: TaskInfo[] } }[] }).operations.flatMap(
            ({ launch }) => launch.task_infos,
        ),
    );

test("launches workers for waiting tasks, and suppresses offers while there are none", async () => {
    const workQueue = await startFramework();
    await until(() => callsOf("SUPPRESS").length === 1);
    setWaitingTasks(3);
    await until(() => callsOf("REVIVE").length === 1);
    sendOffers(offer("1", 2), offer("2", 4));
    await until(() => launchedTasks().length === 3);
    expect(launchedTasks().map(({ agent_id: { value } }) => value)).toEqual(["agent-1", "agent-1", "agent-2"]);
    await until(() => callsOf("SUPPRESS").length === 2);
    launchedTasks().forEach(({ task_id: { value } }) => sendUpdate(value, "TASK_RUNNING"));
    await until(() => callsOf("ACKNOWLEDGE").length === 3);
    expect(workQueue.status()).toMatchObject({
        workers: [{ project: "alirelval_same", size: "small", state: "running", count: 3 }],
        missing: [],
        troubles: [],
        suppressed: true,
    });
    setWaitingTasks(0);
    launchedTasks().forEach(({ task_id: { value } }) => sendUpdate(value, "TASK_FINISHED"));
    await until(() => workQueue.tracker.counters.finished === 3);
    expect(workQueue.tracker.tasks.size).toBe(0);
    expect(JSON.stringify([master.calls, master.subscriptions, log])).not.toMatch(/s3cret|"word"/);
});

test("spreads the start of many workers, and omits the cache's volume on an agent that lacks the folder", async () => {
    const hostCache = "/var/cache/workers";
    await startFramework(undefined, { hostCache, container: { image: "sim", containerizer: "mesos" } });
    setWaitingTasks(51);
    await until(() => callsOf("REVIVE").length === 1);
    sendOffers(offer("1", 51));
    await until(() => launchedTasks().length === 51);
    const delays = launchedTasks().map(({ command }) =>
        Number(/ ([\d.]+) '' work_queue_worker /.exec(command?.value ?? "")?.[1]),
    );
    expect([delays[0], Math.round(delays[50] ?? 0)]).toEqual([0, 2]);
    const message = `Failed to launch container: Path '${hostCache}' in HOST_PATH volume does not exist`;
    for (const { task_id } of launchedTasks()) {
        const status = { task_id, state: "TASK_FAILED", reason: "REASON_CONTAINER_LAUNCH_FAILED", message } as const;
        master.send({ type: "UPDATE", update: { status } });
    }
    await until(() => framework?.tracker.tasks.size === 0);
    sendOffers(offer("1", 1), offer("2", 1));
    await until(() => launchedTasks().length === 53);
    const uses = launchedTasks().map((task) => [task.agent_id.value, JSON.stringify(task).split(hostCache).length - 1]);
    // The variable, and both ends of the volume.
    expect(Object.fromEntries(uses.slice(51))).toEqual({ "agent-1": 0, "agent-2": 3 });
    expect(framework?.status().troubles).toEqual([]);
});

test("launches workers of a project with its own role only from offers for this role", async () => {
    await startFramework(undefined, { role: "wq", roles: { relval: "alirelval_.*" } });
    setWaitingTasks(1);
    await until(() => callsOf("REVIVE").length === 1);
    expect(callsOf("REVIVE")[0]).toMatchObject({ revive: { roles: ["relval"] } });
    expect(master.subscriptions[0]).toMatchObject({
        subscribe: { framework_info: { roles: ["wq", "relval"] } },
    });
    sendOffers({ ...offer("1", 4), allocation_info: { role: "wq" } });
    await until(() => callsOf("DECLINE").length === 1);
    expect(launchedTasks()).toEqual([]);
    sendOffers({ ...offer("2", 4), allocation_info: { role: "relval" } });
    await until(() => launchedTasks().length === 1);
});

test("replaces a lost worker", async () => {
    await startFramework();
    setWaitingTasks(1);
    await until(() => callsOf("REVIVE").length === 1);
    sendOffers(offer("1", 1));
    await until(() => launchedTasks().length === 1);
    sendUpdate(launchedTasks()[0]?.task_id.value ?? "", "TASK_RUNNING");
    sendUpdate(launchedTasks()[0]?.task_id.value ?? "", "TASK_GONE");
    await until(() => callsOf("REVIVE").length === 2);
    sendOffers(offer("2", 1));
    await until(() => launchedTasks().length === 2);
});

test("keeps running workers after a restart, and launches only missing ones", async () => {
    setWaitingTasks(3);
    await startFramework(new MemoryIdStore("framework-1"));
    await until(() => callsOf("RECONCILE").length > 0);
    sendUpdate("small.aaa-1.alirelval_same", "TASK_RUNNING");
    sendUpdate("small.bbb-1.alirelval_same", "TASK_RUNNING");
    sendOffers(offer("1", 8));
    await until(() => callsOf("DECLINE").length > 0);
    expect(launchedTasks()).toEqual([]);
    await until(() => callsOf("REVIVE").length === 1);
    sendOffers(offer("2", 8));
    await until(() => launchedTasks().length === 1);
});

test("waits for the workers on agents that have yet to register with a new master", async () => {
    setWaitingTasks(2);
    master.mesos.recovered.set("agent-1", "w1");
    await startFramework(new MemoryIdStore("framework-1"));
    await until(() => callsOf("RECONCILE").length === 4);
    sendOffers(offer("2", 8));
    await until(() => callsOf("DECLINE").length > 0);
    master.mesos.recovered.clear();
    await until(() => callsOf("RECONCILE").length === 5);
    expect(callsOf("RECONCILE").at(-1)).toMatchObject({ reconcile: { tasks: [] } });
    sendUpdate("small.aaa-1.alirelval_same", "TASK_RUNNING");
    await until(() => callsOf("REVIVE").length > 0);
    sendOffers(offer("3", 8));
    await until(() => launchedTasks().length > 0);
    expect(launchedTasks()).toHaveLength(1);
});

test("repeats a launch that the master refuses", async () => {
    const workQueue = await startFramework();
    setWaitingTasks(1);
    await until(() => callsOf("REVIVE").length === 1);
    master.callRefusals.push({ status: 400, body: "bad task" });
    sendOffers(offer("1", 1));
    await until(() => log.some((line) => line.includes("bad task")));
    expect(workQueue.tracker.tasks.size).toBe(0);
    sendOffers(offer("2", 1));
    await until(() => launchedTasks().length === 1);
});
