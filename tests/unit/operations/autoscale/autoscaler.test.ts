/** Rounds of the autoscaler over a simulated site. tests/openstack-long/elastic.test.ts has the real engine and cloud. */
import { parseAgentList } from "../../../../clients/mesos/agentList";
import type { OpenStack } from "../../../../clients/openstack/client";
import type { RecordedResource } from "../../../../clients/pulumiState";
import { Autoscaler } from "../../../../operations/autoscale/autoscaler";
import { RunKilled, StackLocked, UpdateFailed } from "../../../../operations/autoscale/engine";
import type { Journal } from "../../../../operations/autoscale/journal";
import { readPoolCloud } from "../../../../operations/observe/pools/cloud";
import { findWaitingInstances } from "../../../../programs/sharing/waiting";
import { createHolder } from "../../../../provider/lock/holder";
import { SiteLocked } from "../../../../provider/lock/siteLock";
import { planSite, type SitePlan } from "../../../../site";
import { siteMark } from "../../../../site/plan/cloudNames";
import { completeAnswer, liveQueue } from "../../../fakes/completeAnswers";
import { connectOpenStack, createProject } from "../../../fakes/openstack";
import { reservedScalar, volumeResource } from "../../../fakes/volumes";
import { elasticSite } from "../../site/elasticSite";
import type { Tree } from "../../site/sites";

const busy = { used_resources: { cpus: 1, mem: 32 } };

class Simulation {
    /** Fields of each machine's agent in `/slaves`; undefined for a machine without one. */
    public readonly machines = new Map<string, Tree | undefined>();
    public readonly calls: string[] = [];
    public readonly journal: Journal = { changedAt: {}, cores: {} };
    public queue: Tree[] = [];
    public unread: string[] = [];
    public coreLimit = 100;
    /** Nova's status of the machines that are not active. */
    public readonly faults = new Map<string, "ERROR" | "DELETED" | "SOFT_DELETED">();
    public readonly project = createProject({
        flavors: [{ id: "f", name: "f", vcpus: 2, ram: 4096 }],
        zones: ["a", "b", "c"],
        images: [{ id: "first", name: "debian" }],
    });
    /** Answers of the cloud that differ. */
    public answers: Partial<OpenStack> = {};
    public staysIdle = true;
    /** Of the next run. */
    public failure: Error | undefined;
    public autoscaler: Autoscaler;
    private nowMs = Date.UTC(2030, 0);

    public constructor(private readonly changes: Tree = {}) {
        this.autoscaler = this.start();
    }

    public start(): Autoscaler {
        const planned = planSite(elasticSite(this.changes));
        if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
        const record = (call: string): Promise<void> => Promise.resolve(void this.calls.push(call));
        const observer = {
            observe: () =>
                Promise.resolve({
                    mesos: this.readMesos(),
                    waiting: findWaitingInstances(liveQueue(this.queue)),
                    unread: this.unread,
                }),
            closeAgents: (hosts: readonly string[]) => Promise.resolve(this.staysIdle || hosts.length === 0),
            reopenAgents: (hosts: readonly string[]) =>
                hosts.length === 0 ? Promise.resolve() : record(`reopen ${hosts.join()}`),
        };
        return new Autoscaler({
            connect: () => Promise.resolve({ ...planned, observer }),
            readCloud: (plan, pool, resources) =>
                readPoolCloud(plan, pool, resources, () => this.connectCloud(plan.cluster)),
            engine: {
                readState: () =>
                    Promise.resolve({ resources: this.listResources(planned.plan.openstack), pendingCreates: [] }),
                clearPendingCreates: () => record("clear"),
                apply: async (_plan, { add, remove }, confirm) => (await confirm()) && this.apply(add, remove),
            },
            updateCheckout: () => Promise.resolve(),
            holdLock: (work) => (this.failure instanceof SiteLocked ? Promise.reject(this.failure) : work()),
            journal: this.journal,
            saveJournal: () => undefined,
            log: () => undefined,
            now: () => this.nowMs,
        });
    }

