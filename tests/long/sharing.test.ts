/** A production fills the lab, and gives way to jobs, apps, builds, another production and a drain. */
import type { CoreHoursReport } from "../../operations/observe/shares/coreHours";
import { addBuilds, isOver, placeUpstream, runOf, start } from "../e2e/support/builds";
import { leadingMaster } from "../e2e/support/endpoints";
import { AGENTS, on, QUORUM } from "../e2e/support/hosts";
import { declare, type Site, startUp, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually, tell } from "../e2e/support/steps";
import { listRunning, mustVerb, startVerb, tryVerb } from "../e2e/support/verbs";
import { askMetronome, FOLDERS, write } from "../e2e/support/work";
import { addWork, campaign, leader, workerTasks, working } from "../e2e/support/workqueue";

startFrom(asProgram());

/** Three on each agent, and two beside the build store. */
const FULL = 8;
const [FINISH_JOBS, FINISH_BUILD] = ["/srv/e2e-finish-jobs", "/srv/e2e-finish-build"];
const waitForFile = (file: string): string => `until [ -e ${file} ]; do sleep 2; done`;
const onAgents = (command: string): Promise<unknown> => Promise.all(AGENTS.map((host) => on(host, command)));

beforeAll(placeUpstream);

type Section = Record<string, Record<string, object>>;

function declareSite(change: (site: Site, workloads: Section) => void = () => undefined): void {
    declare((site) => {
        addBuilds(site);
        const { builds = {} } = site["workloads"] as Section;
        addWork(site, 1000);
        const { workQueue, productions } = site["workloads"] as Section;
        const good = { ...(builds["releases"] as Section)["good"], qa: { command: waitForFile(FINISH_BUILD) } };
        const command = `sleep 15; ${waitForFile(FINISH_JOBS)}; echo {seed} >{output}`;
        const workloads = {
            builds: { ...builds, releases: { good } },
            workQueue: { ...workQueue, ceiling: {}, filling: { roles: ["workqueue"] } },
            productions: { e2e: { ...productions?.["e2e"], files: [], command } },
        };
        Object.assign(site, { workloads, jobs: [FOLDERS.jobs], monitoring: { hosts: [QUORUM[1]] } });
        change(site, workloads);
    });
}

const jobOn = (id: string, type: string, maxLaunchDelay: number): object => ({
    id,
    run: {
        cmd: "sleep 3",
        cpus: 0.9,
        mem: 400,
        disk: 0,
        maxLaunchDelay,
        placement: { constraints: [{ attribute: "type", operator: "IS", value: type }] },
    },
});

/** @returns how many of the workers that ran before it are gone */
async function countEvicted(action: () => Promise<unknown>): Promise<number> {
    await working(FULL);
    const before = await workerTasks();
    await action();
    const after = await workerTasks();
    return before.filter((id) => !after.includes(id)).length;
}

const findClearance = () =>
    eventually("a host is being cleared", async () => {
        const now = await leader();
        return now?.report.clearances?.some(({ work }) => work === "job large") === true ? now : undefined;
    });

const readLostCoreSec = async (): Promise<number> => (await leader())?.report.shares?.[0]?.lostCoreSec ?? NaN;

test("nothing is evicted for a job that could not start anyway, and status and why report it", async () => {
    write("jobs", "large", jobOn("large", "build", 300));
    declareSite();
    await up();
    await askMetronome("/v1/jobs", "POST", jobOn("hopeless", "none", 40));
    const evicted = await countEvicted(async () => {
        const run = startVerb("run", "hopeless", "--wait");
        const waiting = /^services .*job hopeless \(0\.9 CPUs\) for \d+ s/m;
        await eventually("status lists the job", async () => waiting.exec((await tryVerb("status")).stdout)?.[0]);
        await run.ended;
    });
    expect(evicted).toBe(0);
    expect((await tryVerb("why", "hopeless")).stdout).toContain("The last run never started");
    await askMetronome("/v1/jobs/hopeless", "DELETE");
});

test("a large job starts on the full site, for the workers of one agent", async () => {
    const evicted = await countEvicted(async () => {
        const run = startVerb("run", "large", "--wait");
        await findClearance();
        const why = await tryVerb("why", "large");
        tell(why.stdout);
        expect(why.stdout).toMatch(/Room is being made[^]*held by workqueue \(0\.9 CPUs\)[^]*production-e2e holds/);
        expect((await run.ended).code).toBe(0);
    });
    expect(evicted).toBe(3);
    await eventually("the loss is counted", async () => (await readLostCoreSec()) > 0.9 * 30 || undefined);
});

