/** Scheduled runs on lost hosts. */
import type { Launcher } from "../../../../workloads/builds/program/launcher/launcher";
import { decideOnRun, Patrol } from "../../../../workloads/builds/program/patrol";
import type { State } from "../../../../workloads/builds/program/runs";

const JOB = "builds.daily.el9";
let patrol: Patrol;
let runs: { id: string; createdAt: string; tasks: { status: string }[] }[];
let lines: string[];
/** States of the next runs' tasks. */
let taskStates: string[];
let nowMs: number;

const launcher: Launcher = {
    listRuns: () => Promise.resolve(runs),
    startRun() {
        const tasks = [{ status: taskStates.shift() ?? "TASK_RUNNING" }];
        runs.push({ id: `r${nowMs}`, createdAt: new Date(nowMs).toISOString(), tasks });
        return Promise.resolve(`r${nowMs}`);
    },
    stopRun(_job, id) {
        runs = runs.filter((run) => run.id !== id);
        return Promise.resolve();
    },
};

beforeEach(() => {
    [runs, lines, nowMs] = [[], [], 0];
    const jobs = [{ job: JOB, build: "daily.el9", startWithinSec: 3600 }];
    patrol = new Patrol(
        jobs,
        launcher,
        () => undefined,
        (line) => lines.push(line),
    );
});

function startRun(...states: string[]): Promise<string> {
    taskStates = states;
    return launcher.startRun(JOB);
}
const checkRuns = (sec: number): Promise<void> => patrol.checkRuns((nowMs = sec * 1000));

test("a run on a lost host is replaced after half a minute", async () => {
    const id = await startRun("TASK_UNREACHABLE");
    await checkRuns(0);
    await checkRuns(29);
    expect(runs.map((run) => run.id)).toEqual([id]);
    await checkRuns(31);
    expect(lines).toEqual([
        `run ${id} of ${JOB} stopped: its host is lost`,
        expect.stringMatching(/^run \S+ of builds\.daily\.el9 started as a replacement$/),
    ]);
    expect(runs).toMatchObject([{ id: "r31000", tasks: [{ status: "TASK_RUNNING" }] }]);
    await checkRuns(120);
    expect(runs).toHaveLength(1);
});

test("a run continues on a host that is unreachable only briefly", async () => {
    const id = await startRun("TASK_UNREACHABLE");
    await checkRuns(0);
    for (const run of runs) run.tasks = [{ status: "TASK_RUNNING" }];
    await checkRuns(20);
    for (const run of runs) run.tasks = [{ status: "TASK_UNREACHABLE" }];
    await checkRuns(40);
    expect([runs.map((each) => each.id), lines]).toEqual([[id], []]);
});

test("no replacements are started after startWithinSec", async () => {
    await startRun(...Array.from({ length: 99 }, () => "TASK_UNREACHABLE"));
    for (let sec = 0; sec < 8000; sec += 300) await checkRuns(sec);
    expect(runs).toEqual([]);
    expect(lines.filter((line) => line.endsWith("started as a replacement")).length).toBeGreaterThan(2);
    expect(lines.at(-1)).toMatch(/ stopped: its host is lost$/);
});

test.each<[State | undefined, number, string]>([
    [undefined, 10, "replace"],
    ["lost", 10, "replace"],
    ["lost", 3601, "stop"],
    ["running", 10, "leave"],
    ["running", 9999, "leave"],
    ["published", 10, "stop"],
    ["failed", 10, "stop"],
])("the decision for a run with the store's state %s, started %d s ago, is %s", (state, sec, decision) => {
    expect(decideOnRun(state && { state }, 0, sec * 1000, 3600)).toBe(decision);
});
