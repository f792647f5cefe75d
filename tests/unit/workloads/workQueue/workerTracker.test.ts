/** Which workers are launched and killed, and which offers are declined. */
import type { Offer, Resource, TaskState, TaskStatus } from "../../../../clients/scheduler";
import { markOfHost } from "../../../../programs/service/managerMark";
import { REFUSE_SEC } from "../../../../programs/service/placing";
import type { Backlog } from "../../../../workloads/workQueue/program/demand";
import { type MissingWorkers, placeWorkers } from "../../../../workloads/workQueue/program/placing";
import type { Size } from "../../../../workloads/workQueue/program/sizes";
import { createWorkerId, parseWorkerId } from "../../../../workloads/workQueue/program/workers";
import { WorkerTracker } from "../../../../workloads/workQueue/program/workerTracker";
import { createConfig, SAME, parseQueue, toManager } from "./samples";

const size = (name: string, cores: number, gpus = 0): Size => ({
    name,
    cores,
    cpus: cores,
    memMiB: 1000,
    diskMiB: 100,
    gpus,
});
const SMALL = size("small", 1);
const LARGE = size("large", 4);
const GPU = size("gpu", 1, 1);

const scalar = (name: string, value: number): Resource => ({ name, type: "SCALAR", scalar: { value } });
let number = 0;
const offer = (host: string, cpus: number, gpus = 0, mem = 100_000): Offer => ({
    id: { value: `offer-${number++}` },
    framework_id: { value: "f" },
    agent_id: { value: `agent-${host}` },
    hostname: host,
    resources: [
        scalar("cpus", cpus),
        scalar("mem", mem),
        scalar("disk", 100_000),
        ...(gpus > 0 ? [scalar("gpus", gpus)] : []),
    ],
});
const backlog = (project: string, count: number): Backlog => ({
    project,
    manager: toManager(SAME),
    queue: { ...parseQueue({}), waiting: count },
    groups: count > 0 ? [{ size: { cores: 1 }, count }] : [],
});

const AVOID = { failures: 2, earlySec: 60, avoidSec: 600, maxAvoidSec: 2000 };
const createTracker = (): WorkerTracker =>
    new WorkerTracker({
        ...createConfig(),
        sizes: [SMALL, LARGE],
        ceiling: {},
        avoid: AVOID,
        startSec: 300,
        role: "wq",
        roles: { mc: "mc-.*", never: "nobody" },
    });

const status = (id: string, state: TaskState, more: Partial<TaskStatus> = {}): TaskStatus => ({
    task_id: { value: id },
    state,
    ...more,
});

/** Launches workers as the framework does. @returns their ids */
function launch(tracker: WorkerTracker, offers: readonly Offer[], nowMs: number): string[] {
    const { launches } = tracker.answerOffers(offers, nowMs);
    const ids = launches.flatMap((placed) =>
        placed.tasks.map((task) => {
            const id = createWorkerId(task.kind.size.name, `u${number++}`, task.kind.project);
            tracker.addLaunching(id, placed.offer, nowMs);
            return id;
        }),
    );
    tracker.finishLaunch(nowMs);
    return ids;
}

/** Calls for the framework's default role. */
const offerCalls = (tracker: WorkerTracker, nowMs: number): string[] =>
    Object.entries(tracker.nextOfferCalls(nowMs))
        .filter(([, roles]) => (roles as string[]).includes("wq"))
        .map(([call]) => call);

