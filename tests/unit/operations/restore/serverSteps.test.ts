/** The steps of a restore that end agents and tasks, stop an app, or call the site complete. */
import type { MarathonClient } from "../../../../clients/marathon/client";
import { requestMesos } from "../../../../clients/mesos/request";
import { ZooKeeperSession } from "../../../../clients/zookeeper/session";
import { UserError } from "../../../../common/errors";
import { pauseApp } from "../../../../operations/restore/data/pauseApp";
import { controlService, readAgentId } from "../../../../operations/rescue/hosts";
import { endFrameworks, forgetMasters, removeLostAgents } from "../../../../operations/restore/masters";
import { Progress } from "../../../../operations/rescue/progress";
import type { RescueContext } from "../../../../operations/rescue/site";
import type { RegistryFacts } from "../../../../operations/rescue/manifest";
import { completeSite, findMissingSettings } from "../../../../operations/restore/verify";
import type { UpRequest } from "../../../../stack/deploy/deployment";
import { liveApp } from "../../../fakes/completeAnswers";
import { createAgent, FakeMesos } from "../../../fakes/mesos/mesos";
import { Steps } from "../../../support/steps";

jest.mock("../../../../clients/marathon/client", () => ({ MarathonClient: jest.fn(() => marathon) }));
jest.mock("../../../../clients/mesos/request", () => ({
    ...jest.requireActual<object>("../../../../clients/mesos/request"),
    requestMesos: jest.fn(),
}));
jest.mock("../../../../operations/rescue/hosts", () => ({ controlService: jest.fn(), readAgentId: jest.fn() }));
jest.mock("../../../../common/poll", () => ({
    /** The time is over after the second look. */
    async pollUntil<T>(_: number, read: () => Promise<T>, isFinal: (result: T) => boolean): Promise<T> {
        const first = await read();
        return isFinal(first) ? first : read();
    },
}));
jest.mock("../../../../operations/restore/rehearsal/copy", () => ({ limitRehearsal: () => ["the rehearsal's"] }));
jest.mock("../../../../site/plan/routes", () => ({ routeTo: () => undefined, routeToMembers: () => undefined }));

let steps: Steps;
let mesos: FakeMesos;

/** These agents have not registered again. Their ids are their names in capitals. */
function missAgents(...hosts: string[]): void {
    for (const host of hosts) mesos.recovered.set(host.toUpperCase(), host);
}

const marathon = {
    listApps: jest.fn(),
    getDetailedStatus: jest.fn(),
    startDeployment: (...[, , path, body]: Parameters<MarathonClient["startDeployment"]>) =>
        steps.take(`${path} ${JSON.stringify(body)}`),
};

function createContext(): RescueContext {
    const agents = ["same", "wiped", "silent"].map((host) => ({
        host,
        service: { kind: "mesosAgent", hostname: host },
    }));
    const plan = {
        endpoints: { zookeeper: [], masters: [{ name: "m1", address: "192.0.2.1", port: 5050 }] },
        zookeeper: { members: [] },
        masters: { members: [] },
        operator: { principal: "operator", secret: "principal-operator" },
        schedulers: [{ kind: "marathon" }],
        pools: [{ agents }],
    };
    const stack = {
        readSecret: () => Promise.resolve(""),
        deploy: ({ args, isRefreshed }: UpRequest) =>
            steps.take(
                `${isRefreshed ? "refresh and deploy" : "deploy"} ${args.filter((_, index) => args[index - 1] === "--target").join()}`,
                0,
            ),
    };
    const site = {
        plan,
        site: { zookeeper: {}, masters: { zkPath: "/mesos" } },
        members: { registry: [{ host: "m1" }, { host: "m2" }] },
    };
    return { site, stack, progress: new Progress(() => undefined) } as unknown as RescueContext;
}

const reportApp = (tasksRunning: number) =>
    marathon.listApps.mockResolvedValue([liveApp({ id: "/web", tasksRunning })]);

beforeEach(() => {
    [steps, mesos] = [new Steps(), new FakeMesos({ a1: createAgent("S1") })];
    jest.mocked(requestMesos).mockImplementation(async (_, request) => {
        const response = mesos.answer("m1", request);
        for (const change of mesos.changes.splice(0)) await steps.take(change);
        return response;
    });
    reportApp(1);
    jest.mocked(controlService).mockImplementation(({ host }, verb) => steps.take(`${verb} ${host}`));
    jest.mocked(readAgentId).mockImplementation(({ host }) => Promise.resolve({ same: "SAME", wiped: "" }[host]));
    jest.spyOn(ZooKeeperSession, "open").mockResolvedValue({
        nodeExists: () => Promise.resolve(true),
        getChildren: (path: string) =>
            Promise.resolve(path === "/mesos" ? ["json.info_01", "log_replicas", "other"] : ["02"]),
        removeNode: (path: string) => steps.take(`remove ${path}`),
        close: () => Promise.resolve(),
    } as unknown as ZooKeeperSession);
});
afterAll(() => jest.restoreAllMocks());

