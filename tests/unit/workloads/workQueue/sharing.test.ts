/** `filling` and `pools` in the stack file: what hosts get, and what `check` says. */
import { join } from "node:path";
import { planSite } from "../../../../site";
import { loadStack } from "../../../../site/load";
import { listAudiences } from "../../../../site/plan/audiences";
import { planWork } from "../../../../site/plan/work";
import { readConfig } from "../../../../workloads/workQueue/program/settings";
import { changed, faultsOf, textOf, type Tree } from "../../site/sites";

const { config: declared } = loadStack(join(__dirname, "../../../../Pulumi.prod.yaml"));
const model = (changes: Tree): Tree => changed(changes, structuredClone(declared) as Tree);
const queue = "workloads workQueue";
const withoutFilling = { [`${queue} filling`]: undefined };

function planModel(changes: Tree = {}) {
    const result = planSite(model(changes));
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const members = result.plan.workloads.workQueue?.members ?? [];
    return {
        ...result,
        acls: textOf(result.plan.masters.members, "/etc/mesos/acls.json"),
        files: members[0]?.files,
        settings: readConfig(textOf(members, "/etc/mesos-workqueue/config.json")),
    };
}

test("only a framework that evicts may ask the other schedulers", () => {
    const { site, acls, files, settings } = planModel();
    expect(settings.queues.map(({ kind }) => kind)).toEqual([
        "marathon",
        "metronome",
        "framework",
        "framework",
        "framework",
    ]);
    expect(files?.[settings.queues[0]?.passwordFile ?? ""]).toMatchObject({ mode: "0600", owner: "workqueue" });
    expect(JSON.stringify(listAudiences(site).metronomeClients)).toContain("alimesos02");
    const viewsRoles = '{"principals":{"values":["workqueue"]},"roles":{"type":"ANY"}}';
    expect(acls).toContain(viewsRoles);
    const plain = planModel({ ...withoutFilling, [`${queue} lifeSec`]: undefined });
    expect([plain.settings.queues, Object.keys(plain.files ?? {}).filter((path) => path.includes("marathon"))]).toEqual(
        [[], []],
    );
    expect(plain.acls).not.toContain(viewsRoles);
});

test("pools limit the hosts, and a host closes one drainGraceSec before its maintenance", () => {
    const maintenance = { switch: { hosts: ["alirelval01"], start: "2030-01-01T12:00:00Z", durationSec: 60 } };
    const { settings } = planModel({ [`${queue} pools`]: ["relval"], maintenance });
    expect(settings.hosts).toHaveLength(4);
    expect(settings.closures).toEqual([
        {
            hosts: settings.hosts?.slice(0, 1),
            fromMs: Date.parse("2030-01-01T10:00:00Z"),
            untilMs: Date.parse("2030-01-01T12:01:00Z"),
        },
    ]);
});

test("the agents of workers get a cache for the workers' user, which restarts nothing", () => {
    const { plan, settings } = planModel({ [`${queue} pools`]: ["relval"] });
    const rule = "/etc/tmpfiles.d/mesos-workers.conf";
    for (const { name, agents } of plan.pools)
        for (const { directories, files, units } of agents) {
            const found = [directories[settings.hostCache ?? ""]?.owner, files[rule]?.content];
            expect(found).toEqual(
                name === "relval" ? [settings.user, `e ${settings.hostCache} - - - 1d\n`] : [undefined, undefined],
            );
            expect(JSON.stringify(units)).not.toContain(rule);
        }
});

test("without a setting, the agents of workers get the password as a file, and the user who owns it", () => {
    const { plan, settings } = planModel({ "frameworks workqueue users": ["wq2"] });
    const { files, users } = plan.pools.find(({ name }) => name === "relval")?.agents[0] ?? {};
    expect(files?.[settings.passwordFileOnAgents ?? ""]).toMatchObject({
        secrets: ["workqueue-password"],
        owner: "wq2",
    });
    expect(files?.[settings.authoritiesFileOnAgents ?? ""]).toMatchObject({ values: ["authorities"], mode: "0644" });
    expect(users).toContainEqual({ name: "wq2" });
});

