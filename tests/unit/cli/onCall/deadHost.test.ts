/** `status`, its page, `why` and the front page on the same broken sites. Marathon and Metronome still count the work of a dead agent. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { startStatusServer } from "../../../../cli/status/serve";
import { REPORT_PATH } from "../../../../clients/discoveryReport";
import { html } from "../../../../common/html";
import { Collector } from "../../../../operations/frontPage/collector";
import { renderFrontPage } from "../../../../operations/frontPage/page";
import { formatProblem, type Problem } from "../../../../operations/observe/problem";
import { FollowedSite } from "../../../../operations/observe/status/followSite";
import type { SiteStatus } from "../../../../operations/observe/status/model";
import type { SitePlan } from "../../../../site";
import { connectSources } from "../../../../operations/frontPage/sources";
import { openSite } from "../../../../operations/observe/connect";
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
const WEB = {
    id: "/shop/web",
    cmd: "serve",
    instances: 2,
    cpus: 8,
    mem: 1024,
    labels: { HAPROXY_GROUP: "external" },
    portDefinitions: [{ port: 10_002, name: "default", protocol: "tcp" }],
};
const JOB = { id: "db.nightly", run: { cmd: "dump", cpus: 1, mem: 64, disk: 0 } };
const site = new OnCallProject();
const metronome = new AnsweringServer({});
const balancer = new AnsweringServer({});

const run = (verb: string, ...args: string[]) => pulumiMesos(verb, "-s", "test", "-C", site.folder, ...args);

beforeAll(async () => {
    await site.start(
        {
            metronome: { existing: { urls: [await metronome.start()] } },
            apps: ["apps"],
            jobs: ["jobs"],
        },
        { loadBalancers: [await balancer.start()] },
    );
    const write = (folder: string, value: object) => {
        mkdirSync(join(site.folder, folder));
        writeFileSync(join(site.folder, folder, "one.json"), JSON.stringify(value));
    };
    write("apps", WEB);
    write("jobs", JOB);
});
afterAll(() => Promise.all([site.stop(), metronome.stop(), balancer.stop()]));

const reportServing = (...obstacles: object[]) => ({
    [REPORT_PATH]: { group: "external", apps: [{ app: "/shop/web", changedAt: "", served: 0, obstacles }] },
});

function answer(slaves: object, tasks: readonly object[], activeRun: object, fields: object = {}): void {
    site.reset();
    balancer.answers = reportServing();
    const web = app({ ...WEB, tasksRunning: 2, tasks: [task("w1"), task("w2")], ...fields });
    const job = { ...JOB, activeRuns: [{ id: RUN, createdAt: new Date().toISOString(), ...activeRun }] };
    Object.assign(site.master.answers, { "/slaves": slaves, "/tasks": { tasks }, GET_AGENTS: {} });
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

const readStatus = async (): Promise<SiteStatus> => JSON.parse((await run("status", "--json")).stdout) as SiteStatus;

async function readStates(): Promise<string[]> {
    const { work = [] } = await readStatus();
    return work.filter(({ kind }) => kind === "app" || kind === "job").map(({ state }) => state);
}

async function readStatusPage(): Promise<string> {
    const followed = await FollowedSite.start(await openSite(site.options), site.options);
    const { server, url } = await startStatusServer({
        stack: "test",
        read: () => followed.read(),
        port: 0,
        refreshSec: 1,
    });
    return (await (await fetch(url)).text().finally(() => server.close().closeAllConnections())).replace(
        /<[^>]*>/g,
        "",
    );
}

async function readFrontPage() {
    const { plan, site: config } = await openSite(site.options);
    const settings = {
        ...{ site: "small", everySec: 10, sharedSchedulers: [], work: [], frameworks: [] },
        mesos: { masters: plan.masters.endpoints },
        marathon: config.marathon?.existing,
        metronome: { ...config.metronome?.existing, role: "jobs", frameworkName: "metronome" },
        balancers: config.marathon?.existing?.loadBalancers,
    } as unknown as FrontPageFile;
    const collector = new Collector(settings, connectSources(settings), () => undefined);
    await collector.collect();
    return collector.overview();
}

const toHtml = (problem: Problem): string => html`${formatProblem(problem)}`.source;

/** @param expected the code of each problem, with the names of its hosts and its work */
async function expectEverywhere(...expected: string[][]): Promise<void> {
    const identify = ({ code, hosts = [], work = [] }: Problem): string[] => [
        code,
        ...hosts,
        ...work.map(({ name }) => name),
    ];
    const [{ problemDetails }, statusPage, overview] = [
        await readStatus(),
        await readStatusPage(),
        await readFrontPage(),
    ];
    expect(problemDetails.map(identify)).toEqual(expected);
    expect(overview.problemDetails.map(identify)).toEqual(expected);
    for (const problem of problemDetails) expect(statusPage).toContain(toHtml(problem));
    for (const problem of overview.problemDetails) expect(renderFrontPage(overview, 1)).toContain(toHtml(problem));
    for (const name of ["w1", "/shop/web", "db.nightly"]) {
        const { status, stdout } = await run("why", name);
        expect(`${status}: ${stdout}`).toMatch(expected.flat().includes(name) ? /^1/ : /^0/);
    }
}

const active = { status: "ACTIVE", tasks: [{ id: NIGHTLY, status: "TASK_RUNNING" }] };
const onW1 = (state: string): object[] => [{ id: NIGHTLY, state, slave_id: "f00d-w1" }];
const others = [slave("w2")];
const agents = () => ({ slaves: [...others, slave("w1", { more: { pid: `slave(1)@127.0.0.1:${site.agentPort}` } })] });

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
    await expectEverywhere(["host", "w1", "/shop/web", "db.nightly"]);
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
    expect((await readFrontPage()).problemDetails).toEqual([]);
});

test("a run that was sent to a dead agent is still reported when that has returned", async () => {
    const createdAt = new Date(Date.now() - 14 * 60_000).toISOString().replace("Z", "+0000");
    answer(agents(), [], { status: "STARTING", tasks: [], createdAt });
    expect(await readStates()).toEqual(["ok", "failing"]);
    await expectEverywhere(["work", "db.nightly"]);
    expect((await run("why", "nightly")).stdout).toContain("run db.nightly --cancel");
    expect(await run("run", "db.nightly", "--cancel", "--task", "other")).toMatchObject({ status: 2 });
});

describe("with all agents connected", () => {
    test("a healthy site has no problem", async () => {
        answer(agents(), onW1("TASK_RUNNING"), active);
        await expectEverywhere();
    });

    test("an app that lacks an instance is one problem", async () => {
        answer(agents(), onW1("TASK_RUNNING"), active, { tasksRunning: 1, tasks: [task("w1")] });
        await expectEverywhere(["work", "/shop/web"]);
    });

    test("so is one that runs, but is not served", async () => {
        answer(agents(), onW1("TASK_RUNNING"), active);
        balancer.answers = reportServing({ kind: "failing", text: "its tasks refuse connections", portIndex: 0 });
        await expectEverywhere(["work", "/shop/web"]);
    });

    test("status and the front page read each list once", async () => {
        for (const read of [readStatus, readFrontPage]) {
            answer(agents(), onW1("TASK_RUNNING"), active);
            const servers = [site.master, site.marathon, metronome];
            for (const { requests } of servers) requests.length = 0;
            await read();
            const lists = servers
                .flatMap(({ requests }) => requests)
                .filter((path) => /^\/(slaves|roles|v2\/(apps|queue)|v1\/jobs)/.test(path));
            expect(lists).toHaveLength(5);
        }
    });
});
