/** Two productions with roles of their own compete for the site, and Mesos' real allocator divides it. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { LAB } from "../e2e/support/places";
import { plot, type Sample, sharesDuring } from "../e2e/support/shares";
import { declare, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually, pause, tell } from "../e2e/support/steps";
import { addWork, campaign, leader, placeSources, workersOf } from "../e2e/support/workqueue";

startFrom(asProgram());

/** Processors of the lab's three agents. */
const TOTAL = 3;
/** Of the production that comes second, beside the first one's 1. */
const WEIGHT = 3;
/** Of workers, seconds; and of their tasks. */
const LIFE = 20;
const TASK = 3;
/** More than are done. */
const JOBS = 3000;
/** So many fill the cluster, four each agent. To workers with less than 64 MiB or so Work Queue gives nothing at all. */
const SMALL = { name: "small", cores: 1, cpus: 0.2, memMiB: 64, diskMiB: 200 };
const ROOM = 12;

beforeAll(placeSources);

/** @returns where the picture is */
function draw(name: string, samples: readonly Sample[], lines: Readonly<Record<string, number>>): string {
    const picture = join(LAB, "logs", `${name}.svg`);
    writeFileSync(picture, plot(samples, TOTAL, lines));
    return picture;
}

const of = (role: string, samples: readonly Sample[]): number[] => samples.map(({ cpus }) => cpus[role] ?? 0);

/** Two productions that never end, each with a role of its own. @param both or the first one alone */
function declareProductions(both: boolean): void {
    declare((site) => {
        addWork(site, JOBS);
        const { workQueue, productions } = site["workloads"] as Record<string, Record<string, unknown>>;
        const command = `python3 simulate.py {seed} {events} {output} ${TASK}`;
        // In one piece: between two chunks nothing is wanted.
        const endless = { command, chunk: JOBS, resources: { memMiB: 64, diskMiB: 200 } };
        const first = { ...(productions?.["e2e"] as object), ...endless };
        const second = { ...first, port: 9125, statusPort: 9182, seed: 100_000 };
        const roles = { steady: "production-e2e", urgent: "production-urgent" };
        (site["frameworks"] as Record<string, unknown>)["workqueue"] = { roles: Object.keys(roles) };
        site["weights"] = { urgent: WEIGHT };
        site["workloads"] = {
            workQueue: { ...workQueue, sizes: [SMALL], ceiling: {}, roles, lifeSec: LIFE },
            productions: both ? { e2e: first, urgent: second } : { e2e: first },
        };
    });
}

const mean = (values: readonly number[]): number => values.reduce((sum, one) => sum + one, 0) / values.length;

test("what is free is shared by weight: a production that comes later takes three quarters, one worker's end after the other", async () => {
    declareProductions(false);
    await up();
    await eventually(
        "the first production has the cluster",
        async () => (workersOf((await leader())?.report, "running") >= ROOM - 1 ? true : undefined),
        { timeoutSec: 120 },
    );
    declareProductions(true);
    await up();
    const before = (await leader())?.report.counters;
    const samples = await sharesDuring(() => pause(120_000));
    const full = ROOM * SMALL.cpus;
    const share = WEIGHT / (WEIGHT + 1);
    const picture = draw("weights", samples, { [`${WEIGHT} parts`]: full * share, "1 part": full * (1 - share) });
    const settled = samples.filter(({ sec }) => sec > 60);
    const [urgent, steady] = [mean(of("urgent", settled)), mean(of("steady", settled))];
    const report = (await leader())?.report;
    tell(
        `weights over ${(settled.at(-1)?.sec ?? 0) - 60} s: ${urgent.toFixed(2)} and ${steady.toFixed(2)} CPUs of ${full.toFixed(2)}, ${(urgent / steady).toFixed(2)} : 1 (configured ${WEIGHT} : 1); ${(report?.counters?.finished ?? 0) - (before?.finished ?? 0)} workers have left; ${picture}`,
    );
    // By the second minute; one worker more or less is a twelfth of it all.
    expect(Math.abs(urgent / (urgent + steady) - share)).toBeLessThan(0.08);
    expect(urgent + steady).toBeGreaterThan(0.8 * full);
    expect(report?.counters).toMatchObject({ failed: before?.failed, lost: before?.lost });
    expect((await campaign("production"))?.tasks.failed).toBe(0);
});