    private apply(add: readonly string[], remove: readonly string[]): true {
        const { failure } = this;
        this.failure = undefined;
        if (failure instanceof StackLocked) throw failure;
        this.calls.push(add.length > 0 ? `add ${add.join()}` : `remove ${remove.join()}`);
        for (const host of add) this.machines.set(host, failure === undefined ? {} : undefined);
        if (failure !== undefined) throw failure;
        for (const host of remove) for (const all of [this.machines, this.faults]) all.delete(host);
        return true;
    }

    private connectCloud(cluster: string): OpenStack {
        const metadata = { "pulumi-mesos-site": siteMark(cluster) };
        const servers = [...this.machines.keys()]
            .map((name) => ({ id: name, name, metadata, status: this.faults.get(name) ?? "ACTIVE" }))
            .filter(({ status }) => status !== "DELETED");
        const getUsage = () => Promise.resolve({ cores: { limit: this.coreLimit, used: 2 * this.machines.size } });
        return connectOpenStack({ ...this.project, servers }, { getUsage, ...this.answers });
    }

    private listResources(cloud: SitePlan["openstack"]): RecordedResource[] {
        const record = (type: string, name: string, outputs = {}) => ({
            urn: `x$${type}::${name}`,
            type,
            id: name,
            outputs,
        });
        const { name: alias, generation } = cloud?.images[0] ?? {};
        return [
            record("mesos:index:CloudProject", "project", { project: cloud?.projects[0]?.name, projectId: "p1" }),
            record("mesos:index:Lookup", "image", { kind: "image", alias, generation, found: "first" }),
            ...[...this.machines].flatMap(([host, agent]) => [
                { ...record("openstack:compute/instance:Instance", `${host}-instance`), id: host },
                ...(agent === undefined ? [] : [record("mesos:index:HostConfig", `agent-${host}`)]),
            ]),
        ];
    }

    private readMesos() {
        const slaves = [...this.machines].flatMap(([hostname, agent]) =>
            agent === undefined
                ? []
                : [{ id: hostname, hostname, active: true, resources: { cpus: 2, mem: 2048 }, ...agent }],
        );
        return {
            ...parseAgentList(completeAnswer("/slaves", { slaves }), () => "burst"),
            roles: [],
            frameworks: [],
            maintenance: [],
        };
    }

    public enqueue(count: number, app: Tree = {}): this {
        this.queue = [{ count, app: { id: "/web", cpus: 1, mem: 32, instances: count, ...app } }];
        return this;
    }

    /** Runs a round after each pause. @returns the calls of these rounds */
    public async runAfter(...pausesSec: number[]): Promise<string[]> {
        for (const seconds of pausesSec) {
            this.nowMs += seconds * 1000;
            await this.autoscaler.runRound();
        }
        return this.calls.splice(0);
    }
}

test.each<[what: string, count: number, app: Tree, calls: string[]]>([
    ["three tasks of half an agent", 3, {}, ["add vm1,vm2"]],
    ["more tasks than max holds", 100, {}, ["add vm1,vm2,vm3"]],
    ["one task for each host", 2, { constraints: [["hostname", "UNIQUE"]] }, ["add vm1,vm2"]],
    ["a fixed port", 2, { requirePorts: true, portDefinitions: [{ port: 31000 }] }, ["add vm1,vm2"]],
    ["a certain host", 1, { constraints: [["hostname", "IS", "vm4"]] }, ["add vm4"]],
    ["a task larger than an agent", 1, { mem: 4000 }, []],
    ["another pool's attribute", 1, { constraints: [["rack", "IS", "r1"]] }, []],
    ["reserved resources", 1, { acceptedResourceRoles: ["web"] }, []],
    ["a missing containerizer", 1, { container: { type: "DOCKER" } }, []],
])("growth for %s", async (_what, count, app, calls) => {
    const site = new Simulation().enqueue(count, app);
    expect(await site.runAfter(0, 59)).toEqual([]);
    expect(await site.runAfter(1)).toEqual(calls);
    // Even if the work refuses the new agents.
    expect(await site.runAfter(1000, 1000)).toEqual([]);
    expect(site.autoscaler.status.troubles).toEqual([]);
});

