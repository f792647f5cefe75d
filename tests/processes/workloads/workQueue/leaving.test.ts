/** Real workers in the scripts of their Mesos task leave real managers: a campaign's, and other people's. */
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseTasks } from "../../../../workloads/workQueue/program/answers";
import { JobLedger } from "../../../../workloads/workQueue/program/jobs";
import { askManager } from "../../../../workloads/workQueue/program/managers";
import { sizeOfJob } from "../../../../workloads/workQueue/program/sizes";
import { type CampaignBed, campaignTest, installations, production, waitFor } from "../../../support/campaignBed";
import { until } from "../../../support/until";
import { JOB_SIZE, PATIENCE_MS, startManager, startWorker } from "./taskBed";

const listStarts = (bed: CampaignBed): string =>
    bed
        .starts()
        .map((line) => line.split(" ")[0])
        .sort()
        .join("");

async function listJobs(bed: CampaignBed, ledger: JobLedger): Promise<void> {
    ledger.update(
        parseTasks(
            await askManager(`127.0.0.1:${bed.port}`, "task_status", { timeoutMs: PATIENCE_MS, password: "secret" }),
        ),
        Date.now(),
    );
}

for (const installation of installations) {
    campaignTest(
        `${installation}: after its life, a worker finishes its job, and the next one runs elsewhere`,
        async (bed) => {
            await bed.start(production(2, `[ {job} = 2 ] || ${waitFor("go")}`));
            await bed.until(({ state }) => state === "running");
            const old = startWorker(bed, "old", { lifeSec: 1, size: JOB_SIZE });
            await until(() => listStarts(bed) === "1", PATIENCE_MS);
            bed.write("old/age");
            await old.says("is leaving");
            const ledger = new JobLedger();
            await listJobs(bed, ledger);
            expect(ledger.running?.map(({ isOfCampaign }) => isOfCampaign)).toEqual([true]);
            bed.write("go");
            expect([await old.status, listStarts(bed)]).toEqual([0, "1"]);
            bed.addWorker();
            expect([(await bed.ended()).state, listStarts(bed)]).toEqual(["passed", "12"]);
        },
        installation,
    );

    campaignTest(
        `${installation}: the time of a job that loses its worker counts as lost, once`,
        async (bed) => {
            await bed.start(production(1, waitFor("go")));
            await bed.until(({ state }) => state === "running");
            const [ledger, nextLeaders] = [new JobLedger(), new JobLedger()];
            const beganMs = Date.now();
            bed.addWorker();
            await until(() => listStarts(bed) === "1", PATIENCE_MS);
            await sleep(3000);
            await listJobs(bed, ledger);
            await bed.killWorker("a");
            bed.addWorker();
            await until(() => listStarts(bed) === "11", PATIENCE_MS);
            const mostSec = (Date.now() - beganMs) / 1000;
            await listJobs(bed, ledger);
            const { lostCoreSec } = ledger;
            expect(lostCoreSec).toBeGreaterThanOrEqual(3);
            expect(lostCoreSec).toBeLessThan(mostSec + 1);
            for (const one of [ledger, nextLeaders, nextLeaders]) await listJobs(bed, one);
            expect([ledger.lostCoreSec, nextLeaders.lostCoreSec]).toEqual([lostCoreSec, 0]);
        },
        installation,
    );

    campaignTest(
        `${installation}: lost time counts at once, although the job cannot start again yet`,
        async (bed) => {
            await bed.start(production(100, waitFor("go")));
            await bed.until(({ state }) => state === "running");
            const ledger = new JobLedger();
            bed.addWorker("a", 1);
            await until(() => listStarts(bed) === "1", PATIENCE_MS);
            await sleep(3000);
            await listJobs(bed, ledger);
            await bed.killWorker("a");
            await until(async () => {
                await listJobs(bed, ledger);
                return ledger.lostCoreSec >= 3;
            }, PATIENCE_MS);
            expect(listStarts(bed)).toBe("1");
        },
        installation,
    );
}

campaignTest("a worker that is too large runs one job, as on its own size, and leaves", async (bed) => {
    await bed.start(production(3, "echo $CORES $OMP_NUM_THREADS $MEMORY >$BED/size"));
    await bed.until(({ state }) => state === "running");
    const size = sizeOfJob({ cores: 8, memMiB: 4000, diskMiB: 4000, gpus: 0 }, []);
    expect(await startWorker(bed, "large", { size }).status).toBe(0);
    expect([listStarts(bed), readFileSync(bed.path("size"), "utf8")]).toEqual(["1", "1 1 500\n"]);
});

const MANAGER = `
def submit(number):
    task = library.Task(f"echo {number} >>$BED/starts; until [ -e $BED/go{number} ]; do sleep 0.2; done; : >$BED/end{number}")
    for name, amount in dict(cores=1, memory=100, disk=100, gpus=0).items():
        getattr(task, f"{verb}_{name}")(amount)
    manager.submit(task)
submit(1)
submit(2)
open("ready", "w")
for count in range(3):
    while not manager.wait(1):
        pass
    open(f"result{count + 1}", "w")
    if count == 0:
        submit(3)
`;

for (const [system, installation] of [
    ["Work Queue", "Debian's CCTools"],
    ["TaskVine", "CCTools 7"],
] as const)
    campaignTest(
        `another ${system} manager gets the results of a leaving worker, and gets its next job back`,
        async (bed) => {
            const manager = await startManager(bed, system, MANAGER);
            const has = (file: string): boolean => existsSync(bed.path(file));
            const ledger = new JobLedger();
            try {
                const worker = startWorker(bed, "old", { isVine: system === "TaskVine" });
                await until(() => listStarts(bed) === "12", PATIENCE_MS);
                worker.signal("SIGTERM");
                await worker.says("is leaving");
                bed.write("go1");
                await worker.says("is suspended");
                bed.write("go3");
                await sleep(2000);
                await listJobs(bed, ledger);
                expect([ledger.running?.length, ledger.lostCoreSec]).toEqual([2, 0]);
                bed.write("go2");
                expect(await worker.status).toBe(0);
                // The manager may answer once more before it sees the closed connection.
                await until(async () => {
                    await listJobs(bed, ledger);
                    return ledger.running?.length === 0;
                });
                expect([has("result2"), has("end3"), has("result3")]).toEqual([true, false, false]);
                expect(ledger.lostCoreSec).toBeGreaterThan(1);
                const next = startWorker(bed, "new", { isVine: system === "TaskVine" });
                await until(() => has("result3"), PATIENCE_MS);
                await next.status;
            } finally {
                manager.kill("SIGKILL");
            }
        },
        installation,
    );
