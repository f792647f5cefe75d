/** The store as a framework, with the planned settings, the fake master, and the clients that read it. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { openStore } from "../../../../cli/build/launchers";
import { selectBuild } from "../../../../cli/build/selectBuild";
import { findOwner } from "../../../../clients/mesos/taskOwner";
import type { TaskInfo } from "../../../../clients/scheduler";
import type { JsonObject } from "../../../../common/json";
import { connectQueue } from "../../../../programs/sharing/queues";
import { planSite } from "../../../../site";
import { listReportedWork } from "../../../../site/workloads/workload";
import { RunList } from "../../../../workloads/builds/program/launcher/runList";
import { type Job, launcherSchema } from "../../../../workloads/builds/program/launcher/settings";
import { formatStoreMetrics, formatStorePage } from "../../../../workloads/builds/program/report";
import { startPageServer } from "../../../../workloads/builds/program/serve";
import { buildSchema, storeSchema } from "../../../../workloads/builds/program/settings";
import { Store } from "../../../../workloads/builds/program/store";
import { stopServer } from "../../../fakes/httpFake";
import { until } from "../../../support/until";
import { Cluster } from "./cluster";
import { launcherSettingsOf, buildSite } from "./launcherSite";

const JOB = "builds.o2-tag.el9";
const settings = launcherSettingsOf(buildSite());
const planned = planSite(buildSite());
if ("issues" in planned) throw new Error("the site has errors");
const { site, plan } = planned;

let dir: string;
beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "launcher-"));
    process.env["HOST"] = "store1";
});
afterEach(() => {
    rmSync(dir, { recursive: true });
    delete process.env["HOST"];
});

test("a store that has moved stops the builds that report to its old address, and keeps those that wait", () => {
    const open = (address: string): RunList => {
        const list = new RunList(join(dir, "runs.json"), () => undefined);
        list.jobs = launcherSchema.parse(settings).jobs;
        list.followMove(address, 0);
        return list;
    };
    const first = open("10.0.0.1:8731");
    const [id] = [first.start({ job: JOB, cause: "request" }, 0), first.start({ job: JOB, cause: "request" }, 0)];
    first.put({ job: JOB, id, createdMs: 0, cause: "request", task: { id: "t", state: "running", agentId: "a" } });
    const listStopping = (address: string) => open(address).runs.map(({ isStopping }) => isStopping);
    expect(listStopping("10.0.0.1:8731")).toEqual([undefined, undefined]);
    expect(listStopping("10.0.0.2:8731")).toEqual([true, undefined]);
    expect(open("10.0.0.2:8731").mishaps).toMatchObject([
        { run: id, text: "was stopped, because the store has moved" },
    ]);
});

describe("a schedule at 01:00 in Zurich", () => {
    const DAILY = "builds.daily.el9";
    /** Each call is a new process. @returns the times at which the runs of the list were created */
    function advanceAt(time: string, isBuilding = false): { list: RunList; runs: string[] } {
        const list = new RunList(join(dir, "runs.json"), () => undefined);
        list.jobs = { [DAILY]: launcherSchema.parse(settings).jobs[DAILY] as Job };
        list.advance(Date.parse(time), () => isBuilding);
        return { list, runs: list.runs.map(({ createdMs }) => new Date(createdMs).toISOString().slice(0, 16)) };
    }

    test("starts one run at that time, in winter and in summer", () => {
        expect(advanceAt("2027-03-27T23:59:59Z").runs).toEqual([]);
        expect(advanceAt("2027-03-28T00:00:01Z").runs).toEqual(["2027-03-28T00:00"]);
        const { list, runs } = advanceAt("2027-03-28T00:00:02Z");
        expect(runs).toHaveLength(1);
        expect(list.findDueMs(DAILY)).toBe(Date.parse("2027-03-28T23:00Z"));
    });

    test.each([
        ["2027-01-05T01:59Z", 1, undefined],
        ["2027-01-09T01:59Z", 1, undefined],
        ["2027-01-05T02:01Z", 0, "was skipped: the store was down when it was due"],
    ])("a store that returns at %s starts %i run", (time, count, mishap) => {
        advanceAt("2027-01-04T12:00Z");
        const { list, runs } = advanceAt(time);
        expect([runs.length, list.mishaps[0]?.text]).toEqual([count, mishap]);
    });

    test.each(["the store", "Metronome"])("starts no run beside one that %s has launched", (launcher) => {
        const { list: before } = advanceAt("2027-01-04T12:00Z");
        const task = { id: "t", state: "running" } as const;
        if (launcher === "the store") before.put({ job: DAILY, id: "1", createdMs: 0, cause: "request", task });
        const { list, runs } = advanceAt("2027-01-05T00:00Z", launcher === "Metronome");
        expect(runs).not.toContain("2027-01-05T00:00");
        expect(list.mishaps).toMatchObject([{ text: "was skipped: the run before it had not ended" }]);
    });

    test("takes a job over from Metronome when it is first due, and for good", () => {
        const { list } = advanceAt("2027-01-04T12:00Z");
        const hasTakenOverAt = (time: string): boolean => list.hasTakenOver(DAILY, Date.parse(time));
        expect(["2027-01-04T23:59:59Z", "2027-01-05T00:00Z"].map(hasTakenOverAt)).toEqual([false, true]);
        advanceAt("2027-01-05T00:00Z");
        const later = advanceAt("2027-01-05T03:00Z");
        expect([later.runs, later.list.hasTakenOver(DAILY, 0), later.list.hasTakenOver(JOB, 0)]).toEqual([
            [],
            true,
            false,
        ]);
    });

    test("gives up a run that finds no builder in time", () => {
        advanceAt("2027-01-04T12:00Z");
        advanceAt("2027-01-05T00:00Z");
        expect(advanceAt("2027-01-05T02:00Z").runs).toHaveLength(1);
        const { list, runs } = advanceAt("2027-01-05T02:01Z");
        expect([runs, list.mishaps[0]?.text]).toEqual([[], expect.stringMatching(/^found no builder in 2 h/)]);
    });
});

