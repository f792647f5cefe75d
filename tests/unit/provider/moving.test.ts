/** Services leave an agent without losing an instance: with the lab's Marathon and a cluster that runs everything that has room. */
import type { ApiRequest, ApiResponse } from "../../../lab/marathon/http";
import type { Marathon } from "../../../lab/marathon/marathon";
import { targetOf } from "../../../lab/marathon/model";
import { Connections } from "../../../provider/resources/connections";
import { type DepartingAgent, MarathonServiceMover } from "../../../provider/rollout/moving";
import type { InstantRunner } from "../../fakes/instantRunner";
import { DeadServer } from "../../fakes/httpFake";
import { FakeMarathon } from "../../fakes/marathon";
import { until } from "../../support/until";

const quick = { http: { answerMs: 5000, failoverMs: 500, retryMs: 20 }, pollMs: 10, restMs: 1 };

const patience = { roomSec: 0.2, checkSec: 0.1, followSec: 0.05 };

let fake: FakeMarathon;
let marathon: Marathon;
let cluster: InstantRunner;
let url: string;
/** Lowest number of running instances of each definition since all were running. */
let fewest: Map<string, number>;

beforeEach(async () => {
    fake = new FakeMarathon();
    ({ marathon, cluster } = fake);
    fewest = new Map();
    fake.onRest = () => {
        for (const id of fewest.keys()) fewest.set(id, Math.min(fewest.get(id) ?? 0, running(id).length));
    };
    url = await fake.start();
});
afterEach(() => fake.stop());

const running = (id: string) =>
    marathon.instancesOf(id).filter(({ state, goal }) => state === "TASK_RUNNING" && goal === "Running");
const placesOf = (id: string): string[] => [...new Set(running(id).map(({ agent }) => agent?.id ?? ""))].sort();
const declared = (id: string): number => {
    const spec = marathon.specs.get(id);
    return spec === undefined ? 0 : targetOf(spec);
};

async function send(method: string, path: string, body: object): Promise<void> {
    const headers = { "Content-Type": "application/json" };
    const { status } = await fetch(`${url}${path}`, { method, headers, body: JSON.stringify(body) });
    expect(status).toBeLessThan(300);
}

/** An app or pod whose instances run on these agents. */
async function begin(kind: "app" | "pod", definition: { id: string }, agents: readonly string[]): Promise<void> {
    cluster.agents = agents;
    await send("POST", `/v2/${kind}s`, definition);
    const { id } = definition;
    await until(() => running(id).length === declared(id) && marathon.deployments.size === 0);
    fewest.set(id, declared(id));
}

const app = (id: string, more: object = {}) => ({ id, cmd: "serve", cpus: 1, mem: 32, instances: 3, ...more });

async function move(agentId: string, more: Partial<DepartingAgent> = {}): Promise<string[]> {
    const messages: string[] = [];
    const connections = new Connections(quick);
    const mover = new MarathonServiceMover((way) => connections.connectMarathon(way), patience);
    await mover.moveServices([{ urls: [url] }], {
        agentId,
        resumed: false,
        timeoutSec: 5,
        hasOthers: () => Promise.resolve(true),
        info: (line) => messages.push(line),
        warn: (line) => messages.push(`warning: ${line}`),
        ...more,
    });
    return messages;
}

test("an app always has all of its instances, and its declaration does not change", async () => {
    await begin("app", app("/web"), ["a", "b"]);
    await begin("app", app("/other", { instances: 1 }), ["b"]);
    cluster.agents = ["b", "c"];
    expect(await move("a")).toEqual(["/web: 2 instances moved"]);
    expect(placesOf("/web")).toEqual(["b", "c"]);
    expect([declared("/web"), running("/web").length, fewest.get("/web")]).toEqual([3, 3, 3]);
    expect(fewest.get("/other")).toBe(1);
});

test("old tasks end only after load balancers and name servers have had time to find the new ones", async () => {
    await begin("app", app("/web"), ["a"]);
    cluster.agents = ["b"];
    let [allSince, endedAt] = [0, 0];
    const watch = setInterval(() => {
        const there = running("/web").length;
        if (there === 6 && allSince === 0) allSince = performance.now();
        if (there < 6 && allSince > 0 && endedAt === 0) endedAt = performance.now();
    }, 1);
    await move("a");
    clearInterval(watch);
    // Timers may be a millisecond early.
    expect(endedAt - allSince).toBeGreaterThan(patience.followSec * 1000 - 5);
});

test("a pod is moved like an app", async () => {
    const pod = {
        id: "/pod",
        containers: [{ name: "c", exec: { command: { shell: "serve" } }, resources: { cpus: 1, mem: 32 } }],
        scaling: { kind: "fixed", instances: 2 },
    };
    await begin("pod", pod, ["a"]);
    cluster.agents = ["b"];
    expect(await move("a")).toEqual(["/pod: 2 instances moved"]);
    expect([placesOf("/pod"), declared("/pod"), fewest.get("/pod")]).toEqual([["b"], 2, 2]);
});

test("no more instances are added at a time than an update may add", async () => {
    const upgradeStrategy = { minimumHealthCapacity: 1, maximumOverCapacity: 0.34 };
    await begin("app", app("/web", { upgradeStrategy }), ["a"]);
    cluster.agents = ["b"];
    let most = 0;
    const watch = setInterval(() => (most = Math.max(most, running("/web").length)), 1);
    expect(await move("a")).toEqual(["/web: 3 instances moved"]);
    clearInterval(watch);
    expect([most, declared("/web"), fewest.get("/web")]).toEqual([4, 3, 3]);
});