describe("placing", () => {
    const missing = (project: string, workerSize: Size, count: number, role = "wq"): MissingWorkers => ({
        key: `${workerSize.name} ${project}`,
        project,
        size: workerSize,
        count,
        role,
    });
    test("fills each offer, with large workers first and projects in turn", () => {
        const { launches } = placeWorkers(
            [missing("a", SMALL, 9), missing("b", SMALL, 9), missing("a", LARGE, 1)],
            [offer("h1", 8)],
            new Map(),
            0,
        );
        expect(launches[0]?.tasks.map(({ kind }) => `${kind.project} ${kind.size.name}`)).toEqual([
            "a large",
            "a small",
            "b small",
            "a small",
            "b small",
        ]);
    });
    test("refuses resources for a time that depends on the reason", () => {
        const hosts = new Map([["bad", { failures: 1, times: 1, untilMs: 90_500, lastMessage: "x" }]]);
        const offers = [offer("tiny", 0.5), offer("bad", 8), offer("h1", 1), offer("h2", 2), offer("h3", 8)];
        const { launches, declines } = placeWorkers([missing("a", SMALL, 2)], offers, hosts, 500);
        expect(launches.map(({ offer: { hostname }, refuseSec }) => [hostname, refuseSec])).toEqual([
            ["h1", REFUSE_SEC.remainder],
            ["h2", REFUSE_SEC.notNeeded],
        ]);
        expect(declines.map(({ refuseSec, offerIds }) => [refuseSec, offerIds.length])).toEqual([
            [REFUSE_SEC.tooSmall, 1],
            [90, 1],
            [REFUSE_SEC.notNeeded, 1],
        ]);
    });
    test("answers every offer exactly once", () => {
        const offers = Array.from({ length: 50 }, (_, index) => offer(`h${index}`, index % 7));
        const { launches, declines } = placeWorkers(
            [missing("a", LARGE, 5), missing("b", SMALL, 20)],
            offers,
            new Map(),
            0,
        );
        const answered = [
            ...launches.map(({ offer: { id } }) => id.value),
            ...declines.flatMap(({ offerIds }) => offerIds),
        ];
        expect([...answered].sort()).toEqual(offers.map(({ id }) => id.value).sort());
    });
    test("reserves agents with GPUs for workers with GPUs", () => {
        const offers = [offer("gpu", 8, 2), offer("plain", 8)];
        const { launches } = placeWorkers([missing("a", SMALL, 1), missing("a", GPU, 3)], offers, new Map(), 0);
        expect(
            launches.map(({ offer: { hostname }, tasks }) => [hostname, tasks.map(({ kind }) => kind.size.name)]),
        ).toEqual([
            ["gpu", ["gpu", "gpu"]],
            ["plain", ["small"]],
        ]);
    });
    test("uses an offer only for its role, and refuses it for long if that role needs nothing", () => {
        const offerFor = (role: string, cpus: number): Offer => ({ ...offer(role, cpus), allocation_info: { role } });
        const { launches, declines } = placeWorkers(
            [missing("a", SMALL, 9), missing("b", SMALL, 1, "mc")],
            [offerFor("mc", 4), offerFor("wq", 2), offerFor("none", 8)],
            new Map(),
            0,
        );
        expect(
            launches.map(({ offer: { hostname }, tasks, refuseSec }) => [
                hostname,
                tasks.map(({ kind }) => kind.project),
                refuseSec,
            ]),
        ).toEqual([
            ["mc", ["b"], REFUSE_SEC.notNeeded],
            ["wq", ["a", "a"], REFUSE_SEC.remainder],
        ]);
        expect(declines.map(({ refuseSec }) => refuseSec)).toEqual([REFUSE_SEC.notNeeded]);
    });
    test("adds memory for the worker itself", () => {
        expect(placeWorkers([missing("a", SMALL, 1)], [offer("h", 1, 0, 1000)], new Map(), 0).launches).toEqual([]);
        expect(placeWorkers([missing("a", SMALL, 1)], [offer("h", 1, 0, 1064)], new Map(), 0).launches).toHaveLength(1);
    });
});

