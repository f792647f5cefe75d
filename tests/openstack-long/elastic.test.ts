/**
 * An elastic pool in a cloud that loses a zone and machines. Then one from a backlog to an empty project, with a killed run in between.
 * The state is in an S3 store.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MetronomeClient } from "../../clients/metronome/client";
import { listTree } from "../../common/listTree";
import type { AutoscalerStatus } from "../../operations/observe/pools/status";
import type { Status as CampaignStatus } from "../../workloads/campaigns/program/api";
import { Clients } from "../e2e/support/clients";
import { copyDir } from "../e2e/support/places";
import { defineApp } from "../e2e/support/redundantSite";
import { siteFetch } from "../e2e/support/siteFetch";
import { eventually, tell } from "../e2e/support/steps";
import { type S3, startS3 } from "../support/s3";
import {
    AUTOSCALER,
    cleanAutoscalerHost,
    prepareAutoscalerHost,
    publishStackFile,
} from "../openstack/support/autoscalerHost";
import {
    emptyProjects,
    expectNoOrphans,
    expectOnlyVolumes,
    holdings,
    openstack,
    serverIds,
} from "../openstack/support/cloud";
import { openSession, setImage, setZone } from "../openstack/support/mishaps";
import { addressOf, on } from "../openstack/support/site";
import { type CloudSite, Stack } from "../openstack/support/stack";

const UNIT = "pulumi-mesos-autoscaler";
const STACK_FILE = "Pulumi.elastic.yaml";
let s3: S3;

const backend = (): Record<string, string> => ({
    PULUMI_BACKEND_URL: `s3://state?endpoint=${s3.endpoint}&use_path_style=true&region=us-east-1`,
    PULUMI_CONFIG_PASSPHRASE: "elastic",
    AWS_ACCESS_KEY_ID: s3.accessKey,
    AWS_SECRET_ACCESS_KEY: s3.secretKey,
    AWS_EC2_METADATA_DISABLED: "true",
});
const stack = new Stack("elastic", join(__dirname, STACK_FILE), undefined, backend);

function listLocks(): string[] {
    const folder = join(s3.folder, ".pulumi", "locks");
    const names = existsSync(folder) ? listTree(folder) : [];
    return names.filter((name) => name.endsWith(".json"));
}

function listPending(): string[] {
    const text = readFileSync(join(s3.folder, ".pulumi", "stacks", "pulumi-mesos", "elastic.json"), "utf8");
    const { checkpoint } = JSON.parse(text) as {
        checkpoint: { latest: { pending_operations?: { resource: { urn: string } }[] } };
    };
    return (checkpoint.latest.pending_operations ?? []).map(({ resource }) => resource.urn.replace(/.*::/, ""));
}

async function waitForStatus<Status>(
    what: string,
    server: string,
    isReached: (status: Status) => boolean,
): Promise<Status> {
    tell(`waits until ${what}`);
    let last: Status | undefined;
    const probe = async (): Promise<Status | undefined> => {
        last = await fetch(`http://${server}/status.json`, { signal: AbortSignal.timeout(5000) })
            .then((answer) => answer.json() as Promise<Status>)
            .catch(() => undefined);
        return last !== undefined && isReached(last) ? last : undefined;
    };
    return eventually(what, probe, { timeoutSec: 900, everyMs: 1000 }, () => JSON.stringify(last));
}

const waitForAutoscaler = (what: string, isReached: (status: AutoscalerStatus) => boolean): Promise<AutoscalerStatus> =>
    waitForStatus(what, `${addressOf(AUTOSCALER)}:9110`, isReached);

const waitForHosts = (...hosts: string[]): Promise<AutoscalerStatus> =>
    waitForAutoscaler(
        `the pool has settled at [${hosts.join()}]`,
        ({ pools: [pool] }) => pool?.hosts.join() === hosts.join() && pool.activity === "no work waits",
    );

const readLog = (): Promise<string> => on(AUTOSCALER, `journalctl -u ${UNIT} -o cat`);

async function callMarathon(method: string, path: string, body?: object): Promise<void> {
    const { urls, username = "", password = "" } = (await stack.outputs()).workloads.marathon;
    const headers = { "Content-Type": "application/json", Authorization: `Basic ${btoa(`${username}:${password}`)}` };
    const answer = await siteFetch(`${urls[0] ?? ""}${path}`, { method, headers, body: JSON.stringify(body) });
    expect({ ok: answer.ok, text: await answer.text() }).toMatchObject({ ok: true });
}

beforeAll(async () => {
    [s3] = await Promise.all([startS3("state", "10.214.0.1"), emptyProjects()]);
    stack.declare();
    await stack.init();
    await prepareAutoscalerHost(STACK_FILE, backend());
});

afterAll(async () => {
    await cleanAutoscalerHost();
    await s3.stop();
});

describe("with a zone that is disabled", () => {
    const settings = { image: { name: "debian-12.1", generation: 1 }, isOffline: false };

    /** The odd hosts are in az2. `fixed` is no part of the pool, and takes no apps. */
    function shapeSite(site: CloudSite): void {
        const { vm1, "hy[1-2]": hy } = site.hosts;
        const { burst } = site.pools;
        const setup = [{ name: "mark", script: "touch /etc/elastic-setup", undo: "rm /etc/elastic-setup" }];
        const autoscale = { max: 3, idleSec: 3600, waitSec: 5, cooldownSec: 10 };
        for (const section of ["metronome", "monitoring", "workloads"]) Reflect.deleteProperty(site, section);
        Object.assign(site.openstack, {
            failureDomains: { az1: {}, az2: {} },
            images: { debian: settings.image, lasting: { name: "debian-12.1" } },
        });
        Object.assign(site, {
            hosts: {
                "hy[1-2]": hy,
                "zn[1-8]": { ...vm1, image: "debian", zone: ["az2", "az1"] },
                fixed: { ...vm1, image: "lasting", zone: "az1", offline: settings.isOffline },
            },
            pools: {
                burst: { ...burst, hosts: ["zn[1-8]"], packages: [], autoscale, setup },
                small: { hosts: ["fixed"], resources: { cpus: 0.05, memMiB: 64, diskMiB: 64 }, systemdSupport: false },
            },
            frameworks: { marathon: { roles: ["services"] } },
            loadBalancer: { hosts: ["hy1"] },
            apps: ["zones"],
        });
    }

    async function declare(apps: Readonly<Record<string, object>> = {}): Promise<void> {
        mkdirSync(join(copyDir(), "zones"), { recursive: true });
        for (const [name, fields] of Object.entries(apps)) {
            // Marathon could not check readiness: the registered hosts cannot resolve the names of instances.
            const app = defineApp(name, "1", { constraints: [], readinessChecks: undefined, ...fields }) as {
                env: Record<string, string>;
            };
            app.env["TOKEN"] = "none";
            writeFileSync(join(copyDir(), "zones", `${name}.json`), JSON.stringify(app));
        }
        stack.declare(shapeSite);
        await publishStackFile(STACK_FILE, "zones");
    }

    const listServers = async (): Promise<string[]> =>
        (await holdings()).servers.map(({ name, zone, status }) => `${name} ${zone} ${status}`).sort();

    afterAll(async () => {
        await setZone("az2", "enable");
        await setImage("debian-12.2", "reactivate");
    });

    test("the pool replaces a deleted machine in the zone that works, and says why", async () => {
        // Each instance needs a machine.
        await declare({ web: { instances: 3, cpus: 0.6 } });
        await stack.up();
        await waitForHosts("zn1", "zn2", "zn3");
        await setZone("az2", "disable");
        await openstack("delete", "lab-one", "server", "zn1");
        await waitForHosts("zn2", "zn3", "zn4");
        expect(await listServers()).toEqual(["fixed az1 ACTIVE", "zn2 az1 ACTIVE", "zn3 az2 ACTIVE", "zn4 az1 ACTIVE"]);
        expect(await readLog()).not.toContain("failed");
        expect((await stack.runVerb("status")).text).toMatch(/refused in burst.*the zone "az2" is not available/);
    });

    test("an app deploys although another machine is deleted, and the autoscaler is down", async () => {
        await on(AUTOSCALER, `systemctl stop ${UNIT}`);
        await openstack("delete", "lab-one", "server", "zn4");
        await declare({ web: { instances: 2, cpus: 0.6 }, second: { instances: 1 } });
        expect(await stack.up()).toContain("pool burst has lost zn4");
        expect(Object.keys(await serverIds(await expectNoOrphans(stack))).sort()).toEqual(["fixed", "zn2", "zn3"]);
    });

    test("a new image rolls out without a failed request", async () => {
        const clients = new Clients(addressOf("hy1"), []);
        const before = await holdings();
        settings.image = { name: "debian-12.2", generation: 2 };
        try {
            await declare();
            expect(await stack.up()).toContain("adds zn4 first, and removes zn3 last");
            expect(await clients.listServing("web")).toHaveLength(2);
            expect(await clients.listServing("second")).toHaveLength(1);
        } finally {
            await clients.stop();
        }
        tell(`${clients.failures.length} of ${clients.attempts} requests failed`);
        expect(clients.failures).toEqual([]);
        const { servers } = await expectNoOrphans(stack);
        const renewed = servers.filter(({ image }) => before.servers.every((old) => old.image !== image));
        expect([renewed.map(({ name }) => name).sort(), servers.length]).toEqual([["zn2", "zn4"], 3]);
    });

    test("a retired image shows before work waits, and a stopped machine that is offline stays stopped", async () => {
        await setImage("debian-12.2", "deactivate");
        const { askNova } = await openSession("lab-one");
        await askNova("POST", `/servers/${(await serverIds())["fixed"] ?? ""}/action`, { "os-stop": null });
        const isStopped = async () => (await listServers()).includes("fixed az1 SHUTOFF") || undefined;
        await eventually("the machine has stopped", isStopped, { timeoutSec: 180 });
        settings.isOffline = true;
        await declare();
        const limit = "pool burst cannot grow beyond 2 of 3 machines: there is no image";
        expect(await stack.up("--refresh")).toContain(limit);
        await waitForAutoscaler("it reports the image", ({ troubles }) =>
            troubles.some((text) => text.includes(limit)),
        );
        expect(await isStopped()).toBe(true);
    });

    test("the site does without all of these machines again", async () => {
        stack.declare((site) => {
            shapeSite(site);
            Object.assign(site, { apps: [], hosts: { "hy[1-2]": site.hosts["hy[1-2]"] }, pools: {} });
            for (const section of ["autoscaler", "loadBalancer", "openstack"]) Reflect.deleteProperty(site, section);
        });
        await stack.up();
        await expectOnlyVolumes([]);
    });
});

