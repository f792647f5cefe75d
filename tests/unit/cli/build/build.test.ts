/** `build-now` with the lab's Metronome and a real store. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BuildError, openMetronome } from "../../../../cli/build/launchers";
import { runBuild as runWith, type RunOptions } from "../../../../cli/build/runBuild";
import { findRecord, formatResult } from "../../../../cli/build/runState";
import { type BuildOptions, selectBuild, type SelectedBuild } from "../../../../cli/build/selectBuild";
import { MetronomeClient } from "../../../../clients/metronome/client";
import { normalizeJob } from "../../../../clients/metronome/definitions";
import { UsageError } from "../../../../common/errors";
import type { Metronome, Run } from "../../../../lab/metronome/metronome";
import { sha256Of } from "../../../../programs/service/files";
import { planSite } from "../../../../site";
import { parseStack } from "../../../../site/load";
import { buildDefinitions } from "../../../../workloads/builds/plan/definitions";
import { tarballPath } from "../../../../workloads/builds/program/publish";
import type { RunRecord, RunResult } from "../../../../workloads/builds/program/runs";
import { startPageServer } from "../../../../workloads/builds/program/serve";
import { buildSchema, storeSchema } from "../../../../workloads/builds/program/settings";
import { Store } from "../../../../workloads/builds/program/store";
import { DeadServer, stopServer } from "../../../fakes/httpFake";
import { FakeMetronome } from "../../../fakes/metronome";

const planned = planSite(
    parseStack(readFileSync(join(__dirname, "../../../../tests/sites/Pulumi.builds.yaml"), "utf8"), "/home/admin")
        .config,
);
if ("issues" in planned) throw new Error("the example has errors");
const { site, plan } = planned;
const select = (name: string, options: BuildOptions = {}): SelectedBuild => selectBuild(site, plan, name, options);

describe("selecting a build", () => {
    test("without options, the declared job runs", () => {
        expect(select("daily.el9")).toEqual({ jobId: "builds.daily.el9", buildName: "daily.el9" });
    });

    test("with options, a temporary job without a schedule runs, under another name", () => {
        const { jobId, buildName, temporaryJob } = select("daily.el9-arm", {
            ref: "v2.1",
            packages: ["ROOT"],
            tags: { O2Physics: "v1.2" },
            environment: { DEBUG: "1" },
        });
        expect([jobId, buildName, temporaryJob?.["id"]]).toEqual([
            "builds.daily.now.el9-arm",
            "daily.now.el9-arm",
            "builds.daily.now.el9-arm",
        ]);
        expect(temporaryJob).not.toHaveProperty("schedules");
        const { env } = temporaryJob?.["run"] as { env: { MESOS_BUILD: string } };
        expect(buildSchema.parse(JSON.parse(env.MESOS_BUILD))).toMatchObject({
            name: "daily.now.el9-arm",
            architecture: "slc9_aarch64",
            recipes: { source: "alidist", ref: "v2.1" },
            packages: ["ROOT"],
            tags: { O2Physics: "v1.2" },
            environment: { DEBUG: "1" },
        });
    });

    test("an option that is not given leaves the declared value", () => {
        const { temporaryJob } = select("daily.el9", { packages: ["ROOT"] });
        const { env } = temporaryJob?.["run"] as { env: { MESOS_BUILD: string } };
        expect(JSON.parse(env.MESOS_BUILD)).toMatchObject({ recipes: { ref: "master" }, defaults: "o2" });
    });

    test.each<[string, BuildOptions, RegExp]>([
        ["dayly.el9", {}, /^there is no release "dayly\.el9": did you mean "daily"\?\ndeclared releases: daily/],
        ["daily", {}, /^daily has several builds: name one of daily\.el9, daily\.el9-arm$/],
        ["daily.el8", {}, /^daily has no builder "el8": name one of/],
        ["daily.el9", { ref: "a b", packages: ["../x"] }, /^ref: must be a branch.*\npackages\.0: must be letters/],
        ["daily.el9", { tags: { O2: "" } }, /^tags\.O2: must be a branch, a tag or a commit/],
        ["daily.el9", { environment: { MY_TOKEN: "x" } }, /^environment\.MY_TOKEN: looks like a secret/],
    ])("%s with %j is refused with every error", (name, options, message) => {
        expect(() => select(name, options)).toThrow(UsageError);
        expect(() => select(name, options)).toThrow(message);
    });
});

/** How a builder treats its run. */
type Builder = (run: Run, task: string) => void;

