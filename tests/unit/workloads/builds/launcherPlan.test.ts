/** `workloads.builds` on a site without Metronome. */
import { demandOfJob } from "../../../../clients/marathon/definitions";
import { planSite, planSiteWork, type WorkPlan } from "../../../../site";
import { listServices } from "../../../../site/plan/services";
import { demandOfBuild, type Job, launcherSchema } from "../../../../workloads/builds/program/launcher/settings";
import { storeSchema } from "../../../../workloads/builds/program/settings";
import { changed, faultsOf, planOf, textOf, type Tree, warningsOf } from "../../site/sites";
import { launcherSettingsOf, siteWithMetronome, siteWithoutMetronome, storeFilesOf } from "./launcherSite";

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

const rightsOf = (site: Tree, principal: string): string[] =>
    textOf(planOf(site).masters.members, "/etc/mesos/acls.json")
        .split("\n")
        .filter((line) => line.includes(`"principals":{"values":["${principal}"]}`))
        .map((line) => line.replace(/^.*?\]\},|\},?$/g, ""));

test("the store gets every job that Metronome would get, with the same settings", () => {
    const { jobs } = launcherSchema.parse(launcherSettingsOf(siteWithoutMetronome(CHECK)));
    const expected = workOf(changed(CHECK, siteWithMetronome())).workloads["builds"]?.jobs ?? [];
    expect(Object.keys(jobs).sort()).toEqual(expected.map(({ name }) => name).sort());
    expect(expected).toHaveLength(4);
    for (const { name, definition, schedule } of expected) {
        const job = jobs[name] as Job;
        expect(definition["run"]).toMatchObject({
            cmd: job.command,
            user: job.user,
            maxLaunchDelay: job.startWithinSec,
        });
        const { env } = definition["run"] as { env: { MESOS_BUILD: string } };
        expect(job.build).toEqual(JSON.parse(env.MESOS_BUILD));
        expect(demandOfBuild(job, "builds")).toEqual(demandOfJob(definition, "builds"));
        expect(job.schedule).toEqual(schedule && { cron: schedule["cron"], timezone: schedule["timezone"] });
    }
    expect(workOf(siteWithoutMetronome(CHECK)).workloads["builds"]?.jobs).toEqual([]);
});

test("its principal may run builds and checks in its role, and nothing else", () => {
    const site = siteWithoutMetronome(CHECK);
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
    const site = siteWithoutMetronome({
        [`${BUILDS} principal`]: "farm",
        "frameworks farm": { roles: ["jobs"] },
        "masters tls": { mode: "required" },
    });
    const { tls, ...settings } = launcherSettingsOf(site);
    expect(settings).toMatchObject({ principal: "farm", role: "jobs", masters: { length: 3 } });
    expect(storeFilesOf(site)).toHaveProperty([tls?.authoritiesFile]);
    expect(rightsOf(site, "builds")).toEqual([]);
});

test("with Metronome, the store launches builds only if the stack file says so", () => {
    expect(storeSettingsOf(siteWithMetronome()).launcher).toBeUndefined();
    expect(rightsOf(siteWithMetronome(), "builds")).toEqual([]);
    const site = changed({ [`${BUILDS} launcher`]: "store", ...CHECK }, siteWithMetronome());
    expect(storeSettingsOf(site)).toEqual(storeSettingsOf(siteWithoutMetronome(CHECK)));
    expect(workOf(site).workloads["builds"]?.jobs).toEqual([]);
    expect(rightsOf(site, "metronome").join()).not.toContain("mesos-build");
});

test("filling work asks the store what waits", () => {
    const site = siteWithoutMetronome({
        "frameworks workqueue": { roles: ["fill"] },
        "workloads workQueue": {
            ...{ members: ["mesos1"], catalog: { hosts: ["mesos1"] }, filling: { roles: ["fill"] } },
            sizes: [{ name: "small", cores: 1, memMiB: 2000, diskMiB: 10_000 }],
        },
    });
    const hosts = listServices(planOf(site)).filter(({ service }) => service.kind === "workQueue");
    expect(JSON.parse(textOf(hosts, "/etc/mesos-workqueue/config.json"))).toMatchObject({
        queues: [{ kind: "marathon" }, { kind: "framework", urls: ["http://10.0.0.21:8731/launcher"] }],
    });
});

test("a build that is larger than its role's quota gets a warning", () => {
    expect(warningsOf(siteWithoutMetronome({ "quotas builds limits cpus": 25 }))).toMatchObject([
        { code: "QUOTA_FIT", path: "workloads.builds.releases.daily.size", allowed: "up to 25" },
    ]);
});

test("the front page asks the store what waits", () => {
    const hosts = listServices(
        planOf(siteWithoutMetronome({ frontPage: { hosts: ["mesos1"], from: ["10.9.0.0/24"] } })),
    );
    const { files = {} } = hosts.find(({ service }) => service.kind === "frontPage") ?? {};
    expect(JSON.stringify(files)).toContain("http://10.0.0.21:8731/launcher");
});

test("a store without releases, as in a rehearsal, is deployed and launches nothing", () => {
    const site = siteWithoutMetronome({ [`${BUILDS} releases`]: {}, "frameworks builds": { users: ["mesos-build"] } });
    expect(storeSettingsOf(site).launcher).toBeUndefined();
    expect(Object.keys(storeFilesOf(site))).not.toContain("/etc/mesos-builds/mesos-secret");
});

const SCHEDULE = `${BUILDS} releases daily schedule`;
test.each([
    [{ [`${SCHEDULE} cron`]: "0 0 30 2 *" }, ["SCHEDULE_CRON_NEVER workloads.builds.releases.daily.schedule.cron"]],
    [{ [`${SCHEDULE} cron`]: "@daily" }, ["SCHEDULE_CRON workloads.builds.releases.daily.schedule.cron"]],
    [{ [`${SCHEDULE} timezone`]: "Zurich" }, ["SCHEDULE_TIME_ZONE workloads.builds.releases.daily.schedule.timezone"]],
    // Only Metronome cannot wait for a year.
    [{ [`${SCHEDULE} cron`]: "0 0 LW 1 *" }, []],
    [{ [`${BUILDS} launcher`]: "metronome" }, ["BUILDS_LAUNCHER workloads.builds.launcher"]],
    [{ [`${BUILDS} principal`]: "marathon" }, ["BUILDS_PRINCIPAL workloads.builds.principal"]],
    [{ taskUsers: "shared", "frameworks builds": { users: ["root"] } }, ["BUILDS_USER workloads.builds.user"]],
])("%j gives the errors %j", (changes, expected) => {
    expect(faultsOf(siteWithoutMetronome(changes)).map(({ code, path }) => `${code} ${path}`)).toEqual(expected);
});