describe("offers", () => {
    test("are suppressed while no worker is missing, and revived when more workers are missing than before", () => {
        const tracker = createTracker();
        expect(offerCalls(tracker, 0)).toEqual(["suppress"]);
        expect(offerCalls(tracker, 1)).toEqual([]);
        tracker.setBacklogs([backlog("a", 2)], 10_000);
        expect(offerCalls(tracker, 10_000)).toEqual(["revive"]);
        expect(offerCalls(tracker, 12_000)).toEqual([]);
        tracker.setBacklogs([backlog("a", 3)], 13_000);
        expect(offerCalls(tracker, 13_000)).toEqual(["revive"]);
        tracker.setBacklogs([backlog("a", 4)], 13_100);
        expect(offerCalls(tracker, 13_100)).toEqual([]);
        expect(offerCalls(tracker, 14_100)).toEqual(["revive"]);
        launch(tracker, [offer("h", 3)], 15_000);
        tracker.setBacklogs([backlog("a", 4)], 17_000);
        expect(tracker.missing.map(({ count }) => count)).toEqual([1]);
        expect(offerCalls(tracker, 17_000)).toEqual([]);
        launch(tracker, [offer("h", 3)], 18_000);
        expect(offerCalls(tracker, 18_000)).toEqual(["suppress"]);
    });
    test("are suppressed and revived for each role separately", () => {
        const tracker = createTracker();
        expect(tracker.nextOfferCalls(0)).toEqual({ suppress: ["wq", "mc", "never"], revive: [] });
        tracker.setBacklogs([backlog("mc-1", 2)], 10_000);
        expect([tracker.nextOfferCalls(10_000), tracker.isSuppressed]).toEqual([
            { suppress: [], revive: ["mc"] },
            false,
        ]);
        tracker.setBacklogs([backlog("mc-1", 2), backlog("x", 1)], 20_000);
        expect(tracker.nextOfferCalls(20_000)).toEqual({ suppress: [], revive: ["wq"] });
        tracker.setBacklogs([backlog("x", 1)], 30_000);
        expect(tracker.nextOfferCalls(30_000)).toEqual({ suppress: ["mc"], revive: [] });
    });
    test("are revived when workers are missing again after all were launched, even without a suppress in between", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("a", 5)], 10_000);
        expect(offerCalls(tracker, 10_000)).toEqual(["revive"]);
        // After this launch, the rest of the offer is refused for an hour.
        expect(launch(tracker, [offer("h", 8)], 20_000)).toHaveLength(5);
        tracker.setBacklogs([backlog("a", 7)], 20_100);
        expect(offerCalls(tracker, 20_200)).toEqual(["revive"]);
    });
    test("are suppressed again after a new subscription or a lost call", () => {
        const tracker = createTracker();
        tracker.nextOfferCalls(0);
        tracker.forgetOfferCalls();
        expect(offerCalls(tracker, 1)).toEqual(["suppress"]);
    });
    test("are refused briefly while Mesos may still report earlier workers", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("a", 2)], 0);
        tracker.pauseUntil(2000);
        // The end of a recovery does not shorten a pause.
        tracker.recoverUntil(100);
        expect(offerCalls(tracker, 500)).toEqual([]);
        expect(tracker.answerOffers([offer("h", 8)], 500)).toMatchObject({
            launches: [],
            declines: [{ refuseSec: 2 }],
        });
        tracker.updateTask(
            status(createWorkerId("small", "x", "a"), "TASK_RUNNING", { agent_id: { value: "agent-h" } }),
            1000,
        );
        expect(tracker.missing.map(({ count }) => count)).toEqual([1]);
        expect(offerCalls(tracker, 2001)).toEqual(["revive"]);
    });
});

