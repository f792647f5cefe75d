import { summarizeApp } from "../../../../clients/marathon/status";
import { healthResultsOf } from "../../../../clients/marathon/taskHealth";
import type { JsonObject } from "../../../../common/json";
import { liveApp } from "../../../fakes/completeAnswers";

const inGrace = { alive: false, consecutiveFailures: 0 };
const failedAt = (time: string): JsonObject => ({
    alive: false,
    consecutiveFailures: 2,
    lastFailure: `2027-01-01T${time}:00.000Z`,
});

test("the success of an earlier task does not count", () => {
    const healthCheckResults = [{ alive: true, lastSuccess: "2027-01-01T09:59:00.000Z" }, inGrace];
    const { tasks } = liveApp({ tasks: [{ stagedAt: "2027-01-01T10:00:00.000Z", healthCheckResults }] });
    expect(tasks?.map(healthResultsOf)).toEqual([[]]);
});

test.each([
    ["the grace period of an earlier task", inGrace, 1, 1],
    ["the failure of an earlier task", failedAt("09:59"), 1, 1],
    ["a second check in its grace period", inGrace, 2, 0],
    ["a second check that fails", failedAt("10:01"), 2, 0],
])("a passed check beside %s", (_, other, checkCount, healthy) => {
    const task = {
        state: "TASK_RUNNING",
        stagedAt: "2027-01-01T10:00:00.000Z",
        healthCheckResults: [other, { alive: true }],
    };
    const healthChecks = Array.from({ length: checkCount }, () => ({ protocol: "HTTP" }));
    const status = summarizeApp(
        liveApp({ healthChecks, tasks: [task], tasksRunning: 1, tasksHealthy: 0, tasksUnhealthy: 1 }),
    );
    expect(status).toMatchObject({ healthy, unhealthy: 1 - healthy });
});
