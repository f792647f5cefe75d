/** Marathon and Metronome still count the work of a dead agent. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { SitePlan } from "../../../../site";
import { connectSources } from "../../../../operations/frontPage/sources";
import { connectServers, openSite } from "../../../../operations/observe/connect";
import { readWork } from "../../../../operations/observe/status/work";
import type { FrontPageFile } from "../../../../programs/pages/settings";
import { AnsweringServer } from "../../../fakes/answers";
import { app, slave, task } from "../../operations/diagnose/answers";
import { pulumiMesos } from "../runCommandLine";
import { NIGHTLY, OnCallProject, withoutSecrets } from "./project";

const mockSecrets = withoutSecrets;
jest.mock("../../../../stack/stackSecrets", () => ({
    readStackSecrets: (plan: SitePlan) => mockSecrets(plan),
}));
jest.mock("../../../../stack/lock/hosts", () => ({ findLockHosts: () => Promise.resolve([]) }));
jest.mock("../../../../operations/diagnose/unitState", () => ({
    readUnits: () => Promise.resolve({ error: "No route to host" }),
}));

const RUN = "20261125032350wc8t9";
const STOP = `/v1/jobs/db.nightly/runs/${RUN}/actions/stop`;
const site = new OnCallProject();
const metronome = new AnsweringServer({});

const run = (verb: string, ...args: string[]) => pulumiMesos(verb, "-s", "test", "-C", site.folder, ...args);

beforeAll(async () => {
    await site.start({
        metronome: { existing: { urls: [await metronome.start()] } },
        apps: ["apps"],
        jobs: ["jobs"],
    });
    const write = (folder: string, value: object) => {
        mkdirSync(join(site.folder, folder));
        writeFileSync(join(site.folder, folder, "one.json"), JSON.stringify(value));
    };
    write("apps", { id: "/shop/web", cmd: "serve", instances: 2 });
    write("jobs", { id: "db.nightly", run: { cmd: "dump", cpus: 1, mem: 64, disk: 0 } });
});
afterAll(() => Promise.all([site.stop(), metronome.stop()]));

function answer(slaves: object, tasks: readonly object[], activeRun: object): void {
    site.reset();
    const web = app({ instances: 2, tasksRunning: 2, tasks: [task("w1"), task("w2")] });
    const job = { id: "db.nightly", activeRuns: [{ id: RUN, createdAt: new Date().toISOString(), ...activeRun }] };
    Object.assign(site.master.answers, { "/slaves": slaves, "/tasks": { tasks } });
    Object.assign(site.marathon.answers, {
        "/v2/apps": { apps: [web] },
        "/v2/apps/shop/web": { app: web },
        "/v2/pods/::status": [],
    });
    metronome.answers = {
        "/v1/jobs": [job],
        "/v1/jobs/db.nightly": job,
        "/v1/jobs/db.nightly/runs": job.activeRuns,
        [STOP]: {},
    };
}

async function readStates(): Promise<string[]> {
    const work = await readWork(await connectServers(await openSite(site.options)));
    return work.filter(({ kind }) => kind === "app" || kind === "job").map(({ state }) => state);
}

async function readFrontPage(): Promise<string[] | undefined> {
    const { plan, site: config } = await openSite(site.options);
    const settings = {
        mesos: { masters: plan.masters.endpoints },
        marathon: config.marathon?.existing,
        work: [],
        frameworks: [],
    };
    const [marathon] = connectSources(settings as unknown as FrontPageFile);
    return (await marathon?.read())?.work?.map(({ text }) => text);
}

const active = { status: "ACTIVE", tasks: [{ id: NIGHTLY, status: "TASK_RUNNING" }] };
const onW1 = (state: string): object[] => [{ id: NIGHTLY, state, slave_id: "f00d-w1" }];
const others = [slave("w2")];

test.each<[string, object, object[], object]>([
    [
        "is disconnected",
        { slaves: [...others, slave("w1", { more: { active: false } })] },
        onW1("TASK_RUNNING"),
        active,
    ],
    ["is unreachable", { slaves: others }, onW1("TASK_UNREACHABLE"), active],
    ["never got the run", { slaves: others }, onW1("TASK_UNREACHABLE"), { status: "STARTING", tasks: [] }],
    ["is awaited by a new leader", { slaves: others, recovered_slaves: [{ hostname: "w1" }] }, [], active],
])("an agent that %s has no healthy work, and why's advice ends the lost run", async (_, slaves, tasks, activeRun) => {
    answer(slaves, tasks, activeRun);
    expect(await readStates()).toEqual(["failing", "failing"]);
    expect(await readFrontPage()).toEqual(["1 of 2 instances healthy; no agent answers on w1"]);
    expect(await run("why", "/shop/web")).toMatchObject({
        status: 1,
        stdout: expect.stringContaining("1 instance on w1 is out of reach") as string,
    });
    const advice = "`pulumi-mesos run db.nightly --cancel`";
    expect(await run("why", "nightly")).toMatchObject({ status: 1, stdout: expect.stringContaining(advice) as string });
    const { stdout } = await run("why", "w1");
    for (const text of ["/shop/web: 1 of 2 instances healthy", "pools.batch has stopped", advice])
        expect(stdout).toContain(text);
    metronome.requests.length = 0;
    expect(await run("run", "db.nightly", "--cancel")).toMatchObject({ status: 0 });
    expect(metronome.requests).toContain(STOP);
});

test.each<[string, object]>([
    ["is connected", {}],
    ["is being drained", { active: false, deactivated: true }],
])("the work of an agent that %s goes on", async (_, more) => {
    answer({ slaves: [...others, slave("w1", { more })] }, onW1("TASK_RUNNING"), active);
    expect(await readStates()).toEqual(["ok", "busy"]);
    expect(await readFrontPage()).toEqual(["2 of 2 instances healthy"]);
});

test("a run that was sent to a dead agent is still reported when that has returned", async () => {
    const createdAt = new Date(Date.now() - 14 * 60_000).toISOString().replace("Z", "+0000");
    answer({ slaves: [...others, slave("w1")] }, [], { status: "STARTING", tasks: [], createdAt });
    expect(await readStates()).toEqual(["ok", "failing"]);
    expect((await run("why", "nightly")).stdout).toContain("run db.nightly --cancel");
    expect(await run("run", "db.nightly", "--cancel", "--task", "other")).toMatchObject({ status: 2 });
});
