/** `build` with a real store and its launcher, on a fake master. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BuildError, openStore } from "../../../../cli/build/launchers";
import { runBuild as runWith, type RunOptions } from "../../../../cli/build/runBuild";
import { findRecord, formatResult } from "../../../../cli/build/runState";
import { type BuildOptions, selectBuild, type SelectedBuild } from "../../../../cli/build/selectBuild";
import { findOwner } from "../../../../clients/mesos/taskOwner";
import { UsageError } from "../../../../common/errors";
import { sha256Of } from "../../../../programs/service/files";
import { planSite } from "../../../../site";
import { tarballPath } from "../../../../workloads/builds/program/publish";
import type { RunRecord, RunResult } from "../../../../workloads/builds/program/runs";
import { startPageServer } from "../../../../workloads/builds/program/serve";
import { storeSchema } from "../../../../workloads/builds/program/settings";
import { Store } from "../../../../workloads/builds/program/store";
import { DeadServer, stopServer } from "../../../fakes/httpFake";
import { until } from "../../../support/until";
import { Cluster } from "../../workloads/builds/cluster";
import { buildSite, launcherSettingsOf } from "../../workloads/builds/launcherSite";

const planned = planSite(buildSite());
if ("issues" in planned) throw new Error("the example has errors");
const { site, plan } = planned;
const select = (name: string, options: BuildOptions = {}): SelectedBuild => selectBuild(site, plan, name, options);

describe("selecting a build", () => {
    test("without options, the declared job runs", () => {
        expect(select("daily.el9")).toEqual({ jobId: "builds.daily.el9", buildName: "daily.el9" });
    });

    test("with options, a variant of the job runs, under another name", () => {
        const { jobId, buildName, variant } = select("daily.el9-arm", {
            ref: "v2.1",
            packages: ["ROOT"],
            tags: { O2Physics: "v1.2" },
            environment: { DEBUG: "1" },
        });
        expect([jobId, buildName, variant?.of]).toEqual([
            "builds.daily.now.el9-arm",
            "daily.now.el9-arm",
            "builds.daily.el9-arm",
        ]);
        expect(variant?.changes).toMatchObject({
            name: "daily.now.el9-arm",
            recipes: { source: "alidist", ref: "v2.1" },
            packages: ["ROOT"],
            tags: { O2Physics: "v1.2" },
            environment: { DEBUG: "1" },
        });
    });

    test("an option that is not given leaves the declared value", () => {
        expect(select("daily.el9", { packages: ["ROOT"] }).variant?.changes).toMatchObject({
            recipes: { ref: "master" },
            defaults: "o2",
        });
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

const JOB = "builds.daily.el9";
const settings = launcherSettingsOf(buildSite());

let dir: string;
let cluster: Cluster;
let store: Store;
/** How each of the next builders treats its task. */
let builders: ((task: string) => void)[];
let page: Server;
let ticking: NodeJS.Timeout;
let options: Omit<RunOptions, "build" | "launcher">;
let lines: string[];

beforeEach(async () => {
    dir = mkdtempSync(join(tmpdir(), "build-now-"));
    [builders, lines] = [[], []];
    cluster = await Cluster.start();
    cluster.onLaunch = ({ task_id: { value: task } }) => {
        cluster.update(task, "TASK_RUNNING");
        builders.shift()?.(task);
    };
    const write = (name: string, text: string): string => {
        writeFileSync(join(dir, name), text, { mode: 0o600 });
        return join(dir, name);
    };
    const local = { masters: [cluster.master.address], secretFile: write("secret", "secret"), tls: undefined };
    store = new Store({
        config: storeSchema.parse({
            ...{ dir, ports: { rsync: 1, git: 2, page: 3 }, user: "b", secretsFile: "/s", freeMiB: 1 },
            mirror: { everySec: 600, sources: {} },
            launcher: {
                settingsFile: write(
                    "launcher.json",
                    JSON.stringify({
                        ...settings,
                        ...local,
                        jobs: { [JOB]: { ...settings.jobs[JOB], schedule: undefined } },
                    }),
                ),
                tokenFile: write("token", "token"),
            },
        }),
        version: "test",
        log: () => undefined,
    });
    page = await startPageServer(0, store);
    ticking = setInterval(() => void Promise.all([store.processRuns(), store.launcher?.advance()]), 20);
    options = {
        page: `http://127.0.0.1:${(page.address() as AddressInfo).port}/`,
        log: (line) => lines.push(line),
        pollMs: 20,
    };
});
afterEach(async () => {
    clearInterval(ticking);
    await store.launcher?.stop();
    await cluster.stop();
    await stopServer(page);
    rmSync(dir, { recursive: true });
});

