/** Catalogs and managers over real sockets, with all kinds of failures. */
import type { TlsOptions } from "node:tls";
import { makeAuthority } from "../../../../clients/x509/issue";
import { JobLedger } from "../../../../workloads/workQueue/program/jobs";
import { ManagerWatcher } from "../../../../workloads/workQueue/program/managerWatcher";
import { askManager } from "../../../../workloads/workQueue/program/managers";
import { QueueWatcher } from "../../../../workloads/workQueue/program/queueWatcher";
import { FakeCatalog, FakeManager } from "../../../fakes/workqueue";
import { hostTest } from "../../../support/hostTest";
import { until } from "../../../support/until";
import { MIXED, MIXED_TASKS, RECORDS, SAME, toManager, VINE_TASKS } from "./samples";

const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
    await Promise.all(stops.splice(0).map((stop) => stop()));
});

const startCatalog = async (): Promise<FakeCatalog> => {
    const catalog = await FakeCatalog.start();
    stops.push(() => catalog.stop());
    return catalog;
};
const startManager = async (password?: string, tls?: TlsOptions): Promise<FakeManager> => {
    const manager = await FakeManager.start(password, tls);
    stops.push(() => manager.stop());
    return manager;
};
const now = (): number => Math.floor(Date.now() / 1000);
const record = (port: number, more: object = {}): object => ({ ...SAME, port, lastheardfrom: now(), ...more });
const createWatcher = (...catalogs: FakeCatalog[]): QueueWatcher =>
    new QueueWatcher({
        catalogs: catalogs.map(({ address }) => address),
        projects: /^alirelval_/,
        staleSec: 180,
    });
const OPTIONS = { timeoutMs: 2000 };

describe("a manager", () => {
    test("answers", async () => {
        const one = await startManager();
        one.queue = [SAME];
        expect(await askManager(one.address, "queue_status", OPTIONS)).toEqual([SAME]);
        expect(one.questions).toEqual(["queue_status"]);
    });
    test("with a password answers only to the same password", async () => {
        const one = await startManager("word\n");
        one.queue = [SAME];
        expect(await askManager(one.address, "queue_status", { ...OPTIONS, password: "word\n" })).toEqual([SAME]);
        for (const password of ["word", "other", undefined]) {
            await expect(askManager(one.address, "queue_status", { ...OPTIONS, password })).rejects.toMatchObject({
                kind: "password",
            });
        }
        expect(one.questions).toEqual(["queue_status"]);
    });
    test("without a password is not asked with one", async () => {
        const one = await startManager();
        one.queue = "auth?";
        await expect(askManager(one.address, "queue_status", { ...OPTIONS, password: "word" })).rejects.toMatchObject({
            kind: "password",
        });
    });
    test("may be silent or gone", async () => {
        const one = await startManager();
        one.mute = true;
        await expect(askManager(one.address, "queue_status", { timeoutMs: 50 })).rejects.toMatchObject({
            kind: "unknown",
        });
        const { address } = one;
        await stops.pop()?.();
        await expect(askManager(address, "queue_status", OPTIONS)).rejects.toMatchObject({ kind: "gone" });
    });
});

