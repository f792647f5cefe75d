/** A build that waits in the store's launcher, as `why`, `run` and the autoscaler see it. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { SiteObserver } from "../../../../operations/autoscale/observe";
import { SiteServers } from "../../../../operations/observe/servers";
import { readShares } from "../../../../operations/observe/shares/roles";
import { planSite, type SitePlan } from "../../../../site";
import { demandOfBuild } from "../../../../workloads/builds/program/launcher/settings";
import type { LauncherStatus } from "../../../../workloads/builds/program/launcher/storeLauncher";
import { AnsweringServer } from "../../../fakes/answers";
import { framework, mesosAnswers, role, slave } from "../../operations/diagnose/answers";
import { pulumiMesos } from "../runCommandLine";

/** A stack file may not give a host a loopback address, so the plan gets it here. */
const mockLoopback = (plan: SitePlan): SitePlan =>
    JSON.parse(JSON.stringify(plan).replaceAll("bm4.invalid", "127.0.0.1")) as SitePlan;

jest.mock("../../../../stack/stackSecrets", () => ({
    readStackSecrets: (plan: SitePlan) => ({
        plan: mockLoopback(plan),
        operator: { principal: "operator", secret: "s3cret" },
        authorities: undefined,
    }),
}));

const JOB = "builds.daily.el9";
const size = { cpus: 8, memMiB: 1000, diskMiB: 1000 };
const launcher: LauncherStatus = {
    leads: true,
    master: "127.0.0.1:5050",
    waiting: [{ name: `job ${JOB}`, count: 1, demand: demandOfBuild(size, "builds") }],
    runs: [{ job: JOB, id: "1", createdAt: "2027-01-01T01:00:00.000Z", tasks: [], host: undefined }],
    ...{ mishaps: [], schedules: [], troubles: [] },
};
const { slaves, roles, frameworks, schedule, maintenance } = mesosAnswers({
    slaves: [slave("bm4", { usedCpus: 12.5 })],
    roles: [role("builds", { cpus: 100 }, { cpus: 0 })],
    frameworks: [framework("builds", ["builds"])],
});
const servers = [
    new AnsweringServer({
        GET_VERSION: { get_version: { version_info: { version: "1.11.0" } } },
        GET_FRAMEWORKS: frameworks,
        ...{
            "/slaves": slaves,
            "/roles": roles,
            "/maintenance/schedule": schedule,
            "/maintenance/status": maintenance,
        },
    }),
    new AnsweringServer({ "/v2/apps": { apps: [] }, "/v2/pods": [], "/v2/queue": { queue: [] } }),
    new AnsweringServer({ "/status.json": { runs: [], launcher }, "/launcher/status.json": launcher }),
];
const folder = mkdtempSync(join(tmpdir(), "why-build-"));
let config: object;

beforeAll(async () => {
    const [master = "", marathon, store = ""] = await Promise.all(servers.map((server) => server.start()));
    const builds = {
        store: { host: "bm4", dir: "/srv/builds", statusPort: Number(new URL(store).port) },
        builders: { el9: { pool: "batch", architecture: "slc9_x86-64", sizes: { large: size } } },
        releases: { daily: { builders: ["el9"], size: "large", recipes: { source: "file:///r" }, packages: ["O2"] } },
    };
    config = {
        cluster: "small",
        distribution: { kind: "apt" },
        hosts: { bm4: { kind: "bareMetal", address: "bm4.invalid" } },
        zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
        masters: { existing: { addresses: { m1: "127.0.0.1" } }, port: Number(new URL(master).port) },
        pools: {
            batch: {
                hosts: ["bm4"],
                resources: { cpus: 16, memMiB: 65_536, diskMiB: 800_000, ports: ["20000-20010"] },
            },
        },
        marathon: { existing: { urls: [marathon] }, role: "services" },
        workloads: { builds },
    };
    writeFileSync(join(folder, "Pulumi.yaml"), "name: mine\nruntime: nodejs\n");
    writeFileSync(join(folder, "Pulumi.test.yaml"), stringify({ config: { "pulumi-mesos:site": config } }));
});
afterAll(async () => {
    await Promise.all(servers.map((server) => server.stop()));
    rmSync(folder, { recursive: true });
});

test.each(["build/daily.el9", JOB])("`why %s` names what the run lacks", async (name) => {
    expect(await pulumiMesos("why", name, "-s", "test", "-C", folder)).toEqual({
        status: 1,
        stderr: "",
        stdout: `Build daily.el9: 1 run waiting for a builder; no result yet.

1 run waits for an agent with 8 CPUs free. The best one, bm4, has 3.5 CPUs.
    bm4: 3.5 of 16 CPUs free
  fix: end other work there or add an agent to pool batch
`,
    });
});

test.each([[[]], [["--cancel"]]])("`run` with %j names the command for a build", async (options) => {
    const { status, stderr } = await pulumiMesos("run", JOB, ...options, "-s", "test", "-C", folder);
    expect([status, stderr]).toEqual([
        2,
        expect.stringContaining("fix: `pulumi-mesos build daily.el9` starts the build"),
    ]);
});

test("the autoscaler and the roles' shares count the run", async () => {
    const planned = planSite(config);
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const operator = { principal: "operator", secret: "s3cret" };
    const access = {
        site: planned.site,
        plan: mockLoopback(planned.plan),
        work: undefined,
        operator,
        passwords: new Map<string, string>(),
        ssh: { runCommand: jest.fn(), fetchHostKeys: jest.fn() },
    };
    const site = new SiteServers(access, { marathon: undefined, metronome: undefined });
    expect(await new SiteObserver(site).observe()).toMatchObject({
        waiting: [{ name: `job ${JOB}`, count: 1, demand: size }],
        unread: [],
    });
    expect(await readShares(site)).toMatchObject({
        roles: [{ waiting: [{ name: `job ${JOB}`, cpus: 8 }] }],
        unread: [],
    });
});
