/** Scheduled runs on lost hosts, with the lab's Metronome. */
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { MetronomeClient } from "../../../../clients/metronome/client";
import { normalizeJob } from "../../../../clients/metronome/definitions";
import type { Metronome, Run } from "../../../../lab/metronome/metronome";
import { launchByMetronome } from "../../../../workloads/builds/program/launcher/launcher";
import { decideOnRun, Patrol } from "../../../../workloads/builds/program/patrol";
import type { State } from "../../../../workloads/builds/program/runs";
import { startServer, stopServer } from "../../../fakes/httpFake";
import { FakeMetronome } from "../../../fakes/metronome";

const JOB = "builds.daily.el9";
let fake: FakeMetronome;
let metronome: Metronome;
let patrol: Patrol;
let recordState: State | undefined;
let otherServer: Server;
let lines: string[];
/** States of the next runs' tasks. */
let taskStates: string[];
const START = Date.now();

beforeEach(async () => {
    recordState = undefined;
    lines = [];
    taskStates = [];
    fake = new FakeMetronome();
    ({ metronome } = fake);
    metronome.start({
        killTask: () => undefined,
        setDemand: () =>
            metronome.listWaiting().forEach((run) => {
                const taskStatus = taskStates.shift() ?? "TASK_RUNNING";
                metronome.setRun({ ...run, status: "ACTIVE", task: metronome.taskName(run), taskStatus });
            }),
    });
    metronome.createJob(normalizeJob({ id: JOB, run: { cmd: "build", cpus: 1, mem: 32, disk: 0 } }), []);
    otherServer = createServer((_request, response) => response.writeHead(503).end());
    const urls = [await startServer(otherServer), await fake.start()];
    patrol = new Patrol(
        [{ job: JOB, build: "daily.el9", startWithinSec: 3600 }],
        () => launchByMetronome(new MetronomeClient({ urls }, { answerMs: 5000, failoverMs: 2000, retryMs: 1 })),
        () => recordState && { state: recordState },
        (line) => lines.push(line),
    );
});
afterEach(async () => {
    await fake.stop();
    await stopServer(otherServer);
});

const runs = (): Run[] => metronome.runsOf(JOB);
const startRun = (...states: string[]): Run => {
    taskStates = states;
    return metronome.startRun(JOB);
};
const checkRuns = (sec: number): Promise<void> => patrol.checkRuns(START + sec * 1000);

test("a run on a lost host is replaced after half a minute", async () => {
    const { id } = startRun("TASK_UNREACHABLE");
    await checkRuns(0);
    await checkRuns(29);
    expect(runs().map((run) => run.id)).toEqual([id]);
    await checkRuns(31);
    expect(lines).toEqual([
        `run ${id} of ${JOB} stopped: its host is lost`,
        expect.stringMatching(/^run \S+ of builds\.daily\.el9 started as a replacement$/),
    ]);
    const [next] = runs();
    expect([runs().length, next?.id === id, next?.taskStatus]).toEqual([1, false, "TASK_RUNNING"]);
    await checkRuns(120);
    expect(runs()).toHaveLength(1);
});

test("a run continues on a host that is unreachable only briefly", async () => {
    const { id } = startRun("TASK_UNREACHABLE");
    await checkRuns(0);
    const [run] = runs();
    if (run !== undefined) metronome.setRun({ ...run, taskStatus: "TASK_RUNNING" });
    await checkRuns(20);
    if (run !== undefined) metronome.setRun({ ...run, taskStatus: "TASK_UNREACHABLE" });
    await checkRuns(40);
    expect([runs().map((each) => each.id), lines]).toEqual([[id], []]);
});

test("no replacements are started after startWithinSec", async () => {
    startRun(...Array.from({ length: 99 }, () => "TASK_UNREACHABLE"));
    for (let sec = 0; sec < 8000; sec += 300) await checkRuns(sec);
    expect(runs()).toEqual([]);
    expect(lines.filter((line) => line.endsWith("started as a replacement")).length).toBeGreaterThan(2);
    expect(lines.at(-1)).toMatch(/ stopped: its host is lost$/);
});

test("an error is reported if no server of Metronome answers", async () => {
    const { server } = fake;
    const { port } = server.address() as AddressInfo;
    await stopServer(server);
    await expect(checkRuns(0)).rejects.toThrow(/^Metronome at .* does not serve GET/);
    await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
    await checkRuns(1);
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
