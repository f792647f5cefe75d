/** Why jobs of Metronome do not run. */
import type { JsonObject } from "../../../../common/json";
import { explainJob, type JobFacts } from "../../../../operations/diagnose/reasons/job";
import { findCause, type TaskEnd } from "../../../../operations/diagnose/reasons/taskEnd";
import { liveJob } from "../../../fakes/completeAnswers";
import { cluster, now, slave } from "./answers";

const failedRun = {
    id: "20261219020000WHJGD",
    createdAt: "2026-12-19T02:00:00.325+0000",
    finishedAt: "2026-12-19T02:14:09.714+0000",
    tasks: ["nightly_20261219020000WHJGD.9665f22e"],
};

const job = (more: object = {}): JsonObject => ({
    id: "nightly",
    dependencies: [],
    labels: {},
    run: { cpus: 4, mem: 2048, disk: 0, gpus: 0, cmd: "make", placement: { constraints: [] } },
    schedules: [
        {
            id: "night",
            cron: "0 2 * * *",
            timezone: "UTC",
            startingDeadlineSeconds: 900,
            concurrencyPolicy: "FORBID",
            enabled: true,
            nextRunAt: "2026-12-20T02:00:00.000+0000",
        },
    ],
    activeRuns: [],
    history: {
        successCount: 1,
        failureCount: 0,
        lastSuccessAt: "2026-12-18T02:10:34.713+0000",
        lastFailureAt: null,
        successfulFinishedRuns: [],
        failedFinishedRuns: [],
    },
    ...more,
});

const history = { lastSuccessAt: "2026-12-18T02:10:34.713+0000", failedFinishedRuns: [failedRun] };
const ask = (definition: JsonObject, facts: Partial<JobFacts> = {}, mesos = cluster({ slaves: [slave("bm4")] })) =>
    explainJob({ job: liveJob(definition), role: "jobs", ends: new Map(), differences: [], ...facts }, mesos, now);

test("a job whose last run succeeded is as declared", () => {
    expect(ask(job())).toMatchObject({
        state: "asDeclared",
        summary:
            "Job nightly has no active run; last succeeded at 2026-12-18 02:10:34 UTC; its schedule night starts it next at 2026-12-20 02:00:00 UTC.",
    });
    const schedules = [{ id: "night", enabled: false }];
    expect(ask(job({ schedules })).summary).toContain("its schedule night is disabled");
});

test("the last run failed: the master knows why", () => {
    const end: TaskEnd = {
        state: "TASK_FAILED",
        message: "Container exited with status 137",
        host: "bm4",
        time: Date.parse("2026-12-19T02:14:09Z"),
    };
    const answer = ask(job({ history }), { ends: new Map([[failedRun.tasks[0] ?? "", end]]) });
    expect(answer.reasons[0]).toMatchObject({
        text: "The last run failed on bm4 at 2026-12-19 02:14:09 UTC: exit status 137, killed, probably out of memory at 2 GiB.",
        fix: "raise `mem`, or let the program use less",
    });
    const forgotten = ask(job({ history }));
    expect(forgotten.reasons[0]?.text).toBe("The last run failed at 2026-12-19 02:14:09 UTC.");
});

test("a success after the failure ends the matter", () => {
    const later = { ...history, lastSuccessAt: "2026-12-19T03:00:00.000+0000" };
    expect(ask(job({ history: later })).state).toBe("asDeclared");
});

test("an active run waits for an agent", () => {
    const activeRuns = [
        { id: "r", jobId: "nightly", status: "INITIAL", createdAt: "2026-12-19T11:00:00.000+0000", tasks: [] },
    ];
    const answer = ask(job({ activeRuns }), {}, cluster({ slaves: [slave("bm4", { usedCpus: 14 })] }));
    expect(answer.reasons[0]?.text).toBe("1 run waits for an agent with 4 CPUs free. The best one, bm4, has 2 CPUs.");
    expect(answer.reasons[0]?.evidence?.[0]).toBe("run created at 2026-12-19 11:00:00 UTC");
    const tasks = [{ id: "t", startedAt: "2026-12-19T11:00:01.000+0000", status: "TASK_RUNNING" }];
    const [run] = activeRuns;
    expect(ask(job({ activeRuns: [{ ...run, tasks }] })).state).toBe("asDeclared");
});

test.each<[string, Partial<TaskEnd>, string | undefined]>([
    ["a signal", { message: "Command terminated with signal Killed" }, "killed, probably out of memory at 2 GiB"],
    ["a memory limit", { reason: "REASON_CONTAINER_LIMITATION_MEMORY" }, "out of memory at 2 GiB"],
    ["disk space", { message: "Disk usage (12MB) exceeds quota (10MB)" }, "it used more disk than it asked for"],
    [
        "a missing file",
        { message: "Failed to launch container: Failed to fetch all URIs for container 'x': exited with status 1" },
        "a file could not be fetched",
    ],
    [
        "a missing image",
        {
            message:
                "Failed to run 'docker -H unix:///var/run/docker.sock pull a/b': exited with status 1; stderr='manifest unknown'",
        },
        "the image could not be pulled",
    ],
    [
        "a new Docker",
        { message: "Unable to create image: Unable to find 'ContainerConfig.Entrypoint'" },
        "Apache Mesos starts no task with Docker 26 or later",
    ],
    [
        "a refused login",
        { message: "Unexpected HTTP response '401 Unauthorized' when trying to get the manifest" },
        "the image could not be pulled",
    ],
    [
        "a hidden format",
        { message: "Unexpected HTTP response '404 Not Found' when trying to get the manifest" },
        "the image is in the OCI format, which the Mesos containerizer cannot pull, or it does not exist",
    ],
    [
        "an agent without image providers",
        { message: "Failed to launch container: Unsupported container image type: DOCKER" },
        "the agent cannot run this kind of image",
    ],
    ["a lost agent", { state: "TASK_LOST", message: "Agent removed" }, "the agent was lost"],
    ["the program's own status", { message: "Command exited with status 3" }, undefined],
])("the cause of an end: %s", (_, end, text) => {
    expect(findCause({ state: "TASK_FAILED", message: "", host: "", time: 0, ...end }, 2048)?.text).toBe(text);
});
