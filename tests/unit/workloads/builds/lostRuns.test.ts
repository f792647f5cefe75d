/** Scheduled runs on lost hosts. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Run, RunList } from "../../../../workloads/builds/program/launcher/runList";
import type { Job } from "../../../../workloads/builds/program/launcher/settings";
import type { State } from "../../../../workloads/builds/program/runs";

const JOB = "builds.daily.el9";
let dir: string;
let list: RunList;
let first: string;

/** Gives the active run a task in this state. */
const place = (state: "running" | "unreachable"): void =>
    list.put({ ...(list.listActive()[0] as Run), task: { id: "task", state } });

function checkAt(sec: number, record?: State): "left" | "replaced" | "stopped" {
    list.replaceLost(sec * 1000, () => record);
    const [active] = list.listActive();
    if (active === undefined) return "stopped";
    return active.id === first ? "left" : "replaced";
}

beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "lost-runs-"));
    list = new RunList(join(dir, "runs.json"), () => undefined);
    list.jobs = { [JOB]: { startWithinSec: 3600, schedule: { cron: "0 1 * * *", timezone: "UTC" } } as Job };
    first = list.start({ job: JOB, cause: "schedule" }, 0);
    place("unreachable");
});
afterEach(() => rmSync(dir, { recursive: true }));

test("a run on a lost host is replaced after half a minute, once", () => {
    expect([0, 29, 31, 120].map((sec) => checkAt(sec))).toEqual(["left", "left", "replaced", "replaced"]);
    expect(list.runs).toMatchObject([{ isStopping: true }, { cause: "schedule" }]);
});

test("a run continues on a host that is unreachable only briefly", () => {
    checkAt(0);
    place("running");
    checkAt(20);
    place("unreachable");
    expect(checkAt(40)).toBe("left");
});

test("a run of a job without a schedule is left to whoever has started it", () => {
    list.jobs = { [JOB]: { startWithinSec: 3600 } as Job };
    expect([checkAt(0), checkAt(60)]).toEqual(["left", "left"]);
});

test("a replacement has only the time that the first run had left", () => {
    expect([checkAt(0), checkAt(3000)]).toEqual(["left", "replaced"]);
    place("unreachable");
    expect([checkAt(3500), checkAt(3601)]).toEqual(["replaced", "stopped"]);
});

test.each<[State, number, string]>([
    ["lost", 60, "replaced"],
    ["lost", 3601, "stopped"],
    ["running", 9999, "left"],
    ["published", 60, "stopped"],
    ["failed", 60, "stopped"],
])("a run with the store's state %s, started %d s ago, is %s", (state, sec, outcome) => {
    checkAt(0, state);
    expect(checkAt(sec, state)).toBe(outcome);
});