let dir: string;
let fake: FakeMetronome;
let metronome: Metronome;
let builders: Builder[];
let page: Server;
let ticking: NodeJS.Timeout;
let options: Omit<RunOptions, "build" | "launcher"> & { metronome: MetronomeClient };
let lines: string[];

beforeEach(async () => {
    dir = mkdtempSync(join(tmpdir(), "build-now-"));
    [builders, lines] = [[], []];
    fake = new FakeMetronome();
    ({ metronome } = fake);
    // Each run goes to the next builder.
    metronome.start({
        killTask: () => undefined,
        setDemand: () =>
            metronome.listWaiting().forEach((run) => {
                const task = metronome.taskName(run);
                const launched: Run = { ...run, status: "ACTIVE", task, taskStatus: "TASK_RUNNING" };
                metronome.setRun(launched);
                builders.shift()?.(launched, task);
            }),
    });
    for (const { kind, definition } of buildDefinitions(site, plan))
        if (kind === "job") metronome.createJob(normalizeJob(definition), []);
    const store = new Store({
        config: storeSchema.parse({
            ...{ dir, ports: { rsync: 1, git: 2, page: 3 }, user: "b", secretsFile: "/s", freeMiB: 1 },
            mirror: { everySec: 600, sources: {} },
        }),
        version: "test",
        log: () => undefined,
    });
    page = await startPageServer(0, store);
    ticking = setInterval(() => void store.processRuns(), 20);
    options = {
        metronome: new MetronomeClient({ urls: [await fake.start()] }),
        page: `http://127.0.0.1:${(page.address() as AddressInfo).port}/`,
        log: (line) => lines.push(line),
        pollMs: 20,
    };
});
afterEach(async () => {
    clearInterval(ticking);
    await fake.stop();
    await stopServer(page);
    rmSync(dir, { recursive: true });
});

const runBuild = (given: typeof options & Pick<RunOptions, "build">) =>
    runWith({ ...given, launcher: openMetronome(given.metronome, given.build) });

const stateOfRun = ({ job }: Run, task: string, name: string): object => ({
    ...{ build: job.replace(/^builds\./, ""), run: name, architecture: "slc9_x86-64", host: "build01", task },
    ...{ stage: "building", startedAt: Date.now() },
});

function upload(name: string, file: string, value: object): void {
    mkdirSync(join(dir, "incoming", name, file, ".."), { recursive: true });
    writeFileSync(join(dir, "incoming", name, file), JSON.stringify(value));
}

/** A builder that reports the run to the store, and its result 150 ms later. */
const completes =
    (name: string, result: Partial<RunResult>): Builder =>
    (run, task) => {
        upload(name, "state.json", stateOfRun(run, task, name));
        setTimeout(() => {
            const o2 = {
                name: "O2",
                version: "v1",
                revision: "1",
                hash: "a".repeat(40),
                reused: false,
                sha256: sha256Of("{}"),
            };
            upload(name, `tars/${tarballPath(o2, "slc9_x86-64")}`, {});
            const packages = result.outcome === undefined ? [o2] : [];
            upload(name, "result.json", {
                ...stateOfRun(run, task, name),
                ...{ outcome: "built", message: "", endedAt: Date.now(), recipes: "abc", packages, lists: {} },
                ...result,
            });
            metronome.onTaskEnd({ ...run, task, taskStatus: "TASK_FINISHED" }, result.outcome === undefined);
        }, 150);
    };

test("a run is started and followed to its end", async () => {
    builders = [completes("one", {})];
    const record = await runBuild({ ...options, build: select("daily.el9") });
    expect(record).toMatchObject({ state: "published", run: "one", build: "daily.el9" });
    expect(lines[0]).toMatch(/^builds\.daily\.el9: run \d{14}\w{5} started$/);
    expect(lines).toContain("building on build01");
});