const runBuild = (given: typeof options & Pick<RunOptions, "build">) =>
    runWith({ ...given, launcher: openStore({ page: given.page, token: "token" }, given.build.variant) });
const countRuns = (): number | undefined => store.status().launcher?.runs.length;

const stateOfRun = (task: string, name: string): object => ({
    build: findOwner(task, "", false).name.replace(/^builds\./, ""),
    ...{ run: name, architecture: "slc9_x86-64", host: "build01", task, stage: "building", startedAt: Date.now() },
});

/** A kill does not reach it. */
function loseHost(task: string): void {
    cluster.onKill = () => undefined;
    cluster.update(task, "TASK_UNREACHABLE");
}

function upload(name: string, file: string, value: object): void {
    mkdirSync(join(dir, "incoming", name, file, ".."), { recursive: true });
    writeFileSync(join(dir, "incoming", name, file), JSON.stringify(value));
}

/** A builder that reports the run to the store, and its result 150 ms later. */
const completes =
    (name: string, result: Partial<RunResult>) =>
    (task: string): void => {
        upload(name, "state.json", stateOfRun(task, name));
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
                ...stateOfRun(task, name),
                ...{ outcome: "built", message: "", endedAt: Date.now(), recipes: "abc", packages, lists: {} },
                ...result,
            });
            cluster.update(task, result.outcome === undefined ? "TASK_FINISHED" : "TASK_FAILED");
        }, 150);
    };

test("a run is started and followed to its end", async () => {
    builders = [completes("one", {})];
    const record = await runBuild({ ...options, build: select("daily.el9") });
    expect(record).toMatchObject({ state: "published", run: "one", build: "daily.el9" });
    expect(lines[0]).toMatch(/^builds\.daily\.el9: run \d{14}\w{5} started$/);
    expect(lines).toContain("building on build01");
});

test("a candidate is followed under its own name", async () => {
    const build = select("daily.el9", { ref: "v2" });
    builders = [completes("one", { outcome: "failed", message: "O2 v2 has failed" })];
    const record = await runBuild({ ...options, build });
    expect(record).toMatchObject({ state: "failed", message: "O2 v2 has failed", build: "daily.now.el9" });
});

test("a run on an unreachable host is started again", async () => {
    builders = [loseHost, completes("two", {})];
    const record = await runBuild({ ...options, build: select("daily.el9") });
    expect(record).toMatchObject({ state: "published", run: "two" });
    expect(lines.join("\n")).toMatch(/is unreachable: starting another run/);
    await until(() => countRuns() === 0);
});

test("after three unreachable hosts, no run is left", async () => {
    builders = [loseHost, loseHost, loseHost];
    await expect(runBuild({ ...options, build: select("daily.el9") })).rejects.toThrow(BuildError);
    await until(() => countRuns() === 0);
});

test("a run that is stopped returns the store's record", async () => {
    const stop = new AbortController();
    builders = [
        (task) => {
            completes("one", { outcome: "cancelled", message: "the build was cancelled" })(task);
            stop.abort();
        },
    ];
    const record = await runBuild({ ...options, build: select("daily.el9"), signal: stop.signal });
    expect(record).toMatchObject({ state: "cancelled" });
    await until(() => countRuns() === 0);
});

test("nothing starts without the store or the job", async () => {
    const build = select("daily.el9");
    const dead = new DeadServer();
    const page = `${await dead.start()}/`;
    await expect(runBuild({ ...options, page, build })).rejects.toThrow(/nothing was started/);
    await dead.stop();
    await expect(runBuild({ ...options, build: select("o2-tag") })).rejects.toThrow(
        /^the store does not have the job builds\.o2-tag\.el9\n {2}fix: run .* up/,
    );
});

test("without waiting, it returns after the start", async () => {
    expect(await runBuild({ ...options, build: select("daily.el9"), wait: false })).toBeUndefined();
    expect(countRuns()).toBe(1);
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