describe("agents are marked as gone", () => {
    test("only if their disks have lost their ids, or they have left the site; then all masters start anew together", async () => {
        missAgents("same", "wiped", "silent", "left", "unknown");
        expect(await removeLostAgents(createContext(), ["left", "same"])).toEqual(["left", "wiped"]);
        expect(steps.lines).toEqual([
            "gone WIPED",
            "gone LEFT",
            "stop m1 + stop m2",
            "remove /mesos/json.info_01 + remove /mesos/log_replicas/02",
            "restart m1 + restart m2",
        ]);
    });

    test("and masters restarted only if one is lost", async () => {
        missAgents("same", "silent");
        expect([await removeLostAgents(createContext(), []), steps.lines]).toEqual([[], []]);
    });

    test("for good, or the restore stops", async () => {
        missAgents("wiped");
        mesos.onChange = () => missAgents("wiped");
        await expect(removeLostAgents(createContext(), [])).rejects.toThrow("marked these agents as gone: WIPED");
    });
});

test("a former master that stays in ZooKeeper stops the restore", async () => {
    steps.fail("remove /mesos/json.info_01", new Error("not allowed"));
    await expect(forgetMasters(createContext())).rejects.toThrow("not running: /mesos/json.info_01");
});

test("only the named frameworks are ended, and none whose scheduler is connected", async () => {
    const ids = ["twin", "connected", "other"];
    mesos.frameworks = ids.map((id) => ({ id, name: "marathon", isConnected: id === "connected" }));
    mesos.tasks = ids.map((id) => ({ id, frameworkId: id, agentId: "S1" }));
    await endFrameworks(mesos.connect(), ["twin", "connected"]);
    expect(mesos.changes).toEqual(["end twin"]);
});

describe("a restored site", () => {
    const [DEPLOY, COMPARE] = ["deploy the rehearsal's", "refresh and deploy the rehearsal's"];

    test.each([
        [true, [COMPARE]],
        [false, [DEPLOY, COMPARE]],
    ])("is always compared with its declaration (readable at once: %p)", async (isReadable, expected) => {
        expect([await completeSite(createContext(), isReadable), steps.lines]).toEqual([[], expected]);
    });

    test.each([true, false])(
        "has problems while agents or tasks are missing (readable at once: %p)",
        async (isReadable) => {
            missAgents("silent");
            reportApp(0);
            expect(await completeSite(createContext(), isReadable)).toEqual([
                "agents have not registered again: silent",
                "/web: 0 of 1 instances are healthy",
            ]);
        },
    );

    test("is not complete if the comparison fails, or the masters do not answer", async () => {
        steps.fail(COMPARE, new UserError("a1 is down"));
        expect(await completeSite(createContext(), false)).toEqual(["a1 is down"]);
        mesos.intercept = () => ({ status: 403 });
        await expect(completeSite(createContext(), false)).rejects.toThrow(UserError);
    });

    test("lacks the backup's quotas and weights that the masters do not report", async () => {
        for (const role of ["a", "b"]) mesos.quotas.set(role, { role });
        mesos.weights.set("a", 2).set("b", 1);
        const backup = { quotas: ["a", "b", "c"], weights: { a: 2, b: 2 } } as unknown as RegistryFacts;
        expect(await findMissingSettings(mesos.connect(), backup)).toEqual(["quota of c", "weight of b"]);
    });
});

describe("an app whose data is replaced", () => {
    const scale = (instances: number): string => `/v2/apps/db {"instances":${instances}}`;
    const pause = () => pauseApp(createContext(), { id: "/db", instances: 2 }, () => steps.take("replace"));

    function reportTask(app: string, state: string): void {
        const id = `${app}.instance-00000000-0000-0000-0000-000000000000._app.1`;
        mesos.frameworks = [{ id: "F1", name: "marathon" }];
        mesos.tasks = [{ id, state, frameworkId: "F1", agentId: "S1" }];
    }

    beforeEach(() => {
        marathon.getDetailedStatus.mockResolvedValue({ instances: 3, deployments: [] });
        reportTask("web", "TASK_RUNNING");
    });

    test.each([
        [3, 3],
        [0, 2],
    ])("is stopped first, and goes from %i instances back to %i", async (instances, expected) => {
        marathon.getDetailedStatus.mockResolvedValue({ instances, deployments: [] });
        await pause();
        expect(steps.lines).toEqual([scale(0), "replace", scale(expected)]);
    });

    test("keeps its data while a task is still there", async () => {
        reportTask("db", "TASK_KILLING");
        await expect(pause()).rejects.toThrow("/db still has tasks");
        expect(steps.lines).toEqual([scale(0)]);
    });

    test("does not start on a part of it", async () => {
        steps.fail("replace", new UserError("the disk is full"));
        await expect(pause()).rejects.toThrow("the disk is full");
        expect(steps.lines).toEqual([scale(0), "replace"]);
    });
});