test.each([undefined, "/etc/wq-password"])(
    "Docker workers run as their user, who finds the password (%s) on their agents",
    (declared) => {
        const { plan, settings } = planModel({
            [`${queue} pools`]: ["relval"],
            [`${queue} container`]: { image: `sim@sha256:${"1".repeat(64)}` },
            [`${queue} passwordFileOnAgents`]: declared,
            "pools relval containerizers": ["docker", "mesos"],
            "masters tls mode": "offered",
        });
        const path = declared ?? "/etc/mesos-workers/password";
        expect(settings).toMatchObject({ passwordFileOnAgents: path, setsDockerUser: true });
        const file = { secrets: ["workqueue-password"], mode: "0600", owner: settings.user };
        for (const { name, agents } of plan.pools)
            for (const { files, units } of agents) {
                expect(files[path]).toEqual(name === "relval" ? expect.objectContaining(file) : undefined);
                expect(JSON.stringify(units)).not.toContain(path);
            }
    },
);

test.each([
    [{}, false],
    [{ docker_mesos_image: "mesos:1" }, true],
])("with the agents' flags %j, check warns that Docker workers run as root: %p", (flags, isWarned) => {
    const { plan, settings } = planModel({
        [`${queue} pools`]: ["relval"],
        [`${queue} container`]: { image: `sim@sha256:${"1".repeat(64)}` },
        "pools relval containerizers": ["docker", "mesos"],
        "masters tls mode": "offered",
        "pools relval flags": flags,
    });
    expect([plan.warnings.some(({ code }) => code === "DOCKER_USER"), settings.setsDockerUser]).toEqual([
        isWarned,
        !isWarned,
    ]);
});

test.each<[Tree, RegExp]>([
    [{ [`${queue} pools`]: ["relvl"] }, /WORKQUEUE_POOL.*relval/],
    [{ [`${queue} filling roles`]: ["builds"] }, /no workers run in this role/],
    [{ [`${queue} filling roles`]: ["relval", "relval"] }, /listed twice/],
    [{ "quotas montecarlo": { guarantees: { cpus: 8 } } }, /has a guarantee/],
])("%j is refused", (changes, pattern) => {
    expect(faultsOf(model(changes)).map((issue) => JSON.stringify(issue))).toEqual([expect.stringMatching(pattern)]);
});

function describeStarvation(changes: Tree): string {
    const { site, plan } = planModel({ ...changes, backup: undefined });
    const result = planWork(
        site,
        plan,
        { apps: [], jobs: [], config: () => undefined, hasSecret: () => true },
        (names) => names,
    );
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return result.work.warnings.find(({ code }) => code === "WORK_STARVES")?.message ?? "";
}

test.each<[string, Tree, boolean]>([
    ["that gives way", {}, false],
    ["with a limit of 300 CPUs", { ...withoutFilling, "quotas montecarlo": { limits: { cpus: 300 } } }, true],
    ["with two workers for each builder", { ...withoutFilling, [`${queue} ceiling`]: { workers: 24 } }, true],
    ["with one worker fewer", { ...withoutFilling, [`${queue} ceiling`]: { workers: 23 } }, false],
    ["on the builders", { ...withoutFilling, [`${queue} pools`]: ["build"] }, true],
    ["on other pools", { ...withoutFilling, [`${queue} pools`]: ["relval"] }, false],
])("check knows whether a production %s can starve the nightly build", (_, changes, starves) => {
    expect(describeStarvation(changes).includes("workloads.builds.releases.daily")).toBe(starves);
});

test.each([
    { cpus: 8, cores: 8, starves: true },
    { cpus: 16, cores: 8, starves: false },
    { cpus: 16, cores: 1, starves: true },
])("a validation of 8 cores on $cpus CPUs, behind jobs of $cores: starves is $starves", ({ cpus, cores, starves }) => {
    const warning = describeStarvation({
        ...withoutFilling,
        [`${queue} lifeSec`]: undefined,
        [`${queue} pools`]: ["metal"],
        "pools metal hosts": ["alimetal01"],
        "workloads analysis": undefined,
        "pools metal resources cpus": cpus,
        "workloads productions minimum-bias resources cores": cores,
    });
    expect(warning.includes("validation-physics")).toBe(starves);
});
