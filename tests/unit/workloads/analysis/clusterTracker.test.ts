/** Which workers are started and ended, and what their notebook is told. */
import type { TaskState } from "../../../../clients/scheduler";
import { ClusterTracker } from "../../../../workloads/analysis/program/clusterTracker";
import type { Lease } from "../../../../workloads/analysis/program/requests";
import { createWorkerId } from "../../../../workloads/analysis/program/task";
import { config, leaseOf, offerOf, sizeOf } from "./samples";

let tracker: ClusterTracker;
let now: number;
beforeEach(() => {
    now = 1_000_000;
    tracker = new ClusterTracker(config, now);
});

const names = (count: number): number[] => [...Array(count).keys()];
const renew = (user: string, changes: Partial<Lease>) =>
    tracker.renewLease(user, leaseOf({ sentMs: ++now, ...changes }), now);
const update = (id: string, state: TaskState, message?: string) =>
    tracker.updateTask({ task_id: { value: id }, state, message }, now);

/** @returns ids of the tasks that then run */
function offer(user: string, host: string, cpus = 6): string[] {
    const offered = offerOf(user, host, cpus);
    const tasks = tracker.answerOffers([offered], now).launches.flatMap((launch) => launch.tasks);
    return tasks.map(({ kind: { cluster } }) => {
        const id = createWorkerId(cluster, tracker.unstartedNames(cluster)[0] ?? -1, "x");
        tracker.addLaunching(id, offered, now);
        update(id, "TASK_RUNNING");
        return id;
    });
}

function killedAfter(seconds: number): string[] {
    now += seconds * 1000;
    tracker.review(now);
    return tracker.takeWorkersToKill(now).map(({ id }) => id);
}

test("workers keep to their role, their agents, the room beside notebooks, and their user's limit", () => {
    renew("alice", { waiting: names(20) });
    const started = [
        offer("bob", "a"),
        offer("alice", "other"),
        offer("alice", "b"),
        offer("alice", "b"),
        offer("alice", "a"),
    ];
    expect(started.map(({ length }) => length)).toEqual([0, 0, 4, 0, 4]);
    expect(renew("alice", { waiting: names(20) }).problems).toEqual(["alice has reached the limit of 8 workers"]);
});

test("the users' workers together keep the quota of the parent role, whatever Mesos offers", () => {
    for (const user of ["alice", "bob"]) renew(user, { waiting: names(8) });
    expect([offer("alice", "a"), offer("bob", "c"), offer("alice", "b")].map(({ length }) => length)).toEqual([
        6, 4, 0,
    ]);
});

test("sizes that can never start are refused, and a long wait is explained", () => {
    expect(() => renew("alice", { size: sizeOf(7) })).toThrow(
        /fits on no agent; the largest have room for 6 CPUs, [^,]+, [^,]+$/,
    );
    expect(() => renew("alice", { size: sizeOf(11) })).toThrow("exceeds the quota of 10 CPUs");
    expect(renew("alice", { waiting: [0] }).problems).toEqual([]);
    killedAfter(0);
    now += 11_000;
    expect(renew("alice", { waiting: [0] }).problems).toEqual([expect.stringContaining("no worker yet")]);
});

test("a silent kernel gets no new workers, and loses the others when its lease expires", () => {
    renew("alice", { waiting: names(3) });
    const ids = offer("alice", "a", 1);
    const [starting = ""] = offer("alice", "a", 1);
    renew("alice", { connected: [0], waiting: [1, 2] });
    expect([killedAfter(30), offer("alice", "b")]).toEqual([[starting], []]);
    update(starting, "TASK_KILLED");
    expect([killedAfter(31), killedAfter(1), killedAfter(10)]).toEqual([ids, [], ids]);
});

test("neither an old request nor another user changes a cluster", () => {
    renew("alice", { waiting: [0] });
    const ids = offer("alice", "a");
    renew("alice", { sentMs: 5 });
    renew("bob", {});
    expect(killedAfter(1)).toEqual([]);
    renew("alice", {});
    expect(killedAfter(1)).toEqual(ids);
});

test("only clusters that may still run count towards the limit", () => {
    const open = (digit: string, port: number) => () =>
        renew("alice", { cluster: digit.repeat(16), scheduler: `tls://h:${port}` });
    for (const step of [open("1", 1), open("2", 2), open("3", 2)]) step();
    expect(open("4", 4)).toThrow("alice already has 2 clusters");
    now += 11_000;
    expect(open("4", 4)).not.toThrow();
});

test("after a restart, workers are kept for clusters that report again, and none is started twice", () => {
    for (const user of ["alice", "bob"]) update(`${user}.0123456789abcdef.0.2500-1000-10.x`, "TASK_RUNNING");
    expect([...tracker.tasks.values()][0]?.size).toEqual({ cpus: 2.5, memMiB: 1000, diskMiB: 10 });
    expect(killedAfter(50)).toEqual([]);
    renew("alice", { connected: [0, 1] });
    expect(offer("alice", "a")).toEqual([]);
    expect(killedAfter(11)).toEqual(["bob.0123456789abcdef.0.2500-1000-10.x"]);
});

test("an unreachable worker has ended, and is killed if it returns", () => {
    renew("alice", { waiting: [0] });
    const [id = ""] = offer("alice", "a");
    update(id, "TASK_UNREACHABLE");
    expect(renew("alice", { connected: [0] }).ended).toEqual([0]);
    update(id, "TASK_RUNNING");
    expect(killedAfter(1)).toEqual([id]);
});

test("a broken environment is explained, and costs other users no host", () => {
    renew("alice", { waiting: names(4) });
    for (const id of offer("alice", "a", 3)) update(id, "TASK_FAILED", "Command exited with status 127");
    expect(renew("alice", { waiting: names(4) }).problems[0]).toMatch(/on a has failed: \S+python3 is missing/);
    renew("bob", { waiting: [0] });
    expect([offer("alice", "a").length, offer("bob", "a").length]).toEqual([0, 1]);
});

test("a user whose own workers have just ended takes none from others", () => {
    for (const user of ["alice", "bob"]) renew(user, { waiting: names(6) });
    offer("alice", "a", 2);
    const ids = offer("bob", "a", 4);
    expect([killedAfter(0), killedAfter(6)]).toEqual([[], []]);
    for (const id of ids) update(id, "TASK_FINISHED");
    expect(killedAfter(1)).toEqual([]);
});

test("the room of retired workers is kept for the user who waits, but not for ever", () => {
    renew("alice", { waiting: names(8) });
    offer("alice", "a");
    renew("bob", { waiting: names(6) });
    expect(killedAfter(0)).toEqual([]);
    const retired = killedAfter(5);
    expect(retired).toHaveLength(4);
    for (const id of retired) update(id, "TASK_KILLED");
    expect(offer("alice", "a", 4)).toEqual([]);
    now += 11_000;
    renew("alice", { waiting: names(10) });
    renew("bob", { waiting: names(6) });
    expect(offer("alice", "a", 4)).toHaveLength(4);
    expect(killedAfter(1)).toEqual([]);
});
