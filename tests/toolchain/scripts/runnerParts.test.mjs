// A tier in parts: shares, resumed runs, and the tests that were skipped.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { parse } from "yaml";
import { linkOf } from "../../../lab/hosts/inventory.mjs";
import { readSettings } from "../../../lab/settings.mjs";
import { findBackend } from "../../../toolchain/engine.mjs";
import { projectDir } from "../../../toolchain/places.mjs";
import { chooseTiers, readCommandLine } from "../../runner/commandLine.mjs";
import { inLanes } from "../../runner/lanes.mjs";
import { runTiers } from "../../runner/main.mjs";
import { identifyCode, takeShare } from "../../runner/parts.mjs";
import { describeGaps, describeResults } from "../../runner/report.mjs";
import { commandSuite, jestSuites, outcome } from "../../runner/suites.mjs";
import { locateTestLab } from "../../runner/testLab.mjs";
import { tiers as allTiers } from "../../runner/tiers.mjs";

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-parts-"));
process.env.PULUMI_MESOS_CACHE = join(dir, "cache");
after(() => rmSync(dir, { recursive: true }));

test("each suite is in exactly one share", () => {
    const shares = [1, 2, 3].map((number) => takeShare([..."abcdefg"], { number, count: 3 }).join(""));
    assert.deepEqual(shares, ["adg", "be", "cf"]);
});

test("the digest of the code changes with any file that Git does not ignore", async () => {
    const folder = mkdtempSync(join(dir, "checkout-"));
    const git = (...args) =>
        execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@localhost", ...args], { cwd: folder });
    assert.equal(await identifyCode(folder), undefined);
    writeFileSync(join(folder, ".gitignore"), "log");
    git("init", "-q");
    git("add", ".");
    git("commit", "-qm", "first");
    const digests = new Set([await identifyCode(folder)]);
    for (const [name, text, count] of [
        ["log", "a", 1],
        ["new", "a", 2],
        ["new", "b", 3],
        [".gitignore", "log\nother", 4],
    ]) {
        writeFileSync(join(folder, name), text);
        assert.equal(digests.add(await identifyCode(folder)).size, count);
    }
});

test("a resumed run repeats only what has not passed, and skipped tests are named", async () => {
    const folder = mkdtempSync(join(dir, "suites-"));
    const config = join(folder, "jest.config.json");
    writeFileSync(config, JSON.stringify({ rootDir: projectDir, roots: [folder], transform: {}, reporters: [] }));
    writeFileSync(join(folder, "good.test.js"), 'test("runs", () => {}); test.skip("needs a tool", () => {});');
    writeFileSync(join(folder, "bad.test.js"), 'test("fails", () => expect(1).toBe(2));');
    const tiers = {
        long: {
            what: "two suites",
            parts: [jestSuites({ config, args: ["--runInBand", `--cacheDirectory=${config}.cache`] })],
        },
    };
    const run = async (code) => describeResults(await runTiers(tiers, { resume: true, code })).join("\n");
    assert.match(await run("one"), /skipped tests:\n.*good.test.js: needs a tool\nfailed:\n.*bad.test.js/);
    assert.match(await run("one"), /^failed:\n.*bad.test.js/);
    assert.match(await run("another"), /good.test.js/);
});

/** Each suite is a program that prints its lane, and fails if it is called "bad". */
async function runInLanes(suites, lanes) {
    const part = {
        list: async () => suites,
        start: async (run, [suite]) => {
            const isPassed = await run("sh", ["-c", 'sleep 0.1; echo "$LANE"; test "$0" != bad', suite]);
            return outcome({ failed: isPassed ? [] : [suite] });
        },
    };
    const around = (_run, work, lane) => work({ LANE: String(lane) });
    const [result] = await runTiers({ long: { what: "lanes", parts: [inLanes(part, { around, ...lanes })] } });
    const readLane = (suite) => readFileSync(join(dir, "cache", "logs", `${suite}.log`), "utf8").trim();
    return { failed: result.outcome.failed, lanes: suites.map(readLane) };
}

test("suites are spread over the lanes, the slow ones first, and large ones stay in one lane", async () => {
    const large = ["huge", "vast"];
    const { failed, lanes } = await runInLanes(["bad", "slow", ...large], { count: 3, slow: ["slow"], large });
    assert.deepEqual(failed, ["bad"]);
    assert.deepEqual(lanes, ["2", "1", "0", "0"]);
});

