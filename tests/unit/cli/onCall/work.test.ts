/** The state of each kind of work, and how the status shows it. */
import { join } from "node:path";
import { renderPage } from "../../../../cli/status/page";
import { formatTable } from "../../../../cli/status/table";
import { summarizeApp } from "../../../../clients/marathon/status";
import type { TaskSummary } from "../../../../clients/mesos/tasks";
import type { JsonObject } from "../../../../common/json";
import type { WorkStatus } from "../../../../operations/observe/status/model";
import { addProblems } from "../../../../operations/observe/status/problems";
import { countRestarts } from "../../../../operations/observe/status/restarts";
import { describeInstances, describeJob } from "../../../../operations/observe/work/states";
import { describeAlerts } from "../../../../operations/observe/work/alerts";
import { planSite } from "../../../../site";
import { loadStack } from "../../../../site/load";
import type { SiteConfig } from "../../../../site/schema";
import type { ReportedWork } from "../../../../site/workloads/work";
import { workloads } from "../../../../site/workloads/workload";
import "../../../../workloads";
import { reportBuilds } from "../../../../workloads/builds/status";
import { liveApp, liveJob } from "../../../fakes/completeAnswers";
import { bigSite } from "../status/samples";

const RUN = {
    run: "r",
    architecture: "slc9_x86-64",
    host: "w1",
    stage: "qa",
    startedAt: 60_000,
    message: "",
    packages: [],
};
const checked = { instances: 2, healthChecks: [{}], tasksRunning: 2 };
const deploying = { deployments: [{ id: "d" }], version: "2" };

test.each<[JsonObject, string, string]>([
    [{ instances: 1, tasksRunning: 0 }, "failing", "0 of 1 instance healthy"],
    [{ instances: 0 }, "ok", "0 of 0 instances healthy"],
    [{ ...checked, tasksHealthy: 1 }, "failing", "1 of 2 instances healthy"],
    [{ ...checked, tasksHealthy: 2, lastTaskFailure: {} }, "ok", "2 of 2 instances healthy"],
    [
        { ...checked, ...deploying, tasksHealthy: 2, lastTaskFailure: { version: "1" } },
        "busy",
        "2 of 2 instances healthy, in a deployment",
    ],
    [
        { ...checked, ...deploying, tasksHealthy: 2, lastTaskFailure: { version: "2" } },
        "failing",
        "2 of 2 instances healthy, in a deployment whose tasks fail",
    ],
])("the app %j is %s", (app, state, text) => {
    expect(describeInstances(summarizeApp(liveApp(app)))).toMatchObject({ state, text });
});

const [early, late] = ["2026-11-25T03:23:34.713+0000", "2026-11-25T04:00:00.000+0000"];

test.each<[string | null, string | null, number, string, string]>([
    [null, null, 0, "ok", "no result yet"],
    [late, early, 1, "busy", "the last run succeeded at 2026-11-25 04:00:00 UTC; 1 active run"],
    [early, late, 0, "failing", "the last run failed at 2026-11-25 04:00:00 UTC"],
    [null, late, 1, "failing", "the last run failed at 2026-11-25 04:00:00 UTC; 1 active run"],
])(
    "a job with a success at %p, a failure at %p and %i runs is %s",
    (lastSuccessAt, lastFailureAt, runs, state, text) => {
        const job = {
            historySummary: { lastSuccessAt, lastFailureAt },
            activeRuns: Array.from({ length: runs }, () => ({})),
        };
        expect(describeJob(liveJob(job))).toEqual({ state, text });
    },
);

test("an alert that two servers fire is listed once, and one that is pending does not fire", () => {
    const alert = (state: string, summary: string): JsonObject => ({ state, annotations: { summary } });
    const rules = [
        { type: "alerting", name: "HostDown", alerts: [alert("firing", "w1 is down"), alert("firing", "w2 is down")] },
        { type: "alerting", name: "DiskFull", alerts: [alert("pending", "w1 is full")] },
    ];
    const answer = { data: { groups: [{ rules }] } };
    expect(describeAlerts([answer, answer])).toMatchObject([
        { name: "HostDown", state: "failing", text: "w1 is down (and 1 more)" },
        { name: "DiskFull", state: "ok" },
    ]);
});

