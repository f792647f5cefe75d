/** Checks of pull requests, with the real aliBuild, git and rsync. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../../../../programs/service/command";
import { checkNextPull } from "../../../../workloads/builds/program/build";
import type { RunRecord } from "../../../../workloads/builds/program/runs";
import { PullForge } from "../../../fakes/pullForge";
import { type Farm, recipeOf, startFarm, Upstream } from "../../../unit/workloads/builds/farm";

jest.setTimeout(180_000);
const upstream = new Upstream();
const forge = new PullForge();
const launcher = {
    listRuns: () => Promise.resolve([]),
    startRun: () => Promise.resolve(""),
    stopRun: () => Promise.resolve(),
};
let api: string;
let farm: Farm;

beforeAll(async () => {
    await upstream.start();
    api = await forge.start();
    writeFileSync(join(upstream.dir, "token"), forge.token);
    upstream.commit("Lib", { text: "a\nb\nc\n" }, "v1");
    upstream.commit("Lib", { text: "main\nb\nc\n" });
    upstream.commit(
        "recipes",
        { "lib.sh": recipeOf("Lib", `${upstream.url}/Lib`), "other.sh": recipeOf("Other") },
        "v1",
    );
});
beforeEach(async () => {
    const builds = [{ job: "checks.lib.here", build: "PR.lib.here", context: "build/lib/here" }];
    const check = {
        name: "lib",
        forge: "gitlab",
        api,
        repository: "site/app",
        tokenFile: join(upstream.dir, "token"),
        builds,
    } as const;
    farm = await startFarm(upstream, { lib: `${upstream.url}/Lib` }, { url: "http://store", repositories: [check] });
});
afterEach(() => farm.stop());
afterAll(() => {
    forge.stop();
    upstream.stop();
});

/** Opens a merge request on top of v1, which no branch has, and checks it. */
async function check(repository: string, files: Record<string, string>, pkg = "Lib") {
    upstream.git(repository, "checkout", "--detach", "v1");
    const commit = upstream.commit(repository, files);
    upstream.git(repository, "update-ref", "refs/merge-requests/7/head", commit);
    upstream.git(repository, "checkout", "main");
    forge.pulls = [{ number: 7, commit, author: "member" }];
    const advance = () => farm.store.checkers[0]?.advance(launcher);
    await advance();
    const settings = { name: "PR.lib.here", checkedSource: repository.toLowerCase() };
    const run = (await checkNextPull(farm.optionsOf([pkg], settings, "checker"))) as RunRecord;
    await advance();
    expect(await checkNextPull(farm.optionsOf([pkg], settings, "checker"))).toBe("none");
    return { run, output: farm.outputOf(run), status: forge.statusOf(commit) };
}

test("the merge with the target branch is built and tested, and nothing is published", async () => {
    const { run, output, status } = await check("Lib", { text: "a\nb\npull\n" });
    expect([output, run.state, run.packages[1]?.version]).toEqual(["main b pull", "passed", "pr7"]);
    expect(status).toMatchObject({ state: "success", target_url: `http://store/results/${run.run}/` });
    expect(readdirSync(join(farm.dir, "store"))).toEqual([]);
    expect(await (await fetch(`${farm.url}/metrics`)).text()).toContain('builds_checks{state="passed"} 1');
});

test("a conflict fails the check", async () => {
    const { status } = await check("Lib", { text: "pull\nb\nc\n" });
    expect(status).toMatchObject({ state: "failed", description: "cannot be merged into main" });
});

test("a pull request for the recipes is built with its recipes", async () => {
    const { status } = await check("recipes", { "other.sh": `${recipeOf("Other")}false\n` }, "Other");
    expect(status).toMatchObject({ state: "failed", description: "Other v1 has failed" });
});

test("a check that would not compile the pull request does not pass", async () => {
    const { output } = await check("Lib", { more: "" }, "Other");
    expect(output).toMatch(/^failed: no package of this build comes from the source lib/);
});

test("the login of checks cannot upload a release", async () => {
    const { rsync, passwordFile } = farm.optionsOf(["Lib"], {}, "checker").build.store;
    const upload = (module: string) =>
        runCommand("rsync", [`--password-file=${passwordFile}`, __filename, `rsync://checker@${rsync}/${module}/run/`]);
    expect((await upload("incoming")).text).toContain("auth failed");
    expect((await upload("checks")).code).toBe(0);
});
