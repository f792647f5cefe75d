/** What the verbs ask on a site with many agents. One server on the loopback address stands for all agents. */
import { withProgressLine } from "../../../cli/progressLine";
import { probeClient } from "../../../clients/probe";
import { makeAnswer } from "../../../operations/diagnose/answer";
import { explainScheduledJob } from "../../../operations/diagnose/explain";
import { addCheckFailures, findPodEnd } from "../../../operations/diagnose/sandboxes";
import { type SiteAccess, SiteServers } from "../../../operations/observe/servers";
import { Snapshot } from "../../../operations/observe/snapshot";
import { readRestarts } from "../../../operations/observe/status/restarts";
import { SAMPLE_SIZE, sweepHosts } from "../../../operations/observe/sweep";
import { TaskReader } from "../../../operations/observe/tasks/siteTasks";
import { readTaskList } from "../../../operations/observe/tasks/taskList";
import { runPython } from "../../../operations/rescue/hosts";
import type { KeptProgram } from "../../../operations/rescue/manifest";
import { surveyChanges } from "../../../operations/backup/keepPrograms";
import type { RescueContext } from "../../../operations/rescue/site";
import { explainChecks } from "../../../provider/resources/marathonChecks";
import type { SitePlan } from "../../../site";
import type { NamedAgent } from "../../../site/plan/types";
import { AnsweringServer } from "../../fakes/answers";
import { servicesWith } from "../../fakes/plannedServices";
import { readHostStatus } from "./status/samples";

jest.mock("../../../operations/rescue/hosts", () => ({
    ...jest.requireActual<object>("../../../operations/rescue/hosts"),
    runPython: jest.fn(),
}));
jest.mock("../../../clients/discoveryReport", () => ({
    ...jest.requireActual<object>("../../../clients/discoveryReport"),
    readDiscoveryReport: jest.fn(),
}));
jest.setTimeout(120_000);

const address = "127.0.0.1";
const names = Array.from({ length: 1000 }, (_, index) => `w${index}`);
const [master, agent, marathon] = [new AnsweringServer({}), new AnsweringServer({}), new AnsweringServer({})];
const id = "web.instance-0a1b2c3d-0000-0000-0000-000000000000._app.1";
const tasks = [
    { task_id: { value: id }, framework_id: { value: "F" }, agent_id: { value: "S7" }, state: "TASK_RUNNING" },
];
const podTask = (start: number): string => id.replace("web", "pod").replace("_app.1", `main.${start}`);
const jobTask = "nightly_20260101000000abcde.0a1b2c3d-0000-0000-0000-000000000000";
const log = `W0101 10:00:00.0 1 health_checker.cpp:1] HTTP health check for task '${id}' failed: status 500`;
let plan: SitePlan;
let servers: SiteServers;

beforeAll(async () => {
    const [masterPort, port] = [await master.start(), await agent.start()].map((url) => Number(new URL(url).port));
    const spec = (host: string, service: object): object => ({
        host,
        preflight: {},
        connection: { address },
        service,
        artifacts: [],
        packages: [{ name: "mesos" }],
    });
    plan = {
        ...{
            cluster: "big",
            instances: [],
            zookeeper: { members: [] },
            schedulers: [],
            frameworks: [],
            workloads: { campaigns: [] },
        },
        masters: {
            members: [spec("m1", { kind: "mesosMaster", port: masterPort })],
            endpoints: [{ name: "m1", address, port: masterPort }],
        },
        pools: [
            { name: "work", agents: names.map((name) => spec(name, { kind: "mesosAgent", hostname: name, port })) },
        ],
        services: servicesWith({ loadBalancer: names.map((name) => spec(name, { kind: "loadBalancer", port })) }),
    } as unknown as SitePlan;
    const access = { plan, site: { ssh: {} }, passwords: new Map() } as unknown as SiteAccess;
    const urls = [await marathon.start()];
    servers = new SiteServers(access, { marathon: { urls }, metronome: { urls } });
    const pid = `slave(1)@${address}:${String(port)}`;
    master.answers = {
        GET_VERSION: {},
        GET_STATE: {
            get_state: {
                get_tasks: { tasks },
                get_agents: { agents: [{ agent_info: { id: { value: "S7" }, hostname: "w7" } }] },
            },
        },
        "/metrics/snapshot": { "master/elected": 1, "master/slaves_active": names.length },
        "/slaves": { slaves: names.map((hostname, index) => ({ id: `S${index}`, hostname, pid, port, active: true })) },
        "/tasks": {
            tasks: ["TASK_FAILED", "TASK_RUNNING"].map((state, index) => ({
                id: `${id}${index}`,
                state,
                statuses: [{ timestamp: Date.now() / 1000 }],
            })),
        },
    };
    marathon.answers = {
        "/v2/info": { frameworkId: "F" },
        "/v2/apps": { apps: [{ id: "/web" }, { id: "/w8" }] },
        "/v2/pods": [{ id: "/pod" }],
        "/v2/pods/pod::status": { instances: [{ agentId: "S7", containers: [{ containerId: podTask(2) }] }] },
        "/v1/jobs": [{ id: "nightly" }],
        "/v1/jobs/nightly": {
            id: "nightly",
            history: { failedFinishedRuns: [{ finishedAt: "2026-01-01T00:00:00Z", tasks: [jobTask] }] },
        },
        "/v2/apps/web": { app: { tasks: [{ id, slaveId: "S7", healthCheckResults: [{ alive: false }] }] } },
    };
});
beforeEach(() => {
    master.requests.length = 0;
    agent.answers = {
        GET_STATE: { get_state: { get_tasks: { launched_tasks: tasks } } },
        READ_FILE: { read_file: { size: log.length, data: Buffer.from(log).toString("base64") } },
    };
});
afterAll(() => Promise.all([master, agent, marathon].map((server) => server.stop())));