describe("the work of the examples", () => {
    const planned = ["builds", "workloads"].map((name) => {
        const result = planSite(loadStack(join(__dirname, "../../../../tests/sites", `Pulumi.${name}.yaml`)).config);
        if ("issues" in result) throw new Error(JSON.stringify(result.issues));
        return result;
    });
    const reported = planned.flatMap(({ site, plan }) =>
        workloads.list().flatMap((one) => one.reportWork?.(site, plan.workloads) ?? []),
    );

    function find(kind: string): ReportedWork {
        const found = reported.find((one) => one.kind === kind);
        if (found === undefined) throw new Error(`no example has a ${kind}`);
        return found;
    }

    const tasks = { total: 10, done: 0, failed: 0 };
    const emptyCampaign = { tasks, troubles: [], warnings: [], running: [], failures: [] };

    test("a campaign counts its tasks, unless it runs version 1.2", () => {
        const status = { state: "running", tasks: { total: 10, done: 4, failed: 1 } };
        expect(find("production").describe({ ...emptyCampaign, ...status })).toMatchObject({
            text: "running, 4 of 10 tasks done, 1 failed",
            progress: { used: 4, total: 10 },
        });
        expect(find("production").describe(status).text).toContain("run `pulumi-mesos up` first");
    });

    test.each<[JsonObject, string, string | undefined]>([
        [{ state: "running", troubles: ["no task has been able to start"] }, "failing", 'why "Work Queue"'],
        [{ state: "running", troubles: ["slow"], running: [{ task: "job-2" }] }, "failing", "--task job-2"],
        [{ state: "checking", troubles: ["the proxy has expired"] }, "failing", "shows its log"],
        [{ state: "checking", troubles: ["/release does not exist"], isWaiting: true }, "busy", "shows its log"],
        [{ state: "failed", troubles: ["an input has changed"], needsNewRun: true }, "failing", "--new-run"],
        [{ state: "paused" }, "busy", "resumes it"],
        // A retry would use the deployed script, not the corrected one.
        [{ state: "failed", tasks: { ...tasks, failed: 8 } }, "failing", "run `pulumi-mesos up` instead"],
        [
            {
                state: "paused",
                failures: [{ cause: "", count: 1, tasks: [], hosts: [] }],
                troubles: ["all tasks fail"],
            },
            "failing",
            "run `pulumi-mesos up`",
        ],
        [{ state: "passed", tasks: { ...tasks, failed: 1 }, warnings: ["tolerated"] }, "ok", undefined],
        [{ state: "failed", summary: { verdict: "differs", failures: [] } }, "failing", undefined],
    ])("a campaign that reports %j is %s", (status, expected, fix) => {
        const { state, causes } = find("production").describe({ ...emptyCampaign, ...status });
        expect([state, causes?.at(-1)?.fix]).toEqual([expected, fix && expect.stringContaining(fix)]);
    });

    test.each<[string[], string, string]>([
        [[], "ok", "no result yet"],
        [["published", "failed"], "ok", "published at 1970-01-01 00:01 UTC"],
        [["running", "published"], "busy", "qa on w1; before that, published at 1970-01-01 00:01 UTC"],
        [["cancelled", "failed"], "failing", "failed at 1970-01-01 00:01 UTC"],
        [["lost"], "failing", "lost at 1970-01-01 00:01 UTC"],
    ])("a build with the runs %p is %s", (states, expected, text) => {
        const { name, describe } = find("build");
        const runs = states.map((state) => ({ ...RUN, build: name, state }));
        expect(describe({ runs: [{ ...RUN, build: "other", state: "failed" }, ...runs] })).toMatchObject({
            state: expected,
            text,
        });
    });

    test("a status that lacks a field is unknown, not empty", () => {
        expect(find("build").describe({ runs: [{ ...RUN, state: "failed" }] })).toEqual({
            state: "unknown",
            text: "its status has no valid runs.0.build",
        });
    });

    test.each([
        [
            { state: "failed", message: "O2 has failed\nits log" },
            "the last run failed at 1970-01-01 00:01 UTC, in the stage qa",
        ],
        [{ state: "lost" }, "the last run was lost at 1970-01-01 00:01 UTC, in the stage qa"],
    ])("the problem of a build with the run %j says what is wrong", (fields, problem) => {
        const { name, describe } = find("build");
        expect(describe({ runs: [{ ...RUN, build: name, ...fields }] })).toMatchObject({
            problem,
        });
    });

    test("a pull request that fails is no problem of the site, but one that cannot be checked is", () => {
        const [{ site, plan }] = planned as [(typeof planned)[number]];
        const builds = { ...site.workloads.builds, checks: { o2: { builders: ["el9"] } } };
        const checking = { ...site, workloads: { ...site.workloads, builds } } as unknown as SiteConfig;
        const check = reportBuilds(checking, plan.workloads).find(({ kind }) => kind === "check");
        const withState = (state: string): unknown =>
            check?.describe({ checks: [{ build: "PR.o2.el9", state }] }).state;
        expect(["failed", "running", "error"].map(withState)).toEqual(["ok", "busy", "failing"]);
    });
});

