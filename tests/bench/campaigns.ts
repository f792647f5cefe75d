/** A production against one plain makeflow of the same jobs, and with very many recorded jobs. Real workers, on loopback. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, linkSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { sha256Of, writeText } from "../../programs/service/files";
import type { Status } from "../../workloads/campaigns/program/api";
import { identifyRun } from "../../workloads/campaigns/program/identity";
import { productionSchema } from "../../workloads/campaigns/program/settings";
import { judge, note, type PartResult, projectDir, round, scratch } from "./lib.mjs";

const [PORT, STATUS_PORT] = [19_123, 19_180];
const WORKERS = 8;
const FLOW_JOBS = 120;
/** Really run after the recorded ones. */
const ADDED_JOBS = 1500;
/** Fewer than a file's maximum number of links on ext4. */
const BATCH = 50_000;

const children: ChildProcess[] = [];

function start(cwd: string, program: string, ...args: string[]): ChildProcess {
    const env = { ...process.env, CATALOG_HOST: "127.0.0.1:1", OMPI_MCA_ess_singleton_isolated: "1" };
    const child = spawn(program, args, { cwd, env, stdio: "ignore" });
    children.push(child);
    return child;
}

async function stopAll(): Promise<void> {
    await Promise.all(children.splice(0).flatMap((child) => (child.kill() ? [once(child, "exit")] : [])));
}

async function until(isSo: () => boolean | Promise<boolean>, everyMs: number): Promise<void> {
    for (const deadline = Date.now() + 1_200_000; !(await isSo()); await sleep(everyMs))
        assert.ok(Date.now() < deadline, `never so: ${isSo.toString()}`);
}

/** As soon as the manager listens: a worker that is refused waits for seconds. */
async function startWorkers(dir: string, port: number, count: number): Promise<void> {
    const listening = new RegExp(`:${port.toString(16).toUpperCase()} 0+:0000 0A`);
    await until(() => ["tcp", "tcp6"].some((name) => listening.test(readFileSync(`/proc/net/${name}`, "utf8"))), 50);
    const args = `--single-shot --cores 1 --memory 2000 --disk 1000 --gpus 0 -s . 127.0.0.1 ${port}`;
    for (let index = 0; index < count; index += 1) start(dir, "work_queue_worker", ...args.split(" "));
}

class Production {
    public readonly dir = scratch("campaign");
    public slowestAnswerSec = 0;
    private pid = 0;

    public constructor(
        private readonly fields: object,
        public readonly offset = 0,
    ) {}

    /** @returns the run's folder */
    public declare(jobs: number): string {
        const { dir, offset } = this;
        const work = productionSchema.parse({ kind: "production", jobs, eventsPerJob: 1, seed: 1, ...this.fields });
        const place = { dir, catalogs: ["127.0.0.1:1"], port: PORT + offset, statusPort: STATUS_PORT + offset };
        writeText(join(dir, "token"), "token");
        writeText(
            join(dir, "settings.json"),
            JSON.stringify({
                name: "bench",
                ...place,
                python: "/usr/bin/python3",
                tokenFile: join(dir, "token"),
                work,
            }),
        );
        return join(dir, `run-${identifyRun(work, [])}`);
    }

    public async start(): Promise<void> {
        this.pid =
            start(this.dir, process.execPath, join(projectDir, "bin/programs/mesos-campaign.js"), "settings.json")
                .pid ?? 0;
        await until(() => this.get("health").then(Boolean, () => false), 50);
    }

    public async get(path: string): Promise<string> {
        const startMs = performance.now();
        const headers = { authorization: "Bearer token", connection: "close" };
        const response = await fetch(`http://127.0.0.1:${STATUS_PORT + this.offset}/${path}`, { headers });
        const text = await response.text();
        assert.ok(response.ok, text);
        this.slowestAnswerSec = Math.max(this.slowestAnswerSec, (performance.now() - startMs) / 1000);
        return text;
    }