test("the status asks every host, a limited number at a time", async () => {
    const probes = { running: 0, peak: 0 };
    jest.spyOn(probeClient, "isHealthy").mockImplementation(async () => {
        probes.peak = Math.max(probes.peak, ++probes.running);
        await new Promise(setImmediate);
        probes.running--;
        return true;
    });
    const { problems, zones } = await readHostStatus(plan);
    const states = zones.flatMap(({ hosts }) => hosts).flatMap(({ services }) => services.map(({ state }) => state));
    expect([problems, states.length, new Set(states)]).toEqual([[], 2001, new Set(["leader", "active", "serving"])]);
    expect(probes.peak).toBe(192);
});

test("restarts are counted among the latest tasks", async () => {
    expect((await readRestarts(servers))?.get("/web")?.count).toBe(1);
    expect(master.requests.at(-1)).toBe("/tasks?framework_id=F&limit=5000");
});

test.each([
    [50, 50],
    [500, 1],
])("the connections of %i of 5,000 agents take %i requests", async (count, requests) => {
    const declaredAgents = Array.from({ length: 5000 }, (_, index) => ({ hostname: `w${index}` }) as NamedAgent);
    const ids = Array.from({ length: count }, (_, index) => `S${index}`);
    await new Snapshot({ declaredAgents, masters: servers.masters }).readDownAmong(ids);
    expect(master.requests.filter((request) => request.startsWith("/slaves"))).toHaveLength(requests);
});

describe("the tasks of a host", () => {
    const expected = { tasks: [{ id, host: "w7", health: "unhealthy" }], warnings: [] };

    test("come from its agent", async () => {
        expect(await readTaskList(servers, { name: "w7" })).toMatchObject(expected);
        expect(master.requests).toEqual([]);
    });

    test("come from the master if the agent does not list them", async () => {
        agent.answers = { GET_STATE: {} };
        expect(await readTaskList(servers, { name: "w7" })).toMatchObject(expected);
    });

    test("are not shown in place of an app with the same name", async () => {
        await expect(readTaskList(servers, { name: "w8" })).rejects.toThrow("matches app /w8, host w8");
    });
});

