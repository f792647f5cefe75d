/** `workloads.builds` as a framework of Mesos, and its move from Metronome. */
import type { RecordedResource } from "../../../../clients/pulumiState";
import { planSite, planSiteWork, type WorkPlan } from "../../../../site";
import { listAllWork } from "../../../../site/plan/work";
import { listServices } from "../../../../site/plan/services";
import { listRecordedSites } from "../../../../stack/recordedSite";
import { launcherSchema } from "../../../../workloads/builds/program/launcher/settings";
import { storeSchema } from "../../../../workloads/builds/program/settings";
import { faultsOf, planOf, textOf, type Tree, warningsOf } from "../../site/sites";
import { launcherSettingsOf, buildSite, storeFilesOf } from "./launcherSite";

const BUILDS = "workloads builds";
const CHECK = {
    [`${BUILDS} checks o2`]: {
        ...{ builders: ["el9"], size: "small", recipes: { source: "alidist" }, packages: ["O2"] },
        ...{ source: "o2", forge: "github", tokenSecret: "forge-token" },
    },
};

function workOf(tree: Tree): WorkPlan {
    const planned = planSite(tree);
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const result = planSiteWork(planned.site, planned.plan, "/", { config: () => undefined, hasSecret: () => true });
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return result.work;
}

function storeSettingsOf(site: Tree) {
    const { env } = workOf(site).workloads["builds"]?.items[0]?.definition as { env: { MESOS_BUILDS_STORE: string } };
    return storeSchema.parse(JSON.parse(env.MESOS_BUILDS_STORE));
}

const rightsOf = (site: Tree, principal: string, plan = planOf(site)): string[] =>
    textOf(plan.masters.members, "/etc/mesos/acls.json")
        .split("\n")
        .filter((line) => line.includes(`"principals":{"values":["${principal}"]}`))
        .map((line) => line.replace(/^.*?\]\},|\},?$/g, ""));

test("the store gets a job for each release and check on each builder, and Metronome gets none", () => {
    const site = buildSite(CHECK);
    expect(Object.keys(launcherSchema.parse(launcherSettingsOf(site)).jobs)).toEqual([
        ...["builds.daily.el9", "builds.daily.el9-arm", "builds.o2-tag.el9", "checks.o2.el9"],
    ]);
    expect(listAllWork(workOf(site)).jobs).toEqual([]);
    expect(rightsOf(site, "metronome").join()).not.toMatch(/mesos-build|mesos-check/);
});

test("its principal may run builds and checks in its role, and nothing else", () => {
    const site = buildSite(CHECK);
    expect(warningsOf(site)).toEqual([]);
    expect(rightsOf(site, "builds")).toEqual([
        '"roles":{"values":["builds"]}',
        '"users":{"values":["mesos-build","mesos-check"]}',
    ]);
    expect(storeFilesOf(site)).toMatchObject({
        "/etc/mesos-builds/mesos-secret": { owner: "mesos-store", mode: "0600", secrets: ["principal-builds"] },
        "/etc/mesos-builds/launch-token": { owner: "mesos-store", mode: "0600", secrets: ["builds-launch-token"] },
        "/etc/mesos-builds/launcher.json": { secrets: [] },
    });
});

test("a declared principal chooses the role, and TLS reaches the store", () => {
    const site = buildSite({
        [`${BUILDS} principal`]: "farm",
        "frameworks farm": { roles: ["jobs"] },
        "masters tls": { mode: "required" },
    });
    const { tls, ...settings } = launcherSettingsOf(site);
    expect(settings).toMatchObject({ principal: "farm", role: "jobs", masters: { length: 3 } });
    expect(storeFilesOf(site)).toHaveProperty([tls?.authoritiesFile]);
    expect(rightsOf(site, "builds")).toEqual([]);
});

test("filling work asks the store what waits", () => {
    const site = buildSite({
        "frameworks workqueue": { roles: ["fill"] },
        "workloads workQueue": {
            ...{ members: ["mesos1"], catalog: { hosts: ["mesos1"] }, filling: { roles: ["fill"] } },
            sizes: [{ name: "small", cores: 1, memMiB: 2000, diskMiB: 10_000 }],
        },
    });
    const hosts = listServices(planOf(site)).filter(({ service }) => service.kind === "workQueue");
    expect(JSON.parse(textOf(hosts, "/etc/mesos-workqueue/config.json"))).toMatchObject({
        queues: [
            { kind: "marathon" },
            { kind: "metronome" },
            { kind: "framework", urls: ["http://10.0.0.21:8731/launcher"] },
        ],
    });
});

test("a build that is larger than its role's quota gets a warning", () => {
    expect(warningsOf(buildSite({ "quotas builds limits cpus": 25 }))).toMatchObject([
        { code: "QUOTA_FIT", path: "workloads.builds.releases.daily.size", allowed: "up to 25" },
    ]);
});

