/** A production has filled a site without `filling` or `lifeSec`, and another project arrives. */
import fc from "fast-check";
import type { Offer } from "../../../../clients/scheduler";
import { campaignProjectName } from "../../../../workloads/campaigns/plan";
import { createWorkerId } from "../../../../workloads/workQueue/program/workers";
import { WorkerTracker } from "../../../../workloads/workQueue/program/workerTracker";
import { countRuns } from "../../../support/searches";
import { createConfig, SAME, parseQueue, toManager } from "./samples";

const sizes = [1, 4].map((cores) => ({ name: `c${cores}`, cores, memMiB: 100, diskMiB: 100 }));
const usual = {
    room: 8,
    ceiling: 99,
    jobs: 99,
    cores: 1,
    jobRounds: 1,
    first: campaignProjectName("productions", "mc"),
    isOfCampaign: true,
    blockedHosts: [] as string[],
};

const backlog = (project: string, count: number, cores: number, blockedHosts: string[] = []) => ({
    project,
    manager: toManager(SAME),
    queue: { ...parseQueue({}), waiting: count, workersConnected: 1, blockedHosts },
    groups: [{ size: { cores }, count }],
});

const offerOf = (cpus: number): Offer => ({
    id: { value: "offer" },
    framework_id: { value: "f" },
    agent_id: { value: "agent" },
    hostname: "node",
    resources: Object.entries({ cpus, mem: 1e6, disk: 1e6 }).map(([name, value]) => ({
        name,
        type: "SCALAR",
        scalar: { value },
    })),
});

/** @returns how many workers were asked to leave, and how many the second project has in the end */
function play(changes: Partial<typeof usual>) {
    const { room, ceiling, jobs, cores, jobRounds, first, isOfCampaign, blockedHosts } = { ...usual, ...changes };
    const tracker = new WorkerTracker(createConfig({ sizes, ceiling: { workers: ceiling } }));
    const job = { host: "node", connection: "node:1", cores: 1, beganMs: 0, attempt: 1, isOfCampaign };
    const backlogs = [{ ...backlog(first, 1000, 1), jobs: [job] }, backlog("late", jobs, cores, blockedHosts)];
    const departures = new Map<string, number>();
    for (let round = 0; round < 60; round++) {
        const nowMs = 1e6 + 5000 * round;
        const report = (id: string, state: "TASK_RUNNING" | "TASK_KILLING" | "TASK_KILLED") =>
            tracker.updateTask({ task_id: { value: id }, agent_id: { value: "agent" }, state }, nowMs);
        tracker.setBacklogs(backlogs.slice(0, round + 1), nowMs);
        for (const [id, due] of departures) if (due === round) report(id, "TASK_KILLED");
        const offer = offerOf(room - tracker.listShares().reduce((sum, { cpus }) => sum + cpus, 0));
        const started = tracker.answerOffers([offer], nowMs).launches.flatMap(({ tasks }) => tasks);
        for (const [index, { kind }] of started.entries())
            report(createWorkerId(kind.size.name, `r${round}w${index}`, kind.project, nowMs), "TASK_RUNNING");
        for (const [index, { kind, occupant }] of tracker
            .review(undefined, tracker.listOccupants(nowMs), nowMs)
            .entries()) {
            expect([kind, occupant.project]).toEqual(["finish", first]);
            report(occupant.id, "TASK_KILLING");
            departures.set(occupant.id, round + 1 + (index % jobRounds));
        }
    }
    return {
        asked: departures.size,
        gained: [...tracker.tasks.values()].filter(({ project }) => project === "late").length,
    };
}

test("it gets what it needs, up to half of the site or of the ceiling, and no worker leaves in vain", () => {
    const count = fc.integer({ min: 1, max: 20 });
    const property = fc.property(fc.record({ room: count, ceiling: count, jobs: count, jobRounds: count }), (site) => {
        const due = Math.min(site.jobs, Math.floor(Math.min(site.room, site.ceiling) / 2));
        expect(play(site)).toEqual({ asked: due, gained: due });
    });
    fc.assert(property, { numRuns: countRuns(50, 2000), seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1) });
});

test.each([
    ["someone else's manager with a production's name", { isOfCampaign: false }],
    ["a validation", { first: campaignProjectName("validations", "mc") }],
    ["a production whose workers are too small", { cores: 4 }],
])("%s keeps its workers", (_, changes) => {
    expect(play(changes)).toEqual({ asked: 0, gained: 0 });
});

test("if the project cannot use the room, each worker is replaced only once", () => {
    expect(play({ blockedHosts: ["node"] })).toEqual({ asked: 8, gained: 0 });
});