test("the pool starts empty, and does not grow from a checkout that differs from the last up", async () => {
    stack.declare(({ pools }) => Object.assign(pools["burst"] ?? {}, { drainGraceSec: 31 }));
    await publishStackFile(STACK_FILE);
    stack.declare();
    await stack.up();
    await waitForAutoscaler("the plan is refused", ({ troubles }) =>
        troubles.some((text) => text.includes("checkout differs from the site")),
    );
    expect(await serverIds()).toEqual({});
});

test("the backlog gets one machine, although the run is killed while Nova creates it", async () => {
    const { askNova } = await openSession("lab-one");
    await publishStackFile(STACK_FILE);
    const isCreating = (): true | undefined => listPending().includes("vm1-instance") || undefined;
    await eventually("the instance is being created", isCreating, { timeoutSec: 600 });
    const lock = readFileSync(join(s3.folder, ".pulumi", "locks", listLocks()[0] ?? ""), "utf8");
    const findServer = async () => (await askNova<{ servers: { id: string }[] }>("GET", "/servers")).servers[0]?.id;
    const orphan = await eventually("Nova has the server", findServer, { timeoutSec: 180 });
    // Stops the engine first, so that the state never records the server.
    await on(AUTOSCALER, `kill -STOP ${(JSON.parse(lock) as { pid: number }).pid}`);
    await on(AUTOSCALER, `systemctl kill -s KILL ${UNIT}`);
    expect([listLocks().length, listPending()]).toEqual([1, ["vm1-instance"]]);

    await waitForHosts("vm1");
    expect([listLocks(), listPending()]).toEqual([[], []]);
    expect(await readLog()).toMatch(/removed the lock of a killed run[^]*cleared the pending creation of vm1-instance/);
    const { servers } = await expectNoOrphans(stack);
    expect(servers.map(({ name }) => name)).toEqual(["vm1"]);
    expect(servers[0]?.id).not.toBe(orphan);
    expect(await on("vm1", "ls /etc/elastic-setup")).toContain("elastic-setup");
});

