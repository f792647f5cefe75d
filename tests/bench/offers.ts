/** What an offer costs the Work Queue framework, in turns with an earlier commit: the speed of a machine varies more than the code's. */
import assert from "node:assert/strict";
import { join } from "node:path";
import {
    bundle,
    judgeAgainstRelease,
    measure,
    type Measured,
    openRelease,
    type PartResult,
    projectDir,
    RELEASE,
    round,
    scratch,
    takeTurns,
} from "./lib.mjs";

const AGENTS = 10_000;
const ROUNDS = 3;

function prepareSide(root: string): () => Promise<Measured> {
    const program = bundle(join(root, "tests", "bench", "simulated.ts"), join(scratch("offers"), "simulated.js"));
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
        before: prepareSide((await openRelease()).projectDir),
    });
    const toRow = (name: string, { cpu }: Measured): (string | number)[] => [
        name,
        round(cpu),
        Math.floor(AGENTS / cpu),
    ];
    return {
        goals: [judgeAgainstRelease("an offer to Work Queue", now, before, "cpu")],
        tables: [
            {
                title: `${AGENTS} offers, and as many workers launched (in turns, best of ${ROUNDS})`,
                head: ["commit", "CPU s", "offers a CPU second"],
                rows: [toRow("this one", now), toRow(RELEASE, before)],
            },
        ],
        notes: [],
    };
}