test("the cooldown outlasts a restart", async () => {
    const site = new Simulation().enqueue(1);
    await site.runAfter(0, 60);
    site.machines.set("vm1", busy);
    site.autoscaler = site.start();
    expect(await site.runAfter(0, 100)).toEqual([]);
    expect(site.autoscaler.status.pools[0]?.activity).toBe("adding vm2 in 20 s, after the cooldown");
    expect(await site.runAfter(20)).toEqual(["add vm2"]);
});

test("grows as far as the cloud's quota allows, and reports the rest", async () => {
    const site = new Simulation().enqueue(4);
    site.coreLimit = 3;
    expect(await site.runAfter(0, 60, 200, 200)).toEqual(["add vm1"]);
    expect(site.autoscaler.status.troubles).toEqual([expect.stringContaining("2 more cores are needed, 1 are left")]);
});

test("two pools do not grow for the same work", async () => {
    const other = { hosts: ["vm4"], autoscale: { max: 1 }, resources: { cpus: 2, memMiB: 2048, diskMiB: 4096 } };
    const site = new Simulation({ "pools burst hosts": ["vm[1-3]"], "pools other": other }).enqueue(6);
    expect(await site.runAfter(0, 60, 200, 200)).toEqual(["add vm1,vm2,vm3"]);
    expect(await site.enqueue(7).runAfter(0, 60)).toEqual(["add vm4"]);
});

test.each<[what: string, agent: Tree, min: number]>([
    ["has a task", busy, 0],
    ["has a reservation", { reserved_resources_full: { db: [reservedScalar("cpus", 1)] } }, 0],
    [
        "has a volume on statically reserved disk",
        {
            reserved_resources_full: {
                db: [{ ...volumeResource("db", "marathon"), reservations: [{ type: "STATIC", role: "db" }] }],
            },
        },
        0,
    ],
    ["is down", { active: false }, 0],
    ["is needed for min", {}, 1],
])("removes an idle agent, but not one that %s", async (_what, agent, min) => {
    const site = new Simulation({ "pools burst autoscale min": min });
    site.machines.set("vm1", agent).set("vm2", {});
    expect(await site.runAfter(0, 599)).toEqual([]);
    expect(await site.runAfter(1, 1000, 1000)).toEqual(["remove vm2"]);
});

test("keeps an agent while a queue cannot be read, and when a task starts at the last moment", async () => {
    const site = new Simulation();
    site.machines.set("vm1", {});
    site.unread = ["Marathon is down"];
    expect(await site.runAfter(0, 1000)).toEqual([]);
    site.unread = [];
    site.staysIdle = false;
    expect(await site.runAfter(0, 600)).toEqual(["reopen vm1"]);
});

test("removes what a failed run has left, and tries again", async () => {
    const site = new Simulation().enqueue(1);
    site.failure = new UpdateFailed("No valid host");
    expect(await site.runAfter(0, 60, 1)).toEqual(["add vm1"]);
    expect(site.autoscaler.status.troubles).toEqual(["pool burst: adding vm1 failed: No valid host"]);
    expect(await site.runAfter(120, 120)).toEqual(["remove vm1", "add vm1"]);
});

test("grows in other zones while one is full, and tries that one again when no other is left", async () => {
    const site = new Simulation().enqueue(1);
    site.failure = new UpdateFailed("any text");
    site.faults.set("vm1", "ERROR");
    expect(await site.runAfter(0, 60, 120)).toEqual(["add vm1", "remove vm1"]);
    expect(await site.enqueue(6).runAfter(120)).toEqual(["add vm2,vm3"]);
    expect(await site.runAfter(120)).toEqual(["add vm1"]);
});

test("never asks for a machine in a zone that is down, and names the zone", async () => {
    const site = new Simulation().enqueue(6);
    site.project.zones = ["b", "c"];
    expect(await site.runAfter(0, 60, 200, 200)).toEqual(["add vm2,vm3"]);
    expect(site.autoscaler.status).toMatchObject({
        pools: [{ refusals: [{ hosts: ["vm1", "vm4"] }] }],
        troubles: [expect.stringContaining('cannot grow beyond 2 of 3 machines: the zone "a" is not available')],
    });
    site.project.zones.push("a");
    expect(await site.runAfter(30, 60)).toEqual(["add vm1"]);
});