test("an administrator's up and a pipeline's report keep the size; all commands show limits, cost and quota", async () => {
    await stack.up("--expect-no-changes");
    const results = await Promise.all(["report", "status", "autoscale"].map((verb) => stack.runVerb(verb)));
    for (const { code, text } of results) {
        expect(code === 0 ? "" : text).toBe("");
        expect(text).toContain("pool burst: 1 machine (vm1)");
        expect(text).toContain("0 to 2 machines; wait 5 s, idle 10 s, cooldown 10 s");
        expect(text).toContain("1 core-day a day at this size, 0 to 2 within the limits");
        expect(text).toContain("project one uses 1 of 20 cores, 1 of 10 instances");
    }
    expect(results[0]?.stdout).toContain("no change;");
});

test("when the work is done, the agent is drained and its machine deleted", async () => {
    await on("vm1", "touch /etc/elastic-finish");
    await waitForStatus<CampaignStatus>(
        "the jobs are done",
        `${addressOf("hy1")}:9180`,
        ({ tasks }) => tasks.done === 2,
    );
    await waitForHosts();
    expect(await readLog()).toMatch(/removing vm1[^]*vm1: drained[^]*is marked gone[^]*vm1-instance deleting/);
    expect(await expectNoOrphans(stack)).toMatchObject({ servers: [], ports: [{ device: "" }, { device: "" }] });
    await stack.preview("--expect-no-changes");
});

