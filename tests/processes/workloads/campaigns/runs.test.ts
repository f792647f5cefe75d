/** What makes a run, what starts a new one, and how its owner reaches the earlier ones. */
import { execFileSync } from "node:child_process";
import { existsSync, realpathSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { formatRuns } from "../../../../cli/run/command";
import { BatchClient } from "../../../../clients/batch/client";
import type { Batch } from "../../../../operations/observe/batches";
import { type CampaignBed, campaignTest, production, TOKEN, waitFor } from "../../../support/campaignBed";
import { until } from "../../../support/until";

const currentOf = (bed: CampaignBed): string => basename(realpathSync(bed.current()));
const sha256sum = (file: string): string => execFileSync("sha256sum", [file], { encoding: "utf8" }).slice(0, 64);
const connect = (bed: CampaignBed, run?: string): BatchClient =>
    new BatchClient({ title: "test", url: bed.url, token: TOKEN, user: "ann", run });

campaignTest("a file that changes on the host is named, and starts a new run only when the owner asks", async (bed) => {
    const card = bed.write("card", "monash\n");
    const command = "echo {job} >>$BED/starts; cat card; echo {seed} | cat - card >{output}";
    const work = (jobs: number, chunk?: number) => production(jobs, ":", { command, files: [card], chunk });
    await bed.run(work(1, 5));
    const first = currentOf(bed);
    expect(JSON.parse(await bed.get("run.json"))).toMatchObject({
        work: { command },
        files: [{ sha256: sha256sum(card) }],
    });
    expect(await bed.get("")).toContain("cat card; echo {seed}");
    expect(await bed.post("new-run")).toBe(409);
    bed.write("card", "2C\n");
    await bed.until(({ warnings }) => warnings.join().includes(`${card} has changed`));
    expect((await bed.run(work(2))).state).toBe("passed");
    expect([currentOf(bed), bed.starts(), bed.read("results/job-000002.out")]).toEqual([
        first,
        ["1", "2"],
        "102\nmonash\n",
    ]);

    await connect(bed).act("new-run");
    expect((await bed.ended()).warnings).toEqual([]);
    expect(bed.read("results/job-000002.out")).toBe("102\n2C\n");
    expect(bed.log).toContain("requested: new-run, by ann at 127.0.0.1");
    expect(await connect(bed).listRuns()).toMatchObject([
        { id: currentOf(bed), isCurrent: true },
        { id: first, isCurrent: false, state: "passed", commands: [{ command }] },
    ]);
    expect(await bed.get(`runs/${first}/results/job-000001.out`)).toBe("101\nmonash\n");
    expect(await connect(bed, first).readLog("job-000001")).toContain("monash");
    expect((await connect(bed, first).listTasks("done")).tasks).toHaveLength(2);
    for (const path of ["run.json", "runs/", "runs.json", `runs/${first}/run.json`, `runs/${first}/tasks`])
        expect([path, (await bed.ask(path, { headers: {} })).status, (await bed.ask(path)).status]).toEqual([
            path,
            401,
            200,
        ]);
    for (const path of [`runs/${first}/card`, "runs/.private/run.json", "runs/current/run.json"])
        expect((await bed.ask(path)).status).toBe(404);
});

campaignTest("the verbs list and read a run that only version 1.3 has worked on", async (bed) => {
    execFileSync("tar", ["-xzf", join(__dirname, "../../../released/6d63fc8/lab/campaign.tgz"), "-C", bed.dir]);
    renameSync(bed.path("var/lib/mesos-campaign/production-pilot"), bed.path("out"));
    const old = currentOf(bed);
    await bed.start(production(1), { name: "pilot" });
    await bed.until(({ state }) => state === "running");
    const batch = { kind: "production", name: "pilot", url: bed.url, client: connect(bed) } as Batch;
    expect(await formatRuns(batch, false)).toMatch(
        new RegExp(`current\\n +job: echo .*\\n${old} .* unfinished\\n.*not recorded`),
    );
    expect((await bed.ask(`runs/${old}/results/job-000008.out`)).status).toBe(200);
    expect(await connect(bed, old).readLog("job-000001")).toContain('"host"');
    expect((await connect(bed, old).listTasks("done")).tasks).toHaveLength(8);
    await expect(connect(bed, "run-0").readLog("job-000001")).rejects.toThrow("has no run run-0");
    rmSync(bed.path("out", old, "_record.sqlite"));
    await expect(connect(bed, old).readLog("job-000001")).rejects.toThrow("Its logs are in");
});

campaignTest("a validation whose input has changed no longer agrees", async (bed) => {
    const [input, reference] = [bed.write("input", "100\n"), bed.write("reference", "100\n")];
    const stage = { name: "compare", kind: "each", verdict: true, command: "diff -s reference {input} >{output}" };
    const work = { kind: "validation", inputs: [input], files: [reference], stages: [stage] };
    expect((await bed.run(work)).summary?.verdict).toBe("agrees");
    expect(await bed.get("inputs.txt")).toBe(`${input} ${sha256sum(input)}\n`);
    // The same size and time, as after cp -p.
    execFileSync("touch", ["-r", input, reference]);
    bed.write("input", "555\n");
    execFileSync("touch", ["-r", reference, input]);
    const outdated = {
        state: "failed",
        summary: { passed: false },
        troubles: [expect.stringContaining(`${input} has changed`) as string],
    };
    expect(await bed.until(({ state }) => state !== "passed")).toMatchObject(outdated);
    expect(await bed.run(work)).toMatchObject(outdated);
    expect(await bed.get("")).not.toContain("Agrees");
    await bed.post("new-run");
    expect((await bed.ended()).summary?.verdict).toBe("differs");
});

campaignTest("results of two environments are never mixed, and a finished run is not repeated", async (bed) => {
    const inImage = (tag: string) => ({
        workers: { digest: tag, image: `sim:${tag}`, environment: { KEY: "hush" }, volumes: [] },
    });
    const replaceWorker = async (tag: string): Promise<void> => {
        await bed.killWorker("a");
        bed.addWorker("a", 1, { WORKER_ENVIRONMENT: tag, TAG: tag });
    };
    const work = (jobs: number) =>
        production(jobs, ":", { command: `[ {job} = 1 ] || ${waitFor("go")}; echo {seed} $TAG >{output}` });
    const readResults = (): string =>
        bed
            .listResults()
            .map((name) => bed.read(`results/${name}`))
            .join("");
    await bed.start(work(2), inImage("1"));
    await replaceWorker("1");
    await bed.until(({ tasks }) => tasks.done === 1);
    await bed.start(work(2), inImage("2"));
    await replaceWorker("2");
    bed.write("go");
    await bed.ended();
    expect(readResults()).toBe("101 2\n102 2\n");
    expect(await bed.get("run.json")).toContain("hush");
    expect((await bed.get("")) + (await bed.get("status.json"))).toMatch(/^(?!.*hush).*sim:2/s);

    const finished = currentOf(bed);
    await bed.start(work(2), inImage("3"));
    await replaceWorker("3");
    expect(await bed.ended()).toMatchObject({ state: "passed", troubles: [] });
    bed.declare(work(3), inImage("3"));
    await bed.until(({ troubles }) => troubles.join().includes("in the image sim:2"));
    await bed.start();
    await bed.until(({ troubles }) => troubles.join().includes("in the image sim:2"));
    expect([currentOf(bed), readResults()]).toEqual([finished, "101 2\n102 2\n"]);
    await bed.post("new-run");
    await bed.ended();
    expect(readResults()).toBe("101 3\n102 3\n103 3\n");

    await bed.killWorker("a");
    bed.declare(work(4), inImage("3"));
    await bed.until(({ state }) => state === "running");
    await bed.post("cancel");
    await until(() => existsSync(bed.current("_stopped")));
    await bed.start(work(4), inImage("4"));
    expect(await bed.until(({ state }) => state !== "checking")).toMatchObject({
        state: "cancelled",
        tasks: { done: 3 },
    });
});

campaignTest("a posted task is cancelled alone", async (bed) => {
    await bed.start(production(2, waitFor("go")));
    bed.addWorker();
    await bed.until(({ tasks }) => tasks.running === 2);
    await bed.ask("cancel", { method: "POST", body: new URLSearchParams({ task: "job-000002" }) });
    expect(await bed.until(({ tasks }) => tasks.failed === 1)).toMatchObject({ tasks: { running: 1 }, warnings: [] });
});