describe("the tasks of an app, pod or job", () => {
    const makeTask = (value: string, state: string): object => ({
        ...tasks[0],
        task_id: { value },
        framework_id: { value: value === jobTask ? "M" : "F" },
        state,
        statuses: [{ timestamp: 1, message: "Command exited with status 7" }],
    });
    const failed = [podTask(1), jobTask];
    const listIds = async (name: string, all = false): Promise<string[]> =>
        (await readTaskList(servers, { name, all })).tasks.map((task) => task.id);
    const hasReadAll = (): boolean => master.requests.some((call) => /^GET_(STATE|TASKS)$/.test(call));
    let usual: typeof master.answers;

    beforeEach(() => {
        usual = master.answers;
        const listed = failed.map((one) => ({ id: one, state: "TASK_FAILED", slave_id: "S7" }));
        const { slaves } = usual["/slaves"] as { slaves: { id: string; pid: string }[] };
        const agents = slaves.map(({ id: value, pid }) => ({ agent_info: { id: { value } }, pid }));
        master.answers = {
            ...usual,
            "/tasks": { tasks: [...listed, { id, slave_id: "S7" }] },
            GET_AGENTS: { get_agents: { agents } },
            GET_FRAMEWORKS: { get_frameworks: {} },
            GET_TASKS: { get_tasks: { tasks } },
        };
        const lists = {
            launched_tasks: [...tasks, makeTask(podTask(2), "TASK_RUNNING")],
            completed_tasks: failed.map((one) => makeTask(one, "TASK_FAILED")),
        };
        agent.answers = { GET_STATE: { get_state: { get_tasks: lists } } };
    });
    afterEach(() => void (master.answers = usual));

    test.each([
        ["/web", [id]],
        ["pod", [podTask(2), podTask(1)]],
        ["nightly", [jobTask]],
        [id, [id]],
    ])("come from the agents for %s", async (name, expected) => {
        expect([await listIds(name), hasReadAll()]).toEqual([expected, false]);
    });

    test("come from the master if an agent lacks an active one", async () => {
        agent.answers = {
            GET_STATE: { get_state: { get_tasks: { completed_tasks: [makeTask(`${id}0`, "TASK_FAILED")] } } },
        };
        expect([await listIds("/web"), hasReadAll()]).toEqual([[id], true]);
    });

    test("come from the master with --all", async () => {
        expect([await listIds("/web", true), hasReadAll()]).toEqual([[id], true]);
    });

    test("are followed on their agents", async () => {
        const found = await new TaskReader(servers).readTasksWith([], { kind: "app", name: "/web" });
        expect([found.tasks.some((task) => task.id === id), hasReadAll()]).toEqual([true, false]);
    });

    test("explain a failure", async () => {
        expect(await findPodEnd(servers, "/pod", "1970-01-01")).toMatchObject({ taskId: podTask(1), host: "w7" });
        const { reasons } = await explainScheduledJob(servers, "nightly", { mesos: undefined, nowMs: 0 });
        expect([JSON.stringify(reasons), hasReadAll()]).toEqual([expect.stringContaining("status 7"), false]);
    });

    test("hold a drain as their agent lists them, but only the master can say that there are none", async () => {
        const listHeld = async (): Promise<string[]> => (await servers.masters.listTasks("S7")).map((task) => task.id);
        const setUsed = (used: object[]): void => {
            master.answers = { ...master.answers, "/slaves": { slaves: [{ id: "S7", used_resources_full: used }] } };
        };
        await servers.masters.listAgents();
        expect([await listHeld(), hasReadAll()]).toEqual([[id, podTask(2)], false]);
        agent.answers = { GET_STATE: { get_state: {} } };
        setUsed([]);
        expect([await listHeld(), hasReadAll()]).toEqual([[], false]);
        setUsed([{ name: "cpus" }]);
        expect([await listHeld(), hasReadAll()]).toEqual([[id], true]);
    });
});

test("failed health checks are explained without the list of all tasks", async () => {
    const answer = makeAnswer({ kind: "app", name: "/web", state: "wrong", summary: "", reasons: [] });
    const failure = "HTTP health check failed: status 500";
    expect((await addCheckFailures(servers, answer, 0)).reasons).toMatchObject([{ evidence: [failure] }]);
    const masters = { masters: plan.masters.endpoints, operator: { principal: "operator", secret: "s" } };
    expect(await explainChecks(masters, "/web", 60, () => Promise.resolve(["S7", "gone"]))).toContain(failure);
    expect(master.requests).not.toContain("GET_STATE");
});

test.each([
    ["a sample, the master and a new host", "1.11.0", 52],
    ["all hosts once after an upgrade", "1.12.0", 1001],
])("a backup of programs asks %s", async (_, version, most) => {
    const release = { name: "mesos", package: "mesos", system: "debian-12" };
    const answer = Buffer.from(JSON.stringify([{ ...release, version, isInstalled: true }]));
    jest.mocked(runPython).mockClear().mockResolvedValue(answer);
    const context = { site: { plan, site: {} }, progress: { log: jest.fn() } } as unknown as RescueContext;
    const found = await surveyChanges(context, [
        { ...release, version: "1.11.0", hosts: names.slice(1) } as KeptProgram,
    ]);
    const known = found.filter(({ state }) => state !== undefined).map(({ host }) => host);
    expect(known).toEqual(expect.arrayContaining(["m1", "w0"]));
    expect([most - 1, most]).toContain(known.length);
    expect(runPython).toHaveBeenCalledTimes(known.length);
});

describe("a sweep", () => {
    const numbers = [...Array(3 * 10 * SAMPLE_SIZE).keys()];
    const sweep = (isUp: (host: number) => boolean | Promise<boolean>) =>
        sweepHosts("agents", numbers, async (host) => isUp(host), Boolean);

    test("ends early when nothing is reached, but not when two of three zones are down", async () => {
        expect((await sweep(() => false)).size).toBe(SAMPLE_SIZE);
        expect((await sweep((host) => host % 3 === 1)).size).toBe(numbers.length);
    });

    test("shows its progress on a terminal, and leaves no trace", async () => {
        jest.useFakeTimers();
        const write = jest.fn();
        const late = new Promise<boolean>((resolve) => setTimeout(resolve, 1500, true));
        const done = withProgressLine(() => sweep((host) => host > 0 || late), { isTTY: true, columns: 80, write });
        await jest.advanceTimersByTimeAsync(1500);
        jest.useRealTimers();
        await done;
        expect(write.mock.calls).toEqual([["\r\u001b[Kreading the site: 1919 of 1920 agents"], ["\r\u001b[K"]]);
    });
});
