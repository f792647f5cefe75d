/** The framework's status as metrics and as a page. */
import { frameworkRoutes } from "../../../../programs/service/frameworkStatus";
import {
    formatWorkQueueMetrics,
    formatWorkQueuePage,
    type WorkQueueStatus,
} from "../../../../workloads/workQueue/program/report";

const STANDBY: WorkQueueStatus = { name: "wq", version: "1", leader: "h2:9099", leads: false, troubles: [] };
const LEADER: WorkQueueStatus = {
    ...STANDBY,
    leads: true,
    master: "m1:5050",
    suppressed: false,
    catalogs: [{ address: "c1:9097" }, { address: "c2:9097", error: "refused" }],
    managers: [
        { project: 'a "b"\n', address: "h:1", waiting: 3, onWorkers: 1, workersConnected: 1 },
        { project: 'a "b"\n', address: "h:2", waiting: 4, onWorkers: 0, workersConnected: 0 },
        { project: "<script>", address: "h:3", waiting: 0, onWorkers: 0, workersConnected: 0, error: "gone" },
    ],
    workers: [{ project: "<script>", size: "small", state: "running", count: 2 }],
    wanted: [{ project: "<script>", size: "small", count: 5 }],
    missing: [{ project: "<script>", size: "small", count: 3 }],
    misfits: [{ project: "a", count: 2, task: "99 cores" }],
    avoided: [{ host: "bad", until: "2026-01-01T00:00:00.000Z", reason: "exit 127" }],
    counters: { launched: 9, finished: 5, failed: 1, lost: 1, offers: 20, declined: 12 },
    waits: { count: 2, sumMs: 3500, lastMs: 1500 },
    lastError: "",
    troubles: ["c2 does not answer"],
};

test("metrics have Prometheus' format, with sums by project", () => {
    const text = formatWorkQueueMetrics(LEADER);
    expect(
        text
            .split("\n")
            .filter(
                (line) =>
                    line !== "" &&
                    !/^(# (HELP|TYPE) \w+ .+|\w+(\{(\w+="([^"\\\n]|\\.)*",?)+\})? \d+(\.\d+)?)$/.test(line),
            ),
    ).toEqual([]);
    expect(text).toContain('workqueue_framework_tasks_waiting{project="a \\"b\\"\\n"} 7\n');
    expect(text).toContain('workqueue_framework_catalog_up{catalog="c2:9097"} 0\n');
    expect(text).toContain('workqueue_framework_workers{project="<script>",size="small",state="running"} 2\n');
    expect(text).toContain("workqueue_framework_first_worker_seconds_sum 3.5\n");
    const types = text.split("\n").filter((line) => line.startsWith("# TYPE"));
    expect(new Set(types).size).toBe(types.length);
});

test("an instance on standby names the leader, and reports no workers", () => {
    expect(formatWorkQueueMetrics(STANDBY)).toContain("workqueue_framework_leader 0\n");
    expect(formatWorkQueueMetrics(STANDBY)).not.toContain("workers");
    expect(formatWorkQueuePage(STANDBY)).toContain('the leader is <a href="http://h2:9099/">h2:9099</a>');
});

test("names from others are escaped on the page", () => {
    const page = formatWorkQueuePage(LEADER);
    // The one that updates the page.
    expect(page.match(/<script>/g)).toHaveLength(1);
    expect(page).toContain("&lt;script&gt;");
    for (const text of ["99 cores", "exit 127", "bad", "c2 does not answer"]) expect(page).toContain(text);
});

test.each(["/", "/status.json", "/metrics", "/health"])("%s is served", async (path) => {
    const routes = frameworkRoutes(() => LEADER, formatWorkQueuePage, formatWorkQueueMetrics);
    expect((await routes.request(path)).status).toBe(200);
});
