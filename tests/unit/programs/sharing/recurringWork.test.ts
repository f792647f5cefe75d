/** Work that returns again and again, on generated sites that a production fills with long jobs. */
import fc from "fast-check";
import { add, fitsInto, subtract } from "../../../../definitions/placement/amounts";
import { countRuns } from "../../../support/searches";
import { Site, size, work } from "./samples";

const STEP_SEC = 20;
const HOUR = 3600;

interface Load {
    readonly agents: number;
    readonly workerCpus: number;
    readonly jobSec: number;
    /** Of the work that returns. */
    readonly cpus: number;
    readonly runSec: number;
    readonly pauseSec: number;
}

/** The work takes free room at once, so surveys see it only when it lacks room. A worker runs one job after the other. */
function play({ agents, workerCpus, jobSec, cpus, runSec, pauseSec }: Load, workUntilSec: number, endSec: number) {
    const site = new Site(Array.from({ length: agents }, () => []));
    site.stepMs = 1000 * STEP_SEC;
    const production = work(workerCpus, { project: "a", count: 100 }, { role: "mc" });
    const result = { evictions: 0, runs: 0, waitedRuns: 0, mostIdleCpus: 0, idleCpus: 0, troubles: [] as string[] };
    let [dueSec, runEndSec, hasWaited] = [600, 0, false];
    for (let nowSec = 0; nowSec < endSec; nowSec += STEP_SEC) {
        site.occupants = site.occupants
            .map((one) => ({ ...one, coreSec: one.coreSec + STEP_SEC * workerCpus }))
            .filter(({ coreSec }) => coreSec < jobSec * workerCpus);
        if (nowSec >= runEndSec) site.others = [];
        const isDue = nowSec >= dueSec && nowSec < workUntilSec;
        const room = isDue ? site.agents.find(({ free }) => free.cpus >= cpus) : undefined;
        if (room !== undefined) {
            site.others = [{ agentId: room.id, size: size(cpus) }];
            result.runs += 1;
            result.waitedRuns += Number(hasWaited);
            [runEndSec, dueSec, hasWaited] = [nowSec + runSec, nowSec + runSec + pauseSec, false];
        } else hasWaited ||= isDue;
        const notices = site.review(production, ...(isDue && room === undefined ? [work(cpus)] : []));
        result.evictions += Number(notices.some(({ kind }) => kind === "evict"));
        for (const { id, free } of site.agents) {
            const { demand } = production;
            for (let used = size(0); fitsInto(demand, subtract(free, used)); used = add(used, demand)) {
                if (!site.yielding.admits("a", "mc", demand, id)) break;
                site.start(id, { size: size(workerCpus) });
                site.yielding.noteStart("a", "mc", demand, id);
            }
        }
        result.idleCpus = site.agents.reduce((idle, { free }) => idle + free.cpus, 0);
        if (site.yielding.listClearances().length === 0)
            result.mostIdleCpus = Math.max(result.mostIdleCpus, result.idleCpus);
        result.troubles.push(...site.yielding.listTroubles(site.nowMs));
    }
    return result;
}

test("work that returns sooner than jobs end evicts a few times, costs only its own room, and leaves none behind", () => {
    const loads = fc.record({
        agents: fc.integer({ min: 1, max: 3 }),
        workerCpus: fc.constantFrom(1, 2, 4),
        jobSec: fc.integer({ min: HOUR, max: 12 * HOUR }),
        cpus: fc.constantFrom(0.3, 1, 2.5, 8),
        runSec: fc.constantFrom(2, 20, 60),
        pauseSec: fc.integer({ min: 60, max: 900 }),
    });
    const property = fc.property(loads, (load) => {
        const { evictions, runs, waitedRuns, mostIdleCpus, idleCpus, troubles } = play(load, 8 * HOUR, 14.1 * HOUR);
        expect(runs).toBeGreaterThan(25);
        expect(Math.max(evictions, waitedRuns)).toBeLessThanOrEqual(8);
        expect(mostIdleCpus).toBeLessThan(load.cpus + load.workerCpus);
        expect([idleCpus, troubles]).toEqual([0, []]);
    });
    fc.assert(property, { numRuns: countRuns(4, 300), seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1) });
});

test.each<[string, Partial<Load>]>([
    ["returns rarely", { pauseSec: 3 * HOUR }],
    ["interrupts only short jobs", { jobSec: 200, pauseSec: 1500 }],
])("no room is kept for work that %s", (_, changes) => {
    const load = { agents: 1, workerCpus: 1, jobSec: 6 * HOUR, cpus: 2, runSec: 20, pauseSec: 0, ...changes };
    const { runs, mostIdleCpus } = play(load, 8 * HOUR, 8 * HOUR);
    expect([runs > 2, mostIdleCpus]).toEqual([true, 0]);
});

test("kept room is listed, and workers get the room of other work that ends beside it", () => {
    const site = new Site([[]]);
    site.others = [{ agentId: "0", size: size(4) }];
    const fill = (): number => {
        while (site.agents[0]?.free.cpus !== 0 && site.admits("0")) {
            site.start("0", { coreSec: 20 });
            site.yielding.noteStart("a", "mc", size(1), "0");
        }
        return site.occupants.length;
    };
    const counts = [1, 2, 3].map(() => {
        site.review();
        const count = fill();
        site.evict(work(1), 3);
        return count;
    });
    expect(counts).toEqual([4, 4, 3]);
    expect(site.yielding.listKeptRooms()).toMatchObject([{ host: "0", work: "build", cpus: 1 }]);
    site.review();
    site.others = [];
    site.review();
    expect([site.yielding.hasOpened, fill()]).toEqual([true, 7]);
});