    public async until(isSo: (status: Status) => boolean): Promise<void> {
        await until(async () => {
            await this.get("");
            const status = JSON.parse(await this.get("status.json")) as Status;
            assert.notEqual(status.state, "failed", status.troubles.join());
            return isSo(status);
        }, 250);
    }

    /** Over the server and the manager. */
    private sum(file: string, pattern: RegExp): number {
        const pids = `${this.pid} ${readFileSync(`/proc/${this.pid}/task/${this.pid}/children`, "utf8")}`
            .trim()
            .split(" ");
        const numbers = pids.flatMap(
            (pid) => pattern.exec(readFileSync(`/proc/${pid}/${file}`, "utf8"))?.slice(1) ?? assert.fail(file),
        );
        return numbers.reduce<number>((total, number) => total + Number(number), 0);
    }

    public readCpuMs = (): number => 10 * this.sum("stat", /\) (?:\S+ ){11}(\d+) (\d+)/);
    public readPeakMiB = (): number => this.sum("status", /VmHWM:\s+(\d+)/) / 1024;
}

interface Flow {
    readonly wallSec: number;
    readonly busyPercent: number;
}

/** @param run gets the path of a script `JOB OUTPUT` that takes 1 to 10 s. The lengths are the same from either end. */
async function measureFlow(run: (script: string) => Promise<unknown>): Promise<Flow> {
    const dir = scratch("flow");
    const length = `$((1 + 7 * ($1 > ${FLOW_JOBS / 2} ? ${FLOW_JOBS + 1} - $1 : $1) % 10))`;
    writeFileSync(
        join(dir, "job.sh"),
        `began=$(date +%s.%N); sleep ${length}; echo $1 >$2; echo $began $(date +%s.%N) >>${dir}/times\n`,
    );
    const startMs = performance.now();
    await Promise.all([run(join(dir, "job.sh")), startWorkers(dir, PORT, WORKERS)]);
    const wallSec = (performance.now() - startMs) / 1000;
    await stopAll();
    const times = readFileSync(join(dir, "times"), "utf8")
        .trim()
        .split("\n")
        .map((line) => line.split(" ").map(Number) as [number, number]);
    assert.equal(times.length, FLOW_JOBS);
    const starts = times.map(([began]) => began);
    const [first, last] = [Math.min(...starts), Math.max(...starts)];
    const busySec = times.reduce((sum, [began, ended]) => sum + Math.min(ended, last) - began, 0);
    return { wallSec, busyPercent: Math.floor((1000 * busySec) / WORKERS / (last - first)) / 10 };
}

async function runProduction(script: string): Promise<void> {
    const production = new Production({ command: `sh ${script} {seed} {output}`, chunk: 20 });
    production.declare(FLOW_JOBS);
    await production.start();
    await production.until(({ state }) => state === "passed");
}

function runMakeflow(script: string): Promise<unknown> {
    const dir = scratch("makeflow");
    const rules = Array.from(
        { length: FLOW_JOBS },
        (_, index) => `out${index}:\n\tsh ${script} ${index + 1} out${index}\n`,
    );
    writeFileSync(join(dir, "jobs"), ["CORES=1\nMEMORY=500\nDISK=500\nGPUS=0", ...rules].join("\n"));
    return once(start(dir, "makeflow", "-T", "wq", "-p", String(PORT), "jobs"), "exit");
}

/** Writes receipts, from which the manager builds its database. The results are hard links, to save space. */
function recordJobs(folder: string, count: number): void {
    mkdirSync(join(folder, "results"), { recursive: true });
    for (let first = 1; first <= count; first += BATCH) {
        const original = join(folder, `_original-${first}`);
        writeFileSync(original, "x");
        const ids = Array.from(
            { length: Math.min(BATCH, count + 1 - first) },
            (_, index) => `job-${String(first + index).padStart(6, "0")}`,
        );
        for (const id of ids) linkSync(original, join(folder, "results", `${id}.out`));
        const stamp = String(statSync(original, { bigint: true }).ctimeNs);
        const receipts = ids.map((id, index) => {
            const key = first + index;
            const results = [[`${id}.out`, 1, sha256Of(id), null, stamp]];
            return JSON.stringify({
                key,
                id,
                state: "done",
                host: `w${key % 23}`,
                began: 1e9 + key,
                ended: 1e9 + key + 9,
                sec: 9,
                results,
            });
        });
        appendFileSync(join(folder, "_receipts.jsonl"), `${receipts.join("\n")}\n`);
    }
}

