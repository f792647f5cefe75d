/** `workloads.analysis`: files on hosts, apps, rights, and errors. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { RecordedResource } from "../../../../clients/pulumiState";
import { makeAuthority, makeCertificate } from "../../../../clients/x509/issue";
import { planSite } from "../../../../site";
import { checkGivenSecrets } from "../../../../site/checks/givenSecrets";
import { parseStack } from "../../../../site/load";
import { agentCapacities } from "../../../../site/plan/capacities";
import { packTasks } from "../../../../definitions/placement/packing";
import { listServices } from "../../../../site/plan/services";
import { planWork, type WorkSources } from "../../../../site/plan/work";
import type { SiteConfig } from "../../../../site/schema";
import { validateSite } from "../../../../site/validate";
import { notebookDefinitions } from "../../../../workloads/analysis/plan";
import { readConfig } from "../../../../workloads/analysis/program/settings";
import { listMissingDaskWorkers } from "../../../../workloads/analysis/status";
import { listKeptValues, withKeptValues } from "../../../../site/upgrade";
import { decide } from "../../../support/keepingLines";
import { serviceInputs } from "../../../support/serviceInputs";
import { changed, faultsOf, planOf, textOf, type Tree } from "../../site/sites";

const text = readFileSync(join(__dirname, "../../../../tests/sites/Pulumi.analysis.yaml"), "utf8");
const { config } = parseStack(text, "/home/admin");
const example = (changes: Record<string, unknown> = {}): Tree => changed(changes, structuredClone(config) as Tree);
const siteOf = (tree: Tree): SiteConfig => validateSite(tree).site as SiteConfig;
const settingsOf = (tree: Tree) =>
    readConfig(textOf(planOf(tree).workloads.analysis?.members ?? [], "/etc/mesos-analysis/config.json"));
const plan = planOf(example());
const [root, at] = ["workloads analysis", "workloads.analysis"];
const alice = `${root} users alice`;

function workOf(tree: Tree, apps: WorkSources["apps"] = []) {
    const sources = { apps, jobs: [], config: () => undefined, hasSecret: () => false };
    const result = planWork(siteOf(tree), planOf(tree), sources, (names) => names);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return result.work;
}

test("each user has a role with its weight and quota, and the principals get the rights", () => {
    expect(settingsOf(example()).users).toMatchObject({
        alice: { user: "analyst-alice", role: "analysis/alice", weight: 1, limits: { cpus: 400 }, maxWorkers: 100 },
        "heavy-ions": { weight: 3, maxWorkers: 400 },
    });
    expect(siteOf(example()).frameworks).toMatchObject({
        analysis: { roles: ["analysis", "analysis/alice", "analysis/heavy-ions"] },
        marathon: { roles: ["services"], users: ["task-marathon", "analyst-alice", "analyst-heavy-ions"] },
    });
});

const notebooksOf = (tree: Tree) => workOf(tree).workloads["analysis"]?.items ?? [];

test("workers get the chosen pools, less the room of notebooks", () => {
    expect(settingsOf(example()).agents).not.toHaveProperty("login1");
    expect(settingsOf(example({ [`${root} pools`]: ["login"] })).agents).toMatchObject({ login1: { cpus: 9 } });
});

test("agents get every file of the Python module", () => {
    const modules = readdirSync("workloads/analysis/program/python/pulumi_mesos_dask").filter((name) =>
        name.endsWith(".py"),
    );
    const paths = Object.keys(plan.pools[0]?.agents[0]?.files ?? {}).filter((path) => /analysis.*\.py$/.test(path));
    expect(paths.sort()).toEqual(
        modules.sort().map((name) => `/usr/lib/mesos-analysis/python/pulumi_mesos_dask/${name}`),
    );
});

test("tokens and homes are private, and a home is only on its user's host", () => {
    const [worker, login] = plan.pools.map(({ agents }) => agents[0]);
    expect(worker?.files["/etc/mesos-dask/alice.token"]).toMatchObject({ mode: "0600", owner: "analyst-alice" });
    expect(worker?.artifacts).toMatchObject([{ kind: "python", prefix: "/usr/lib/mesos-analysis-env" }]);
    expect(worker?.directories["/srv/analysis/alice"]).toBeUndefined();
    expect(login?.directories["/srv/analysis/alice"]).toMatchObject({ mode: "0700", owner: "analyst-alice" });
});

test("the notebooks' apps contain no secret, and another user changes none of them", () => {
    const { items, secrets, warnings } = workOf(example());
    const notebooks = notebooksOf(example());
    expect([items, secrets, warnings, plan.warnings]).toEqual([[], [], [], []]);
    expect(notebooks[0]?.definition).toMatchObject({ labels: { HAPROXY_0_VHOST: "alice.lab.example.org" } });
    expect(notebooksOf(example({ [`${root} users zoe`]: { host: "login1" } })).slice(0, 2)).toEqual(notebooks);
});

test("another app that runs as an analyst gets a warning", () => {
    const app = { id: "/plots", cmd: "serve", cpus: 1, mem: 128, user: "analyst-alice" };
    const { warnings } = workOf(example(), [{ path: "apps/plots.json", text: JSON.stringify(app) }]);
    expect(warnings).toMatchObject([{ code: "ANALYSIS_SHARED", file: "apps/plots.json" }]);
});

test("a guarantee for the parent role gets a warning", () => {
    const { warnings } = planOf(example({ "quotas analysis guarantees": { cpus: 10 } }));
    expect(warnings).toMatchObject([{ code: "ANALYSIS_GUARANTEE" }]);
});

test("an image gets the token, the module and the home folder", () => {
    const pools = ["login", "compute"].flatMap((pool): [string, string[]][] => [
        [`pools ${pool} imageProviders`, ["docker"]],
        [`pools ${pool} isolation`, ["filesystem/linux", "docker/runtime"]],
    ]);
    const tree = example({ ...Object.fromEntries(pools), [`${root} software`]: { image: "physics:1" } });
    expect(notebooksOf(tree)[0]?.definition["container"]).toMatchObject({
        docker: { image: "physics:1" },
        volumes: [{ hostPath: "/etc/mesos-dask" }, { mode: "RO" }, { hostPath: "/srv/analysis/alice", mode: "RW" }],
    });
    expect(planOf(tree).pools[0]?.agents[0]?.artifacts).toEqual([]);
});

test("a short token is refused, and the site's generation renews none", () => {
    const name = "analysis-alice-token";
    expect(checkGivenSecrets(plan.secrets, (one) => (one === name ? "alice123" : undefined))).toMatchObject([
        { path: name },
    ]);
    expect(planOf(example({ secrets: { generation: 2 } })).secrets).toContainEqual({ name, length: 32 });
});

test("the autoscaler places missing workers only in their pools, also if those are reserved for the parent role", () => {
    const tree = example({ [`${root} pools`]: ["login"], "pools login defaultRole": "analysis" });
    const [site, { pools }] = [siteOf(tree), planOf(tree)];
    const hosts = pools.flatMap(({ agents }) => agents.map(({ host }) => host));
    const agents = agentCapacities(site, planOf(tree), []).map((capacity, index) => ({
        host: hosts[index] ?? "",
        capacity,
    }));
    const size = { cpus: 1, memMiB: 128, diskMiB: 1 };
    const clusters = [{ user: "alice", id: "", role: "analysis/alice", scheduler: "", size, workers: 0, missing: 20 }];
    expect(packTasks(listMissingDaskWorkers({ clusters }, site), agents)).toMatchObject({
        hosts: ["login1"],
        left: [{ count: 6 }],
    });
});

test.each<[string, unknown, string]>([
    ["loadBalancer", undefined, `ANALYSIS_NEEDS ${at}`],
    [`${root} principal`, "other", `SCHEDULER_PRINCIPAL ${at}.principal`],
    ["frameworks analysis roles", ["*"], `ROLE_EVERYBODY ${at}.role`],
    [`${root} port`, 5050, `PORT_CLASH ${at}.port`],
    [`${root} pools`, ["comput"], `ANALYSIS_POOL ${at}.pools[0]`],
    [`${root} worker cpus`, 31, `ANALYSIS_ROOM ${at}.worker`],
    ["quotas analysis limits cpus", 0.5, `ANALYSIS_ROOM ${at}.worker`],
    [`${root} users`, {}, `EMPTY ${at}.users`],
    [`${root} users Bob`, { host: "login1" }, `ANALYSIS_USER ${at}.users.Bob`],
    [`${alice} host`, "login9", `HOST_UNKNOWN ${at}.users.alice.host`],
    [`${alice} host`, "mesos1", `ANALYSIS_HOST ${at}.users.alice.host`],
    [`${alice} notebook`, { cpus: 11 }, `ANALYSIS_HOST ${at}.users.alice.host`],
    [`${alice} user`, "root", `ANALYSIS_SHARED ${at}.users.alice.user`],
    [`${alice} user`, "task-marathon", `ANALYSIS_SHARED ${at}.users.alice.user`],
    [`${root} users bob`, { host: "login1", user: "analyst-alice" }, `ANALYSIS_SHARED ${at}.users.bob.user`],
    [`${root} users bob`, { host: "login1", role: "analysis/alice" }, `ANALYSIS_SHARED ${at}.users.bob.role`],
    [`${root} software`, { environment: { API_TOKEN: "x" } }, `ANALYSIS_SECRET ${at}.software.environment.API_TOKEN`],
    ["pools compute switchUser", false, "ANALYSIS_POOL pools.compute.switchUser"],
    ["pools compute defaultRole", "services", "ANALYSIS_POOL pools.compute.defaultRole"],
    ["pools login resources ports", ["31000-31008"], `ANALYSIS_HOST ${at}.users.alice.host`],
    [
        "metronome",
        { members: ["mesos3"], principal: "marathon", access: { restricted: false } },
        "ANALYSIS_LOGIN metronome.principal",
    ],
    ["marathon authentication", false, "ANALYSIS_LOGIN marathon.authentication"],
])("%s: %j is refused", (field, value, fault) => {
    expect(faultsOf(example({ [field]: value })).map(({ code, path }) => `${code} ${path}`)).toEqual([fault]);
});

describe("TLS of JupyterLab", () => {
    const planned = (tree: Tree, resources: RecordedResource[] = []) => {
        const result = planSite(tree, () => resources);
        if ("issues" in result) throw new Error(JSON.stringify(result.issues));
        const [{ definition } = { definition: {} }] = notebookDefinitions(result.site, result.plan);
        const warnings = result.plan.warnings.filter(({ path }) => path === `${at}.tls`).map(({ code }) => code);
        const url = result.plan.workloads.analysis?.notebooks[0]?.url;
        const signed = result.plan.certificates?.servers.find(({ name }) => name.startsWith("balancer-"))?.names;
        return { url, warnings, definition, signed };
    };
    const deployed = (tls: boolean): RecordedResource[] => {
        const { definition } = planned(example({ [`${root} tls`]: tls }));
        return [{ urn: "alice", type: "mesos:index:MarathonApp", inputs: { definition } }];
    };
    const unset = { [`${root} tls`]: undefined };
    const [secure, plain] = ["https://alice.lab.example.org/", "http://alice.lab.example.org/"];

    test("a new site serves it by HTTPS, under its own name only, and keeps doing so", () => {
        for (const resources of [[], deployed(true)])
            expect(planned(example(unset), resources)).toMatchObject({
                url: secure,
                warnings: [],
                signed: expect.arrayContaining(["alice.lab.example.org"]) as string[],
                definition: { labels: { HAPROXY_0_REDIRECT_TO_HTTPS: "true", HAPROXY_0_PORT: "none" } },
            });
    });

    test("a site that is deployed without it must choose", () => {
        expect(planSite(example(unset), () => deployed(false))).toMatchObject({
            issues: [{ code: "DEFAULT_CHANGED", path: "workloads.analysis.tls" }],
        });
        const kept = planned(decide(example(unset), deployed(false)), deployed(false));
        expect(kept).toMatchObject({ url: plain, warnings: [] });
        expect(kept.definition).not.toHaveProperty("labels.HAPROXY_0_REDIRECT_TO_HTTPS");
        expect(planned(decide(example(unset), deployed(false), "safe"), deployed(false)).url).toBe(secure);
    });

    test("the load balancers reach it by TLS, and only its user on its agent has the key", () => {
        const plan = planOf(example());
        const holders = listServices(plan).flatMap(({ files }) =>
            Object.entries(files)
                .filter(([, { secrets }]) => secrets.includes("key-task-alice.lab.example.org"))
                .map(([path, { owner, mode }]) => [path, owner, mode]),
        );
        expect(holders).toEqual([["/etc/mesos-dask/alice.pem", "analyst-alice", "0600"]]);
        const signed = plan.certificates?.servers.find(({ name }) => name === "task-alice.lab.example.org");
        expect(signed?.names).toEqual(["alice.lab.example.org.task.invalid"]);
        expect(planned(example()).definition).toHaveProperty("labels.HAPROXY_0_BACKEND_TLS", "true");
    });

    test("a site whose load balancers reach it in plain text must choose, and can keep its kernels", () => {
        const { definition } = planned(example({ [`${root} backendTls`]: false }));
        const state = [{ urn: "alice", type: "mesos:index:MarathonApp", inputs: { definition } }];
        expect(planSite(example(), () => state)).toMatchObject({
            issues: [{ code: "DEFAULT_CHANGED", path: "workloads.analysis.backendTls" }],
        });
        expect(planned(decide(example(), state), state).definition).toEqual(definition);
    });

    test("another use for port 443 is an error, except for a restore of a site that is deployed without it", () => {
        const site = example({ ...unset, "loadBalancer healthPort": 443 });
        expect(faultsOf(site)).toMatchObject([{ code: "PORT_CLASH" }]);
        const balancer = {
            urn: "",
            type: "mesos:index:HostConfig",
            inputs: serviceInputs({ service: { kind: "loadBalancer" } }),
        };
        expect(faultsOf(withKeptValues(site, listKeptValues(site, [...deployed(false), balancer])) as Tree)).toEqual(
            [],
        );
    });

    test("a given certificate for its names is used", async () => {
        const authority = await makeAuthority({ organisation: "test", name: "authority", days: 365 }, Date.now());
        const request = { organisation: "test", name: "lab", names: ["*.lab.example.org"], days: 90 };
        const { certificate } = await makeCertificate(request, authority, Date.now());
        const tls = { port: 8443, certificates: { lab: { certificate, keySecret: "lab-key" } } };
        expect(planned(example({ "loadBalancer tls": tls }))).toMatchObject({
            url: "https://alice.lab.example.org:8443/",
            signed: undefined,
        });
    });
});