test("an app that allows no additional instances is left for the drain", async () => {
    const upgradeStrategy = { minimumHealthCapacity: 0, maximumOverCapacity: 0 };
    await begin("app", app("/db", { instances: 1, upgradeStrategy }), ["a"]);
    cluster.agents = ["b"];
    expect(await move("a")).toEqual([
        "/db is stopped on this agent before it starts elsewhere: it allows no additional instances",
    ]);
    expect(placesOf("/db")).toEqual(["a"]);
});

test("without room there is a warning, and the tasks on other agents keep running", async () => {
    await begin("app", app("/web"), ["a", "b", "b"]);
    cluster.agents = [];
    expect(await move("a")).toEqual([
        expect.stringMatching(
            /^warning: \/web will be short of 1 instance until there is room: 3 of 4 instances are healthy.*1 wait for an agent/,
        ),
    ]);
    expect([declared("/web"), running("/web").length, placesOf("/web")]).toEqual([3, 2, ["b"]]);
});

test("two agents that are drained at the same time move the same app one after the other", async () => {
    await begin("app", app("/web", { instances: 4 }), ["a", "b"]);
    cluster.agents = ["c"];
    const mover = new MarathonServiceMover((way) => new Connections(quick).connectMarathon(way), patience);
    const leaving = (agentId: string): DepartingAgent => ({
        agentId,
        resumed: false,
        timeoutSec: 5,
        hasOthers: () => Promise.resolve(true),
        info: () => undefined,
        warn: (line) => {
            throw new Error(line);
        },
    });
    await Promise.all(["a", "b"].map((agentId) => mover.moveServices([{ urls: [url] }], leaving(agentId))));
    expect([placesOf("/web"), declared("/web"), fewest.get("/web")]).toEqual([["c"], 4, 4]);
});

test("the last agent names the apps that stop with it", async () => {
    await begin("app", app("/web", { instances: 2 }), ["a"]);
    const messages = await move("a", { hasOthers: () => Promise.resolve(false) });
    expect(messages).toEqual(["warning: /web will be short of 2 instances: no other agent takes tasks"]);
});

describe("while Marathon's leader changes", () => {
    const isEnding = ({ path }: ApiRequest): boolean => path === "/v2/tasks/delete";
    const failure = { status: 500, body: { message: "leadership lost" } };

    /** Answers the first matching requests in the server's place. */
    function interrupt(matches: (request: ApiRequest) => boolean, answer: ApiResponse, times = 1, isServed = false) {
        fake.interrupt = async (request, serve) => {
            if (!matches(request) || times-- <= 0) return undefined;
            if (isServed) await serve();
            return answer;
        };
    }

    beforeEach(async () => {
        await begin("app", app("/web"), ["a"]);
        cluster.agents = ["b"];
    });

    test.each([
        ["fails", failure, false],
        ["fails after it has taken effect", failure, true],
        ["is accepted without an effect", { status: 200, body: {} }, false],
    ])("the app ends at its declared number if the request to end the old tasks %s", async (_, answer, isServed) => {
        interrupt(isEnding, answer, 1, isServed);
        expect(await move("a")).toEqual(["/web: 3 instances moved"]);
        expect([placesOf("/web"), declared("/web"), fewest.get("/web")]).toEqual([["b"], 3, 3]);
    });

    test("a scaling that fails after it has taken effect is undone", async () => {
        interrupt(({ method }) => method === "PUT", failure, 1, true);
        await expect(move("a")).rejects.toThrow(/500/);
        expect(declared("/web")).toBe(3);
    });

    test("an app that Marathon refuses to scale for a conflict is left for the drain", async () => {
        interrupt(({ method }) => method === "PUT", { status: 409, body: { message: "App is locked" } });
        expect(await move("a")).toEqual([expect.stringMatching(/^warning: \/web is not started elsewhere first/)]);
    });

    test("instances that cannot be removed are named, with the fix", async () => {
        interrupt(isEnding, failure, Infinity);
        expect(await move("a")).toEqual([
            expect.stringMatching(/^warning: \/web may have 3 instances more than declared: .*\n.*up --refresh/),
        ]);
    });
});

test("additional instances of an interrupted run are ended by the next one", async () => {
    await begin("app", app("/web"), ["a", "b", "b"]);
    cluster.agents = ["c"];
    await send("PUT", "/v2/apps/web", { instances: 4 });
    await until(() => running("/web").length === 4);
    expect(await move("a", { resumed: true })).toEqual(["/web: 1 instance moved"]);
    expect([placesOf("/web"), declared("/web")]).toEqual([["b", "c"], 3]);
});

test("the previous address is used while the server has not changed; without an answer the move fails", async () => {
    await begin("app", app("/web", { instances: 1 }), ["a"]);
    cluster.agents = ["b"];
    const messages: string[] = [];
    const connections = new Connections(quick);
    const mover = new MarathonServiceMover((way) => connections.connectMarathon(way), patience);
    const leaving: DepartingAgent = {
        agentId: "a",
        resumed: false,
        timeoutSec: 5,
        hasOthers: () => Promise.resolve(true),
        info: (line) => messages.push(line),
        warn: (line) => messages.push(`warning: ${line}`),
    };
    const dead = new DeadServer();
    const nobody = { urls: [await dead.start()] };
    await expect(mover.moveServices([nobody], leaving)).rejects.toThrow(/Marathon/);
    await mover.moveServices([nobody, { urls: [url] }], leaving);
    await dead.stop();
    expect(messages).toEqual(["/web: 1 instance moved"]);
});