test("the temporary job replaces one that was left behind, and is deleted at the end", async () => {
    const build = select("daily.el9", { ref: "v2" });
    metronome.createJob(normalizeJob({ ...build.temporaryJob, description: "an old one" }), []);
    builders = [completes("one", { outcome: "failed", message: "O2 v2 has failed" })];
    const record = await runBuild({ ...options, build });
    expect(record).toMatchObject({ state: "failed", message: "O2 v2 has failed", build: "daily.now.el9" });
    expect(metronome.jobs.has(build.jobId)).toBe(false);
});

test("a running temporary job refuses a second run", async () => {
    const build = select("daily.el9", { ref: "v2" });
    metronome.createJob(normalizeJob(build.temporaryJob), []);
    metronome.startRun(build.jobId);
    await expect(runBuild({ ...options, build })).rejects.toThrow(/already running with changed options/);
});

test("a run on an unreachable host is started again", async () => {
    builders = [
        (run, task) => metronome.setRun({ ...run, task, taskStatus: "TASK_UNREACHABLE" }),
        completes("two", {}),
    ];
    const record = await runBuild({ ...options, build: select("daily.el9") });
    expect(record).toMatchObject({ state: "published", run: "two" });
    expect(lines.join("\n")).toMatch(/is unreachable: starting another run/);
    expect(metronome.runsOf("builds.daily.el9")).toEqual([]);
});

test("after three unreachable hosts, no run is left", async () => {
    const lost: Builder = (run, task) => metronome.setRun({ ...run, task, taskStatus: "TASK_UNREACHABLE" });
    builders = [lost, lost, lost];
    await expect(runBuild({ ...options, build: select("daily.el9") })).rejects.toThrow(BuildError);
    expect(metronome.runsOf("builds.daily.el9")).toEqual([]);
});

test("a run that is stopped returns the store's record", async () => {
    const stop = new AbortController();
    builders = [
        (run, task) => {
            completes("one", { outcome: "cancelled", message: "the build was cancelled" })(run, task);
            stop.abort();
        },
    ];
    const record = await runBuild({ ...options, build: select("daily.el9"), signal: stop.signal });
    expect(record).toMatchObject({ state: "cancelled" });
    expect(metronome.runsOf("builds.daily.el9")).toEqual([]);
});

test("nothing starts without the store or the job", async () => {
    const build = select("daily.el9");
    const dead = new DeadServer();
    const page = `${await dead.start()}/`;
    await expect(runBuild({ ...options, page, build })).rejects.toThrow(/nothing was started/);
    await dead.stop();
    metronome.removeJob(build.jobId);
    await expect(runBuild({ ...options, build })).rejects.toThrow(
        "job builds.daily.el9 does not exist: pulumi-mesos up creates it",
    );
});

test("without waiting, it returns after the start", async () => {
    expect(await runBuild({ ...options, build: select("daily.el9"), wait: false })).toBeUndefined();
    expect(metronome.runsOf("builds.daily.el9")).toHaveLength(1);
});

describe("the record of a run", () => {
    const record = (run: string, startedAt: number, task?: string): RunRecord => ({
        ...{ run, build: "b", architecture: "slc9_x86-64", host: "h", stage: "building", startedAt },
        ...{ state: "running", message: "", packages: [], ...(task !== undefined && { task }) },
    });
    const observation = { runId: "2026X", buildName: "b", run: undefined, previousRuns: new Set(["old"]) };

    test("is found by the name of its task", () => {
        const records = [record("old", 1), record("other", 2, "b_2026Y.1"), record("mine", 3, "b_2026X.1")];
        expect(findRecord({ ...observation, records })?.run).toBe("mine");
        expect(findRecord({ ...observation, records: records.slice(0, 2) })).toBeUndefined();
    });

    test("is the first new one when builders report no task", () => {
        expect(
            findRecord({ ...observation, records: [record("late", 3), record("first", 2), record("old", 1)] })?.run,
        ).toBe("first");
    });

    test("as text", () => {
        const text = formatResult(
            { ...record("one", 0), state: "failed", message: "x has failed", endedAt: 90_000 },
            "http://s:1/",
        );
        expect(text).toBe("failed, 90 s on h\nx has failed\nhttp://s:1/results/one/");
    });
});