describe("the watcher", () => {
    test("prefers a manager's own answer to the catalog's older record", async () => {
        const [catalog, one] = [await startCatalog(), await startManager()];
        catalog.records = [record(one.port, { tasks_waiting: 99 })];
        one.queue = [SAME];
        const watcher = createWatcher(catalog);
        expect(await watcher.readBacklogs()).toMatchObject([{ project: "alirelval_same", groups: [{ count: 6 }] }]);
        expect(watcher.managers).toMatchObject([{ waiting: 4, onWorkers: 2 }]);
        await watcher.readBacklogs();
        expect(one.questions).toEqual(["queue_status", "task_status", "queue_status"]);
    });
    test("lists tasks of different sizes, but rarely", async () => {
        const [catalog, one] = [await startCatalog(), await startManager()];
        catalog.records = [record(one.port)];
        one.queue = [{ ...MIXED, project: SAME.project }];
        one.tasks = MIXED_TASKS;
        const watcher = createWatcher(catalog);
        expect((await watcher.readBacklogs())[0]?.groups).toHaveLength(3);
        expect((await watcher.readBacklogs())[0]?.groups).toHaveLength(3);
        expect(one.questions).toEqual(["queue_status", "task_status", "queue_status"]);
    });
    describe("counts the tasks that a manager holds back", () => {
        const [SMALL, LARGE] = ["1c-500m-500d-0g", "4c-500m-500d-0g"];
        const [JOB, QA, MERGE] = [`campaign:${SMALL}:job`, `campaign:${SMALL}:qa`, `campaign:${LARGE}:merge-1`];

        /** Each category has one waiting task. */
        async function watch(left: number, names: readonly string[], tasks: readonly object[], isCampaign = true) {
            const one = await startManager();
            const categories = names.map((name) => ({ category: name, tasks_waiting: 1 }));
            one.queue = [{ ...SAME, categories, tasks_left: left, tasks_waiting: names.length, tasks_on_workers: 0 }];
            one.tasks = tasks;
            const declared = isCampaign ? { host: "127.0.0.1", port: one.port } : undefined;
            const manager = { ...toManager(record(one.port)), addresses: [one.address], declared };
            const { queue, groups = [] } = (await new ManagerWatcher(undefined, new JobLedger()).read(manager)) ?? {};
            const counts = groups.map(({ workerSize, count }) => `${count} × ${workerSize}`);
            return { waiting: queue?.waiting, counts, questions: one.questions };
        }

        test("without listing them if all have one size, and without the placeholder", async () => {
            expect(await watch(98, [JOB, QA, "withdrawn"], [])).toEqual({
                waiting: 100,
                counts: [`100 × ${SMALL}`],
                questions: ["queue_status"],
            });
        });
        test("by step, also for one whose tasks have all been taken", async () => {
            const tasks = [
                { taskid: 1, category: MERGE, state: "RUNNING", tag: "1 left=10" },
                { taskid: 2, category: JOB, state: "WAITING", tag: "2 left=90" },
                { taskid: 3, category: JOB, state: "RUNNING", tag: "3 left=5" },
            ];
            expect((await watch(100, [JOB, MERGE], tasks)).counts).toEqual([`91 × ${SMALL}`, `11 × ${LARGE}`]);
        });
        test("but not those of other managers, which may not be ready and cannot choose their sizes", async () => {
            const { waiting, counts } = await watch(98, [JOB], MIXED_TASKS.slice(0, 1), false);
            expect([waiting, counts]).toEqual([1, ["1 × undefined"]]);
        });
    });
    test("ignores managers that have ended, and gives no workers to those that are silent or have another password", async () => {
        const catalog = await startCatalog();
        const [gone, mute, locked] = [await startManager(), await startManager(), await startManager("word")];
        mute.mute = true;
        catalog.records = [gone, mute, locked].map(({ port }) => record(port));
        await gone.stop();
        const watcher = createWatcher(catalog);
        expect(await watcher.readBacklogs()).toEqual([]);
        expect(watcher.managers.map(({ waiting, error }) => [waiting, error?.replace(/^\S+ /, "")])).toEqual([
            [0, "no answer within 2000 ms"],
            [0, expect.stringContaining("password")],
        ]);
        await gone.stop().catch(() => undefined);
    });
    hostTest()("counts a manager once, at its own address, if a stranger's record names that too", async () => {
        const [catalog, one] = [await startCatalog(), await startManager()];
        one.queue = [SAME];
        const stranger = record(one.port, { address: "127.0.0.2", network_interfaces: [{ host: "127.0.0.1" }] });
        catalog.records = [record(one.port), stranger];
        expect(await createWatcher(catalog).readBacklogs()).toMatchObject([{ manager: { address: one.address } }]);
    });
    test("ignores old records", async () => {
        const [catalog, one] = [await startCatalog(), await startManager()];
        catalog.records = [record(one.port, { lastheardfrom: now() - 200 })];
        expect(await createWatcher(catalog).readBacklogs()).toEqual([]);
    });
    test("combines catalogs, and keeps the known managers while no catalog answers", async () => {
        const [first, second] = [await startCatalog(), await startCatalog()];
        const [one, two] = [await startManager(), await startManager()];
        one.queue = two.queue = [SAME];
        first.records = [record(one.port)];
        second.records = [record(one.port), record(two.port)];
        const watcher = createWatcher(first, second);
        expect(await watcher.readBacklogs()).toHaveLength(2);
        first.status = second.status = 500;
        expect(await watcher.readBacklogs()).toHaveLength(2);
        expect(watcher.catalogs.map(({ error }) => error)).toEqual(["HTTP status 500", "HTTP status 500"]);
    });
});