test("reports a retired image before work waits", async () => {
    const site = new Simulation();
    site.project.images = [];
    await site.runAfter(0);
    expect(site.autoscaler.status.troubles).toEqual([
        expect.stringContaining("0 of 3 machines: there is no image first"),
    ]);
});

describe("a busy machine whose agent is away", () => {
    const prepare = (): Simulation => {
        const site = new Simulation({ "pools burst autoscale": { min: 1, max: 1 } });
        site.machines.set("vm1", { ...busy, active: false });
        site.staysIdle = false;
        return site;
    };

    test.each(["DELETED", "SOFT_DELETED", "ERROR"] as const)("frees its slot if Nova has it as %s", async (fault) => {
        const site = prepare();
        site.faults.set("vm1", fault);
        expect(await site.runAfter(0)).toEqual(["remove vm1"]);
        expect(site.autoscaler.status.pools).toMatchObject([{ hosts: [], cores: { now: 0 } }]);
        expect(await site.runAfter(60, 60)).toEqual([fault === "ERROR" ? "add vm2" : "add vm1"]);
    });

    test("frees its slot if its zone is down", async () => {
        const site = prepare();
        site.project.zones = ["b"];
        expect(await site.runAfter(0, 60, 60)).toEqual(["remove vm1", "add vm2"]);
    });

    const fail = () => Promise.reject(new Error("time-out"));
    test.each<[what: string, answers: Partial<OpenStack>]>([
        ["Nova does not answer", { listServers: fail }],
        ["its cell is down", { getServer: fail }],
        ["the credentials are for another project", { getProject: () => Promise.resolve({ id: "p2", name: "two" }) }],
    ])("stays if %s", async (_what, answers) => {
        const site = prepare();
        site.faults.set("vm1", "DELETED");
        site.answers = answers;
        expect(await site.runAfter(0, 1000, 1000)).toEqual([]);
    });
});

test("a lost machine that cannot be removed does not keep the pool from growing", async () => {
    const site = new Simulation().enqueue(1);
    site.machines.set("vm1", { active: false });
    site.faults.set("vm1", "DELETED");
    site.failure = new UpdateFailed("refused");
    expect(await site.runAfter(0, 120, 120)).toEqual(["remove vm1", "add vm2", "remove vm1"]);
});

test("finishes a killed change, even if its work is gone and the stack is locked for a while", async () => {
    const site = new Simulation().enqueue(1);
    site.failure = new RunKilled("killed");
    await site.runAfter(0, 60);
    site.queue = [];
    site.autoscaler = site.start();
    site.failure = new StackLocked("created by ann@laptop (pid 7)");
    expect(await site.runAfter(120, 1)).toEqual(["clear"]);
    expect(site.autoscaler.status.troubles).toEqual([expect.stringContaining("lock, held by ann@laptop")]);
    expect(await site.runAfter(120)).toEqual(["clear", "add vm1"]);
    expect(site.journal.running).toBeUndefined();
});

test("changes nothing while another command has the site's lock, and names it", async () => {
    const site = new Simulation().enqueue(1);
    site.failure = new SiteLocked({ ...createHolder("reboot"), user: "ann@laptop" });
    expect(await site.runAfter(0, 60, 1)).toEqual([]);
    expect(site.autoscaler.status.troubles).toEqual(['pool burst: adding vm1 waits for "reboot" of ann@laptop']);
    site.failure = undefined;
    expect(await site.runAfter(120)).toEqual(["add vm1"]);
});

test("counts the core-days of the last 24 hours", async () => {
    const site = new Simulation();
    site.machines.set("vm1", busy);
    await site.runAfter(0);
    site.machines.set("vm2", busy);
    await site.runAfter(48 * 3600, 6 * 3600);
    expect(site.autoscaler.status.pools).toMatchObject([{ coreDays: 2.5, cores: { now: 4, atMin: 0, atMax: 6 } }]);
});

test("its status says where an up finds room for apps", async () => {
    const site = new Simulation();
    site.machines.set("vm1", busy).set("vm2", { active: false });
    site.coreLimit = 6;
    await site.runAfter(0);
    expect(site.autoscaler.status.room).toMatchObject({
        free: { vm1: { cpus: 1 }, vm2: { cpus: 0 } },
        refused: ["vm4"],
    });
});