test("a further lane starts a suite only when the processors have room", async () => {
    const runWithRoom = async (answers) => {
        const hasRoom = () => delay(1).then(() => answers.shift() ?? false);
        return (await runInLanes([..."abcd"], { count: 3, hasRoom })).lanes.join("");
    };
    assert.equal(await runWithRoom([]), "0000");
    assert.equal(await runWithRoom([true]), "0100");
});

test("only one lane asks for room at a time", async () => {
    const counts = [];
    let asking = 0;
    const hasRoom = async () => {
        counts.push(++asking);
        await delay(80);
        asking--;
        return true;
    };
    await runInLanes([..."abcdefghijkl"], { count: 4, hasRoom });
    assert.deepEqual(new Set(counts), new Set([1]));
});

test("the lanes of another tier count as busy until it ends", async () => {
    let finish;
    const lasting = new Promise((resolve) => (finish = resolve));
    const part = { list: async () => ["other"], start: () => lasting.then(() => outcome()) };
    const other = inLanes(part, { count: 1, around: (_run, work) => work({}) }).start(() => true);
    const countBusy = async () => {
        const counts = [];
        await runInLanes(["a", "b"], { count: 2, hasRoom: async (busy) => counts.push(busy) > 0 });
        return counts;
    };
    assert.deepEqual(await countBusy(), [2]);
    finish();
    await other;
    assert.deepEqual(await countBusy(), [1]);
});

test("a lane without a lab fails the tier, and the others run its suites", async () => {
    const around = (_run, work, lane) => (lane === 0 ? Promise.reject(new Error("no room")) : work({ LANE: "1" }));
    assert.deepEqual(await runInLanes(["one", "two"], { count: 2, around }), {
        failed: ["the lab of lane 1"],
        lanes: ["1", "1"],
    });
});

test("each lane has a lab of its own", () => {
    const labs = [0, 1, 2].map((lane) => locateTestLab({}, lane));
    assert.equal(new Set(labs.map(({ workingCopy }) => workingCopy)).size, 3);
    for (const name of ["PULUMI_MESOS_LAB", "PULUMI_MESOS_LAB_NET", "PULUMI_MESOS_LAB_BRIDGE", "PULUMI_MESOS_STATE"])
        assert.equal(new Set(labs.map(({ variables }) => variables[name])).size, 3, name);
});

/** The tiers that the test commands of a script run. */
const tiersOf = (script) =>
    [...script.matchAll(/^npm (?:test|run test:(all))(?: -- ([^|\n]*))?/gm)].flatMap(([, all, rest = ""]) => {
        const args = [all && "--all", ...rest.split(" ")].filter(Boolean);
        return chooseTiers(readCommandLine(args, Object.keys(allTiers)), allTiers);
    });

test("npm test runs the fast tier, and CI each tier of test:all once", () => {
    assert.deepEqual(tiersOf("npm test"), ["fast"]);
    assert.deepEqual(tiersOf("npm test -- long check"), ["check", "long"]);
    assert.deepEqual(chooseTiers(readCommandLine(["--release"], []), allTiers), Object.keys(allTiers));
    const all = tiersOf("npm run test:all");
    assert.deepEqual([all[0], all.at(-1)], ["check", "e2e"]);
    assert.deepEqual(tiersOf(readFileSync(join(projectDir, ".ci/run"), "utf8")).sort(), all.sort());
});

test("every suite is in a folder that a tier runs", () => {
    const listed = execFileSync("git", ["ls-files", "tests/*.test.*", "tests/*test_*.py"], {
        cwd: projectDir,
        encoding: "utf8",
    });
    const folders = new Set(
        listed
            .split("\n")
            .filter(Boolean)
            .map((path) => path.split("/")[1]),
    );
    const known = [...Object.keys(allTiers), "unit", "golden", "graph", "contract"];
    assert.deepEqual(
        [...folders].filter((folder) => !known.includes(folder)),
        [],
    );
});

