/** Hosts that a manager has blocked. Debian's 9.9 and 7.16.4 both list them in `workers_blocked`. */
import type { Offer } from "../../../../clients/scheduler";
import type { Backlog } from "../../../../workloads/workQueue/program/demand";
import { createWorkerId } from "../../../../workloads/workQueue/program/workers";
import { WorkerTracker } from "../../../../workloads/workQueue/program/workerTracker";
import { createConfig, SAME, parseQueue, toManager } from "./samples";

const backlog = (blocked: unknown, project = "mc"): Backlog => ({
    project,
    manager: toManager(SAME),
    queue: parseQueue({ tasks_waiting: 1, workers_blocked: blocked }),
    groups: [{ size: { cores: 1 }, count: 1 }],
});

const offer = (hostname: string): Offer => ({
    id: { value: "o" },
    framework_id: { value: "f" },
    agent_id: { value: "a" },
    hostname,
    url: { address: { ip: "10.0.0.4" } },
    resources: ["cpus", "mem", "disk"].map((name) => ({ name, type: "SCALAR", scalar: { value: 100_000 } })),
});

function track(...backlogs: Backlog[]): WorkerTracker {
    const tracker = new WorkerTracker(createConfig());
    tracker.setBacklogs(backlogs, 0);
    return tracker;
}

const listStarted = (tracker: WorkerTracker, host = "n4"): string[] =>
    tracker.answerOffers([offer(host)], 0).launches.flatMap(({ tasks }) => tasks.map(({ kind }) => kind.project));

test.each<[unknown, string, string[]]>([
    [["N4.example.org"], "n4.example.org", []],
    [["n4"], "n4.example.org", []],
    [["n4.example.org"], "n4", []],
    [["10.0.0.4"], "n4", []],
    [["n4.example.com", "n40"], "n4.example.org", ["mc"]],
    [["10.0.0.5", "10"], "10.0.0.4", ["mc"]],
    [[null, 4, {}], "n4", ["mc"]],
    ["n4", "n4", ["mc"]],
])("with %j blocked, %s gets workers of %j", (blocked, host, started) => {
    expect(listStarted(track(backlog(blocked)), host)).toEqual(started);
});

test("other projects, and other managers of the project, still use the host", () => {
    expect(listStarted(track(backlog(["n4"]), backlog([], "other")))).toEqual(["other"]);
    expect(listStarted(track(backlog(["n4"]), backlog([])))).toContain("mc");
});

test("offers are revived once when a block is lifted, even right after another revive", () => {
    const tracker = track(backlog(["n4", "n5"]));
    const revivesAfter = (blocked: string[], nowMs: number): boolean => {
        tracker.setBacklogs([backlog(blocked)], nowMs);
        const { revive } = tracker.nextOfferCalls(nowMs);
        tracker.finishLaunch(nowMs);
        return revive.length > 0;
    };
    expect(revivesAfter(["n4", "n5"], 1000)).toBe(true);
    expect([1500, 2000, 3000].map((nowMs) => revivesAfter(["n5"], nowMs))).toEqual([false, true, false]);
    expect(listStarted(tracker)).toEqual(["mc"]);
});

test.each([
    [["n4"], 0],
    [[], 1],
])("with %j blocked, workers that leave at once make %i faults", (blocked, faults) => {
    const tracker = track(backlog(blocked));
    for (const suffix of ["a", "b", "c"]) {
        const id = createWorkerId("small", suffix, "mc");
        tracker.addLaunching(id, offer("n4"), 0);
        tracker.updateTask({ task_id: { value: id }, state: "TASK_FINISHED" }, 100);
    }
    tracker.setBacklogs([backlog(blocked)], 5000);
    expect([tracker.describeFaults().size, tracker.avoidedHosts(5000)]).toEqual([faults, []]);
});
