// The test runner itself: its options, the selection of suites, and its closing lines.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, describe, test } from "node:test";
import { readCommandLine } from "../../runner/commandLine.mjs";
import { findChanges, listFiles } from "../../runner/files.mjs";
import { readGraph } from "../../runner/graph.mjs";
import limits from "../../runner/limit.js";
import { countResults, describeResults, describeTier } from "../../runner/report.mjs";
import { describeReason, selectSuites } from "../../runner/select.mjs";
import { judgeRepeat, outcome } from "../../runner/suites.mjs";
import { countUnsteady } from "../../runner/unsteady.mjs";

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-runner-"));
after(() => rmSync(dir, { recursive: true, force: true }));

/** Writes files into a folder of their own. */
function place(name, files) {
    const root = join(dir, name);
    for (const [path, text] of Object.entries(files)) {
        mkdirSync(dirname(join(root, path)), { recursive: true });
        writeFileSync(join(root, path), text);
    }
    return root;
}

describe("the command line", () => {
    const read = (...args) => readCommandLine(args, ["fast", "e2e"]);

    test("takes a revision and tiers together", () => {
        const { since, tiers } = read("--since", "main", "fast", "e2e");
        assert.deepEqual([since, tiers], ["main", ["fast", "e2e"]]);
    });

    for (const [args, error] of [
        [["slow"], /^no such tier: slow; there are fast, e2e$/],
        [["--slow"], /^Unknown option '--slow'; npm test -- --help/],
        [["--since"], /^Option '--since <value>' argument missing;/],
        [["--since="], /^--since: give a git revision/],
        [["--share", "3/2"], /^--share 3\/2: give its number/],
        [["--share", "0/2"], /^--share 0\/2: give its number/],
        [["--share", "2"], /^--share 2: give its number/],
        [["--limit", "soon"], /^--limit soon: give minutes/],
        [["--limit="], /^--limit : give minutes/],
        [["--limit=-1"], /^--limit -1: give minutes/],
    ]) {
        test(`${args.join(" ")} is refused`, () => assert.match(read(...args).error, error));
    }
});

test("the time limit applies under CI only, and is passed on in the environment", () => {
    const minutes = [{}, { CI: "" }, { CI: "false" }, { CI: "true" }, { CI: "1" }].map(limits.minutesFor);
    assert.deepEqual(minutes, [undefined, undefined, undefined, 70, 70]);
    const env = {};
    limits.setLimit(10, Date.now() - 9 * 60_000, env);
    assert.equal(limits.isLimitOver(env), false);
    limits.setLimit(10, Date.now() - 11 * 60_000, env);
    assert.equal(limits.isLimitOver(env), true);
    limits.setLimit(undefined, 0, env);
    assert.deepEqual([env, limits.isLimitOver(env)], [{}, false]);
});

describe("the selection of suites", () => {
    const files = {
        "site/plan.ts": 'import type { Host } from "./types";\nexport const plan = (host: Host) => host;',
        "site/types.ts": "export interface Host { name: string }",
        "site/zoo.cfg.j2": "",
        "site/index.ts": 'import zoo from "./zoo.cfg.j2"; export { plan } from "./plan"; export const text = zoo;',
        "lab/hosts.mjs": "// As in site/plan.ts\nexport const up = 1;",
        "lab/guest/a.sh": "exec node lab/hosts.mjs",
        "lab/Pulumi.lab.yaml": "",
        "lab/Pulumi.other.txt": "",
        "tests/broken.ts": "export const = ;",
        "tests/imports.test.ts": 'import { plan } from "../site"; plan({ name: "" });',
        "tests/runs.test.ts": 'import { join } from "node:path"; export const file = join(root, "lab", "hosts.mjs");',
        "tests/folder.test.ts": 'import { join } from "node:path"; join(__dirname, "..", "lab", "guest");',
        "tests/stack.test.ts": 'join(root, "lab", `Pulumi.${stack}.yaml`);',
        "tests/bundle.test.ts": 'tool("report"); join(dir, "bin");',
        "tests/__snapshots__/bundle.test.ts.snap": "",
        "cli/report/verb.ts": 'export const run = () => import("./cli");',
        "cli/report/cli.ts": "export const cli = 1;",
    };
    const all = Object.keys(files);
    const suites = all.filter((file) => file.endsWith(".test.ts"));
    const reading = readGraph(place("graph", files), all);
    const reasons = async (...changed) => {
        const { suites: chosen, without } = selectSuites({ changed, suites, ...(await reading) });
        return [...[...chosen].map(([suite, reason]) => `${suite}: ${describeReason(suite, reason)}`), ...without];
    };

    for (const [changed, expected] of [
        ["site/plan.ts", ["tests/imports.test.ts: site/plan.ts → site/index.ts"]],
        ["site/zoo.cfg.j2", ["tests/imports.test.ts: site/zoo.cfg.j2 → site/index.ts"]],
        ["site/types.ts", ["site/types.ts"]],
        [
            "lab/hosts.mjs",
            ["tests/runs.test.ts: lab/hosts.mjs", "tests/folder.test.ts: lab/hosts.mjs → lab/guest/a.sh"],
        ],
        ["lab/Pulumi.lab.yaml", ["tests/stack.test.ts: lab/Pulumi.lab.yaml"]],
        ["lab/Pulumi.other.txt", ["lab/Pulumi.other.txt"]],
        ["cli/report/cli.ts", ["tests/bundle.test.ts: cli/report/cli.ts → cli/report/verb.ts"]],
        ["tests/__snapshots__/bundle.test.ts.snap", ["tests/bundle.test.ts: tests/__snapshots__/bundle.test.ts.snap"]],
        ["tests/runs.test.ts", ["tests/runs.test.ts: changed"]],
        ["LICENSE", ["LICENSE"]],
        ["tests/bench/run.mjs", ["tests/bench/run.mjs"]],
    ]) {
        test(`a change of ${changed}`, async () => assert.deepEqual(await reasons(changed), expected));
    }

    test("general files and source code without a known suite select everything", async () => {
        for (const file of ["package-lock.json", "tests/runner/new.mjs", "site/unknown.py", "tests/broken.ts"]) {
            assert.equal((await reasons(file)).length, suites.length, file);
        }
    });

    test("a suite that only reads a file does not depend on files mentioned there", async () => {
        const graph = new Map([
            ["lint", ["workflow.yml"]],
            ["workflow.yml", ["run.sh"]],
        ]);
        const chosen = (changed) =>
            selectSuites({
                changed: [changed],
                suites: ["lint"],
                readers: new Set(["lint"]),
                graph,
                isInert: () => true,
            });
        assert.deepEqual([chosen("workflow.yml").suites.size, chosen("run.sh").suites.size], [1, 0]);
    });
});