async function openLarge(jobs: number, offset: number) {
    note(`a production with ${jobs} jobs`);
    const production = new Production({ command: "echo {seed} >{output}" }, offset);
    const recorded = jobs - ADDED_JOBS;
    recordJobs(production.declare(recorded), recorded);
    await production.start();
    await production.until(({ state }) => state === "passed");
    const recordMs = production.readCpuMs() / recorded;
    production.declare(jobs);
    await production.until(({ state }) => state === "running");
    return { jobs, production, recordMs };
}

/** @returns the CPU time of the server and the manager for each job */
async function runAddedJobs({ jobs, production }: { jobs: number; production: Production }): Promise<number> {
    const before = production.readCpuMs();
    await startWorkers(production.dir, PORT + production.offset, 2);
    await production.until(({ tasks }) => tasks.done === jobs);
    return (production.readCpuMs() - before) / ADDED_JOBS;
}

async function measureLarge() {
    const sides = [await openLarge(100_000, 0), await openLarge(1_000_000, 1)];
    // At the same time, so that both see the same machine.
    return Promise.all(
        sides.map(async (side) => {
            const { jobs, production, recordMs } = side;
            const runMs = await runAddedJobs(side);
            await production.until(({ state }) => state === "passed");
            for (const path of ["tasks?state=done&after=job-090000", "tasks?state=failed", "logs/job-099999.log"])
                await production.get(path);
            return {
                jobs,
                runMs,
                recordMs,
                peakMiB: Math.ceil(production.readPeakMiB()),
                answerSec: production.slowestAnswerSec,
            };
        }),
    );
}

async function measureAll(): Promise<PartResult> {
    const flows = { production: await measureFlow(runProduction), makeflow: await measureFlow(runMakeflow) };
    const [small, large] = await measureLarge();
    assert.ok(small && large);
    const { busyPercent, wallSec } = flows.production;
    return {
        goals: [
            {
                what: "workers busy until the queue is empty",
                value: `${busyPercent} %`,
                goal: "≥ 97 %",
                met: busyPercent >= 97,
            },
            judge("a production's time, against one plain makeflow", wallSec, flows.makeflow.wallSec, 1.05),
            {
                what: "memory with 1,000,000 jobs",
                value: `${large.peakMiB} MiB`,
                goal: "< 300 MiB",
                met: large.peakMiB < 300,
            },
            {
                what: "slowest page with 1,000,000 jobs",
                value: `${round(large.answerSec, 2)} s`,
                goal: "≤ 1 s",
                met: large.answerSec <= 1,
            },
            judge(
                "CPU for each job, 1,000,000 against 100,000",
                large.runMs + large.recordMs,
                small.runMs + small.recordMs,
                1.2,
            ),
        ],
        tables: [
            {
                title: `${FLOW_JOBS} jobs of 1 to 10 s on ${WORKERS} workers, from the manager's start (once each)`,
                head: ["manager", "s", "busy %"],
                rows: Object.entries(flows).map(([name, flow]) => [name, round(flow.wallSec), flow.busyPercent]),
            },
            {
                title: "Large productions: the server and the manager together",
                head: [
                    "jobs",
                    "CPU ms to run a job",
                    "CPU ms to load, check and summarize one",
                    "peak MiB",
                    "slowest page s",
                ],
                rows: [small, large].map((side) => [
                    side.jobs,
                    round(side.runMs, 2),
                    round(side.recordMs, 3),
                    side.peakMiB,
                    round(side.answerSec, 2),
                ]),
            },
        ],
        notes: [
            `Of the large productions, the last ${ADDED_JOBS} jobs really run. The others are generated receipts and files.`,
        ],
    };
}

export const measurePart = (): Promise<PartResult> => measureAll().finally(stopAll);