test("it also starts when the framework's leader dies meanwhile", async () => {
    const evicted = await countEvicted(async () => {
        const run = startVerb("run", "large", "--wait");
        const { host } = await findClearance();
        await on(host, "systemctl kill -s KILL mesos-workqueue; systemctl stop mesos-workqueue");
        const { code } = await run.ended;
        await on(host, "systemctl start mesos-workqueue");
        expect(code).toBe(0);
        expect((await leader())?.host).not.toBe(host);
    });
    expect(evicted).toBe(3);
});

test("after a joint failover with the master, the framework finds the workers of an agent that returns late", async () => {
    await working(FULL);
    const signalAgent = (signal: string) => on(AGENTS[2], `systemctl kill --kill-whom=main -s ${signal} mesos-agent`);
    const waitForWorkers = (wanted: number) =>
        eventually(`the framework knows ${wanted} workers`, async () => {
            const workers = (await leader())?.report.workers ?? [];
            return workers.reduce((sum, { count }) => sum + count, 0) === wanted || undefined;
        });
    const [master, framework] = [
        await eventually("a master leads", leadingMaster),
        await eventually("the framework has a leader", leader),
    ];
    const late = (await listRunning(AGENTS[2])).filter(({ id }) => id.endsWith("production-e2e")).length;
    expect(late).toBeGreaterThan(0);
    await signalAgent("STOP");
    try {
        await on(master, "systemctl restart mesos-master");
        await on(framework.host, "systemctl restart mesos-workqueue");
        await waitForWorkers(FULL - late);
    } finally {
        await signalAgent("CONT");
    }
    await waitForWorkers(FULL);
});

test("a drain lets a running job and a build finish", async () => {
    await working(FULL);
    const lostEarlier = await readLostCoreSec();
    await start("good");
    await runOf("good", ({ state }) => state === "running");
    await eventually(
        "the build's evictions are counted",
        async () => (await readLostCoreSec()) > lostEarlier || undefined,
    );
    const [{ host } = { host: "" }] = await listRunning("builds.good.here");
    declareSite(({ pools: { build } }) => Object.assign(build ?? {}, { overrides: { [host]: { state: "drained" } } }));
    const run = startUp();
    await run.says(/waits up to .* for 1 task of workqueue, job builds\.good\.here/);
    await eventually(
        "the worker is asked to leave",
        async () => (await mustVerb("tasks", host)).includes("killing") || undefined,
    );
    const lostBefore = await readLostCoreSec();
    await on(host, `touch ${FINISH_JOBS}`);
    await run.says(/waits up to .* for job builds\.good\.here/);
    await on(host, `touch ${FINISH_BUILD}`);
    const { code, text } = await run.ended;
    tell(text);
    expect([code, text.includes("unfinished work")]).toEqual([0, false]);
    expect((await runOf("good", isOver)).state).toBe("published");
    expect((await campaign("production"))?.tasks).toMatchObject({ done: 1, failed: 0 });
    expect(await readLostCoreSec()).toBe(lostBefore);
});

test("a new app gets room, and a second production gets its half without losses", async () => {
    const constraints = [["type", "IS", "relval"]];
    write("apps", "late", { id: "/late", cmd: "sleep 3600", cpus: 0.3, mem: 128, constraints });
    declareSite((site, { productions = {} }) => {
        site["apps"] = [FOLDERS.apps];
        productions["second"] = { ...productions["e2e"], port: 9125, statusPort: 9182, seed: 100_000 };
    });
    await up();
    await onAgents(`touch ${FINISH_JOBS}`);
    const areEven = async (): Promise<true | undefined> => {
        const [a = 0, b = 0] = (await leader())?.report.shares?.map(({ cpus }) => Math.round(cpus / 0.3)) ?? [];
        return (a + b === FULL - 1 && Math.abs(a - b) === 1) || undefined;
    };
    await eventually("the shares are even", areEven);
    const why = await mustVerb("why", "production/second");
    tell(why);
    expect(why).toMatch(/workers wait[^]*production-e2e holds/);
    expect((await campaign("production"))?.tasks.failed).toBe(0);
    expect((await leader())?.report).toMatchObject({ troubles: [], counters: { failed: 0, lost: 0 } });
});

test("Prometheus has the used and the lost core-hours", async () => {
    tell(await mustVerb("status", "--usage", "1h"));
    const { rows, coverage } = JSON.parse(await mustVerb("status", "--usage", "1h", "--json")) as CoreHoursReport;
    const [role, ...projects] = rows.filter((row) => row.role === "workqueue");
    expect((role?.used ?? 0) / coverage).toBeGreaterThan(1);
    expect((role?.used ?? 0) / coverage).toBeLessThan(FULL * 0.3 + 0.3);
    expect(projects.reduce((sum, { used }) => sum + used, 0) / (role?.used ?? 0)).toBeCloseTo(1, 0);
    expect(role?.lost).toBeGreaterThan(0);
    expect(role?.lost).toBeLessThan(role?.used ?? 0);
});
