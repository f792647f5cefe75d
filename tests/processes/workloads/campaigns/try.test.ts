/** `run --try`: one job on the user's own machine, compared with the same job on a real worker. */
import { execFile, spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { stringify } from "yaml";
import type { TrialResult } from "../../../../workloads/trials";
import { bundlePath } from "../../../support/bundles";
import { campaignTest } from "../../../support/campaignBed";

const root = mkdtempSync(join(tmpdir(), "try-"));
const hasUserNamespace = spawnSync("unshare", ["-rm", "true"]).status === 0;
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** Runs the command in a new folder with these files. */
function runTry(files: Readonly<Record<string, string | object>>, ...args: string[]) {
    const cwd = mkdtempSync(join(root, "project-"));
    for (const [name, content] of Object.entries(files)) {
        mkdirSync(dirname(join(cwd, name)), { recursive: true });
        writeFileSync(join(cwd, name), typeof content === "string" ? content : stringify(content));
    }
    const env = { PATH: process.env["PATH"], HOME: cwd, TMPDIR: root, PULUMI_CONFIG_PASSPHRASE: "hush" };
    return new Promise<{ status: unknown; stdout: string; stderr: string }>((resolve) => {
        execFile(
            process.execPath,
            [bundlePath("pulumi-mesos"), "run", "--try", ...args],
            { cwd, env },
            (error, stdout, stderr) => resolve({ status: error?.code ?? 0, stdout, stderr }),
        );
    });
}

const readResults = (stdout: string): Record<string, string> =>
    Object.fromEntries(
        (JSON.parse(stdout) as TrialResult).tasks.flatMap(({ results }) =>
            results.map(({ path }) => [basename(path), readFileSync(path, "utf8")]),
        ),
    );

const production = (command: string, more: object = {}) => ({
    kind: "production",
    jobs: 2,
    eventsPerJob: 3,
    seed: 101,
    command,
    ...more,
});

campaignTest("a job and a validation give the same files as on a worker", async (bed) => {
    const script = "#!/bin/sh\necho $1 >>card; cat card; ls; echo $CORES; [ -w $TMPDIR ]\n";
    const files = [bed.write("sim", script), bed.write("card", "pp\n")];
    chmodSync(bed.path("sim"), 0o755);
    const job = production("./sim {seed} | cat >{output}; echo {job} {events} ${seed} {output} >xsec", {
        outputs: ["xsec"],
    });
    await bed.run({ ...job, files });
    const own = { "p.yaml": { ...job, files: ["sim", "card"] }, sim: script.replaceAll("\n", "\r\n"), card: "pp\n" };
    const tried = await runTry(own, "p.yaml", "--task", "job-000002", "--json");
    const onWorker = (...names: string[]) =>
        Object.fromEntries(names.map((name) => [name, bed.read(`results/${name}`)]));
    expect(readResults(tried.stdout)).toEqual(onWorker("job-000002.out", "job-000002.xsec"));

    const stages = [
        {
            name: "reco",
            kind: "each",
            command: "echo {input} $1 | cat - {input} >{output}; echo i >{output}.idx",
            outputs: ["{output}.idx"],
        },
        { name: "sum", kind: "merge", command: "ls results >list; cat list {inputs} >{output}" },
        { name: "compare", kind: "each", verdict: true, command: "echo {input} | diff - {input} | tee {output}" },
    ];
    const validation = { kind: "validation", inputs: [bed.write("run(1).raw", "raw\n")], stages };
    expect((await bed.run(validation)).summary?.verdict).toBe("differs");
    const { status, stdout } = await runTry({ "v.json": JSON.stringify(validation) }, "v.json", "--json");
    expect([status, JSON.parse(stdout)]).toMatchObject([1, { state: "differs" }]);
    expect(readResults(stdout)).toMatchObject(onWorker("reco-00001.out", "compare-00001.out"));
});

test("it takes a name from a stack that has no state, with the workers' environment and without the passphrase", async () => {
    const workloads = {
        campaigns: ["mc"],
        workQueue: { environment: { TUNE: "2C" } },
        validations: {
            v: { inputsFrom: "p", stages: [{ name: "a", kind: "each", command: "tee {output} <{input}" }] },
        },
    };
    const { status, stdout, stderr } = await runTry(
        {
            "Pulumi.yaml": { name: "site", runtime: "nodejs" },
            "Pulumi.x.yaml": { config: { "pulumi-mesos:site": { workloads } } },
            "mc/p.yaml": production("echo {seed} $TUNE ${PULUMI_CONFIG_PASSPHRASE:-none} >{output}"),
        },
        "v",
    );
    expect([status, stdout]).toEqual([0, "101 2C none\n"]);
    expect(stderr).toMatch(/a-00001 is done after [\d.]+ s\n.*disk: 1 of 500 MiB\n.*a-00001.out: 12 bytes/s);
});

(hasUserNamespace ? test : test.skip)("each task has an empty $HOME and /tmp, as on the site", async () => {
    const card = `${basename(root)}.card`;
    const command = `ls -A ~ >{output}; echo {input} >>~/card; echo {input} >>/tmp/${card}; cat ~/card /tmp/${card} >>{output}`;
    const stages = ["a", "b"].map((name) => ({ name, kind: "each", command }));
    const { stdout } = await runTry(
        { "v.yaml": { kind: "validation", inputs: [__filename], stages } },
        "v.yaml",
        "--json",
    );
    expect(readResults(stdout)["b-00001.out"]).toBe("results/a-00001.out\n".repeat(2));
    expect(existsSync(join("/tmp", card))).toBe(false);
});

test("a release's environment is loaded, and its first run is its own reference", async () => {
    const stages = [
        { name: "a", kind: "each", command: "echo $VERSION | cat - {release}/env.sh {input} >{output}" },
        {
            name: "b",
            kind: "each",
            verdict: true,
            command: "cmp {reference} {input} && head -n 1 {input} | tee {output}",
        },
    ];
    const files = {
        "v.yaml": { kind: "validation", release: "daily", inputs: ["/none"], stages },
        "sw/env.sh": "VERSION=7\n",
    };
    expect(await runTry(files, "v.yaml", "--release", "sw", "--input", "v.yaml")).toMatchObject({
        status: 0,
        stdout: "7\n",
    });
});

test.concurrent.each<[string, object, string[], number, RegExp]>([
    [
        "a crash in a pipe",
        production("(echo no field map >&2; exit 9) | cat >{output} # {seed}"),
        [],
        1,
        /exit status 9: no field map.*is kept/s,
    ],
    ["no result", production("echo {seed} {output}"), [], 1, /left no result in \{output\}/],
    ["a hang", production("sleep 600; echo {seed} >{output}", { timeLimitSec: 1 }), [], 1, /longer than timeLimitSec/],
    ["a mistyped field", production("sim {seed} {output}", { retrys: 1 }), [], 1, /p\.yaml:6\n.*"retries"/s],
    ["a missing file", production("sim {seed} {output}", { files: ["sim.C"] }), [], 1, /p\.yaml:7\n.*no such file/s],
    [
        "too much disk",
        production("seq {seed} 400000 >{output}", { resources: { diskMiB: 1 } }),
        [],
        0,
        /raise resources\.diskMiB/,
    ],
    ["a job that does not exist", production("sim {seed} {output}"), ["--task", "job-000003"], 2, /to job-000002/],
])("%s is reported", async (_, campaign, args, status, message) => {
    const result = await runTry({ "p.yaml": campaign }, "p.yaml", ...args);
    expect([result.status, result.stderr]).toEqual([status, expect.stringMatching(message)]);
});

test("Ctrl-C ends the job with its helpers", async () => {
    const pids = join(root, "pids");
    // The parent of the task's own shell, which leads its group, is the command.
    const command = `sleep 600 & echo $! >${pids}; kill -INT $(ps -o ppid= -p $(ps -o pgid= -p $$)); wait; echo {seed} >{output}`;
    expect(await runTry({ "p.yaml": production(command) }, "p.yaml")).toMatchObject({
        status: 1,
        stderr: expect.stringContaining("interrupted") as string,
    });
    const stat = `/proc/${readFileSync(pids, "utf8").trim()}/stat`;
    expect(existsSync(stat) ? readFileSync(stat, "utf8") : ") Z").toContain(") Z");
});