describe("workers", () => {
    test("have ids that contain size and project, whatever the project's name", () => {
        for (const project of ["alirelval_x", "a.b/c d", "ü%", "..", "a\nb"]) {
            const id = createWorkerId("small", "1a2b", project);
            expect(id).toMatch(/^[^/\\\s]+$/);
            expect(parseWorkerId(id)).toEqual({
                size: "small",
                project,
                launchedMs: expect.closeTo(Date.now(), -5) as number,
                canFinish: true,
            });
            // Version 1.3
            expect(parseWorkerId(`small.0a1b2c3d4f-tr2ab0.${encodeURIComponent(project)}`)).toMatchObject({
                project,
                canFinish: false,
            });
        }
        expect(["x", "a.b", "a..c", "a.b-1.%"].map(parseWorkerId)).toEqual([
            undefined,
            undefined,
            undefined,
            undefined,
        ]);
    });
    test("that fail in a row are reported, until one works", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("p", 4)], 0);
        const ids = launch(tracker, [offer("a", 4)], 0);
        const counts = ids.map((id, index) => {
            const message = "Container exited with status 2";
            tracker.updateTask(index < 3 ? status(id, "TASK_FAILED", { message }) : status(id, "TASK_FINISHED"), 1);
            return tracker.listFailing().map(({ count, taskId, agentId }) => [count, taskId, agentId]);
        });
        expect(counts).toEqual([[], [], [[3, ids[2], "agent-a"]], []]);
    });
    test("without setsid are no failures, and their project gets workers that are not asked to finish", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("p", 4)], 0);
        for (const id of launch(tracker, [offer("a", 4)], 0))
            tracker.updateTask(status(id, "TASK_FAILED", { message: "Command exited with status 78" }), 1);
        expect([tracker.listFailing(), tracker.avoidedHosts(2), [...tracker.abruptProjects]]).toEqual([[], [], ["p"]]);
    });
    test("are forgotten when Mesos does not know them; running tasks that are no workers are killed", () => {
        const tracker = createTracker();
        expect(tracker.updateTask(status("stranger", "TASK_RUNNING"), 0)).toBe(true);
        expect(tracker.updateTask(status("stranger", "TASK_FINISHED"), 0)).toBe(false);
        tracker.setBacklogs([backlog("a", 1)], 0);
        const [id = ""] = launch(tracker, [offer("h", 1)], 0);
        tracker.updateTask(status(id, "TASK_UNKNOWN"), 1);
        expect(tracker.tasks.size).toBe(0);
        expect(tracker.missing).toHaveLength(1);
    });
    test.each<TaskState>(["TASK_LOST", "TASK_GONE", "TASK_DROPPED", "TASK_KILLED", "TASK_UNREACHABLE", "TASK_FAILED"])(
        "are replaced at once after %s",
        (state) => {
            const tracker = createTracker();
            tracker.setBacklogs([backlog("a", 1)], 0);
            const [id = ""] = launch(tracker, [offer("h", 1)], 0);
            tracker.updateTask(status(id, "TASK_RUNNING"), 100);
            expect(offerCalls(tracker, 2000)).toEqual(["suppress"]);
            tracker.updateTask(status(id, state), 5000);
            expect(tracker.missing.map(({ count }) => count)).toEqual([1]);
            expect(offerCalls(tracker, 5000)).toEqual(["revive"]);
        },
    );
    test("count again when they return from an unreachable agent", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("a", 1)], 0);
        const [id = ""] = launch(tracker, [offer("h", 1)], 0);
        tracker.updateTask(status(id, "TASK_UNREACHABLE"), 1000);
        expect(tracker.missing).toHaveLength(1);
        tracker.updateTask(status(id, "TASK_RUNNING"), 2000);
        expect(tracker.missing).toHaveLength(0);
    });
    test("are replaced when they do not start in time", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("a", 1)], 0);
        const [id = ""] = launch(tracker, [offer("h", 1)], 0);
        tracker.updateTask(status(id, "TASK_STAGING"), 10);
        expect(tracker.removeStuckWorkers(299_000)).toEqual([]);
        expect(tracker.removeStuckWorkers(301_000).map((worker) => worker.id)).toEqual([id]);
        expect(tracker.missing).toHaveLength(1);
    });
    test("are forgotten when Mesos refuses their launch", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("a", 1)], 0);
        tracker.refuseLaunch(launch(tracker, [offer("h", 1)], 0), "bad task", 1);
        expect([tracker.tasks.size, tracker.counters.launched, tracker.missing.length]).toEqual([0, 0, 1]);
    });
    test("end the wait of a project without workers, which is measured once", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("a", 2)], 1000);
        const [first = "", second = ""] = launch(tracker, [offer("h", 2)], 1500);
        tracker.updateTask(status(first, "TASK_RUNNING"), 2500);
        tracker.updateTask(status(second, "TASK_RUNNING"), 9000);
        expect(tracker.waits).toEqual({ count: 1, sumMs: 1500, lastMs: 1500 });
    });
});

