/** When the lab's Metronome starts jobs that depend on others. Expectations: JobSpecDependencyActor.scala, dcos/metronome at de4174db. */
import type { Job } from "../../../definitions/metronome";
import { Dependents } from "../../../lab/metronome/dependencies";

let now = 0;
let started: string[] = [];
let dependents: Dependents;

const job = (id: string, ...parents: string[]): Job => ({ id, dependencies: parents.map((parent) => ({ id: parent })) });

beforeEach(() => {
    now = 0;
    started = [];
    dependents = new Dependents((id) => {
        started.push(id);
        return ++now;
    });
});

/** A run of a job, from its start to its end. @returns what was started by it */
function run(id: string, isSuccess = true): string[] {
    started = [];
    dependents.onRun({ job: id, isSuccess: false });
    dependents.onRun({ job: id, isSuccess, completedAt: ++now });
    return started;
}

test("a job starts when all others that it needs have succeeded since its last success", () => {
    dependents.add(job("report", "fetch", "clean"));
    expect(run("fetch")).toEqual([]);
    expect(run("clean", false)).toEqual([]);
    expect(run("clean")).toEqual(["report"]);
    expect(run("report")).toEqual([]);
    expect(run("clean")).toEqual([]);
    expect(run("fetch")).toEqual(["report"]);
});

test("after an update of any job, that job is started instead, once", () => {
    dependents.add(job("report", "fetch"));
    dependents.update(job("other"));
    expect(run("fetch")).toEqual(["other"]);
    expect(run("fetch")).toEqual(["report"]);
});

test("a job without dependencies is no longer started", () => {
    dependents.add(job("report", "fetch"));
    dependents.update(job("report"));
    expect(run("fetch")).toEqual([]);
});