test("the front page asks the store what waits", () => {
    const hosts = listServices(planOf(buildSite({ frontPage: { hosts: ["mesos1"], from: ["10.9.0.0/24"] } })));
    const { files = {} } = hosts.find(({ service }) => service.kind === "frontPage") ?? {};
    expect(JSON.stringify(files)).toContain("http://10.0.0.21:8731/launcher");
});

test("a store without releases, as in a rehearsal, is deployed and launches nothing", () => {
    const site = buildSite({ [`${BUILDS} releases`]: {}, "frameworks builds": { users: ["mesos-build"] } });
    expect(storeSettingsOf(site).launcher).toBeUndefined();
    expect(Object.keys(storeFilesOf(site))).not.toContain("/etc/mesos-builds/mesos-secret");
});

const SCHEDULE = `${BUILDS} releases daily schedule`;
test.each([
    [{ [`${SCHEDULE} cron`]: "0 0 30 2 *" }, ["SCHEDULE_CRON_NEVER workloads.builds.releases.daily.schedule.cron"]],
    [{ [`${SCHEDULE} cron`]: "@daily" }, ["SCHEDULE_CRON workloads.builds.releases.daily.schedule.cron"]],
    [{ [`${SCHEDULE} timezone`]: "Zurich" }, ["SCHEDULE_TIME_ZONE workloads.builds.releases.daily.schedule.timezone"]],
    [{ [`${SCHEDULE} cron`]: "0 0 LW 1 *" }, []],
    [{ [`${BUILDS} launcher`]: "metronome" }, ["KEY_REMOVED workloads.builds.launcher"]],
    [{ [`${BUILDS} launcher`]: "store" }, ["KEY_REMOVED workloads.builds.launcher"]],
    [{ "frameworks metronome users": ["nobody", "mesos-build"] }, ["BUILDS_USER_SHARED frameworks.metronome.users"]],
    [{ [`${BUILDS} principal`]: "marathon" }, ["BUILDS_PRINCIPAL workloads.builds.principal"]],
    [{ taskUsers: "shared", "frameworks builds": { users: ["root"] } }, ["BUILDS_USER workloads.builds.user"]],
])("%j gives the errors %j", (changes, expected) => {
    expect(faultsOf(buildSite(changes)).map(({ code, path }) => `${code} ${path}`)).toEqual(expected);
});

test("a program's record of version 1.4 opens with the field `launcher`", () => {
    const siteRecord = { declaration: JSON.stringify(buildSite({ [`${BUILDS} launcher`]: "store" })) };
    const [site] = listRecordedSites([{ urn: "", type: "pulumi-mesos:index:MesosSite", outputs: { siteRecord } }]);
    expect(site?.config).toEqual(buildSite());
});

describe("a state in which Metronome has the builds", () => {
    const jobOf = (parent: string, id: string, user: string): RecordedResource => ({
        urn: `urn:pulumi:s::p::pulumi-mesos:${parent}$mesos:index:MetronomeJob::${id}`,
        type: "mesos:index:MetronomeJob",
        inputs: { definition: { id, run: { user } } },
    });
    const deployed = [
        jobOf("workloads:ReleaseBuilder", "builds.daily.el9", "mesos-build"),
        jobOf("workloads:ReleaseBuilder", "checks.o2.el9", "mesos-check"),
        jobOf("metronome:MetronomeWork", "builds.own", "daemon"),
    ];
    function upgrade(changes: Tree, resources = deployed) {
        const site = buildSite({ ...CHECK, ...changes });
        const result = planSite(site, () => resources);
        if ("issues" in result) return { issues: result.issues };
        return {
            issues: result.plan.warnings,
            users: rightsOf(site, "metronome", result.plan).find((rule) => rule.startsWith('"users"')),
        };
    }

    test("lets Metronome start them until its jobs are deleted", () => {
        expect(upgrade({})).toMatchObject({
            issues: [{ code: "BUILDS_MOVE", message: expect.stringContaining("in the role builds") as string }],
            users: '"users":{"values":["task-metronome","mesos-build","mesos-check"]}',
        });
        expect(upgrade({}, deployed.slice(-1))).toEqual({ issues: [], users: '"users":{"values":["task-metronome"]}' });
    });

    test.each([
        [{ "quotas jobs": { limits: { cpus: 100 } } }, "quota"],
        [{ weights: { jobs: 2 } }, "weight"],
        [{ "pools build defaultRole": "jobs" }, "pools"],
    ])("with %j, asks for their role", (changes, tie) => {
        expect(upgrade(changes).issues).toMatchObject([
            {
                ...{ code: "DEFAULT_CHANGED", path: "frameworks.builds" },
                message: expect.stringContaining(`role jobs to the role builds, without its ${tie}`) as string,
                fix: expect.stringContaining('to keep it:    builds: { roles: ["jobs"] }') as string,
            },
        ]);
        expect(
            upgrade({ ...changes, "frameworks builds": { roles: ["jobs"] }, "quotas builds": undefined }).issues,
        ).toMatchObject([{ code: "BUILDS_MOVE", message: expect.stringContaining("in the role jobs") as string }]);
    });
});