describe("with Mesos", () => {
    let cluster: Cluster;
    let store: Store;
    let server: Server;
    let timer: NodeJS.Timeout;
    let page: string;

    const write = (name: string, text: string): void => writeFileSync(join(dir, name), text, { mode: 0o600 });
    const writeSettings = (changes: object = {}): void => {
        const local = { masters: [cluster.master.address], secretFile: join(dir, "secret"), tls: undefined };
        write("launcher.json", JSON.stringify({ ...settings, ...local, ...changes }));
    };

    async function startStore(): Promise<void> {
        const config = storeSchema.parse({
            ...{ dir, ports: { rsync: 1, git: 2, page: 3 }, user: "b", secretsFile: "/s", freeMiB: 1 },
            mirror: { everySec: 600, sources: {} },
            launcher: { settingsFile: join(dir, "launcher.json"), tokenFile: join(dir, "token") },
        });
        store = new Store({ config, version: "test", log: () => undefined });
        server = await startPageServer(0, store);
        page = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
        timer = setInterval(() => void store.launcher?.advance(), 50);
    }

    async function stopStore(): Promise<void> {
        clearInterval(timer);
        await store.launcher?.stop();
        await stopServer(server);
    }

    beforeEach(async () => {
        cluster = await Cluster.start();
        write("secret", "first");
        write("token", "token");
        writeSettings({ jobs: { [JOB]: settings.jobs[JOB] } });
        await startStore();
    });
    afterEach(async () => {
        await stopStore();
        await cluster.stop();
    });

    const client = () => openStore({ page, token: "token" });
    const listStates = async () => (await client().listRuns(JOB)).map(({ tasks }) => tasks?.[0]?.status);
    const awaitStates = (...states: string[]) => until(async () => (await listStates()).join() === states.join());
    const lastTask = (): string => cluster.launched.at(-1)?.task_id.value ?? "";
    const variableOf = ({ command }: TaskInfo, wanted: string): string =>
        command?.environment?.variables.find(({ name }) => name === wanted)?.value ?? "";
    const describeBuild = () =>
        listReportedWork(site, plan)
            .find(({ name }) => name === "o2-tag.el9")
            ?.describe(JSON.parse(JSON.stringify(store.status())) as JsonObject);

    async function startBuild(): Promise<string> {
        const run = await client().startRun(JOB);
        await awaitStates("TASK_RUNNING");
        return run;
    }

    test("a candidate becomes a task of its size and user, which `logs` and drains take for a job", async () => {
        const { jobId, variant } = selectBuild(site, plan, "o2-tag", { tags: { O2: "v2" } });
        const run = await openStore({ page, token: "token" }, variant).startRun(jobId);
        await until(() => cluster.launched.length > 0);
        const [task] = cluster.launched as [TaskInfo];
        expect(findOwner(task.task_id.value, "builds", false)).toEqual({
            kind: "job",
            name: "builds.o2-tag.now.el9",
            run,
        });
        expect(task).toMatchObject({
            command: { user: "mesos-build", value: "exec /usr/bin/mesos-builds build" },
            kill_policy: { grace_period: { nanoseconds: 60e9 } },
        });
        expect(task.resources.map(({ name, scalar }) => `${name} ${scalar?.value}`)).toEqual([
            ...["cpus 20", "mem 40000", "disk 200000"],
        ]);
        expect(buildSchema.parse(JSON.parse(variableOf(task, "MESOS_BUILD")))).toEqual({
            ...buildSchema.parse(settings.jobs[JOB]?.build),
            ...{ name: "o2-tag.now.el9", tags: { O2: "v2" } },
        });
        expect(variableOf(task, "MESOS_TASK_ID")).toBe(task.task_id.value);
        expect(task.labels).toEqual({ labels: [{ key: "pulumi-mesos-scheduler-host", value: "store1" }] });
    });

    test("a run waits for its pool and for the end of maintenance, and says so to filling work and to `status`", async () => {
        cluster.offer = { attributes: [] };
        await client().startRun(JOB);
        await until(() => store.status().launcher?.master !== undefined);
        await sleep(1500);
        cluster.offer = { unavailability: { start: { nanoseconds: 0 } } };
        await sleep(300);
        const queue = connectQueue({ title: "store", kind: "framework", urls: [`${page}launcher`] }, jest.fn());
        const constraints = [{ field: "architecture", operator: "IS", value: "slc9_x86-64" }];
        expect(await queue.read()).toMatchObject([
            { name: `job ${JOB}`, count: 1, demand: { cpus: 20, role: "builds", constraints } },
        ]);
        expect(describeBuild()).toMatchObject({
            ...{ state: "busy", text: "1 run waiting for a builder; no result yet", waiting: { length: 1 } },
        });
        expect(formatStorePage(store.status())).toContain("waits for a builder");
        cluster.offer = {};
        await awaitStates("TASK_RUNNING");
        expect(await queue.read()).toEqual([]);
    });

    test("a task that fails before it reports is a failure until the next one runs", async () => {
        await startBuild();
        cluster.update(lastTask(), "TASK_FAILED", { message: "Command exited with status 127" });
        await awaitStates();
        expect(describeBuild()).toMatchObject({
            state: "failing",
            causes: [{ text: expect.stringContaining("on build01 with TASK_FAILED: Command exited") as string }],
        });
        expect(formatStoreMetrics(store.status())).toContain('builds_skipped{build="o2-tag.el9"} 1');
        await startBuild();
        expect(describeBuild()?.state).toBe("busy");
    });

    test.each(["its list", "only Mesos"])(
        "after a restart, a build that %s knows goes on, and can be stopped",
        async (who) => {
            const run = await startBuild();
            await stopStore();
            if (who === "only Mesos") rmSync(join(dir, "launcher/runs.json"));
            await startStore();
            await until(() => cluster.master.subscriptions.length === 2);
            await awaitStates("TASK_RUNNING");
            await client().stopRun(JOB, run);
            await awaitStates();
            expect(cluster.master.subscriptions[1]?.framework_id).toEqual({ value: cluster.master.frameworkId });
            expect([cluster.launched.length, cluster.killed, describeBuild()?.state]).toEqual([1, [lastTask()], "ok"]);
        },
    );

    test.each([
        ["never reached Mesos is repeated", false, 2],
        ["Mesos has forgotten is not repeated if its builder has reported", true, 1],
    ])("a launch that %s", async (_title, hasReported, launches) => {
        const { onLaunch } = cluster;
        cluster.onLaunch = () => (cluster.onLaunch = onLaunch);
        await client().startRun(JOB);
        await until(() => cluster.launched.length === 1);
        await stopStore();
        const record = { run: "r", build: "o2-tag.el9", task: lastTask(), state: "published", packages: [] };
        mkdirSync(join(dir, "results/r"));
        if (hasReported) write("results/r/run.json", JSON.stringify(record));
        await startStore();
        await (hasReported ? awaitStates() : awaitStates("TASK_RUNNING"));
        expect(cluster.launched).toHaveLength(launches);
    });

    test("a task that does not start is replaced", async () => {
        writeSettings({ jobs: { [JOB]: settings.jobs[JOB] }, startSec: 1.5 });
        const { onLaunch } = cluster;
        cluster.onLaunch = () => (cluster.onLaunch = onLaunch);
        await startBuild();
        expect(cluster.killed).toEqual([cluster.launched[0]?.task_id.value]);
    });

    test("a run that was stopped on a lost host is no longer active, and is killed until its task has ended", async () => {
        const run = await startBuild();
        cluster.onKill = () => undefined;
        cluster.update(lastTask(), "TASK_UNREACHABLE");
        await awaitStates("TASK_UNREACHABLE");
        await client().stopRun(JOB, run);
        expect(await listStates()).toEqual([]);
        await stopStore();
        cluster.killed.length = 0;
        cluster.update(lastTask(), "TASK_RUNNING");
        await startStore();
        await until(() => cluster.killed.includes(lastTask()));
    });

    test("a refused secret is a trouble until `up` brings the new one", async () => {
        await startBuild();
        await stopStore();
        cluster.master.refusals.push({ status: 401 });
        await startStore();
        await until(() => store.status().troubles.join().startsWith("cannot launch builds"));
        write("secret", "second");
        await until(() => store.status().troubles.length === 0);
        expect(cluster.master.authorizations.at(-1)).toBe(`Basic ${btoa("builds:second")}`);
        expect(await listStates()).toEqual(["TASK_RUNNING"]);
    });

    test("a framework that Mesos has removed registers anew", async () => {
        await startBuild();
        cluster.tasks.clear();
        cluster.master.send({ type: "ERROR", error: { message: "Framework has been removed" } });
        await awaitStates();
        expect(cluster.master.subscriptions.at(-1)?.framework_id).toBeUndefined();
        await startBuild();
    });

    test("another principal registers as another framework", async () => {
        await startBuild();
        writeSettings({ principal: "farm" });
        await until(() => cluster.master.subscriptions.length === 2);
        expect(cluster.master.subscriptions[1]?.framework_id).toBeUndefined();
    });

    test("nothing starts without the token, or for a job that is not declared", async () => {
        await expect(openStore({ page, token: "other" }).startRun(JOB)).rejects.toThrow("refuses the stack's token");
        await expect(client().startRun("builds.new.el9")).rejects.toThrow("does not have the job builds.new.el9");
        const headers = { Authorization: "Bearer token" };
        for (const body of ["{", JSON.stringify({ of: JOB, user: "root" })])
            expect((await fetch(`${page}launcher/jobs/x/runs`, { method: "POST", headers, body })).status).toBe(400);
        expect(store.status().launcher?.runs).toEqual([]);
    });
});
