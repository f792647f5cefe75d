/** Workers that do not fit their manager. */
import type { Offer, TaskStatus } from "../../../../clients/scheduler";
import { incompatibleReleases, protocolOf } from "../../../../workloads/workQueue/program/versions";
import { createWorkerId } from "../../../../workloads/workQueue/program/workers";
import { WorkerTracker } from "../../../../workloads/workQueue/program/workerTracker";
import { createConfig, RECORDS, toManager } from "./samples";

test.each([
    ["debian", 9],
    ["workQueue716", 11],
    ["vine710", 9],
    ["vine716", 12],
] as const)("the record %s means protocol %d", (name, protocol) =>
    expect(protocolOf(toManager(RECORDS[name]))).toBe(protocol),
);

test.each<[string, object, boolean]>([
    ["7.5", {}, true],
    ["7.4", {}, false],
    ["7.30", {}, true],
    ["7.16", { version: "7.30.0" }, true],
    ["7.16", { version: "7.30.0", protocol: 12 }, false],
    ["7.6", { version: "8.0.0 DEVELOPMENT", protocol: undefined }, true],
    ["debian", { version: "7.4.16", protocol: undefined }, true],
    ["debian", { version: "7.4.16", protocol: undefined, ssl: true }, false],
])("a worker %s is tried for a current record with %j: %s", (release, changes, isTried) =>
    expect(incompatibleReleases(toManager({ ...RECORDS.workQueue716, ...changes })).includes(release)).toBe(!isTried),
);

const OFFERS = Array.from({ length: 10 }, (_, index): Offer => ({
    id: { value: `offer-${index}` },
    framework_id: { value: "f" },
    agent_id: { value: `agent-${index}` },
    hostname: `host-${index}`,
    resources: Object.entries({ cpus: 4, mem: 1e5, disk: 1e5 }).map(([name, value]) => ({
        name,
        type: "SCALAR",
        scalar: { value },
    })),
}));

type End = Omit<TaskStatus, "task_id">;
const exit = (status: number): End => ({
    state: status === 0 ? "TASK_FINISHED" : "TASK_FAILED",
    message: `Command exited with status ${status}`,
});

/** Two minutes with ten waiting tasks. @param endOn how a worker ends at once on this host; undefined if it works */
function simulate(recordAt: (sec: number) => object, endOn: (host: string) => End | undefined): WorkerTracker {
    const tracker = new WorkerTracker(createConfig());
    for (let nowMs = 1000; nowMs <= 120_000; nowMs += 1000) {
        const manager = toManager(recordAt(nowMs / 1000));
        const queue = { ...manager.queue, workersConnected: tracker.tasks.size };
        tracker.setBacklogs([{ project: "p", manager, queue, groups: [{ size: {}, count: 10 }] }], nowMs);
        const { launches } = tracker.answerOffers(OFFERS, nowMs);
        for (const offer of launches.flatMap((launch) => launch.tasks.map(() => launch.offer))) {
            const id = createWorkerId("small", String(tracker.counters.launched), "p");
            tracker.addLaunching(id, offer, nowMs);
            tracker.updateTask({ task_id: { value: id }, state: "TASK_RUNNING" }, nowMs);
            const end = endOn(offer.hostname);
            if (end !== undefined) tracker.updateTask({ task_id: { value: id }, ...end }, nowMs + 100);
        }
    }
    return tracker;
}

test.each([
    [
        "workQueue716",
        76,
        "work_queue_worker is incompatible with the manager (CCTools 7.16.4 FINAL, Work Queue protocol 11); name a program or image of CCTools 7.5 to 7.17",
    ],
    ["workQueue716", 0, "disconnects work_queue_worker at once"],
    ["vine716", 127, "vine_worker cannot be run"],
] as const)("workers for %s that exit with %d are reported once, and no host is blamed", (name, status, message) => {
    const tracker = simulate(
        () => RECORDS[name],
        () => exit(status),
    );
    expect([...tracker.describeFaults().values()]).toEqual([expect.stringContaining(message)]);
    expect(tracker.counters.launched).toBeLessThan(30);
    expect(tracker.avoidedHosts(120_000)).toEqual([]);
});

test("a project finds the hosts that have the right version", () => {
    const tracker = simulate(
        () => RECORDS.workQueue716,
        (host) => (host < "host-5" ? exit(76) : undefined),
    );
    expect(tracker.tasks.size).toBe(10);
});

test("workers that exit with their short-lived managers are no fault", () => {
    const tracker = simulate(
        (sec) => ({ ...RECORDS.debian, starttime: sec }),
        () => exit(0),
    );
    expect([tracker.describeFaults().size, tracker.counters.launched]).toEqual([0, 1200]);
});
