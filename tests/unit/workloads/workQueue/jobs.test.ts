import { parseTasks } from "../../../../workloads/workQueue/program/answers";
import { indexWork, JobLedger } from "../../../../workloads/workQueue/program/jobs";

/** Five of these jobs share a worker. */
const SIZES = [{ name: "large", cores: 8, cpus: 10, memMiB: 16_000, diskMiB: 100, gpus: 0 }];
const running = (taskid: number, beganSec: number, port = 1) => ({
    ...{
        taskid,
        state: "running",
        cores: 1,
        memory: 3000,
        host: "Node1.example.org",
        address_port: `10.0.0.1:${port}`,
    },
    ...{ time_when_commit_start: beganSec * 1e6, current_time: 1000e6 },
});

test("a job that waits or starts again has lost its part of the worker's CPUs, and a finished one has not", () => {
    const ledger = new JobLedger(SIZES);
    ledger.update(parseTasks([running(1, 900), running(2, 990), running(3, 500), running(4, 500)]), 0);
    ledger.update(parseTasks([{ taskid: 1, state: "WAITING" }, running(2, 999), running(3, 500)]), 15_000);
    expect(ledger.lostCoreSec).toBe(2 * (100 + 10));
});

test("the work of each worker is found by its host's name or address", () => {
    const ledger = new JobLedger(SIZES);
    ledger.update(
        parseTasks([running(1, 999), running(2, 990, 2), running(3, 900, 2), { ...running(4, 1), tag: "withdrawn" }]),
        0,
    );
    const findWork = indexWork(ledger.running ?? [], 0);
    expect([findWork("node1", undefined), findWork("other", "10.0.0.1"), findWork("node2", "10.0.0.2")]).toEqual([
        [220, 2],
        [220, 2],
        [],
    ]);
});
