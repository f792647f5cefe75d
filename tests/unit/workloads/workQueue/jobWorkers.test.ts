/** The workers of campaigns: how many, how large, and with which /tmp. */
import { sizeOfJob } from "../../../../workloads/workQueue/program/sizes";
import { describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import { createWorkerId } from "../../../../workloads/workQueue/program/workers";
import { WorkerTracker } from "../../../../workloads/workQueue/program/workerTracker";
import { createConfig, SAME, parseQueue, toManager } from "./samples";

const SIZE = sizeOfJob({ cores: 2, memMiB: 700, diskMiB: 900, gpus: 0 }, []);
const manager = toManager(SAME);

function track(count: number, workersConnected = 0, sizes: object[] = []): WorkerTracker {
    const tracker = new WorkerTracker(createConfig({ sizes }));
    const queue = { ...parseQueue({}), workersConnected, coresConnected: 64 * workersConnected };
    tracker.setBacklogs([{ project: "p", manager, queue, groups: [{ size: {}, workerSize: SIZE.name, count }] }], 0);
    return tracker;
}

test("each task gets a worker of its own size, except those on other people's workers", () => {
    const large = { name: "large", cores: 10, cpus: 3, memMiB: 64_000, diskMiB: 64_000 };
    expect(track(7).missing).toMatchObject([{ count: 7, size: SIZE }]);
    expect(track(7, 2, [large]).missing).toMatchObject([{ count: 5, size: { ...SIZE, cpus: 0.6 } }]);
});

test("a job that exceeds its memory is its campaign's business", () => {
    const tracker = track(1);
    for (const suffix of "1234") {
        const taskId = { value: createWorkerId(SIZE.name, suffix, "p") };
        tracker.updateTask({ task_id: taskId, state: "TASK_RUNNING" }, 0);
        tracker.updateTask({ task_id: taskId, state: "TASK_FAILED", reason: "REASON_CONTAINER_LIMITATION_MEMORY" }, 1);
    }
    expect(tracker.listEnded("p", 2).map(({ cause }) => cause)).toEqual(Array(4).fill("memory"));
    expect([tracker.listFailing(), tracker.describeMemoryKills()]).toEqual([[], []]);
});

test.each([
    [{}, "tmp", [{ host_path: "tmp", container_path: "/tmp", mode: "RW" }]],
    [{ lacksMounts: true }, "tmp", undefined],
    [{ container: { image: "sim", containerizer: "docker", privileged: false } } as const, "/tmp", []],
])("with %j, the worker empties %s", (more, value, volumes) => {
    const { command, container } = describeWorkerTask("id", "p", SIZE, { ...createConfig(), ...more }, manager);
    expect(command?.environment?.variables).toContainEqual({ name: "WORKER_TMP", value });
    expect(container).toEqual(volumes && expect.objectContaining({ volumes }));
});
