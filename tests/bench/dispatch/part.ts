/** A campaign with 500 workers, with large results on a slow link, and with short jobs against HTCondor. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { bundle, judge, note, type PartResult, projectDir, round, scratch } from "../lib.mjs";
import type { Trials } from "./trial";

type Result<Name extends keyof Trials> = Awaited<ReturnType<Trials[Name]>>;
type Costs = Readonly<Record<string, number>>;

const NAMESPACES = ["--map-root-user", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"];
/** The shell stays the first process, which waits for orphans, so that their CPU time counts. */
const START = 'ip link set lo up && "$@"; exit';

const sumOf = (costs: Costs): number => Object.values(costs).reduce((sum, cost) => sum + cost, 0);
const coresOfCampaign = ({ cores }: Result<"fill">): number => (cores["server"] ?? 0) + (cores["manager"] ?? 0);
const roundUp = (value: number, digits: number): number => Math.ceil(value * 10 ** digits) / 10 ** digits;

const listCosts = (costs: Costs): string =>
    Object.entries(costs)
        .filter(([, ms]) => Math.abs(ms) >= 0.1)
        .sort(([, a], [, b]) => b - a)
        .map(([name, ms]) => `${name} ${round(ms, 1)}`)
        .join(", ");

interface Side {
    readonly version: string;
    readonly fill: Result<"fill">;
    readonly transfer: Result<"transfer">;
    readonly shortJobs: Costs;
}

function judgeSide({ version, fill, transfer, shortJobs }: Side, htcondor: Costs): PartResult["goals"] {
    const { jobs, workers, avoidedHosts } = fill;
    const [cores, gapSec] = [roundUp(coresOfCampaign(fill), 3), roundUp(Math.max(...transfer.gapsSec), 2)];
    return [
        { what: "workers that have a job", value: String(jobs), goal: String(workers), met: jobs === workers },
        { what: "avoided hosts", value: String(avoidedHosts), goal: "0", met: avoidedHosts === 0 },
        { what: "the waiting campaign's cores", value: String(cores), goal: "< 0.1", met: cores < 0.1 },
        { what: "longest wait of a free worker", value: `${gapSec} s`, goal: "≤ 2 s", met: gapSec <= 2 },
        judge("a short job's CPU time, against HTCondor", sumOf(shortJobs), sumOf(htcondor), 0.5),
    ].map((goal) => ({ ...goal, what: `${version}: ${goal.what}` }));
}

function tabulate(sides: readonly Side[], htcondor: Costs): PartResult["tables"] {
    const costs = [
        ...sides.map(({ version, shortJobs }) => [version, shortJobs] as const),
        ["HTCondor", htcondor] as const,
    ];
    return [
        {
            title: "500 workers on 25 agents, with sleeping jobs and 4,500 that wait",
            head: [
                "CCTools",
                "s until all have a job",
                "launched",
                "failed",
                "cores: campaign",
                "framework",
                "a worker with its scripts",
            ],
            rows: sides.map(({ version, fill }) => {
                const { fillSec, launched, failed, cores, workers } = fill;
                const ofWorkers = (cores["work_queue_worker"] ?? 0) + (cores["scripts"] ?? 0) + (cores["tasks"] ?? 0);
                const used = [
                    round(coresOfCampaign(fill), 3),
                    round(cores["framework"] ?? 0, 3),
                    round(ofWorkers / workers, 4),
                ];
                return [version, round(fillSec, 0), launched, failed, ...used];
            }),
        },
        {
            title: "From the end of a job with a small result to the worker's next job, while others send 40 MiB at 100 Mbit/s",
            head: ["CCTools", "link in use %", "jobs", "median s", "longest s"],
            rows: sides.map(({ version, transfer: { linkUse, gapsSec } }) => [
                version,
                round(100 * linkUse, 0),
                gapsSec.length,
                round(gapsSec[gapsSec.length >> 1] ?? NaN, 2),
                round(gapsSec.at(-1) ?? NaN, 2),
            ]),
        },
        {
            title: "CPU time of all processes for one short job",
            head: ["system", "ms", "of which"],
            rows: costs.map(([name, own]) => [name, round(sumOf(own), 1), listCosts(own)]),
        },
    ];
}

export function measurePart(bins: { readonly cctools7: string; readonly htcondor: string }): PartResult {
    const program = bundle("tests/bench/dispatch/trial.ts", join(scratch("programs"), "trial.js"));
    const campaign = join(projectDir, "bin/programs/mesos-campaign.js");
    const run = <Name extends keyof Trials>(name: Name, bin: string): Result<Name> => {
        // Jobs do not see the machine's /tmp.
        const cwd = scratch("trial", "/var/tmp");
        const command = [process.execPath, program, name, bin, campaign];
        // Not under measure.py, whose samples of thousands of processes would take a core.
        execFileSync("unshare", [...NAMESPACES, "sh", "-c", START, "trial", ...command], {
            cwd,
            timeout: 1_500_000,
            killSignal: "SIGKILL",
        });
        const result = readFileSync(join(cwd, "result.json"), "utf8");
        note(`dispatch: ${name} with ${bin}: ${result.replace(/(\.\d{3})\d+/g, "$1").replace(/\[.*,/, "[…,")}`);
        return JSON.parse(result) as Result<Name>;
    };
    const versions = Object.entries({ "Debian's 9.9": "/usr/bin", "7.16.4": bins.cctools7 });
    const sides = versions.map(([version, bin]) => ({
        version,
        fill: run("fill", bin),
        transfer: run("transfer", bin),
        shortJobs: run("shortJobs", bin),
    }));
    const htcondor = run("htcondor", bins.htcondor);
    return {
        goals: sides.flatMap((side) => judgeSide(side, htcondor)),
        tables: tabulate(sides, htcondor),
        notes: [
            "Catalog, framework, campaign, workers and their scripts are real. The master is simulated, and its agents run their tasks on this machine, without limits.",
            "A campaign's cores are those of its server and its manager together. Each trial ran once.",
            "Short jobs write one line, on four slots. HTCondor is Debian 13's, as a personal pool with its defaults, and transfers the result and the log. A program's time includes that of its children that have ended.",
        ],
    };
}
