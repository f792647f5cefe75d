/** Productions on bad days. */
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { TaskList } from "../../../../clients/batch/types";
import type { Status } from "../../../../workloads/campaigns/program/api";
import { campaignTest, installations, production, waitFor } from "../../../support/campaignBed";
import { JOB_SIZE } from "../workQueue/taskBed";

for (const installation of installations) {
    campaignTest(
        `a broken host is avoided and named, and costs no job, with ${installation}`,
        async (bed) => {
            // The sound host has no success before the broken one could have failed every job.
            await bed.start(
                production(60, `[ $(hostname) = good ] || { echo no library; exit 127; }; ${waitFor("go")}`, {
                    retries: 0,
                }),
            );
            bed.addWorker("good");
            await bed.until(({ tasks }) => tasks.running === 2);
            bed.addWorker("bad");
            await bed.until(({ avoided }) => avoided.length > 0);
            bed.write("go");
            const status = await bed.ended();
            expect(status).toMatchObject({ state: "passed", summary: { hosts: { good: 60 } } });
            expect(status.warnings).toEqual([expect.stringMatching(/^bad is avoided: .* succeeded elsewhere/)]);
            expect(bed.starts().filter((line) => line.endsWith("bad")).length).toBeLessThan(30);
        },
        installation,
    );

    campaignTest(
        `a retry goes to another host, with ${installation}`,
        async (bed) => {
            const failsOnce = "case {job} in 6 | 12 | 18 | 24) ! mkdir $BED/failed-{job} || exit 3 ;; esac";
            await bed.start(production(64, `${waitFor("go")}; ${failsOnce}; sleep 0.2`), { replaceWorkerSec: 30 });
            ["a", "b"].forEach((host) => bed.addWorker(host));
            await bed.until(({ tasks }) => tasks.running === 4);
            bed.write("go");
            expect(await bed.ended()).toMatchObject({ state: "passed", warnings: [], tasks: { retried: 4 } });
            expect([bed.starts().length, new Set(bed.starts()).size]).toEqual([68, 68]);
            // It does not wait for the end of the queue. Which host has the next free place is a matter of chance.
            const jobs = bed.starts().map((line) => parseInt(line));
            expect(jobs.lastIndexOf(6)).toBeLessThan(jobs.indexOf(64));
        },
        installation,
    );

    campaignTest(
        `a time limit ends a job with all its processes, with ${installation}`,
        async (bed) => {
            const before = "[ {job} = 2 ] || flock $BED/lock sleep 600; flock $BED/lock true";
            const status = await bed.run(production(2, before, { retries: 0, chunk: 1, timeLimitSec: 8 }));
            expect(status).toMatchObject({
                tasks: { done: 1 },
                failures: [{ cause: "it exceeded its time limit of 8 s", tasks: ["job-000001"] }],
            });
        },
        installation,
    );
}

campaignTest("after a restart, a retry still waits for a host on which jobs have succeeded", async (bed) => {
    const before = `[ $(hostname) = good ] || exit 127; [ {job} = 1 ] || ${waitFor("go")}`;
    const countStartsOnBad = (job: number) => bed.starts().filter((line) => line === `${job} bad`).length;
    await bed.start(production(2, before, { retries: 10 }));
    bed.addWorker("good");
    await bed.until(({ tasks }) => tasks.done === 1);
    await bed.killWorker("good");
    bed.addWorker("bad");
    await bed.until(() => countStartsOnBad(2) >= 3);
    await bed.killWorker("bad");
    const earlierStarts = countStartsOnBad(2);

    // The new job shows when the bad host is back.
    await bed.start(production(3, before, { retries: 10 }), { replaceWorkerSec: 60 });
    bed.addWorker("bad");
    await bed.until(() => countStartsOnBad(3) > 0);
    bed.write("go");
    bed.addWorker("good");
    expect([(await bed.ended()).state, countStartsOnBad(2)]).toEqual(["passed", earlierStarts]);
});

campaignTest("a hung job holds no other up, is named, and shows its output", async (bed) => {
    await bed.start(
        production(12, "if [ {job} = 2 ] && mkdir $BED/hung; then echo event 17; sleep 600; fi", { chunk: 3 }),
    );
    bed.addWorker();
    const { troubles } = await bed.until(({ tasks, troubles }) => tasks.done === 11 && troubles.length > 0);
    expect(troubles).toEqual([expect.stringMatching(/^job-000002 has been running on a for \d+ s, while its peers/)]);
    await bed.until(async () => (await bed.get("logs/job-000002.log")) === "event 17\n");
    expect(await bed.post("retry?task=job-000002")).toBe(200);
    expect((await bed.ended()).state).toBe("passed");
});

