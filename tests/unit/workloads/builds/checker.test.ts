/** From an open pull request to its status, with builders that the tests play. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Checker } from "../../../../workloads/builds/program/checks/checker";
import type { RunRecord } from "../../../../workloads/builds/program/runs";
import { BRANCH, type FakePull, FORK, PullForge } from "../../../fakes/pullForge";

const BUILD = "PR.app.el9";
const commitOf = (number: number) => String(number).repeat(40);
const pullOf = (number: number, more: Partial<FakePull> = {}): FakePull => ({
    number,
    commit: commitOf(number),
    author: "member",
    ...more,
});

let dir: string;
let api: string;
let now: number;
let starts: number;
let forge: PullForge;
let checker: Checker;
/** The launcher's runs have the same names as the store's. */
let active: { id: string; tasks?: { status: string }[] }[];
let records: Map<string, RunRecord>;

const launcher = {
    listRuns: () => Promise.resolve(active.map((run) => ({ ...run, createdAt: "" }))),
    startRun() {
        active.push({ id: `r${++starts}` });
        return Promise.resolve(`r${starts}`);
    },
    stopRun(_job: string, id: string) {
        active = active.filter((run) => run.id !== id);
        return Promise.resolve();
    },
};

const openChecker = (kind: "github" | "gitlab" = "github") =>
    new Checker({
        config: {
            ...{ name: "app", forge: kind, api, repository: "site/app", tokenFile: join(dir, "token") },
            ...{ branches: ["main", "stable"], trustedUsers: [], parallel: 2, everySec: 60, retrySec: 3600 },
            builds: [{ job: "checks.app.el9", build: BUILD, context: "build/app/el9" }],
        },
        ...{ file: join(dir, "queue.json"), url: "http://store", lostSec: 180, now: () => now, log: () => undefined },
        runs: { findRun: (name) => records.get(name), findLaunchedRun: (_, id) => records.get(id) },
    });

beforeEach(async () => {
    [now, starts, active, records] = [0, 0, [], new Map<string, RunRecord>()];
    dir = mkdtempSync(join(tmpdir(), "checker-"));
    forge = new PullForge();
    api = await forge.start();
    writeFileSync(join(dir, "token"), `${forge.token}\n`);
    checker = openChecker();
});
afterEach(() => {
    forge.stop();
    rmSync(dir, { recursive: true });
});

async function advance(seconds = 60): Promise<string[]> {
    now += seconds * 1000;
    await checker.advance(launcher);
    return active.map(({ id }) => id);
}

function begin(run: string): number | undefined {
    records.set(run, { run, task: run, state: "running" } as RunRecord);
    return checker.claim(BUILD, run)?.number;
}

function end(run: string, state: RunRecord["state"], message = "", stage = "building"): void {
    records.set(run, { run, state, message, stage } as RunRecord);
    active = active.filter(({ id }) => id !== run);
}

test("pull requests are checked in turn, and each result is posted once, also across a restart", async () => {
    forge.pulls = [pullOf(1), pullOf(2), pullOf(3), pullOf(4, { draft: true }), pullOf(5, { target: "old" })];
    expect(await advance()).toEqual(["r1", "r2"]);
    expect([begin("r1"), begin("r1"), begin("r2")]).toEqual([1, 1, 2]);
    checker = openChecker();
    end("r1", "passed");
    end("r2", "failed", "app pr2 has failed\nthe log");
    expect(await advance()).toEqual(["r3"]);
    await advance();
    expect(forge.statuses.map((status) => status["state"]).join(" ")).toBe("pending pending pending success failure");
    expect(forge.statusOf(commitOf(2))).toMatchObject({
        context: "build/app/el9",
        description: "app pr2 has failed",
        target_url: "http://store/results/r2/",
    });
});

test("a running check that another launcher has started gets no second run, and counts towards `parallel`", async () => {
    forge.pulls = [pullOf(1)];
    await advance();
    active = [];
    begin("foreign");
    expect(await advance()).toEqual([]);
    forge.pulls = [pullOf(1), pullOf(2), pullOf(3)];
    expect(await advance()).toEqual(["r2"]);
});

test("a push stops the check of the previous commit", async () => {
    forge.pulls = [pullOf(1)];
    await advance();
    begin("r1");
    forge.pulls = [pullOf(1, { commit: commitOf(9) })];
    expect(await advance()).toEqual(["r2"]);
    expect(checker.claim(BUILD, "r2")?.commit).toBe(commitOf(9));
    expect(forge.statusOf(commitOf(1))?.["description"]).toMatch(/^Cancelled/);
    expect(checker.checks).toHaveLength(1);
});

test("each commit of a stranger waits for an approval, which is not read at every poll", async () => {
    const pull = pullOf(1, { author: "stranger" });
    forge.pulls = [pull];
    expect([await advance(), await advance(), checker.claim(BUILD, "r0")]).toEqual([[], [], undefined]);
    expect(forge.requests.filter((request) => request.endsWith("/reviews"))).toHaveLength(1);
    pull.approvals = [{ by: "member", commit: pull.commit }];
    expect(await advance()).toEqual(["r1"]);
    pull.commit = commitOf(9);
    await advance();
    expect(checker.claim(BUILD, "r1")).toBeUndefined();
});

test("a lost builder or a missing source is not the author's fault", async () => {
    forge.pulls = [pullOf(1)];
    await advance();
    begin("r1");
    records.set("r1", { run: "r1", state: "lost", message: "" } as RunRecord);
    expect([await advance(), await advance()]).toEqual([[], ["r2"]]);
    for (const run of ["r2", "r3"]) {
        expect(begin(run)).toBe(1);
        end(run, "failed", "no commit", "preparing");
        await advance();
        await advance();
    }
    expect(forge.statusOf(commitOf(1))).toMatchObject({ state: "error", description: "Could not run: no commit" });
    expect(active).toEqual([]);
});

