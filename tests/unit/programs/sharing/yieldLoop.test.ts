/** How decisions to make room reach the workers, on a clock of the test. yielding.test.ts has the decisions. */
import type { FrameworkParts } from "../../../../programs/service/framework";
import { readMaster } from "../../../../programs/service/readMaster";
import type { Occupant } from "../../../../programs/sharing/room";
import type { SharingConfig } from "../../../../programs/sharing/settings";
import type { Notice } from "../../../../programs/sharing/yielding";
import { type YieldingTracker, YieldLoop } from "../../../../programs/sharing/yieldLoop";
import type { Size } from "../../../../workloads/workQueue/program/sizes";
import { describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import { createConfig, SAME, toManager } from "../../workloads/workQueue/samples";

jest.mock("../../../../programs/service/readMaster");
jest.mock("node:timers/promises", () => ({
    setTimeout: (ms: number) => new Promise((resolve) => setTimeout(resolve, ms)),
}));

const worker = (id: string) => ({ id, agentId: `agent of ${id}`, project: "sim" }) as Occupant;
const notice = (kind: Notice["kind"], id: string) =>
    ({ kind, occupant: worker(id), reason: "for job x", cause: "" }) as Notice;
const pass = (ms: number): Promise<void> => jest.advanceTimersByTimeAsync(ms);

function answerAfter(ms: number): void {
    jest.mocked(readMaster).mockImplementation(async (_master, path) => {
        if (ms > 0) await new Promise((resolve) => setTimeout(resolve, ms));
        return path === "/roles" ? { roles: [{ name: "batch" }] } : { slaves: [] };
    });
}

function createLoop(notices: Notice[] = [], takesTurns = false) {
    const scheduler = {
        master: "m1:5050" as string | undefined,
        killTask: jest.fn(() => Promise.resolve()),
        shutdownExecutor: jest.fn(() => Promise.resolve()),
    };
    const tracker = {
        takesTurns,
        isBusy: true,
        isPaused: jest.fn(() => false),
        listOccupants: jest.fn(() => [worker("a")]),
        review: jest.fn<Notice[], Parameters<YieldingTracker["review"]>>(() => notices),
    };
    const log: string[] = [];
    const parts = { config: { queues: [], agentKinds: [] }, log: (line: string) => log.push(line) };
    const loop = new YieldLoop(parts as unknown as FrameworkParts & { config: SharingConfig }, scheduler, tracker);
    const listReviewTimes = (): number[] => tracker.review.mock.calls.map(([, , nowMs]) => nowMs);
    return { loop, scheduler, tracker, log, listReviewTimes };
}

beforeEach(() => {
    jest.useFakeTimers({ now: 0 });
    jest.mocked(readMaster).mockReset();
    answerAfter(0);
});
afterEach(() => jest.useRealTimers());

describe("notices", () => {
    test("a worker is asked to finish by a KILL without a grace period, and evicted by a SHUTDOWN", async () => {
        const { loop, scheduler, log } = createLoop([
            notice("finish", "a"),
            notice("evict", "b"),
            notice("finish", "c"),
        ]);
        void loop.run();
        await pass(0);
        expect(scheduler.killTask.mock.calls).toEqual([
            ["a", "agent of a"],
            ["c", "agent of c"],
        ]);
        expect(scheduler.shutdownExecutor.mock.calls).toEqual([["b", "agent of b"]]);
        expect(log).toEqual(["2 workers of sim asked to leave for job x", "1 worker of sim evicted for job x"]);
    });

    test("a worker's task has 30 days to finish, and 5 seconds when it is evicted", () => {
        const config = createConfig();
        const task = describeWorkerTask("small.1.p", "p", config.sizes[0] as Size, config, toManager(SAME));
        expect(task.kill_policy).toEqual({ grace_period: { nanoseconds: 30 * 86_400e9 } });
        expect(task.command?.environment?.variables).toContainEqual({
            name: "MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD",
            value: "5secs",
        });
    });

    test("one that is lost holds up no other, and the next review repeats it", async () => {
        const { loop, scheduler, log } = createLoop([notice("finish", "a"), notice("evict", "b")]);
        scheduler.killTask.mockRejectedValueOnce(new Error("HTTP 503"));
        void loop.run();
        await pass(0);
        expect(scheduler.shutdownExecutor).toHaveBeenCalledTimes(1);
        await pass(5000);
        expect(scheduler.killTask).toHaveBeenCalledTimes(2);
        expect(log.join()).not.toContain("failed");
    });

    test("none is sent by an instance that has stopped during its survey", async () => {
        const { loop, scheduler, tracker } = createLoop([notice("evict", "a")]);
        answerAfter(100);
        const ended = jest.fn();
        void loop.run().then(ended);
        await pass(50);
        loop.stop();
        await pass(60_000);
        expect(tracker.review).not.toHaveBeenCalled();
        expect(scheduler.shutdownExecutor).not.toHaveBeenCalled();
        expect(ended).toHaveBeenCalled();
    });
});

describe("surveys", () => {
    test("a review gets the workers from before the survey, and the time after it", async () => {
        const { loop, tracker } = createLoop();
        answerAfter(100);
        void loop.run();
        await pass(50);
        tracker.listOccupants.mockReturnValue([]);
        await pass(50);
        expect(tracker.review.mock.calls).toEqual([[{ agents: [], waiting: [] }, [worker("a")], 100]]);
    });

    test.each([
        [false, ["m1:5050/slaves"]],
        [true, ["m1:5050/slaves", "m1:5050/roles"]],
    ])("roles are read only for taking turns: %p", async (takesTurns, asked) => {
        void createLoop([], takesTurns).loop.run();
        await pass(0);
        expect(jest.mocked(readMaster).mock.calls.map(([master = "", path]) => master + path)).toEqual(asked);
    });

    test.each<[string, (parts: ReturnType<typeof createLoop>, isSo: boolean) => unknown]>([
        ["has no master", ({ scheduler }, isSo) => (scheduler.master = isSo ? undefined : "m1:5050")],
        ["is idle", ({ tracker }, isSo) => (tracker.isBusy = !isSo)],
        ["is paused", ({ tracker }, isSo) => tracker.isPaused.mockReturnValue(isSo)],
    ])("there are none while the framework %s, and one soon afterwards", async (_, set) => {
        const parts = createLoop();
        set(parts, true);
        void parts.loop.run();
        await pass(6000);
        expect(readMaster).not.toHaveBeenCalled();
        set(parts, false);
        await pass(250);
        expect(parts.listReviewTimes()).toEqual([6250]);
    });

    test.each([
        [100, 5000],
        [2000, 20_000],
        [9000, 60_000],
    ])("an answer that takes %i ms is followed by one pause of %i ms", async (answerMs, pauseMs) => {
        const { loop, listReviewTimes } = createLoop();
        answerAfter(answerMs);
        void loop.run();
        answerAfter(0);
        await pass(answerMs + pauseMs + 5000);
        expect(listReviewTimes()).toEqual([answerMs, answerMs + pauseMs, answerMs + pauseMs + 5000]);
    });

    test("a review takes place even if the master does not answer", async () => {
        const { loop, tracker } = createLoop();
        jest.mocked(readMaster).mockRejectedValue(new Error("HTTP 503"));
        void loop.run();
        await pass(0);
        expect(tracker.review.mock.calls).toEqual([[undefined, [worker("a")], 0]]);
    });

    test("an error is logged, and does not end the loop", async () => {
        const { loop, tracker, log, listReviewTimes } = createLoop();
        tracker.review.mockImplementationOnce(() => {
            throw new Error("odd answer");
        });
        void loop.run();
        await pass(5000);
        expect(log).toEqual(["survey failed: Error: odd answer"]);
        expect(listReviewTimes()).toEqual([0, 5000]);
    });
});
