/**
 * Release builds with real aliBuild on real Mesos: what has passed is published whole, and nothing else is. Then builds get users of their
 * own, and check pull requests. The tests build on each other.
 */
import { AGENTS, invocations, lab, on, powerOn, QUORUM } from "../e2e/support/hosts";
import {
    addBuilds,
    awaitMirror,
    buildNow,
    built,
    isOver,
    latestOf,
    logOf,
    placeUpstream,
    published,
    runOf,
    start,
    stop,
    STORE,
    storeStatus,
} from "../e2e/support/builds";
import { allSecrets, listChangedSecrets } from "../e2e/support/secrets";
import { healthy } from "../e2e/support/site";
import { declare, preview, up } from "../e2e/support/stack";
import { marathonPassword, runningTasks } from "../e2e/support/work";
import { testAccess, testRemoval } from "./builds/access";
import { testPullChecks } from "./builds/pullChecks";

const tarball = (name: string): string => `${name}.slc9_x86-64.tar.gz`;
const GOOD = ["defaults-release-v1-1", "greeting-v1.0-1", "top-1-1"].map(tarball);

/** The QA of the release `held` waits for this file. */
const GO_ON = "/srv/e2e-go-on";

beforeAll(placeUpstream);

function declareBuilds(generations: object = {}): void {
    declare((site) => {
        addBuilds(site);
        const { releases } = (site["workloads"] as { builds: { releases: Record<string, object> } }).builds;
        releases["held"] = { ...releases["untrue"], qa: { command: `until [ -e ${GO_ON} ]; do sleep 1; done` } };
        site["secrets"] = { generations };
    });
}

test("one up installs it all, and a build from nothing is tested and published", async () => {
    declareBuilds();
    await up();
    await awaitMirror();
    const run = await built("good");
    expect([run.state, run.message]).toEqual(["published", ""]);
    expect(run.packages.map(({ name, reused }) => [name, reused])).toEqual([
        ["defaults-release", false],
        ["greeting", false],
        ["top", false],
    ]);
    expect(await logOf(run, "qa/histogram.txt")).toBe("hello from the mirror, twice\n");
    expect(await published()).toEqual({ packages: GOOD, unfinished: [] });
    expect(await preview()).toMatch(/Resources:\n\s+\d+ unchanged\n/);
});

test("built again, all of it comes from the store, and who asked is told", async () => {
    const { code, stdout } = await buildNow("good");
    expect(stdout).toMatch(
        /^published, \d+ s on \S+, 0 packages built, 3 reused\nhttps:\S+\/results\/good\.here-\S+\/\n$/,
    );
    expect(code).toBe(0);
    expect((await published()).packages).toEqual(GOOD);
});

test("with other options it is a build of its own", async () => {
    const latest = await latestOf("good.here");
    const { code, stdout } = await buildNow("good", "--package", "greeting", "--ref", "main");
    expect(stdout).toMatch(/^published, .*, 0 packages built, 2 reused\n\S+\/results\/good\.now\.here-\S+\n$/);
    expect(code).toBe(0);
    expect(await latestOf("good.here")).toBe(latest);
    expect(await preview()).toMatch(/Resources:\n\s+\d+ unchanged\n/);
});

test("a recipe that fails: its name, its last lines, its log, and nothing published", async () => {
    const { code, stdout } = await buildNow("broken");
    expect(stdout).toMatch(/^failed, .*\nbad 1 has failed\n/);
    expect(code).toBe(1);
    const run = await runOf("broken", isOver);
    expect(run).toMatchObject({ state: "failed", stage: "building" });
    expect(run.message).toContain("bad.cc:7: error: expected ';'");
    expect(await logOf(run, "bad.log")).toContain("bad.cc:7: error");
    expect(await published()).toEqual({ packages: GOOD, unfinished: [] });
});

test("QA that fails: why, and nothing published though it was built", async () => {
    const run = await built("untrue");
    expect(run).toMatchObject({ state: "failed", stage: "qa" });
    expect(run.message).toBe("QA has failed (3)\nhistogram 3 is empty");
    expect(run.packages.find(({ name }) => name === "other")).toMatchObject({ reused: false });
    expect(await published()).toEqual({ packages: GOOD, unfinished: [] });
});

test("a build that is stopped says so, and nothing is published", async () => {
    const id = await start("long");
    await runOf("long", ({ stage }) => stage === "building");
    await stop("long", id);
    const run = await runOf("long", isOver);
    expect(run).toMatchObject({ state: "cancelled", message: "the build was cancelled" });
    expect(await published()).toEqual({ packages: GOOD, unfinished: [] });
});

test("a builder of a scheduled build is lost in the middle: nothing of it is published, and another builds it by itself", async () => {
    const before = ((await storeStatus())?.runs ?? []).map(({ run }) => run);
    await start("long");
    const { host, run: lost } = await runOf("long", ({ stage }) => stage === "building", before);
    await lab("power-cut", host);
    try {
        expect(await runOf("long", isOver, before)).toMatchObject({ state: "lost", run: lost });
        expect(await published()).toEqual({ packages: GOOD, unfinished: [] });
        const again = await runOf("long", isOver, [...before, lost], 240);
        expect(again.state).toBe("published");
        expect(again.host).not.toBe(host);
    } finally {
        await powerOn(host);
    }
});

test("the store is killed while a build goes on: it comes back with all it had, and the build is published", async () => {
    const before = (await storeStatus())?.runs ?? [];
    const packages = (await published()).packages;
    expect(packages).toEqual([...GOOD, tarball("long-1-1")].sort());
    await start("good");
    await on(STORE, "pkill -9 -f '^/usr/bin/node .*mesos-builds.js store'");
    const run = await runOf(
        "good",
        isOver,
        before.map((one) => one.run),
    );
    expect(run).toMatchObject({ state: "published", packages: expect.arrayContaining([]) as unknown });
    const after = (await storeStatus())?.runs.map((one) => one.run);
    expect(after).toEqual([run.run, ...before.map((one) => one.run)]);
    expect(await published()).toEqual({ packages, unfinished: [] });
});

test("the builds' password is renewed during a build, which is published, and nothing restarts", async () => {
    const readLives = async () => [
        await invocations(),
        await runningTasks(),
        await Promise.all(QUORUM.map((host) => on(host, "systemctl show -p Id,InvocationID marathon metronome"))),
    ];
    await healthy();
    await marathonPassword();
    await start("held");
    const { run } = await runOf("held", ({ stage }) => stage === "qa");
    const [former, lives] = [await allSecrets(), await readLives()];
    declareBuilds({ "builds-password": 2 });
    await up();
    expect(listChangedSecrets(former, await allSecrets())).toEqual(["builds-password"]);
    expect(await readLives()).toEqual(lives);
    await Promise.all(AGENTS.map((host) => on(host, `touch ${GO_ON}`)));
    expect(await runOf("held", isOver)).toMatchObject({ run, state: "published" });
    expect((await published()).unfinished).toEqual([]);
    await up("--refresh", "--expect-no-changes");
});

describe("access", testAccess);
describe("pull requests", testPullChecks);
describe("in the end", testRemoval);
