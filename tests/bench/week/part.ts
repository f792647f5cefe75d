/** A week of the model site in compressed time, on Mesos' real allocator, with workers that yield and with workers that do not. */
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import pLimit from "p-limit";
import { bundle, measure, note, type PartResult, projectDir, round, scratch } from "../lib.mjs";
import { EXPIRY_SEC, HOUR, LARGE_VALIDATION_SEC, SECOND_PRODUCTION_SEC } from "./load";
import type { Scenario } from "./play";
import { averageCores, plotWeeks } from "./plot";
import type { Tally } from "./tally";

const SEEDS = process.env["PULUMI_MESOS_SEED"] === undefined ? [1, 2, 3] : [Number(process.env["PULUMI_MESOS_SEED"])];
const JOB_HOURS = [6, 1];
/** Simulated time does not depend on the machine's load. */
const SIDE_BY_SIDE = 2;

const START = `ip link set lo up
LIBPROCESS_NUM_WORKER_THREADS=2 GLOG_minloglevel=2 "$0" --ip=127.0.0.1 --hostname=127.0.0.1 --registry=in_memory --work_dir=. --logging_level=ERROR \\
    --allocation_interval=1days --agent_ping_timeout=15mins --max_completed_tasks_per_framework=1 &
for _ in $(seq 100); do curl -fs --noproxy '*' -o /dev/null http://127.0.0.1:5050/slaves && break; sleep 0.3; done
"$@"`;

function unpackMaster(): string {
    const dir = scratch("mesos");
    const packages = execFileSync(process.execPath, ["lab/mesos.mjs"], { cwd: projectDir, encoding: "utf8" });
    execFileSync("dpkg-deb", ["--extract", packages.trim().split("\n").at(-1) ?? "", dir]);
    return join(dir, "usr/sbin/mesos-master");
}

async function playWeek(master: string, program: string, scenario: Scenario): Promise<Tally> {
    const cwd = scratch("week");
    writeFileSync(join(cwd, "scenario.json"), JSON.stringify(scenario));
    const namespaces = ["--map-root-user", "--net", "--pid", "--fork", "--kill-child"];
    const command = [process.execPath, program, "scenario.json", "result.json"];
    await measure("unshare", [...namespaces, "sh", "-c", START, master, ...command], { cwd, timeoutSec: 3600 });
    return JSON.parse(readFileSync(join(cwd, "result.json"), "utf8")) as Tally;
}

type Figures = Readonly<
    Record<"busy" | "waitMin" | "expired" | "evicted" | "drained" | "lost" | "productions" | "roles", number>
>;

export function evaluate(
    { samples, waits, workedCoreSec, lostCoreSec }: Tally,
    { jobSec, weights }: Scenario,
): Figures {
    /** How far the worse of two is from its due during the third job length, in per cent. */
    const deviation = (sinceSec: number, first: RegExp, second: RegExp, weight: number): number => {
        const during = samples.filter(({ atSec }) => Math.floor((atSec - sinceSec) / jobSec) === 2);
        const [a, b] = [averageCores(during, first), averageCores(during, second)];
        const part = (a + b) / (weight + 1);
        return 100 * Math.max(Math.abs(a / (weight * part) - 1), Math.abs(b / part - 1));
    };
    const [evicted, drained] = [
        (100 * lostCoreSec.eviction) / workedCoreSec,
        (100 * lostCoreSec.drain) / workedCoreSec,
    ];
    return {
        busy:
            (100 * workedCoreSec) /
            samples.reduce((sum, { possibleCores, lengthSec }) => sum + possibleCores * lengthSec, 0),
        waitMin: Math.max(...waits.map(({ sec }) => sec)) / 60,
        expired: waits.filter(({ sec }) => sec >= EXPIRY_SEC).length,
        evicted,
        drained,
        lost: evicted + drained,
        productions: deviation(SECOND_PRODUCTION_SEC, /^production-a/, /^production-b/, 1),
        roles: deviation(LARGE_VALIDATION_SEC, /^validation/, /^production/, weights["relval"] ?? 1),
    };
}

