/** `workloads.builds`: files on hosts, apps, jobs, and errors. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { parseExport } from "../../../../clients/pulumiState";
import { findDeployedDefinition } from "../../../../site/deployed/state";
import { planSite, planSiteWork, type WorkPlan } from "../../../../site";
import { distinguishingAttribute } from "../../../../workloads/builds/plan/definitions";
import { locateRepository, type PullCheckConfig } from "../../../../workloads/builds/plan/pullChecks";
import { type Job, launcherSchema } from "../../../../workloads/builds/program/launcher/settings";
import { formatStoreMetrics } from "../../../../workloads/builds/program/report";
import { buildSchema, storeSchema } from "../../../../workloads/builds/program/settings";
import { changed, faultsOf, planOf, textOf, type Tree, warningsOf } from "../../site/sites";
import { buildSite as example, launcherSettingsOf } from "./launcherSite";

function workOf(site: Tree): WorkPlan | readonly string[] {
    const result = planSite(site);
    if ("issues" in result) return result.issues.map(({ code, path }) => `${code} ${path}`);
    const work = planSiteWork(result.site, result.plan, "/", { config: () => undefined, hasSecret: () => false });
    return "issues" in work ? work.issues.map(({ code, path }) => `${code} ${path}`) : work.work;
}

function planned(site: Tree): { store: WorkPlan["items"][number] } {
    const work = workOf(site);
    const store = "workloads" in work ? work.workloads["builds"]?.items[0] : undefined;
    if (store !== undefined) return { store };
    throw new Error(JSON.stringify(work));
}

const jobOf = (site: Tree, name: string): Job => launcherSchema.parse(launcherSettingsOf(site)).jobs[name] as Job;

test("a job's settings are valid for its program and contain no secret", () => {
    const job = jobOf(example(), "builds.daily.el9");
    expect(job).toMatchObject({ cpus: 20, memMiB: 40_000, diskMiB: 200_000, user: "mesos-build" });
    expect(buildSchema.parse(job.build)).toMatchObject({
        name: "daily.el9",
        architecture: "slc9_x86-64",
        jobs: 20,
        packages: ["O2"],
        store: {
            rsync: "10.0.0.21:8730",
            url: "http://10.0.0.21:8731",
            passwordFile: "/etc/mesos-builds/password",
        },
        mirror: { url: "git://10.0.0.21:9418", dir: "/var/lib/mesos-builds" },
    });
    expect(JSON.stringify(job)).not.toContain("@@secret");
});

test("the store starts with the settings of version 1.4, which its app has until `up` changes it", () => {
    const state = parseExport(readFileSync(join(__dirname, "../../../released/c46d03b/lab/stack-export.json"), "utf8"));
    const { env } = findDeployedDefinition({ resources: () => state }, "/builds/store") as {
        env: Record<string, string>;
    };
    expect(env["MESOS_BUILDS_STORE"]).toContain('"metronome":');
    expect(storeSchema.safeParse(JSON.parse(env["MESOS_BUILDS_STORE"] ?? "")).error).toBeUndefined();
});

test("a build runs only in its builder's pool, and follows its schedule", () => {
    expect(jobOf(example(), "builds.daily.el9-arm")).toMatchObject({
        mark: { attribute: "architecture", value: "slc9_aarch64" },
        schedule: { cron: "0 1 * * *", timezone: "Europe/Zurich" },
    });
    expect(jobOf(example(), "builds.o2-tag.el9").schedule).toBeUndefined();
});

test("the store is a single instance on its host, which an update replaces", () => {
    const { definition } = planned(example()).store;
    expect(definition).toMatchObject({
        constraints: [["hostname", "LIKE", "store1"]],
        instances: 1,
        upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 1 },
    });
    const { MESOS_BUILDS_STORE = "" } = definition["env"] as Record<string, string>;
    expect(storeSchema.parse(JSON.parse(MESOS_BUILDS_STORE))).toMatchObject({ dir: "/srv/builds", keepRuns: 50 });
});

test("only builders and the store's host get programs, folders and a password, which only the builds' user can read", () => {
    const plan = planOf(example());
    const specs = Object.fromEntries(plan.pools.flatMap(({ agents }) => agents.map((agent) => [agent.host, agent])));
    const { store1, build01 } = specs;
    const secrets = (spec: typeof store1): unknown[] =>
        Object.entries(spec?.files ?? {})
            .filter(([path]) => path.startsWith("/etc/mesos-builds/"))
            .map(([path, { mode, owner, secrets: names }]) => [path, mode, owner, ...names]);
    expect(secrets(build01)).toEqual([
        ["/etc/mesos-builds/password", "0600", "mesos-build", "builds-password"],
        ["/etc/mesos-builds/authorities.pem", "0644", "root"],
    ]);
    expect(secrets(store1)).toEqual([
        ["/etc/mesos-builds/logins", "0600", "mesos-store", "builds-password"],
        ["/etc/mesos-builds/release-token", "0600", "mesos-store", "builds-release-token"],
        ["/etc/mesos-builds/zookeeper", "0600", "mesos-store", "builds-zookeeper"],
        ["/etc/mesos-builds/launcher.json", "0644", "root"],
        ["/etc/mesos-builds/mesos-secret", "0600", "mesos-store", "principal-builds"],
        ["/etc/mesos-builds/launch-token", "0600", "mesos-store", "builds-launch-token"],
        ["/etc/mesos-builds/mesos-authorities.pem", "0644", "root"],
    ]);
    expect(build01?.packages.map(({ name }) => name)).toEqual(["mesos", "curl", "nodejs", "git", "rsync"]);
    for (const host of [build01, store1]) expect(host?.files["/usr/lib/mesos-builds/mesos-builds.js"]).toBeDefined();
    expect(build01?.artifacts).toMatchObject([{ kind: "python", prefix: "/usr/lib/alibuild", commands: ["aliBuild"] }]);
    expect(store1?.artifacts).toEqual([]);
    expect(build01?.units["mesos-agent.service"]?.restartOn.join()).not.toContain("mesos-builds");
    expect(store1?.directories["/srv/builds"]).toMatchObject({ owner: "mesos-store" });
    expect(build01?.directories["/var/lib/mesos-builds"]).toMatchObject({ owner: "mesos-build", mode: "0700" });
    expect(store1?.preflight.freeMiB["/srv/builds"]).toBe(20_000);
    expect(plan.secrets.map(({ name }) => name)).toContain("builds-password");
    const without = planOf(changed({ "workloads builds": undefined }, example()));
    expect(JSON.stringify(without.pools)).not.toContain("mesos-builds");
});

const builds = "workloads builds";
const daily = `${builds} releases daily`;
const el9 = `${builds} builders el9`;
test.each<[string, Record<string, unknown>, string]>([
    ["a pool that is not there", { [`${el9} pool`]: "buld" }, "BUILDER_POOL workloads.builds.builders.el9.pool"],
    [
        "another architecture than the pool's",
        { [`${el9} architecture`]: "slc8_x86-64" },
        "BUILDER_ARCHITECTURE workloads.builds.builders.el9.architecture",
    ],
    [
        "agents that nothing tells from others",
        { "pools build attributes": {} },
        "BUILDER_MARK workloads.builds.builders.el9.pool",
    ],
    [
        "a size that no agent has",
        { [`${el9} sizes large cpus`]: 48 },
        "BUILDER_SIZE workloads.builds.builders.el9.sizes.large.cpus",
    ],
    [
        "a builder that is not there",
        { [`${daily} builders`]: ["el8"] },
        "RELEASE_BUILDER workloads.builds.releases.daily.builders[0]",
    ],
    [
        "one architecture twice",
        { [`${daily} builders`]: ["el9", "el9"] },
        "RELEASE_TWICE workloads.builds.releases.daily.builders[1]",
    ],
    ["a size that is not there", { [`${daily} size`]: "huge" }, "RELEASE_SIZE workloads.builds.releases.daily.size"],
    [
        "recipes of nowhere",
        { [`${daily} recipes source`]: "alidsit" },
        "RELEASE_RECIPES workloads.builds.releases.daily.recipes.source",
    ],
    [
        "a secret in the environment",
        { [`${daily} environment`]: { CCDB_TOKEN: "x" } },
        "RELEASE_SECRET workloads.builds.releases.daily.environment.CCDB_TOKEN",
    ],
    [
        "an argument that is the build's own",
        { [`${daily} arguments`]: ["--remote-store=x"] },
        "RELEASE_ARGUMENT workloads.builds.releases.daily.arguments[0]",
    ],
    ["a store that is no agent", { [`${builds} store host`]: "mesos1" }, "STORE_AGENT workloads.builds.store.host"],
    ["a host that is not there", { [`${builds} store host`]: "store2" }, "HOST_UNKNOWN workloads.builds.store.host"],
    [
        "a store among sandboxes",
        { [`${builds} store dir`]: "/var/lib/mesos/agent/s" },
        "STORE_DIR workloads.builds.store.dir",
    ],
    ["the agent's port", { [`${builds} store port`]: 5051 }, "PORT_CLASH pools.services.port"],
    ["a user that a pool does not make", { [`${builds} user`]: "builder" }, "BUILDS_USER workloads.builds.user"],
    [
        "a user that is not the principal's",
        { taskUsers: "shared", "frameworks builds": { users: ["root"] } },
        "BUILDS_USER workloads.builds.user",
    ],
    [
        "a password in a URL",
        { [`${builds} mirror sources o2`]: "https://me:pw@h/o2" },
        "FORMAT workloads.builds.mirror.sources.o2",
    ],
    [
        "an architecture without a processor",
        { [`${el9} architecture`]: "el9" },
        "FORMAT workloads.builds.builders.el9.architecture",
    ],
    ["an unknown key", { [`${builds} store folder`]: "/x" }, "KEY_UNKNOWN workloads.builds.store.folder"],
    ["no Marathon", { marathon: undefined }, "SERVER_MISSING marathon"],
    [
        "a day that never comes",
        { [`${daily} schedule cron`]: "0 0 30 2 *" },
        "SCHEDULE_CRON_NEVER workloads.builds.releases.daily.schedule.cron",
    ],
])("refuses %s", (_what, changes, expected) => {
    const site = changed(changes, example());
    const faults = faultsOf(structuredClone(site)).map(({ code, path }) => `${code} ${path}`);
    expect(faults.length > 0 ? faults : workOf(site)).toContain(expected);
});

test.each([
    ["slc10_aarch64", false],
    ["ubuntu2604_x86-64", false],
    ["debian13_riscv64", true],
])("the architecture %s is accepted; with a warning: %s", (architecture, warns) => {
    const site = changed(
        { [`${el9} architecture`]: architecture, "pools build attributes": { architecture } },
        example(),
    );
    expect(buildSchema.parse(jobOf(site, "builds.daily.el9").build)).toMatchObject({
        architecture,
    });
    expect(warningsOf(site).some(({ code }) => code === "BUILDER_UNKNOWN_ARCHITECTURE")).toBe(warns);
});

test("refuses an argument that leaves nothing to publish", () => {
    const site = changed({ [`${daily} arguments`]: ["--no-remote-store"] }, example());
    expect(faultsOf(site).map(({ code }) => code)).toContain("RELEASE_FRUITLESS");
});

test("a job has only settings that older programs know, unless the stack file uses newer ones", () => {
    const settingsOf = (site: Tree) => launcherSettingsOf(site).jobs["builds.daily.el9"]?.build ?? {};
    expect(Object.keys(settingsOf(example())).join(" ")).toBe(
        "name architecture recipes packages defaults arguments environment timeoutSec qa jobs program store mirror heartbeatSec",
    );
    const [publicStores, hostEnvironment] = [["https://store.example.org/repo"], { CCACHE_DIR: "/cache" }];
    const site = changed(
        { [`${builds} publicStores`]: publicStores, [`${el9} environment`]: hostEnvironment },
        example(),
    );
    expect(buildSchema.parse(settingsOf(site))).toMatchObject({ publicStores, hostEnvironment, environment: {} });
});

describe("checks of pull requests", () => {
    const o2 = {
        source: "o2",
        forge: "gitlab",
        tokenSecret: "forge-token",
        builders: ["el9"],
        size: "medium",
        recipes: { source: "alidist" },
        packages: ["O2"],
    };
    const withCheck = (changes = {}): Tree =>
        changed({ [`${builds} checks`]: { o2: structuredClone(o2) }, ...changes }, example());

    test("Prometheus scrapes the store, and alerts when a token is refused", () => {
        const monitoring = { hosts: [planOf(example()).masters.members[0]?.host] };
        const { services, workloads } = planOf(withCheck({ monitoring }));
        const read = (name: string): string => textOf(services.monitoring, `/etc/prometheus/${name}`);
        expect((parse(read("prometheus.yml")) as { scrape_configs: object[] }).scrape_configs).toContainEqual({
            job_name: "build-store",
            static_configs: [expect.objectContaining({ targets: [new URL(workloads.builds?.url ?? "").host] })],
        });
        const tokens = [{ check: "o2", isRefused: true }];
        const status = { version: "", runs: [], mirror: [], checks: [], tokens, freeMiB: 0, troubles: [] };
        const chain = { releases: [], tags: [], failedTags: [], problems: [], requests: [], chain: { troubles: [] } };
        expect(formatStoreMetrics({ ...status, ...chain })).toContain('builds_token_refused{check="o2"} 1');
        expect(read("pulumi-mesos.rules.yml")).toContain("expr: builds_token_refused > 0");
    });

    test("run as a user of their own, with neither the token nor the builders' password", () => {
        const job = jobOf(withCheck(), "checks.o2.el9");
        expect(job).toMatchObject({ cpus: 4, user: "mesos-check" });
        expect(buildSchema.parse(job.build)).toMatchObject({
            checkedSource: "o2",
            store: { user: "checker", passwordFile: "/etc/mesos-builds/checks-password" },
            mirror: { dir: "/var/lib/mesos-builds-checks" },
        });
        const plan = planOf(withCheck());
        const filesOn = (host: string) =>
            Object.entries(plan.pools.flatMap(({ agents }) => agents).find((agent) => agent.host === host)?.files ?? {})
                .filter(([path]) => path.startsWith("/etc/mesos-builds/") && !/\.(pem|json)$/.test(path))
                .map(([path, { owner, mode }]) => `${path.slice("/etc/mesos-builds/".length)} ${owner} ${mode}`);
        expect(["build01", "arm01", "store1"].map(filesOn)).toEqual([
            ["password mesos-build 0600", "checks-password mesos-check 0600"],
            ["password mesos-build 0600"],
            [
                "logins mesos-store 0600",
                "release-token mesos-store 0600",
                "zookeeper mesos-store 0600",
                "secret-forge-token mesos-store 0600",
                "mesos-secret mesos-store 0600",
                "launch-token mesos-store 0600",
            ],
        ]);
        expect(plan.secrets).toContainEqual({ name: "forge-token", length: 0, given: true });
    });

    test("are known to the store", () => {
        const { env } = planned(withCheck()).store.definition as { env: { MESOS_BUILDS_STORE: string } };
        expect(storeSchema.parse(JSON.parse(env.MESOS_BUILDS_STORE)).checks).toMatchObject({
            url: "http://10.0.0.21:8731",
            repositories: [
                { api: "https://git.example.org/api/v4", builds: [{ job: "checks.o2.el9", build: "PR.o2.el9" }] },
            ],
        });
    });

    test.each([
        ["github", "https://github.com/org/O2.git", "https://api.github.com", "org/O2"],
        ["github", "https://git.example.org:8443/org/O2/", "https://git.example.org:8443/api/v3", "org/O2"],
        ["gitlab", "ssh://git@git.example.org:7999/a/b/O2.git", "https://git.example.org/api/v4", "a/b/O2"],
    ])("find the API of %s from %s", (forge, url, api, repository) => {
        expect(locateRepository({ forge } as PullCheckConfig, url)).toEqual({ api, repository });
    });

    test.each<[Record<string, unknown>, string]>([
        [{ taskUsers: "shared" }, "CHECK_USER workloads.builds.checks"],
        [{ [`${builds} user`]: "mesos-check" }, "CHECK_USER workloads.builds.user"],
        [{ [`${builds} store user`]: "nobody" }, "CHECK_USER workloads.builds.store.user"],
        [{ "marathon authentication": false }, "CHECK_LOGIN marathon.authentication"],
        [{ "metronome access": { restricted: false } }, "CHECK_LOGIN metronome.access.restricted"],
        [{ "pools build switchUser": false }, "CHECK_USER pools.build.switchUser"],
        [{ [`${builds} checks o2 source`]: "o3" }, "CHECK_SOURCE workloads.builds.checks.o2.source"],
        [{ [`${builds} mirror sources o2`]: "file:///srv/o2" }, "CHECK_REPOSITORY workloads.builds.checks.o2.source"],
        [{ [`${builds} checks o2 size`]: "huge" }, "RELEASE_SIZE workloads.builds.checks.o2.size"],
    ])("are refused with %j", (changes, expected) => {
        expect(workOf(withCheck(changes))).toContain(expected);
    });
});

test.each([`${el9} architecture`, `${el9} sizes large cpus`, `${builds} mirror sources alidist`])(
    "a wrong value of %s gets one error, and none where its entry is used",
    (path) => {
        expect(faultsOf(changed({ [path]: "not valid" }, example())).map((issue) => issue.path)).toEqual([
            path.replaceAll(" ", "."),
        ]);
    },
);

test("suggests names for misspelt references", () => {
    const said = faultsOf(changed({ [`${daily} builders`]: ["el9-amr"], [`${el9} pool`]: "buld" }, example()));
    expect(said.map(({ fix }) => fix)).toEqual(
        expect.arrayContaining(['did you mean "el9-arm"?', 'did you mean "build"?']),
    );
});

test("warns if the store's host is not protected", () => {
    const site = changed({ "hosts store1 protect": undefined }, example());
    expect(warningsOf(site).map(({ code }) => code)).toContain("STORE_UNPROTECTED");
});

test("a pool is distinguished by an attribute that all of its agents have, and no others", () => {
    const site = planSite(
        changed({ "pools build overrides": { build01: { attributes: { architecture: "x" } } } }, example()),
    );
    expect("issues" in site ? site.issues.map(({ code }) => code) : []).toContain("BUILDER_MARK");
    expect(distinguishingAttribute({}, "none")).toBeUndefined();
});
