/** A drain of the agent that has the build store, with the lab's Marathon. The store is the scheduler of the builds. */
import { SCHEDULER_HOST_LABEL } from "../../../clients/mesos/tasks";
import type { Clock } from "../../../common/clock";
import { AgentBudget } from "../../../provider/gate/budget";
import { Connections } from "../../../provider/resources/connections";
import { AgentStrategy } from "../../../provider/rollout/agents";
import { MarathonServiceMover } from "../../../provider/rollout/moving";
import type { PreparedHost } from "../../../provider/rollout/strategy";
import { agentService, hostConfig, observation } from "../../fakes/host";
import { FakeMarathon } from "../../fakes/marathon";
import { createAgent, FakeMesos, type MesosTask } from "../../fakes/mesos/mesos";
import { until } from "../../support/until";

const STORE = "builds_store.instance-0f6b1c52-e285-11f1-9d1e-02420ad5000b._app.1";
const quick = { http: { answerMs: 5000, failoverMs: 500, retryMs: 20 }, pollMs: 10, restMs: 1 };

let fake: FakeMarathon;
let url: string;
let master: FakeMesos;
let nowMs: number;
let finishesAtMs: number;
let isStoreHung: boolean;
let messages: string[];

const build = (agentId: string): MesosTask => ({
    id: "build",
    frameworkId: "builds",
    agentId,
    labels: [{ key: SCHEDULER_HOST_LABEL, value: "a1" }],
});
const isBuild = ({ id }: MesosTask): boolean => id === "build";

/** Mesos holds a task that has ended until its scheduler acknowledges that. */
function endBuild(): void {
    if (!isStoreHung && master.tasks.some(({ id }) => id === STORE)) master.endTasks(isBuild);
    else master.tasks = master.tasks.map((task) => (isBuild(task) ? { ...task, state: "TASK_KILLED" } : task));
}

const clock: Clock = {
    now: () => nowMs,
    sleep(ms) {
        nowMs += ms;
        if (nowMs >= finishesAtMs) endBuild();
        return Promise.resolve();
    },
};

function createStrategy(): AgentStrategy {
    const connections = new Connections(quick);
    const times = { roomSec: 0.2, checkSec: 0.1, followSec: 0 };
    const mover = new MarathonServiceMover((way) => connections.connectMarathon(way), times);
    const endTasks = (_: PreparedHost, ids: readonly string[]) => {
        master.changes.push(`signal ${ids.join()}`);
        return Promise.resolve(endBuild());
    };
    const client = master.connect();
    const gate = { budget: new AgentBudget(), listReplaced: () => [] };
    return new AgentStrategy(() => client, { moveServices: mover.moveServices.bind(mover), endTasks }, gate, clock);
}

function prepare(host: string): PreparedHost {
    const config = hostConfig(host, { ...agentService, hostname: host }, { marathon: { urls: [url] } });
    const log = (line: string): void => void messages.push(line);
    const change = { drift: [], restarts: true, isNew: false, role: "serving" as const };
    return { host, config, before: config, seen: observation(config), ...change, info: log, warn: log };
}

beforeEach(async () => {
    [nowMs, finishesAtMs, isStoreHung, messages] = [0, Infinity, false, []];
    fake = new FakeMarathon();
    url = await fake.start();
    master = new FakeMesos({
        a1: createAgent("a1", { attributes: { disk: "ssd" } }),
        a2: createAgent("a2", { attributes: { disk: "hdd" } }),
    });
    master.tasks = [{ id: STORE, frameworkId: "marathon", agentId: "a1" }, build("a1")];
    master.onChange = (verb, agentId) => {
        if (verb !== "drain") return;
        master.endTasks((task) => task.agentId === agentId && !isBuild(task));
        if (master.tasks.some((task) => task.agentId === agentId)) endBuild();
    };
});
afterEach(() => fake.stop());

test.each([[["hostname", "LIKE", "a1"]], [["disk", "IS", "ssd"]], [["hostname", "CLUSTER"]]])(
    "with the constraint %j, the store is not moved, and runs until its build has finished",
    async (constraint) => {
        fake.cluster.agents = ["a1"];
        const body = JSON.stringify({ id: "/builds/store", cmd: "serve", constraints: [constraint] });
        await fetch(`${url}/v2/apps`, { method: "POST", headers: { "Content-Type": "application/json" }, body });
        const listStates = () => fake.marathon.instancesOf("/builds/store").map(({ state }) => state);
        await until(() => listStates().includes("TASK_RUNNING") && fake.marathon.deployments.size === 0);
        fake.cluster.agents = [];
        finishesAtMs = 10_000;
        await createStrategy().drainAgent(prepare("a1"));
        expect(listStates()).toEqual(["TASK_RUNNING"]);
        expect(messages).toContain("/builds/store will be short of 1 instance: its constraints allow no other agent");
        expect(master.changes).toEqual(["deactivate a1", "drain a1 30"]);
    },
);

test("a build that outlasts the grace period ends before the store, so that the agent can take tasks again", async () => {
    const strategy = createStrategy();
    await strategy.drainAgent(prepare("a1"));
    await strategy.waitUntilHealthy(prepare("a1"));
    expect(master.changes).toEqual(["deactivate a1", "signal build", "drain a1 30", "reactivate a1"]);
});

test("no drain begins that the store could not acknowledge", async () => {
    isStoreHung = true;
    const strategy = createStrategy();
    await expect(strategy.drainAgent(prepare("a1"))).rejects.toThrow("builds has not acknowledged the end of build");
    await strategy.waitUntilHealthy(prepare("a1"));
    expect(master.changes).toEqual(["deactivate a1", "signal build", "reactivate a1"]);
});

test("another agent can be drained after the store's", async () => {
    master.tasks = [...master.tasks.filter((task) => !isBuild(task)), build("a2")];
    const strategy = createStrategy();
    for (const host of ["a1", "a2"]) await strategy.drainAgent(prepare(host));
    expect(messages.filter((line) => line === "drained")).toHaveLength(2);
});