function judgeWorst(weeks: readonly Figures[]): PartResult["goals"] {
    const atMost = (what: string, key: keyof Figures, goal: number, unit: string): PartResult["goals"][number] => {
        const worst = Math.ceil(10 * Math.max(...weeks.map((week) => week[key]))) / 10;
        return { what, value: `${worst}${unit}`, goal: `≤ ${goal}${unit}`, met: worst <= goal };
    };
    const busy = Math.floor(10 * Math.min(...weeks.map((week) => week.busy))) / 10;
    return [
        { what: "cores at work, of those that jobs could get", value: `${busy} %`, goal: "≥ 90 %", met: busy >= 90 },
        atMost("longest wait for room", "waitMin", 5, " min"),
        atMost("work that waited for two hours", "expired", 0, ""),
        atMost("core-hours lost", "lost", 3, " %"),
        atMost("equal productions, off their due", "productions", 10, " %"),
        atMost("weighted roles, off their due", "roles", 10, " %"),
    ];
}

export async function measurePart(): Promise<PartResult> {
    const dir = scratch("programs");
    // A plan reads files of the package that it runs in.
    const reader = bundle("tests/bench/week/model.ts", join(projectDir, "bin", "weekModel.js"));
    const model = JSON.parse(
        execFileSync(process.execPath, [reader, join(projectDir, "Pulumi.prod.yaml")], { encoding: "utf8" }),
    ) as Scenario;
    rmSync(reader);
    const program = bundle("tests/bench/week/play.ts", join(dir, "play.js"));
    const [master, limit] = [unpackMaster(), pLimit(SIDE_BY_SIDE)];
    const cases = [
        ...SEEDS.flatMap((seed) => JOB_HOURS.map((hours) => ({ yields: true, hours, seed }))),
        ...JOB_HOURS.map((hours) => ({ yields: false, hours, seed: SEEDS[0] ?? 1 })),
    ];
    const weeks = await Promise.all(
        cases.map(async ({ yields, hours, seed }) => {
            const settings = yields ? model.settings : { ...model.settings, filling: undefined };
            const scenario = { ...model, settings, yields, seed, jobSec: hours * HOUR };
            const tally = await limit(() => playWeek(master, program, scenario));
            const figures = evaluate(tally, scenario);
            const { busy, waitMin, expired, evicted, drained, productions, roles } = figures;
            const counts = [
                round(busy),
                round(waitMin),
                `${expired} of ${tally.waits.length}`,
                round(evicted, 2),
                round(drained, 2),
            ];
            const row = [yields ? "yes" : "no", hours, seed, ...counts, round(productions), round(roles)];
            note(`week: ${row.join(", ")}`);
            return { yields, figures, row, samples: tally.samples };
        }),
    );
    const firstOf = (yields: boolean): Tally["samples"] => weeks.find((week) => week.yields === yields)?.samples ?? [];
    const panels = {
        "Cores in use, with filling roles": firstOf(true),
        "The same quotas, with workers that do not yield": firstOf(false),
    };
    writeFileSync(join(projectDir, "docs", "week.svg"), plotWeeks(panels));
    const head = [
        "workers yield",
        "job h",
        "seed",
        "at work %",
        "longest wait min",
        "waited 2 h",
        "lost to evictions %",
        "lost to the drain %",
        "productions off %",
        "roles off %",
    ];
    return {
        goals: judgeWorst(weeks.filter(({ yields }) => yields).map(({ figures }) => figures)),
        tables: [{ title: "Each week; the goals are judged by the worst", head, rows: weeks.map(({ row }) => row) }],
        notes: [
            "Both sides have the model's pools, quotas, weights and lifeSec. Where workers do not yield, a drain kills them at once.",
            "As on Mesos' real executors, a worker that is asked to leave finishes its job. An evicted worker's room is offered again after 15 s at the earliest; a real executor ends within 5 s.",
            "Agents, jobs, the drain and the other schedulers are simulated. A worker runs one job at a time, so lifeSec loses nothing on either side.",
            "Shares are means over the third job length after the second production, or the large validation, has begun.",
        ],
    };
}