describe("changes since a revision", () => {
    const root = place("git", {
        "kept.ts": "",
        "edited.ts": "",
        "deleted.ts": "",
        "old name.ts": "same",
        ".gitignore": "bin/",
    });
    const git = (...args) =>
        execFileSync("git", ["-c", "user.name=n", "-c", "user.email=e", ...args], {
            cwd: root,
            stdio: ["ignore", "pipe", "pipe"],
        });
    git("init", "--quiet", "--initial-branch=main");
    git("add", ".");
    git("commit", "--quiet", "--message=one");
    git("switch", "--quiet", "--create=work");
    place("git", { "committed.ts": "" });
    git("add", ".");
    git("mv", "old name.ts", "new ü.ts");
    git("commit", "--quiet", "--message=two");
    git("switch", "--quiet", "main");
    place("git", { "later.ts": "" });
    git("add", ".");
    git("commit", "--quiet", "--message=three");
    git("switch", "--quiet", "work");
    rmSync(join(root, "deleted.ts"));
    place("git", { "edited.ts": "x", "untracked.ts": "", "bin/ignored.js": "" });

    test("include commits of this branch and the work tree", async () => {
        const expected = ["committed.ts", "deleted.ts", "edited.ts", "new ü.ts", "old name.ts", "untracked.ts"];
        assert.deepEqual(await findChanges(root, "main"), expected);
        assert.ok(!(await listFiles(root)).includes("deleted.ts"));
    });

    test("an unknown revision is an error with advice", async () => {
        for (const revision of ["nowhere", "--all"]) {
            await assert.rejects(findChanges(root, revision), /git knows no such revision here\. Give a branch/);
        }
    });
});

describe("suites that fail", () => {
    const first = { failed: ["a", "b", "c"], leftOut: ["d"] };

    test("are unsteady if they pass on the repeat, and failed if there was no time for it", () => {
        const second = { failed: ["b"], leftOut: ["c"] };
        assert.deepEqual(judgeRepeat(first, second), { failed: ["b", "c"], leftOut: ["d"], unsteady: ["a"] });
    });

    test("are left out if only the set-up failed before and there was no time for them", () => {
        const judged = judgeRepeat({ failed: ["set-up"], leftOut: [] }, { failed: [], leftOut: ["a"] });
        assert.deepEqual(judged, { failed: [], leftOut: ["a"], unsteady: ["set-up"] });
    });

    test("are counted, and a corrupt file only resets the counts", () => {
        const file = join(dir, "counts", "unsteady.json");
        const count = (...suites) => countUnsteady(suites, { file, date: new Date("2030-01-02T12:00:00Z") });
        assert.deepEqual(count("a"), { a: { times: 1, last: "2030-01-02" } });
        assert.equal(count("a", "b").a.times, 2);
        assert.deepEqual(Object.keys(JSON.parse(readFileSync(file, "utf8"))), ["a", "b"]);
        for (const text of ['{"a": {"ti', "null", '{"a": null}', '{"a": {"times": "many"}}']) {
            writeFileSync(file, text);
            assert.equal(count("a").a.times, 1, text);
        }
        assert.deepEqual(readdirSync(dirname(file)), ["unsteady.json"]);
    });
});

test("the closing lines name suites and end with the counts", () => {
    const results = [
        { name: "fast", state: "passed", outcome: outcome() },
        { name: "engine", state: "failed", outcome: outcome({ failed: ["x"], unsteady: ["y"] }) },
        { name: "e2e", state: "passed", outcome: outcome({ leftOut: ["z"] }) },
    ];
    assert.deepEqual(describeResults(results, { y: { times: 3, last: "2030-01-02" } }, 75), [
        "failed at first and passed on the repeat (see above for the failures, and fix them):",
        "  engine: y (3 times so far)",
        "left out, not started within 75 minutes:",
        "  e2e: z",
        "failed:",
        "  engine: x",
        "tiers passed: fast, e2e; failed: engine; skipped: none",
    ]);
    assert.equal(describeTier(results[2], 7), "tier e2e: passed in 7 s; 1 suite left out");
    assert.equal(countResults(results), "tiers: 2 passed, 1 failed, 0 skipped");
});