test("a run that was sent to a lost host is replaced", async () => {
    forge.pulls = [pullOf(1)];
    active = [{ id: "r0", tasks: [{ status: "TASK_UNREACHABLE" }] }];
    expect(await advance()).toEqual(["r1"]);
});

test("a failed check is repeated later, after new ones", async () => {
    forge.pulls = [pullOf(1)];
    await advance();
    begin("r1");
    end("r1", "failed");
    expect(await advance()).toEqual([]);
    forge.pulls.push(pullOf(2));
    await advance(3600);
    expect([begin("r2"), begin("r3")]).toEqual([2, 1]);
});

test("runs that end at once are reported instead of being started without end", async () => {
    forge.pulls = [pullOf(1)];
    for (let round = 0; round < 10; round++) {
        await advance(3);
        active = [];
    }
    expect([starts, checker.troubles]).toEqual([3, [expect.stringContaining("end before they ask for work")]]);
});

test("a result outlasts an expired token, and no trouble shows a token", async () => {
    forge.pulls = [pullOf(1)];
    await advance();
    begin("r1");
    end("r1", "passed");
    forge.token = "renewed";
    await advance();
    expect(checker.troubles[0]).toMatch(/^the check app cannot read pull requests: .*HTTP 401/);
    expect(checker.token).toEqual({ check: "app", isRefused: true });
    writeFileSync(join(dir, "token"), "renewed\ntwice");
    await advance();
    expect(checker.troubles.join()).not.toContain("renewed");
    writeFileSync(join(dir, "token"), "renewed");
    await advance();
    expect([forge.statusOf(commitOf(1))?.["state"], checker.troubles]).toEqual(["success", []]);
    expect(checker.token.isRefused).toBe(false);
});

test("a forge that limits the rate gets no request until its time is over, and builders keep running", async () => {
    forge.pulls = [pullOf(1)];
    await advance();
    begin("r1");
    const earlier = forge.requests.length;
    forge.nextRefusal = new Response("", { status: 403, headers: { "retry-after": "600" } });
    expect(await advance()).toEqual(["r1"]);
    end("r1", "passed");
    await advance(599);
    expect(forge.requests).toHaveLength(earlier + 1);
    expect(checker.troubles).toEqual([expect.stringContaining("try again in 600 s")]);
    expect(checker.token.isRefused).toBe(false);
    await advance(1);
    expect(forge.statusOf(commitOf(1))?.["state"]).toBe("success");
    expect(checker.troubles).toEqual([]);
});

describe.each([
    ["github", { passed: "success", failed: "failure" }],
    ["gitlab", { passed: "success", failed: "failed" }],
] as const)("one commit in two requests on %s", (kind, words) => {
    const shown = () => forge.statusOf(commitOf(1));
    beforeEach(async () => {
        checker = openChecker(kind);
        forge.pulls = [pullOf(1, { target: "stable" }), pullOf(2, { commit: commitOf(1) })];
        await advance();
        expect([begin("r1"), begin("r2")]).toEqual([1, 2]);
    });

    test.each([
        ["r1", "failed", "r2", "passed"],
        ["r2", "passed", "r1", "failed"],
    ] as const)("is never green if %s has %s and then %s has %s", async (first, result, second, later) => {
        end(first, result, "no");
        await advance();
        end(second, later, "no");
        await advance();
        expect(forge.statuses.map(({ state }) => state)).not.toContain(words.passed);
        expect(shown()).toMatchObject({ state: words.failed, description: "Request 1 into stable: no" });
        forge.pulls = [pullOf(2, { commit: commitOf(1) })];
        await advance();
        expect(shown()).toMatchObject({ state: words.passed, description: "Passed" });
    });

    test("keeps one's result when the other is closed during its check", async () => {
        end("r1", "failed", "no");
        await advance();
        forge.pulls = [pullOf(1, { target: "stable" })];
        await advance();
        expect(forge.statuses.map(({ description }) => description).join()).not.toContain("Cancelled");
        expect(shown()).toMatchObject({ state: words.failed, description: "no" });
    });
});

describe("on GitLab", () => {
    async function finishCheck(result: "passed" | "failed"): Promise<void> {
        checker = openChecker("gitlab");
        forge.pulls = [pullOf(1)];
        await advance();
        begin("r1");
        end("r1", result);
        await advance();
    }

    test("a failure follows the request into each new pipeline, once", async () => {
        await finishCheck("failed");
        const own = forge.runPipeline(1, { sha: commitOf(1) });
        await advance();
        const count = forge.statuses.length;
        await advance();
        expect([forge.heads.get(1), forge.shownIn(1), forge.statuses.length]).toEqual([own, "failed", count]);
    });

    test("a failure that the request cannot show is a trouble", async () => {
        forge.runPipeline(1, { sha: commitOf(1), project_id: FORK });
        forge.mayWriteToFork = false;
        await finishCheck("failed");
        expect(checker.troubles).toEqual([expect.stringContaining("request 1 of site/app does not show")]);
    });

    test("a pipeline that earlier statuses have hidden is a trouble until a new one runs", async () => {
        forge.runPipeline(1, { sha: commitOf(1) });
        forge.runPipeline(1, { sha: commitOf(1), project_id: FORK, ref: BRANCH, source: "external" });
        await finishCheck("passed");
        expect(checker.troubles).toEqual([expect.stringContaining("hides the request's own pipeline 1")]);
        forge.runPipeline(1, { sha: commitOf(1) });
        await advance();
        expect([checker.troubles, forge.shownIn(1)]).toEqual([[], "success"]);
    });
});
