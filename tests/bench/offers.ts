/** What an offer costs the Work Queue framework, in turns with an earlier commit: the speed of a machine varies more than the code's. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import {
    bundle,
    judge,
    measure,
    type Measured,
    type PartResult,
    projectDir,
    round,
    scratch,
    takeTurns,
} from "./lib.mjs";

const AGENTS = 10_000;
const ROUNDS = 3;
/** Any commit; by default the one with the best recorded result. */
const BASELINE = process.env["BENCH_AGAINST"] ?? "408e9c7b";

function checkOut(commit: string): string {
    const dir = scratch("baseline");
    execFileSync("git", ["archive", "--output", join(dir, "tree.tar"), commit], { cwd: projectDir });
    execFileSync("tar", ["xf", "tree.tar"], { cwd: dir });
    symlinkSync(join(projectDir, "node_modules"), join(dir, "node_modules"));
    return dir;
}

function prepareSide(root: string): () => Promise<Measured> {
    const folder = existsSync(join(root, "tests", "bench")) ? "tests/bench" : "bench";
    const program = bundle(join(root, folder, "simulated.ts"), join(scratch("offers"), "simulated.js"));
    return async () => {
        const run = await measure(process.execPath, [program, String(AGENTS)]);
        const { firstCpuMs, launched } = JSON.parse(run.output) as { firstCpuMs: number; launched: number };
        assert.equal(launched, AGENTS);
        return { ...run, cpu: firstCpuMs / 1000 };
    };
}

export async function measurePart(): Promise<PartResult> {
    const { now, before } = await takeTurns(ROUNDS, {
        now: prepareSide(projectDir),
        before: prepareSide(checkOut(BASELINE)),
    });
    const toRow = (name: string, { cpu }: Measured): (string | number)[] => [
        name,
        round(cpu),
        Math.floor(AGENTS / cpu),
    ];
    return {
        goals: [judge(`Work Queue's CPU for each offer, against commit ${BASELINE}`, now.cpu, before.cpu, 1.2)],
        tables: [
            {
                title: `${AGENTS} offers, and as many workers launched (in turns, best of ${ROUNDS})`,
                head: ["commit", "CPU s", "offers a CPU second"],
                rows: [toRow("this one", now), toRow(BASELINE, before)],
            },
        ],
        notes: [],
    };
}
