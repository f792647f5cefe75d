/** The explanation of a slow deployment, from answers like those of the real Marathon. */
import { MarathonClient } from "../../../../clients/marathon/client";
import { explainDelay } from "../../../../clients/marathon/progress";
import type { JsonObject } from "../../../../common/json";
import { AnsweringServer } from "../../../fakes/answers";

const [OLD, NEW] = ["2026-11-25T02:47:16.561Z", "2026-11-25T03:00:00.000Z"];

const task = (version: string, alive: boolean, lastFailureCause?: string): JsonObject => ({
    state: "TASK_RUNNING",
    version,
    healthCheckResults: [{ alive, ...(lastFailureCause === undefined ? {} : { lastFailureCause }) }],
});

const app = (more: JsonObject): JsonObject => ({
    id: "/web",
    instances: 2,
    tasksRunning: 4,
    tasksHealthy: 2,
    tasksUnhealthy: 2,
    healthChecks: [{ protocol: "HTTP" }],
    deployments: [{ id: "d" }],
    version: NEW,
    versionInfo: { lastConfigChangeAt: NEW, lastScalingAt: NEW },
    ...more,
});

let fake: AnsweringServer;
let client: MarathonClient;
beforeEach(async () => {
    fake = new AnsweringServer({});
    client = new MarathonClient({ urls: [await fake.start()] });
});
afterEach(() => fake.stop());

const refused = "HTTP status 503";
const old = [task(OLD, true), task(OLD, true)];

test.each<[string, JsonObject, string]>([
    [
        "an update whose new tasks are unhealthy",
        { tasks: [...old, task(NEW, false, refused), task(NEW, false, refused)] },
        `0 of 2 new instances are healthy after 60 s; 2 run, but fail their health check: ${refused}; 2 old instances still run`,
    ],
    [
        "an update with one healthy task and one that was not checked yet",
        { tasks: [...old, task(NEW, true), task(NEW, false)], tasksHealthy: 3, tasksUnhealthy: 0 },
        "1 of 2 new instances are healthy after 60 s; 1 runs, but has not passed a health check yet; 2 old instances still run",
    ],
    [
        "ignores a failure of the old version",
        { tasks: old, tasksRunning: 2, lastTaskFailure: { version: OLD, state: "TASK_FAILED", message: "long ago" } },
        "0 of 2 new instances are healthy after 60 s; Marathon has not started a new instance: `upgradeStrategy` may leave no room for one; 2 old instances still run",
    ],
    [
        "an update whose deployment was cancelled",
        { tasks: old, tasksRunning: 2, deployments: [] },
        "0 of 2 new instances are healthy after 60 s; its deployment has ended early, as it does when it is cancelled; 2 old instances still run",
    ],
    [
        "names a failure of the new version",
        {
            tasks: old,
            tasksRunning: 2,
            lastTaskFailure: { version: NEW, state: "TASK_FAILED", host: "w1", message: "exited with status 7" },
        },
        "0 of 2 new instances are healthy after 60 s; last failed task: TASK_FAILED on w1: exited with status 7; 2 old instances still run",
    ],
    [
        "does not count tasks from before a scaling as old",
        { tasks: old, tasksRunning: 2, instances: 3, versionInfo: { lastConfigChangeAt: OLD, lastScalingAt: NEW } },
        "2 of 3 instances are healthy after 60 s; no instance has failed or waits for an agent",
    ],
    [
        "a task that a reconciliation has set back",
        { tasks: [{ state: "TASK_STARTING", version: NEW, startedAt: NEW }], tasksRunning: 0, instances: 1 },
        "0 of 1 instance is healthy after 60 s; Marathon lists a running task as starting until its next reconciliation, so run up again",
    ],
    [
        "one instance",
        { tasks: [task(NEW, false, refused)], tasksRunning: 1, tasksHealthy: 0, instances: 1 },
        `0 of 1 instance is healthy after 60 s; 1 runs, but fails its health check: ${refused}`,
    ],
])("%s", async (_what, more, expected) => {
    fake.answers = { "/v2/apps/web": { app: app(more) }, "/v2/queue": { queue: [] } };
    expect(await explainDelay(client, "/web", await client.getDetailedStatus("app", "/web"), 60)).toBe(expected);
});

test("counts old and new instances by statistics when the answer has no tasks", async () => {
    const stats = (running: number, healthy: number): JsonObject => ({ stats: { counts: { running, healthy } } });
    fake.answers = {
        "/v2/apps/web": {
            app: app({
                tasksStats: { withLatestConfig: stats(1, 0), withOutdatedConfig: stats(2, 2) },
                tasksRunning: 3,
            }),
        },
        "/v2/queue": { queue: [] },
    };
    expect(await client.getDetailedStatus("app", "/web")).toMatchObject({
        newest: { running: 1, healthy: 0 },
        running: 3,
    });
});
