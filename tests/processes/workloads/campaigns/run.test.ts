/** Productions on real Work Queue: their results, changes and restarts. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { campaignTest, installations, production, waitFor } from "../../../support/campaignBed";

const merge = { command: "cat {inputs} >{output}", fanIn: 3 };
const seeds = (...jobs: number[]): string => jobs.map((job) => `${100 + job}\n`).join("");

for (const installation of installations) {
    campaignTest(
        `jobs with more disk than their worker has memory run once each, with ${installation}`,
        async (bed) => {
            const command =
                "echo {job} >>$BED/starts; echo 'sim.C({events},{seed})' √s_{job}_x | awk '{print}' >{output}";
            const status = await bed.run(
                production(5, "", { command, chunk: 3, resources: { memMiB: 2000, diskMiB: 4500 } }),
            );
            expect(status).toMatchObject({ state: "passed", troubles: [], warnings: [], tasks: { total: 5, done: 5 } });
            expect(bed.starts().sort()).toEqual(["1", "2", "3", "4", "5"]);
            expect(bed.read("results/job-000004.out")).toBe("sim.C(3,104) √s_4_x\n");
            expect(bed.summary()).toEqual({ name: "test", kind: "production", ...status.summary });
            expect(bed.summary()).toMatchObject({
                hosts: { a: 5 },
                production: { jobs: 5, eventsAsked: 15, eventsAskedOfDoneJobs: 15, seeds: [101, 105] },
            });
            expect(spawnSync("sha256sum", ["-c", "results.sha256"], { cwd: bed.current() }).status).toBe(0);
            expect(await bed.get("metrics")).toContain('campaign_tasks{campaign="test",state="done"} 5');
            expect(bed.read("summary.html")).toContain("production test: passed");
        },
        installation,
    );

    campaignTest(
        `more jobs and other limits leave running jobs alone, with ${installation}`,
        async (bed) => {
            await bed.start(production(3, waitFor("go"), { timeLimitSec: 600 }));
            bed.addWorker();
            expect((await bed.until(({ tasks }) => tasks.running === 2)).tasks.waiting).toBe(1);
            bed.declare(production(2, waitFor("go"), { timeLimitSec: 1 }));
            await bed.until(({ tasks, running }) => tasks.total === 2 && (running[0]?.sec ?? 0) > 3);
            bed.declare(production(5, waitFor("go"), { retries: 1, resources: { memMiB: 9 } }));
            await bed.until(({ tasks }) => tasks.total === 5);
            bed.write("go");
            expect(await bed.ended()).toMatchObject({ state: "passed", tasks: { done: 5 } });
            bed.declare(production(6, waitFor("go")));
            expect(await bed.ended()).toMatchObject({ state: "passed", tasks: { done: 6 } });
            expect(bed.starts()).toHaveLength(6);
        },
        installation,
    );
}

campaignTest("a job keeps several files, and a warning names undeclared ones", async (bed) => {
    const bytes = Buffer.from([0, 255, 13, 10]);
    const command = "ln -s ../data.bin {output}; echo {seed} | tee xsec.txt {output}.idx {output}.tmp";
    const files = [bed.write("data.bin", bytes), bed.write("json.py", "raise SystemExit")];
    const { warnings } = await bed.run(
        production(2, "", { command, files, allowIdenticalResults: true, outputs: ["xsec.txt", "{output}.idx"] }),
    );
    expect(bed.listResults().slice(3)).toEqual(["job-000002.out", "job-000002.out.idx", "job-000002.xsec.txt"]);
    expect(Buffer.from(await (await bed.ask("results/job-000002.out")).arrayBuffer())).toEqual(bytes);
    expect(bed.summary().results).toHaveLength(6);
    expect(warnings).toEqual([expect.stringMatching(/not kept.*out\.tmp/)]);
});

campaignTest(
    "jobs that repeat each other fail the production before its merge, unless that is allowed",
    async (bed) => {
        const command = "echo {job} >>$BED/starts; : {seed}; seq 101 103 >{output}";
        const work = production(3, "", { command, merge: { command: "cat {inputs} >{output}" } });
        expect(await bed.run(work)).toMatchObject({
            state: "failed",
            troubles: [
                expect.stringMatching(/^job-000001 and job-000003 produced identical results.*allowIdenticalResults/),
            ],
        });
        expect(bed.listResults()).toEqual(["job-000001.out", "job-000002.out", "job-000003.out"]);
        bed.declare({ ...work, allowIdenticalResults: true });
        expect(await bed.ended()).toMatchObject({ state: "passed", troubles: [], warnings: [] });
        expect([bed.read("results/merged.out").length, bed.starts().length]).toEqual([36, 3]);
    },
);

campaignTest("a merge always has each finished job once, as jobs fail, are retried and are added", async (bed) => {
    const before = "case {job} in 4|5|6) [ -e $BED/repaired ] ;; esac";
    const declare = (jobs: number, more: object) =>
        bed.declare(production(jobs, before, { retries: 0, merge, ...more }));
    const readMerged = async () => bed.read((await bed.ended()).summary?.merged?.[0]?.path ?? "");
    declare(8, { maxFailedPercent: 37 });
    expect(await bed.run()).toMatchObject({ state: "failed", tasks: { failed: 3 } });
    expect(bed.summary().merged).toBeUndefined();
    declare(8, { maxFailedPercent: 37.5 });
    expect(await readMerged()).toBe(seeds(1, 2, 3, 7, 8));
    bed.write("repaired");
    expect(await bed.run()).toMatchObject({
        state: "passed",
        troubles: [],
        warnings: ["3 jobs failed, which maxFailedPercent allows"],
        summary: { production: { eventsAskedOfDoneJobs: 15 } },
    });
    await bed.post("retry?task=job-000005");
    expect(await readMerged()).toBe(seeds(1, 2, 3, 5, 7, 8));
    declare(10, {});
    expect(await readMerged()).toBe(seeds(1, 2, 3, 4, 5, 6, 7, 8, 9, 10));
    const starts = bed.starts();
    declare(10, { merge: { command: "sort -r {inputs} >{output}", extension: "txt" } });
    expect(await readMerged()).toBe(seeds(10, 9, 8, 7, 6, 5, 4, 3, 2, 1));
    expect([bed.summary().passed, bed.starts()]).toEqual([true, starts]);
});

campaignTest("only damaged results are made again, and a finished run needs nothing", async (bed) => {
    const [release, file] = [bed.write("release"), bed.write("card")];
    await bed.run(production(4, ":", { files: [file], requires: { paths: [release] } }));
    const digests = bed.read("results.sha256");
    truncateSync(bed.current("results/job-000001.out"));
    writeFileSync(bed.current("results/job-000002.out"), "999\n");
    expect((await bed.run()).state).toBe("passed");
    expect([bed.read("results.sha256"), bed.starts().slice(4).sort()]).toEqual([digests, ["1 a", "2 a"]]);

    const summary = bed.read("summary.json");
    [release, file].forEach((path) => rmSync(path));
    renameSync(bed.current("results"), bed.path("archive"));
    expect(await bed.run()).toMatchObject({
        state: "passed",
        troubles: [],
        warnings: [expect.stringContaining("4 tasks were removed")],
    });
    expect([bed.read("summary.json"), bed.starts().length]).toEqual([summary, 6]);

    bed.write("release");
    await bed.post("verify");
    expect(await bed.ended()).toMatchObject({ state: "passed", warnings: [] });
    expect(bed.listResults()).toHaveLength(4);
});

campaignTest("a run continues from a copy without its database, as a backup has it", async (bed) => {
    await bed.start(production(6, `[ {job} -le 4 ] || ${waitFor("go")}`));
    bed.addWorker();
    await bed.until(({ tasks }) => tasks.done === 4);
    const restored = await bed.createOther();
    const excluded = [".private", "_record.sqlite*", "_incoming", "job-000003.out"].map(
        (name) => `--exclude='${name}'`,
    );
    spawnSync("sh", ["-c", `tar -C ${bed.dir} -c ${excluded.join(" ")} out | tar -C ${restored.dir} -x`]);
    restored.write("go");
    expect((await restored.run(production(6, `[ {job} -le 4 ] || ${waitFor("go")}`))).state).toBe("passed");
    expect(restored.starts().sort()).toEqual(["3 a", "5 a", "6 a"]);
});

campaignTest(
    "files that are no part of the campaign fail it, and fewer jobs do not; neither is deleted",
    async (bed) => {
        await bed.run(production(4, ":", { merge }));
        writeFileSync(bed.current("results/unexpected"), "x");
        bed.declare(production(2, ":", { merge }));
        expect((await bed.ended()).summary).toMatchObject({ passed: false, strays: ["results/unexpected"] });
        rmSync(bed.current("results/unexpected"));
        expect(await bed.run()).toMatchObject({
            state: "passed",
            warnings: [expect.stringContaining("2 jobs beyond")],
        });
        expect(await bed.get("results/merged.out")).toBe(seeds(1, 2));
        expect((await bed.run(production(4, ":", { merge }))).state).toBe("passed");
        expect([bed.starts().length, bed.read("results/merged.out")]).toEqual([4, seeds(1, 2, 3, 4)]);
        expect(bed.listResults().slice(4)).toEqual(["merge-2-00001.out", "merged.out"]);
    },
);

campaignTest("no job starts until the requirements are met, and all faults are reported", async (bed) => {
    const paths = [bed.path("release")];
    const status = await bed.run(
        production(1, ":", { requires: { paths, freeMiB: 1e12, credential: { file: "/nowhere/proxy" } } }),
    );
    expect(status.troubles).toEqual([
        expect.stringMatching(/MiB of free space; 1000000000000 MiB are required/),
        expect.stringMatching(/^\/nowhere\/proxy cannot be read/),
        `${bed.path("release")} does not exist`,
    ]);
    expect(readdirSync(bed.path("out"))).toEqual([]);
    bed.declare(production(1, ":", { requires: { paths, waitSec: 600 } }));
    await bed.until(({ state, troubles }) => state === "checking" && troubles.length === 1);
    bed.write("release");
    expect((await bed.ended()).state).toBe("passed");
});

campaignTest("a campaign waits for paths on a first worker, and then each job on its own", async (bed) => {
    const needing = (jobs: number, limits: object) =>
        production(jobs, "rm $BED/release", {
            retries: 0,
            chunk: 1,
            requires: { onWorkers: { paths: [bed.path("release")], ...limits } },
        });
    expect(await bed.run(needing(2, { waitSec: 0 }))).toMatchObject({
        troubles: [expect.stringMatching(/release is not visible on a after 0 s .*waitSec/)],
        tasks: { waiting: 2, failed: 0 },
    });
    bed.declare(needing(2, { lagSec: 0 }));
    await bed.until(({ troubles }) => troubles[0]?.startsWith("waiting up to 3600 s"));
    bed.write("release");
    expect((await bed.ended()).failures[0]?.cause).toMatch(/release is not visible on a .*lagSec/);
    bed.declare(needing(2, {}));
    await bed.until(({ tasks }) => tasks.running === 1);
    bed.write("release");
    expect((await bed.ended()).state).toBe("passed");
    expect([existsSync(bed.path("release")), (await bed.run()).state]).toEqual([false, "passed"]);
});
