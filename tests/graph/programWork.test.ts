/** A program's apps, jobs and quotas against the same in a stack file, with Pulumi's mocks. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import * as mesos from "../../api";
import { changed, type Tree } from "../unit/site/sites";
import { register, type Registered } from "./register";

const folder = mkdtempSync(join(tmpdir(), "program-work-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** @returns the value of `apps` or `jobs` */
function writeFiles(...definitions: object[]): string[] {
    const own = mkdtempSync(join(folder, "files-"));
    definitions.forEach((definition, index) => writeFileSync(join(own, `${index}.json`), JSON.stringify(definition)));
    return [own];
}

const siteWith = (changes: Tree = {}): Tree =>
    changed({
        frameworks: { marathon: { roles: ["services", "shop"] }, metronome: { roles: ["jobs"] } },
        marathon: { members: ["bm1"], timeoutSec: 90 },
        metronome: { members: ["bm1"] },
        loadBalancer: { hosts: ["bm2"] },
        "pools work containerizers": ["docker", "mesos"],
        backup: {
            recipients: ["age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"],
            to: "ssh://backup@10.0.0.99/backups",
        },
        ...changes,
    });

const run = (declare: (site: mesos.MesosSite) => unknown, changes?: Tree): Promise<Registered[]> =>
    register(siteWith(changes), {}, undefined, () => declare(new mesos.MesosSite()));

const find = (all: readonly Registered[], name: string) => all.find((resource) => resource.name === name);

const app = (id: string, more: object = {}) => ({ id, cmd: "serve", cpus: 0.1, mem: 32, ...more });
const docker = { type: "DOCKER", docker: { image: "nginx" } };
const volume = { containerPath: "data", mode: "RW", persistent: { size: 10 } };
const db = app("/db", { container: { type: "MESOS", volumes: [volume] } });
const balanced = { labels: { HAPROXY_GROUP: "external" }, portDefinitions: [{ port: 10003 }] };
const job = (id: string, more: object = {}) => ({ id, run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0, ...more } });
const nightly = { id: "nightly", cron: "0 4 * * *" };

const addApp = ({ marathon: server }: mesos.MesosSite, definition: object, opts?: pulumi.CustomResourceOptions) =>
    new mesos.MarathonApp((definition as { id: string }).id.slice(1), { server, definition }, opts);

test("every resource has the inputs, options and dependencies that it has with files", async () => {
    const apps = [
        app("/web", {
            ...balanced,
            container: docker,
            dependencies: ["/db"],
            healthChecks: [{ protocol: "MESOS_TCP" }],
        }),
        db,
        app("/shop/cart", { role: "shop" }),
    ];
    const pod = {
        id: "/pair",
        containers: [{ name: "a", exec: { command: { shell: "serve" } }, resources: { cpus: 0.1, mem: 32 } }],
    };
    const report = job("report", { docker: { image: "busybox" } });
    const mail = { ...job("mail"), dependencies: [{ id: "report" }] };
    const handOver = { "marathon handOver": ["/shop/cart"] };
    const ofFiles = await register(
        siteWith({
            ...handOver,
            apps: writeFiles(...apps, pod),
            jobs: writeFiles({ ...report, schedules: [nightly] }, mail),
            quotas: { services: { guarantees: { memMiB: 512 } } },
            weights: { jobs: 2 },
        }),
    );
    const ofProgram = await run((site) => {
        for (const definition of apps) addApp(site, definition);
        new mesos.MarathonPod("pair", { server: { ...site.marathon }, definition: pod });
        const server = site.metronome;
        new mesos.MetronomeJob("mail", { server, definition: mail });
        const { jobId } = new mesos.MetronomeJob("report", { server: pulumi.output(server), definition: report });
        new mesos.MetronomeSchedule("report", { server, jobId, definition: nightly });
        new mesos.MesosQuota("services", { ...site.api, role: "services", guarantees: { mem: 512 } });
        new mesos.MesosWeight("jobs", { ...site.api, role: "jobs", weight: 2 });
    }, handOver);
    const describe = (all: readonly Registered[]) =>
        Object.fromEntries(
            all
                .filter(({ type }) => type.startsWith("mesos:"))
                .map(({ type, name, inputs, options }) => [
                    `${type} ${name}`,
                    { inputs, ...options, dependsOn: type.endsWith("Schedule") ? [] : [...options.dependsOn].sort() },
                ]),
        );
    expect(describe(ofProgram)).toEqual(describe(ofFiles));
    expect(find(ofProgram, "web")).toMatchObject({
        inputs: {
            onFailure: "rollBack",
            timeoutSec: 90,
            balancers: { group: "external" },
            definition: { container: { docker: { parameters: [{ key: "user", value: "mesos-task-user" }] } } },
        },
        options: { dependsOn: expect.arrayContaining(["db"]) as unknown },
    });
    expect(find(ofProgram, "shop/cart")?.options.retainOnDelete).toBe(true);
    expect(JSON.stringify(ofProgram.filter(({ name }) => name.includes("backup")))).toContain("/db");
});