campaignTest("failures are retried, grouped by cause, and retried again after a restart", async (bed) => {
    const cases = `1|2) echo "no field map for job {job}"; exit 9 ;; 3) exit 0 ;; 4) kill -KILL $$ ;;`;
    const status = await bed.run(production(5, `[ -e $BED/repaired ] || case {job} in ${cases} esac`, { retries: 2 }));
    expect(status.failures.map(({ cause, failed }) => `${failed} ${cause}`).sort()).toEqual([
        "1 exit status 137: it was killed, perhaps because it exceeded resources.memMiB",
        "1 exit status 74: the command succeeded, but left no result in {output}",
        "2 exit status 9: no field map for job 1",
    ]);
    expect(bed.summary().failures[1]).toEqual({
        task: "job-000002",
        log: "logs/job-000002.log",
        lastLines: "no field map for job 2",
    });
    expect([bed.starts().length, bed.listResults()]).toEqual([13, ["job-000005.out"]]);
    bed.write("repaired");
    expect(await bed.run()).toMatchObject({ state: "passed", failures: [], tasks: { done: 5, retried: 4 } });
    expect(bed.starts()).toHaveLength(17);
});

campaignTest("a production whose jobs all fail pauses early, and loses none", async (bed) => {
    await bed.start(production(80, "[ -e $BED/repaired ] || { echo no such macro; exit 1; }", { retries: 0 }));
    ["a", "b"].forEach((host) => bed.addWorker(host));
    const { troubles } = await bed.until(({ state, tasks }) => state === "paused" && tasks.running === 0);
    expect(troubles).toEqual([expect.stringContaining("all tasks fail (exit status 1: no such macro)")]);
    expect(bed.starts().length).toBeLessThan(40);
    bed.write("repaired");
    await bed.post("resume");
    expect(await bed.ended()).toMatchObject({ state: "passed", warnings: [] });
});

campaignTest("many early crashes pause nothing while other jobs go on, nor when they are retried", async (bed) => {
    const before = `[ $(({job} % 4)) = 0 ] || [ {job} -gt 32 ] || exit 3; ${waitFor("go")}`;
    await bed.start(production(36, before, { retries: 0, maxFailedPercent: 70 }));
    bed.addWorker("a", 9);
    const isFull = ({ tasks }: Status) => tasks.failed === 24 && tasks.running === 9;
    expect((await bed.until(isFull)).state).toBe("running");
    await bed.start();
    expect((await bed.until(isFull)).state).toBe("running");
});

for (const installation of installations)
    campaignTest(
        `every start is recorded, with the framework's reason for a lost worker, with ${installation}`,
        async (bed) => {
            const ends = [
                { id: "first", timeMs: 0, reason: "it was evicted for the app /web", cause: "eviction" },
                { id: "second", timeMs: 0, reason: "Mesos ended it", cause: "memory" },
            ];
            const framework = createHttpServer((_, response) => response.end(JSON.stringify(ends)));
            await once(framework.listen(0, "127.0.0.1"), "listening");
            const frameworkUrls = [`http://127.0.0.1:${(framework.unref().address() as AddressInfo).port}`];
            await bed.start(production(1, waitFor("go"), { retries: 0 }), { frameworkUrls });
            for (const [index, { id }] of ends.entries()) {
                const ofFramework = { WORKER_ID: id, WORKER_SIZE: JOB_SIZE.name, WORKER_LEAVE_FILE: bed.path(id) };
                bed.addWorker("a", 1, ofFramework);
                await bed.until(({ tasks }) => tasks.running === 1 && bed.starts().length > index);
                await sleep(1000);
                await bed.killWorker("a");
            }
            const { troubles } = await bed.ended();
            expect(troubles.at(-1)).toBe("1 task has run out of memory (job-000001); raise resources.memMiB");
            expect((JSON.parse(await bed.get("tasks.json")) as TaskList).tasks[0]?.history).toMatchObject([
                { host: "a", end: "its worker ended: it was evicted for the app /web" },
                { host: "a", end: "out of memory" },
            ]);
        },
        installation,
    );

campaignTest("jobs that fit no worker are reported, and count as waiting", async (bed) => {
    await bed.start(production(3, ":", { resources: { cores: 9 } }));
    bed.addWorker();
    expect(await bed.until(({ troubles }) => troubles.length > 0)).toMatchObject({
        troubles: [expect.stringMatching(/^no task has been able to start .* do not fit/)],
        tasks: { running: 0, waiting: 3 },
    });
});

campaignTest("a manager that cannot run says why, and recovers by itself", async (bed) => {
    await bed.start(production(1), { python: "/bin/false" });
    expect((await bed.ended()).troubles).toEqual([expect.stringContaining("install python3-workqueue")]);
    const other = createServer().listen(bed.port).unref();
    await bed.start(production(1), { python: `${bed.bin}/python3` });
    expect((await bed.ended()).troubles).toEqual([expect.stringContaining(`cannot listen on port ${bed.port}`)]);
    other.close();
    bed.addWorker();
    await bed.until(({ state }) => state === "passed");
});