describe("in the status", () => {
    const work: WorkStatus[] = [
        { kind: "app", name: "/<b>", state: "failing", text: "0 of 1 instance healthy" },
        { kind: "job", name: "a", state: "unknown", text: "Metronome is silent" },
        { kind: "job", name: "b", state: "unknown", text: "Metronome is silent" },
        {
            kind: "production",
            name: "pilot",
            state: "busy",
            text: "running, 4 of 10 tasks done",
            progress: { used: 4, total: 10 },
        },
    ];
    const base = { ...bigSite(3, true), work };
    const status = addProblems(base);

    test("failing and unknown work are problems", () => {
        expect(status.problems).toEqual([
            "app /<b>: 0 of 1 instance healthy",
            "cannot check 2 jobs: Metronome is silent",
        ]);
    });

    test("table and page list all work", () => {
        expect(formatTable(status)).toMatch(
            /^production +pilot +busy +running, 4 of 10 tasks done$[^]*^work: 1 failing, 2 unknown, 1 busy$/m,
        );
        expect(renderPage(status)).toContain('<th scope="row">/&lt;b&gt;</th>');
    });

    test("a stack without hosts, such as a team's, shows its work and no table of hosts", () => {
        expect(formatTable({ ...status, zones: [] }).split("\n")[2]).toMatch(/^WORK +NAME/);
    });

    test("a small window has room for the problems first", () => {
        const many = { ...status, work: Array.from({ length: 50 }, () => work).flat() };
        const lines = formatTable(many, { rows: 35 }).split("\n");
        expect(lines.length).toBeLessThan(35);
        expect(lines.at(-1)).toMatch(/^problem: cannot check/);
    });
});

test("restarts are counted once for each instance, without updates, and are no problem", () => {
    const nowMs = Date.parse("2026-11-25T12:00:00Z");
    const task = (owner: string, rest: string, state: string, hours = 1): TaskSummary => ({
        id: `${owner}.instance-6f42aa48-e87a-11f1-8a14-92eacf6ffdfd.${rest}`,
        state: `TASK_${state}`,
        agentId: "S0",
        updatedMs: nowMs - hours * 3_600_000,
        addresses: [],
    });
    const tasks = [
        task("web", "_app.4", "RUNNING"),
        task("duo", "a.2", "RUNNING"),
        task("web", "_app.1", "FAILED", 25),
        task("web", "_app.2", "FINISHED", 3),
        task("web", "_app.3", "KILLED", 2),
        task("duo", "a.1", "FAILED"),
        task("duo", "b.1", "KILLED"),
        task("updated", "_app.1", "KILLED"),
    ];
    const work = Array.from(countRestarts(tasks, nowMs), ([name, restarts]): WorkStatus => ({
        kind: "app",
        name,
        state: "ok",
        text: "",
        restarts,
    }));
    const status = { ...bigSite(3, true), work };
    const text = "2 of /web (last at 10:00 UTC), 1 of /duo (last at 11:00 UTC)";
    expect(formatTable(status)).toContain(`restarts in 24 h: ${text}\n`);
    expect(renderPage(status)).toContain(text);
    expect(addProblems(status).problems).toEqual(addProblems({ ...status, work: [] }).problems);
});
