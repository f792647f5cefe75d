/** Runs that released versions wrote. */
import { execFileSync } from "node:child_process";
import { appendFileSync, readFileSync, realpathSync, renameSync, rmSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { sizeOfJob } from "../../../../workloads/workQueue/program/sizes";
import { type CampaignBed, campaignTest } from "../../../support/campaignBed";
import { startWorker } from "../workQueue/taskBed";

/**
 * A run that version 1.2 wrote with Debian's makeflow. Each folder of the archive has a campaign's settings and its `dir`.
 * Their commands wait or fail without the file `go`.
 */
function unpack(bed: CampaignBed, name: string): object {
    const archive = join(__dirname, "../../../released/c5ccdbd/campaigns.tgz");
    execFileSync("tar", ["-xzf", archive, "-C", bed.dir, "--strip-components=2", `./${name}`]);
    bed.write("go");
    return JSON.parse(readFileSync(bed.path("work.json"), "utf8")) as object;
}

campaignTest("a production continues after a power cut, and repeats only the job with an empty result", async (bed) => {
    const work = unpack(bed, "interrupted");
    appendFileSync(bed.current("chunk-0002.makeflow.makeflowlog"), Buffer.alloc(840));
    truncateSync(bed.current("results/job-000008.out"));
    expect(await bed.run(work)).toMatchObject({ state: "passed", summary: { hosts: { bm6: 6, a: 4 } } });
    expect(bed.starts().sort()).toEqual(["10", "6", "8", "9"]);
});

campaignTest("a finished production keeps its summary, even without its results", async (bed) => {
    const work = unpack(bed, "finished");
    const [summary, digests] = [bed.summary(), bed.read("results.sha256")];
    rmSync(bed.current("results"), { recursive: true });
    expect((await bed.run(work)).state).toBe("passed");
    expect([bed.summary(), bed.read("results.sha256"), bed.starts()]).toEqual([
        { ...summary, production: { ...summary.production, eventsMade: undefined, eventsAskedOfDoneJobs: 15 } },
        digests,
        [],
    ]);
});

campaignTest("its recorded digests reveal a shortened result, and it takes more jobs", async (bed) => {
    const work = unpack(bed, "finished");
    truncateSync(bed.current("results/job-000002.out"), 2);
    expect((await bed.run({ ...work, jobs: 6 })).state).toBe("passed");
    expect(bed.starts().sort()).toEqual(["2", "6"]);
});

campaignTest("a validation keeps its finished merges, and the names that its inputs had", async (bed) => {
    expect((await bed.run(unpack(bed, "validation"))).state).toBe("passed");
    expect(bed.starts()).toEqual(["in/00003", "sum", "sum"]);
    expect(bed.read("results/sum-2-00001.out")).toBe("in/00001\nin/00002\nin/00003\n");
});

campaignTest("a production that never got its seeds starts anew, beside its wrong results", async (bed) => {
    const work = unpack(bed, "misread");
    const old = realpathSync(bed.current("results/job-000002.out"));
    await bed.run(work);
    expect([bed.read("results/job-000002.out"), readFileSync(old, "utf8")]).toEqual(["sim.C(102)\n", "sim.C($seed)\n"]);
});

/** Unpacks the lab's production of a release. @returns its work */
function unpackPilot(bed: CampaignBed, commit: string): object {
    execFileSync("tar", ["-xzf", join(__dirname, "../../../released", commit, "lab/campaign.tgz"), "-C", bed.dir]);
    renameSync(bed.path("var/lib/mesos-campaign/production-pilot"), bed.path("out"));
    const settings = readFileSync(bed.path("etc/mesos-campaign/production-pilot.json"), "utf8");
    const { work } = JSON.parse(settings) as { work: { files: string[] } };
    return { ...work, files: work.files.map((file) => bed.path(file)) };
}

campaignTest("a paused production of version 1.4 keeps its 168 results, and passes with the next jobs", async (bed) => {
    const work = unpackPilot(bed, "c46d03b");
    const [run, finished] = [realpathSync(bed.current()), bed.listResults()];
    const readTimes = (): number[] => finished.map((name) => statSync(bed.current("results", name)).mtimeMs);
    const times = readTimes();
    await bed.start({ ...work, jobs: 170 }, { name: "pilot" });
    expect(await bed.until(({ state }) => state === "paused")).toMatchObject({ tasks: { done: 168 }, troubles: [] });
    startWorker(bed, "worker", { size: sizeOfJob({ cores: 1, memMiB: 100, diskMiB: 100, gpus: 0 }, []) });
    await bed.post("resume");
    expect(await bed.ended()).toMatchObject({ state: "passed", tasks: { done: 170 } });
    expect([realpathSync(bed.current()), times.length, readTimes()]).toEqual([run, 168, times]);
});

campaignTest("a paused production of version 1.3 stays paused, and then continues with its next job", async (bed) => {
    const work = unpackPilot(bed, "6d63fc8");
    const finished = bed.listResults();
    const readTimes = (): number[] => finished.map((name) => statSync(bed.current("results", name)).mtimeMs);
    const times = readTimes();
    expect(finished).toHaveLength(8);
    await bed.start(work, { name: "pilot" });
    await bed.until(({ state }) => state === "paused");
    // It began in sh, so no command may run in bash.
    bed.addWorker("a", 2, { BASH_ENV: bed.write("on-bash", "[ $0 != _shell.sh ] || echo bash >>$BED/starts") });
    await bed.post("resume");
    await bed.until(() => bed.listResults().includes("job-000009.out"));
    expect([readTimes(), bed.starts()]).toEqual([times, []]);
});