describe("managers of CCTools 7.16", () => {
    /** Lists the manager with a real record, but with addresses on loopback only. */
    async function watch(manager: FakeManager, real: object, more: object = {}) {
        const catalog = await startCatalog();
        const listed = {
            ...real,
            project: "alirelval_new",
            port: manager.port,
            lastheardfrom: now(),
            network_interfaces: [],
            ...more,
        };
        catalog.records = manager.queue = [listed];
        return { catalog, listed, watcher: createWatcher(catalog) };
    }
    const readGroups = async (watcher: QueueWatcher) => (await watcher.readBacklogs())[0]?.groups;
    const VINE_GROUPS = [
        { size: { cores: 8 }, count: 1 },
        { size: { cores: 1 }, count: 3 },
    ];

    test("are asked with TLS if their record says so", async () => {
        const { key, certificate } = await makeAuthority(
            { organisation: "test", name: "manager", days: 1 },
            Date.now(),
        );
        const one = await startManager(undefined, { key, cert: certificate });
        await (await watch(one, RECORDS.tls716)).watcher.readBacklogs();
        expect(one.questions).toEqual(["queue_status", "task_status"]);
    });
    test("get workers only when their first answer arrives", async () => {
        const one = await startManager();
        one.mute = true;
        one.tasks = VINE_TASKS;
        const { watcher } = await watch(one, RECORDS.tls716, { ssl: false });
        expect(await readGroups(watcher)).toBeUndefined();
        one.resume();
        await until(() => one.questions.length === 2);
        await until(async () => (await readGroups(watcher))?.length === 2);
    });
    test("of TaskVine are listed, and keep their last list while they are busy", async () => {
        const one = await startManager();
        one.tasks = VINE_TASKS;
        const { watcher, catalog, listed } = await watch(one, RECORDS.vine716);
        expect(await readGroups(watcher)).toEqual(VINE_GROUPS);
        expect(one.questions).toEqual(["manager_status", "task_status"]);
        one.mute = true;
        catalog.records = [{ ...listed, lastheardfrom: now() + 1, tasks_waiting: 800 }];
        expect(await readGroups(watcher)).toEqual(VINE_GROUPS);
    });
    // Only on Linux is 127.0.0.2 this machine, which refuses at once.
    hostTest().each(["address", "host"])("are found by the %s of an interface", async (field) => {
        const one = await startManager();
        const { watcher } = await watch(one, RECORDS.workQueue716, {
            address: "127.0.0.2",
            network_interfaces: [{ [field]: "127.0.0.1" }],
        });
        await watcher.readBacklogs();
        expect(watcher.managers).toMatchObject([{ address: one.address, waiting: 3, error: undefined }]);
    });
    test("are reported if they keep reporting, but their address leads elsewhere", async () => {
        const one = await startManager();
        const { watcher, catalog, listed } = await watch(one, RECORDS.workQueue716);
        one.queue = [SAME];
        expect(await watcher.readBacklogs()).toEqual([]);
        catalog.records = [{ ...listed, lastheardfrom: now() + 60 }];
        expect(await watcher.readBacklogs()).toEqual([]);
        expect(watcher.managers[0]?.error).toBe(
            `cannot reach the manager at ${one.address}: a different manager answers at this address`,
        );
    });
    test("get no workers if an older manager of another kind has their name", async () => {
        const [one, older] = [await startManager(), await startManager()];
        const { watcher, catalog, listed } = await watch(one, RECORDS.vine716);
        older.queue = [{ ...SAME, project: listed.project }];
        catalog.records = [listed, record(older.port, { project: listed.project })];
        expect(await watcher.readBacklogs()).toMatchObject([{ manager: { system: "Work Queue" } }]);
        expect(watcher.managers[0]?.error).toContain("rename one of them");
    });
});