test.each<[string, (site: mesos.MesosSite) => unknown, Tree?]>([
    ['APP_FIT at MarathonApp "big"', (site) => addApp(site, app("/big", { mem: pulumi.output(64_000) }))],
    ['RIGHTS at MarathonApp "a"/user', (site) => addApp(site, app("/a", { user: "root" }))],
    ["APP_DUPLICATE", (site) => addApp(site, app("/a")), { apps: writeFiles(app("/a")) }],
    ["APP_SERVICE_PORT", (site) => addApp(site, app("/a", balanced)), { apps: writeFiles(app("/b", balanced)) }],
    [
        'APP_FIT_MIXED at MarathonApp "a"',
        (site) => addApp(site, app("/a", { container: docker })),
        { "pools plain": { hosts: ["bm1"], resources: { cpus: 1, memMiB: 512, diskMiB: 512 } } },
    ],
    ["HAND_OVER_UNKNOWN", (site) => addApp(site, app("/a")), { "marathon handOver": ["/b"] }],
    [
        "APP_FIT",
        ({ workloads, cluster }) =>
            new mesos.MarathonApp("a", {
                server: workloads.apply((all) => all.marathon ?? { urls: [] }),
                definition: app("/a", { mem: 64_000, env: { CLUSTER: cluster } }),
            }),
    ],
    [
        'at MetronomeJob "a"/schedules(0)/cron',
        ({ metronome: server }) => {
            const { jobId } = new mesos.MetronomeJob("a", { server, definition: job("a") });
            new mesos.MetronomeSchedule("a", { server, jobId, definition: { ...nightly, cron: "0 25 * * *" } });
        },
    ],
    [
        'MesosQuota "q"\nerror QUOTA_ABOVE_LIMIT',
        ({ api }) => new mesos.MesosQuota("q", { ...api, role: "jobs", limits: { mem: 1 }, guarantees: { mem: 2 } }),
    ],
    [
        "ROLE_DUPLICATE",
        ({ api }) => new mesos.MesosWeight("w", { ...api, role: "jobs", weight: 2 }),
        { weights: { jobs: 3 } },
    ],
])("the site is refused with %j", async (...[text, declare, changes]) => {
    const { message } = (await run(declare, changes).catch((error: unknown) => error)) as Error;
    expect(message).toContain(text);
    expect(message).toContain("nothing was changed");
});

test("an error does not show a secret", async () => {
    const declared = run((site) => addApp(site, app("/a", { user: pulumi.secret("hunter2") })));
    await expect(declared).rejects.toThrow(/RIGHTS[^]*value: +"\[secret\]"/);
});

test("the program's own arguments win, and an app of a foreign cluster is left alone", async () => {
    const foreign = {
        server: { urls: ["http://10.9.0.1:8080"] },
        definition: app("/a", { mem: 64_000, container: docker }),
    };
    const all = await run((site) => {
        const own = new mesos.MarathonApp("own", { server: site.marathon, definition: app("/a"), onFailure: "keep" });
        new mesos.MarathonApp("foreign", foreign, { parent: own });
    });
    expect(find(all, "own")?.inputs).toMatchObject({ onFailure: "keep", timeoutSec: 90 });
    expect(find(all, "foreign")?.inputs).toEqual(foreign);
});

test("the program's groups and reservations count, and files may depend on its apps", async () => {
    const all = await run(
        (site) => {
            addApp(site, app("/shop/cart", { acceptedResourceRoles: ["shop"] }));
            new mesos.MarathonGroup("shop", { server: site.marathon, groupId: "/shop", enforceRole: true });
            const reserved = {
                hostname: "bm4",
                role: "shop",
                resources: { cpus: 1, mem: 128 },
                ports: ["31000-31009"],
            };
            new mesos.MesosReservation("kept", { ...site.api, ...reserved });
        },
        { apps: writeFiles(app("/web", { dependencies: ["/shop"] })) },
    );
    expect(find(all, "shop")?.inputs).toMatchObject({ members: ["/shop/cart"] });
    expect(find(all, "shop/cart")?.options.dependsOn).toContain("shop");
    expect(find(all, "web")?.options.dependsOn).toContain("shop/cart");
});

describe("work that waits for its site", () => {
    test("gets its defaults, and keeps the dependencies of its Outputs", async () => {
        const all = await run((site) => {
            const first = addApp(site, app("/first", { env: { CLUSTER: site.cluster } }), { dependsOn: site });
            const definition = first.urn.apply(() => app("/second", { ...balanced, container: docker }));
            new mesos.MarathonApp("second", { server: site.marathon, definition });
            first.urn.apply(() => addApp(site, app("/third")));
        });
        expect(find(all, "first")?.inputs).toMatchObject({ definition: { env: { CLUSTER: "small" } } });
        expect(find(all, "second")).toMatchObject({
            inputs: { balancers: {}, definition: { container: { docker: { parameters: [{ key: "user" }] } } } },
            options: { dependsOn: expect.arrayContaining(["first"]) as unknown },
        });
        expect(find(all, "third")?.inputs).toMatchObject({ onFailure: "rollBack" });
    });

    test("is checked when its values are known", async () => {
        const declared = run((site) => addApp(site, app("/a", { mem: site.cluster.apply(() => 64_000) })));
        await expect(declared).rejects.toThrow(/depends on Outputs was not deployed[^]*APP_FIT/);
    });

    test("cannot be handed over by an id that comes too late for its options", async () => {
        const declared = run(
            ({ marathon: server }) => new mesos.MarathonApp("a", { server, definition: pulumi.output(app("/a")) }),
            { "marathon handOver": ["/a"] },
        );
        await expect(declared).rejects.toThrow("would be deleted when it leaves the stack");
    });

    test("is recorded as the stack's own on a shared Marathon", async () => {
        const all = await run((site) => addApp(site, app("/a"), { dependsOn: site }), {
            marathon: { existing: { urls: ["http://10.0.0.1:8080"] } },
        });
        expect(find(all, "a")?.inputs).toMatchObject({ shared: true });
        expect(find(all, "pulumi-mesos-owner")?.inputs).toMatchObject({ dependencies: ["/a"] });
    });
});
