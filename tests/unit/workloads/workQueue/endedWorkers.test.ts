/** Why workers have ended: from Mesos' updates and the framework's notices to the client of campaigns. */
import type { AddressInfo } from "node:net";
import { fetchEndedWorkers } from "../../../../clients/endedWorkers";
import type { TaskStatus } from "../../../../clients/scheduler";
import { startHttpServer } from "../../../../programs/service/httpServer";
import type { Waiting } from "../../../../programs/sharing/waiting";
import { workQueueRoutes } from "../../../../workloads/workQueue/program/main";
import { createWorkerId } from "../../../../workloads/workQueue/program/workers";
import { WorkerTracker } from "../../../../workloads/workQueue/program/workerTracker";
import { Site, work } from "../../programs/sharing/samples";
import { createConfig } from "./samples";

const PROJECT = "a b&c";

/** One worker fills the site's only agent. */
function startWorker() {
    const sizes = [{ name: "whole", cores: 8, memMiB: 7000, diskMiB: 1 }];
    const tracker = new WorkerTracker(createConfig({ role: "mc", sizes, filling: { roles: ["mc"], graceSec: 0 } }));
    const site = new Site([Array<number>(8).fill(1)]);
    const id = createWorkerId("whole", "1", PROJECT);
    const update = (status: Omit<TaskStatus, "task_id">): boolean =>
        tracker.updateTask({ task_id: { value: id }, agent_id: { value: "0" }, ...status }, Date.now());
    const review = (...waiting: Waiting[]): void => {
        const agents = site.agents.map((agent) => ({ ...agent, address: "192.0.2.7:5051" }));
        for (const nowMs of [1, 2].map((step) => Date.now() + 10 * step))
            tracker.review({ agents, roles: site.roles, waiting }, tracker.listOccupants(nowMs), nowMs);
    };
    update({ state: "TASK_RUNNING" });
    review();
    const listReasons = (): string[] => tracker.listEnded(PROJECT, Date.now()).map(({ reason }) => reason);
    return { id, tracker, site, update, review, listReasons };
}

const DISK = "Disk usage (800MB) exceeds quota (600MB)";

test.each<[Omit<TaskStatus, "task_id">[], string[]]>([
    [
        [{ state: "TASK_FAILED", reason: "REASON_CONTAINER_LIMITATION_DISK", message: DISK }],
        [`Mesos ended it: ${DISK}`],
    ],
    [[{ state: "TASK_UNREACHABLE" }, { state: "TASK_GONE" }], ["its agent was lost"]],
    [[{ state: "TASK_LOST" }], ["its agent was lost"]],
    [[{ state: "TASK_FAILED", message: "Command exited with status 77" }], ["it hung"]],
    [
        [{ state: "TASK_FAILED", message: "Command exited with status 137" }],
        ["it failed: Command exited with status 137"],
    ],
    // These lose no job.
    [[{ state: "TASK_FINISHED" }], []],
    [[{ state: "TASK_KILLING" }, { state: "TASK_KILLED" }], []],
    [[{ state: "TASK_FAILED", message: "Command exited with status 75" }], []],
])("after %j, the reasons are %j", (statuses, reasons) => {
    const { update, listReasons } = startWorker();
    statuses.forEach(update);
    expect(listReasons()).toEqual(reasons);
});

test.each<[Waiting | undefined, string]>([
    [work(2, { name: "app /web" }), "it was evicted for the app /web"],
    [work(2, { project: "v" }, { role: "relval" }), "it gave way to the role relval"],
    [undefined, "its host was drained"],
])("an eviction names its cause (%#)", (waiting, reason) => {
    const { tracker, site, update, review } = startWorker();
    if (waiting === undefined) site.troubles = { "0": "draining" };
    review(...(waiting === undefined ? [] : [waiting]));
    update({ state: "TASK_KILLING" });
    update({ state: "TASK_KILLED" });
    expect(tracker.listEnded(PROJECT, Date.now())).toMatchObject([{ reason, cause: "eviction" }]);
});

test("the list keeps the newest thousand, for an hour", () => {
    const { tracker, update, listReasons } = startWorker();
    for (let count = 1; count <= 1200; count++) {
        update({ state: "TASK_RUNNING" });
        update({ state: "TASK_FAILED", message: String(count) });
    }
    expect([listReasons().length, listReasons().at(-1)]).toEqual([1000, "it failed: 1200"]);
    expect(tracker.listEnded(PROJECT, Date.now() + 3_601_000)).toEqual([]);
});

test("the client finds the leader among the members, and returns nothing without one", async () => {
    const { id, tracker, update } = startWorker();
    update({ state: "TASK_FAILED", reason: "REASON_CONTAINER_LIMITATION_DISK", message: DISK });
    const servers = await Promise.all(
        [undefined, { tracker }].map((framework) =>
            startHttpServer(
                { port: 0, host: "127.0.0.1" },
                workQueueRoutes(jest.fn(), () => framework),
            ),
        ),
    );
    const urls = servers.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    try {
        expect(await fetchEndedWorkers(["no URL", ...urls], PROJECT)).toEqual([
            { id, timeMs: expect.any(Number) as number, reason: `Mesos ended it: ${DISK}`, cause: "disk" },
        ]);
        expect(await fetchEndedWorkers(urls, "other")).toEqual([]);
        expect(await fetchEndedWorkers(urls.slice(0, 1), PROJECT)).toEqual([]);
    } finally {
        servers.forEach((server) => server.close());
    }
    expect([await fetchEndedWorkers(urls, PROJECT), await fetchEndedWorkers([], PROJECT)]).toEqual([[], []]);
});