test("up adds the machines that its own app needs, and the autoscaler removes them afterwards", async () => {
    const declareShop = (instances: number): void => {
        writeFileSync(
            join(copyDir(), "shop", "app.json"),
            JSON.stringify({ id: "/shop", cmd: "sleep 3600", cpus: 0.4, mem: 32, instances }),
        );
        stack.declare((site) => Object.assign(site, { apps: ["shop"] }));
    };
    mkdirSync(join(copyDir(), "shop"));
    declareShop(1);
    expect(await stack.up()).toContain("adds vm1 to make room for /shop");
    await callMarathon("POST", "/v2/apps", { id: "/other", cmd: "sleep 3600", cpus: 0.4, mem: 32 });
    await waitForAutoscaler("vm1 is full", ({ room }) => (room?.free["vm1"]?.cpus ?? 1) < 0.4);
    await stack.preview("--expect-no-changes");
    declareShop(2);
    expect(await stack.preview()).toContain("adds vm2 to make room for /shop");
    await callMarathon("DELETE", "/v2/apps/other");
    stack.declare();
    await stack.up();
    await waitForHosts();
});

test("an app in Marathon's queue brings a removed host back", async () => {
    await callMarathon("POST", "/v2/apps", { id: "/web", cmd: "sleep 3600", cpus: 0.1, mem: 32 });
    await waitForHosts("vm1");
});

test("a job waits for a machine that Nova cannot place: the failure is reported, and only that machine is removed", async () => {
    const before = await serverIds();
    const metronome = new MetronomeClient((await stack.outputs()).workloads.metronome);
    const placement = { constraints: [{ attribute: "hostname", operator: "LIKE", value: "vm2" }] };
    await metronome.createJob({ id: "pinned", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0, placement } });
    const run = await metronome.startRun("pinned");
    await waitForAutoscaler("the failure is reported", ({ troubles }) =>
        troubles.some((text) => /adding vm2 failed: .*No valid host/.test(text)),
    );
    await metronome.stopRun("pinned", run);
    await waitForHosts("vm1");
    expect(await serverIds(await expectNoOrphans(stack))).toEqual(before);
});

test("after the loss of the state, adopt finds the pool's size in the cloud", async () => {
    const before = await serverIds();
    await on(AUTOSCALER, `systemctl stop ${UNIT}`);
    await stack.forget();
    await stack.rescue("adopt");
    await stack.up();
    expect(await serverIds(await expectNoOrphans(stack))).toEqual(before);
});

test("destroy leaves the project empty", async () => {
    await on(AUTOSCALER, `systemctl stop ${UNIT}`);
    await callMarathon("DELETE", "/v2/apps/web");
    await stack.destroy();
    await expectOnlyVolumes([]);
});