describe("hosts", () => {
    /** Runs a worker for a second. @returns whether one was launched */
    const runWorker = (
        tracker: WorkerTracker,
        host: string,
        nowMs: number,
        state: TaskState = "TASK_FAILED",
        more: Partial<TaskStatus> = {},
    ): boolean => {
        tracker.setBacklogs([backlog("a", 1)], nowMs);
        const [id] = launch(tracker, [offer(host, 1)], nowMs);
        if (id === undefined) return false;
        tracker.updateTask(status(id, "TASK_RUNNING"), nowMs + 100);
        tracker.updateTask(status(id, state, more), nowMs + 1000);
        return true;
    };
    test("are avoided only briefly when workers fail on most of them", () => {
        const tracker = createTracker();
        tracker.answerOffers(
            ["a", "b", "c"].map((host) => offer(host, 0)),
            0,
        );
        for (const host of ["a", "b", "c"]) {
            runWorker(tracker, host, 0);
            runWorker(tracker, host, 100);
        }
        expect(tracker.avoidedHosts(5000).map(({ host, untilMs }) => [host, untilMs])).toEqual([
            ["a", 601_100],
            ["b", 11_100],
            ["c", 11_100],
        ]);
        expect(runWorker(tracker, "b", 12_000)).toBe(true);
    });
    test("are not avoided for a manager that the framework could not reach either", () => {
        const tracker = createTracker();
        tracker.setBacklogs([backlog("a", 9)], 0);
        const ids = launch(tracker, [offer("sound", 9)], 0);
        tracker.setBacklogs([{ ...backlog("a", 9), isSilent: true }], 10_000);
        tracker.setBacklogs([backlog("a", 9)], 20_000);
        for (const id of ids)
            tracker.updateTask(status(id, "TASK_FAILED", { message: "exited with status 75" }), 30_000);
        expect([ids.length, tracker.avoidedHosts(30_000)]).toEqual([9, []]);
    });
    test("are avoided when workers never reach their manager, however long they have tried", () => {
        const tracker = createTracker();
        const message = "Command exited with status 75";
        const runIsolated = (nowMs: number, waitingTasks: number): void => {
            tracker.setBacklogs([backlog("a", 1)], nowMs);
            const [id = ""] = launch(tracker, [offer("cut", 1)], nowMs);
            tracker.updateTask(status(id, "TASK_RUNNING"), nowMs + 100);
            tracker.setBacklogs([backlog("a", waitingTasks)], nowMs + 100_000);
            tracker.updateTask(status(id, "TASK_FAILED", { message }), nowMs + 100_000);
        };
        // Without tasks, the manager may have ended.
        runIsolated(0, 0);
        runIsolated(200_000, 0);
        expect([tracker.avoidedHosts(300_000), tracker.counters.failed]).toEqual([[], 0]);
        runIsolated(400_000, 1);
        runIsolated(600_000, 1);
        expect(tracker.avoidedHosts(700_000)).toEqual([
            { host: "cut", untilMs: 1_300_000, reason: "cannot reach the manager of a" },
        ]);
    });
    test("are avoided when workers fail early, longer each time", () => {
        const tracker = createTracker();
        expect(runWorker(tracker, "bad", 0)).toBe(true);
        expect(runWorker(tracker, "bad", 5000, "TASK_FAILED", { message: "no such program" })).toBe(true);
        expect(runWorker(tracker, "bad", 10_000)).toBe(false);
        expect(runWorker(tracker, "good", 10_000, "TASK_FINISHED")).toBe(true);
        expect(tracker.avoidedHosts(10_000)).toEqual([{ host: "bad", untilMs: 606_000, reason: "no such program" }]);
        // After the avoidance, one failure is enough.
        expect(runWorker(tracker, "bad", 607_000)).toBe(true);
        expect(tracker.avoidedHosts(609_000).map(({ untilMs }) => untilMs)).toEqual([608_000 + 1_200_000]);
        expect(runWorker(tracker, "bad", 1_810_000)).toBe(true);
        expect(tracker.avoidedHosts(1_812_000).map(({ untilMs }) => untilMs)).toEqual([1_811_000 + 2_000_000]);
    });
    test("are not avoided if a worker succeeds between the failures", () => {
        const tracker = createTracker();
        runWorker(tracker, "h", 0);
        runWorker(tracker, "h", 5000, "TASK_FINISHED");
        runWorker(tracker, "h", 10_000);
        expect(tracker.avoidedHosts(12_000)).toEqual([]);
    });
    test.each<[TaskState, Partial<TaskStatus>]>([
        ["TASK_LOST", {}],
        ["TASK_KILLED", {}],
        ["TASK_GONE", {}],
        ["TASK_FAILED", { reason: "REASON_CONTAINER_LIMITATION_MEMORY" }],
    ])("are not avoided after %s %j", (state, more) => {
        const tracker = createTracker();
        for (let round = 0; round < 5; round++) runWorker(tracker, "h", round * 5000, state, more);
        expect(tracker.avoidedHosts(30_000)).toEqual([]);
    });
    test("are not avoided when Mesos rejects a task, which pauses launches", () => {
        const tracker = createTracker();
        runWorker(tracker, "h", 0, "TASK_ERROR", { message: "user is not allowed" });
        expect(tracker.isPaused(2000)).toBe(true);
        expect(tracker.isPaused(3100)).toBe(false);
        runWorker(tracker, "h", 4000, "TASK_ERROR");
        expect(tracker.avoidedHosts(10_000)).toEqual([]);
        expect(tracker.lastError).toContain("h: ");
    });
});

test("the workers of a campaign's former host are evicted, also by a framework that has restarted since", () => {
    const tracker = createTracker();
    const ids = [markOfHost("10.0.0.1"), markOfHost("10.0.0.2"), undefined].map((mark) =>
        createWorkerId("small", "u", "mc-a", 0, true, mark),
    );
    for (const id of ids) tracker.updateTask(status(id, "TASK_RUNNING", { agent_id: { value: "agent-a" } }), 0);
    const listEvicted = (): string[] =>
        tracker.review(undefined, tracker.listOccupants(0), 0).map(({ kind, occupant }) => `${kind} ${occupant.id}`);
    expect(listEvicted()).toEqual([]);
    tracker.declaredManagers = new Map([["mc-a", { host: "10.0.0.2", port: 9123 }]]);
    expect(listEvicted()).toEqual([`evict ${ids[0]}`]);
    expect(parseWorkerId(ids[0] ?? "")).toMatchObject({ project: "mc-a", launchedMs: 0, canFinish: true });
});