test("every tier is in a workflow", () => {
    const commands = [".github/workflows/check.yml", ".github/workflows/long.yml"]
        .flatMap((file) => Object.values(parse(readFileSync(join(projectDir, file), "utf8")).jobs))
        .flatMap(({ steps, strategy }) =>
            (strategy?.matrix.part ?? [""]).flatMap((part) =>
                steps.map(({ run = "" }) => run.replace("${{ matrix.part }}", part)),
            ),
        );
    assert.deepEqual(new Set(tiersOf(commands.join("\n"))), new Set(Object.keys(allTiers)));
});

test("the weekly workflow runs the tiers with searches in full", () => {
    const { env, strategy, steps } = parse(readFileSync(join(projectDir, ".github/workflows/long.yml"), "utf8")).jobs
        .long;
    const tiers = tiersOf(
        strategy.matrix.part.map((part) => steps.at(-1).run.replace("${{ matrix.part }}", part)).join("\n"),
    );
    assert.deepEqual(
        Object.keys(allTiers).filter((name) => !tiers.includes(name)),
        ["check", "toolchain"],
    );
    assert.equal(env.PULUMI_MESOS_RUNS, "all");
});

test("a run is incomplete without a tier or a suite, unless the changes do not affect it", async () => {
    const part = (name) => ({
        list: async (since) => (since.includes(name) ? [name] : []),
        start: async () => outcome({ leftOut: [name] }),
    });
    const tiers = {
        late: { parts: [part("a")] },
        hosts: { parts: [part("b")], skip: () => "needs root" },
        unaffected: { parts: [part("c")], skip: () => "needs root" },
    };
    assert.deepEqual(describeGaps(await runTiers(tiers, { since: "a-and-b" })), [
        "INCOMPLETE: 1 suite of late left out; --resume continues",
        "INCOMPLETE: hosts has not run: needs root; to do without it, add --except hosts",
    ]);
});

for (const works of [true, false]) {
    test(`a tier beside another starts after that one's set-up has ${works ? "succeeded" : "failed"}`, async () => {
        const events = [];
        const endLater = (name) => delay(20).then(() => events.push(name));
        const around = async (_, work) => {
            await endLater("set-up");
            return works ? work() : outcome({ failed: ["the lab"] });
        };
        await runTiers({
            side: { parts: [commandSuite("side", async () => events.push("side"))], beside: "main" },
            main: { parts: [commandSuite("main", () => endLater("main"))], around },
        });
        assert.deepEqual(events, works ? ["set-up", "side", "main"] : ["set-up", "side"]);
    });
}

test("tiers beside another take turns within their queue, and the queues run at once", async () => {
    const events = [];
    const tier = (name, ms, queue) => {
        const work = () => delay(ms).then(() => events.push(name));
        return { parts: [commandSuite(name, work)], beside: "main", queue };
    };
    await runTiers({
        main: { parts: [commandSuite("main", async () => true)] },
        first: tier("first", 200, "cloud"),
        second: tier("second", 0, "cloud"),
        other: tier("other", 0),
    });
    assert.deepEqual(events, ["other", "first", "second"]);
});

test("a tier's set-up sets and unsets variables of its suites", async () => {
    const parts = [commandSuite("variables", (run) => run("sh", ["-c", '[ "$OWN$PULUMI_MESOS_CACHE" = yes ]']))];
    const around = (_, work) => work({ OWN: "yes", PULUMI_MESOS_CACHE: undefined });
    const [{ state }] = await runTiers({ one: { parts, around } });
    assert.equal(state, "passed");
});

test("the tests' lab shares only its images with the user's", () => {
    for (const user of [
        {},
        { PULUMI_MESOS_LAB: "/srv/lab", PULUMI_MESOS_LAB_PREFIX: "myhost", PULUMI_BACKEND_URL: "s3://mine" },
    ]) {
        const own = { ...user, ...locateTestLab(user).variables };
        const [theirs, ours] = [user, own].map((env) => readSettings(env));
        for (const key of ["dir", "net", "bridge"]) assert.notEqual(ours[key], theirs[key]);
        assert.notEqual(linkOf(ours, `${ours.prefix}1`), linkOf(theirs, `${theirs.prefix}1`));
        assert.notEqual(findBackend(own.PULUMI_HOME, own), findBackend(dir, user));
        assert.equal(ours.images, theirs.images);
    }
});
