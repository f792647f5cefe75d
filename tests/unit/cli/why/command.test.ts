/** The whole command: a project on disk, and servers that answer as the real ones do. Only the engine is left out. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { Answer } from "../../../../operations/diagnose/answer";
import type { SitePlan } from "../../../../site";
import { AnsweringServer } from "../../../fakes/answers";
import { app, framework, mesosAnswers, queue, role, slave, task, unusedOffer } from "../../operations/diagnose/answers";
import { pulumiMesos } from "../runCommandLine";

jest.mock("../../../../stack/stackSecrets", () => ({
    readStackSecrets: (plan: SitePlan) => ({
        plan,
        operator: { principal: "operator", secret: "s3cret" },
        authorities: undefined,
    }),
}));

const failedRun = { id: "r1", finishedAt: "2026-12-19T02:14:09.714+0000", tasks: ["nightly_r1.1"] };
const nightly = { id: "nightly", run: { cmd: "make", cpus: 1, mem: 2048, disk: 0 }, schedules: [], activeRuns: [] };
const failedTask = {
    task_id: { value: "nightly_r1.1" },
    agent_id: { value: "f00d-bm4" },
    state: "TASK_FAILED",
    statuses: [{ state: "TASK_FAILED", message: "Container exited with status 137", timestamp: 1_766_110_449.5 }],
};

const { slaves, roles, frameworks, schedule, maintenance } = mesosAnswers({
    slaves: [slave("bm4", { usedCpus: 12.5 })],
    roles: [role("services", { cpus: 100 }, { cpus: 8 })],
    frameworks: [framework("marathon", ["services"])],
});
const masterAnswers = {
    GET_VERSION: { get_version: { version_info: { version: "1.11.0" } } },
    "/slaves": slaves,
    "/roles": roles,
    "/maintenance/schedule": schedule,
    "/maintenance/status": maintenance,
    GET_FRAMEWORKS: frameworks,
    GET_TASKS: { type: "GET_TASKS", get_tasks: { completed_tasks: [failedTask] } },
};
const marathonAnswers = {
    "/v2/info": {
        name: "marathon",
        frameworkId: "id-marathon",
        version: "1.11.24",
        marathon_config: { mesos_role: "services", mesos_user: "task-marathon" },
    },
    "/v2/groups": { id: "/", groups: [] },
    "/v2/apps": { apps: [app()] },
    "/v2/apps/shop/web": { app: app({ tasks: [task("bm4")] }) },
    "/v2/pods": [],
    "/v2/queue": queue(2, [unusedOffer("bm4", ["InsufficientCpus"])]),
    "/v2/deployments": [],
};
const metronomeAnswers = {
    "/v1/jobs": [nightly],
    "/v1/jobs/nightly": { ...nightly, history: { lastSuccessAt: null, failedFinishedRuns: [failedRun] } },
};

const servers = {
    master: new AnsweringServer(masterAnswers),
    marathon: new AnsweringServer(marathonAnswers),
    metronome: new AnsweringServer(metronomeAnswers),
};
const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-why-"));

beforeAll(async () => {
    const [master, marathon, metronome] = await Promise.all(Object.values(servers).map((server) => server.start()));
    const site = {
        cluster: "small",
        distribution: { kind: "apt" },
        hosts: { bm4: { kind: "bareMetal", address: "10.0.0.4", zone: "a" } },
        zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
        masters: { existing: { addresses: { m1: "127.0.0.1" } }, port: Number(new URL(master ?? "").port) },
        pools: { batch: { hosts: ["bm4"], resources: { cpus: 16, memMiB: 65_536, diskMiB: 800_000 } } },
        marathon: { existing: { urls: [marathon] }, role: "services" },
        metronome: { existing: { urls: [metronome] } },
        apps: ["apps"],
    };
    writeFileSync(join(folder, "Pulumi.yaml"), "name: mine\nruntime: nodejs\n");
    writeFileSync(join(folder, "Pulumi.test.yaml"), stringify({ config: { "pulumi-mesos:site": site } }));
    mkdirSync(join(folder, "apps"));
    const declared = { id: "/shop/new", cmd: "serve", cpus: 1, mem: 128, instances: 1 };
    writeFileSync(join(folder, "apps", "new.json"), JSON.stringify(declared));
});
afterAll(async () => {
    await Promise.all(Object.values(servers).map((server) => server.stop()));
    rmSync(folder, { recursive: true, force: true });
});
afterEach(() => {
    servers.marathon.answers = marathonAnswers;
    servers.master.answers = masterAnswers;
});

const runWhy = (...args: readonly string[]) => pulumiMesos("why", ...args, "-s", "test", "-C", folder);

test("an app whose image must start as root", async () => {
    const docker = { image: "nginx:1", parameters: [{ key: "user", value: "mesos-task-user" }] };
    const lastTaskFailure = {
        state: "TASK_FAILED",
        message: "Container exited with status 1",
        host: "bm4",
        version: "9999",
    };
    const failing = { ...app(), container: { type: "DOCKER", docker }, lastTaskFailure };
    servers.marathon.answers = { ...marathonAnswers, "/v2/apps/shop/web": { app: failing } };
    expect((await runWhy("web")).stdout.replace(/\s+/g, " ")).toContain(
        "the container runs as task-marathon; if its image must start as root, add `{key: user, value: image-user}` to container.docker.parameters",
    );
});

test("an app that waits for CPUs", async () => {
    const { status, stdout, stderr } = await runWhy("web");
    expect(stderr).toBe("");
    expect(stdout).toBe(`/shop/web runs 1 of 3 instances.

2 instances wait for an agent with 8 CPUs free. The best one, bm4, has 3.5 CPUs.
    bm4: 3.5 of 16 CPUs free; last offer refused at 2026-12-19 11:59:10 UTC
  fix: end other work there or add an agent to pool batch
`);
    expect(status).toBe(1);
    expect(servers.marathon.requests).toContain("/v2/queue?embed=lastUnusedOffers");
});

test("the same as data", async () => {
    const { status, stdout } = await runWhy("/shop/web", "--json");
    const answer = JSON.parse(stdout) as Answer;
    expect(answer).toMatchObject({ version: 1, kind: "app", name: "/shop/web", state: "wrong" });
    expect(answer.reasons.map(({ code }) => code)).toEqual(["resources"]);
    expect(status).toBe(1);
});

test("an app that runs is explained without the list of all agents", async () => {
    servers.marathon.answers = {
        ...marathonAnswers,
        "/v2/apps/shop/web": { app: app({ instances: 1, tasks: [task("bm4")] }) },
        "/v2/queue": { queue: [] },
    };
    servers.master.requests.length = 0;
    expect((await runWhy("/shop/web")).stdout).toContain("runs 1 of 1 instance, as declared");
    expect(servers.master.requests).not.toContain("/slaves");
});

test("a job whose last run was out of memory", async () => {
    const { status, stdout } = await runWhy("nightly");
    expect(stdout).toContain(
        "The last run failed on bm4 at 2025-12-19 02:14:09 UTC: exit status 137, killed, probably out of memory at 2 GiB.",
    );
    expect(status).toBe(1);
});

test("an app that is declared, but was never created", async () => {
    const { status, stdout } = await runWhy("/shop/new");
    expect(stdout).toContain("The stack file declares app /shop/new, but Marathon does not have it.");
    expect(status).toBe(1);
});

test("the summary is colored if wanted", async () => {
    const { stdout } = await runWhy("marathon", "--color", "always");
    delete process.env["FORCE_COLOR"];
    expect(stdout).toBe("\u001b[32mmarathon runs as declared.\u001b[39m\n");
});

test("a framework", async () => {
    expect(await runWhy("marathon")).toMatchObject({ status: 0, stdout: "marathon runs as declared.\n" });
});

test("an unknown name is wrong usage, with a suggestion", async () => {
    const { status, stderr } = await runWhy("/shop/wbe");
    expect(stderr).toMatch(
        /^there is no app, pod, job, host, framework or other work "\/shop\/wbe"; did you mean app \/shop\/web\?\n/,
    );
    expect(status).toBe(2);
});

test.each<[string, string[], RegExp]>([
    ["no name", [], /^missing required argument 'NAME'/],
    ["two names", ["a", "b"], /^too many arguments/],
    ["an unknown kind", ["a", "--kind", "task"], /'task' is invalid.* app, pod, job, host, agent, framework/],
])("%s is wrong usage", async (_, args, message) => {
    expect(await runWhy(...args)).toMatchObject({ status: 2, stderr: expect.stringMatching(message) as string });
});

test("without Marathon, the state of its apps is unknown", async () => {
    servers.marathon.answers = {};
    const { status, stdout } = await runWhy("/shop/new");
    expect(stdout).toMatch(/^Nothing is known about app \/shop\/new: /);
    expect(status).toBe(3);
    expect(await runWhy("/shop/web")).toMatchObject({ status: 3, stdout: "" });
});

test("without the masters, Marathon's offers still explain an app", async () => {
    servers.master.answers = {};
    const { status, stdout, stderr } = await runWhy("/shop/web");
    expect(stdout).toContain("The best one, bm4, has 3.5 CPUs.");
    expect(stderr).toContain("no Mesos master leads");
    expect(status).toBe(1);
});
