/** The scheduler with masters that fail in various ways, over real HTTP. */
import type { Offer, SchedulerOptions, TaskReference, TaskStatus } from "../../../../clients/scheduler";
import {
    launchTasks,
    type LeaderDetector,
    MastersList,
    MemoryIdStore,
    Scheduler,
    SubscriptionEnded,
} from "../../../../clients/scheduler";
import { encodeRecord } from "../../../../clients/scheduler/recordIo";
import { FakeMaster } from "../../../fakes/master";

let master: FakeMaster;
let other: FakeMaster;
let stops: (() => Promise<void>)[] = [];

beforeEach(async () => {
    master = await FakeMaster.start();
    other = await FakeMaster.start();
});
afterEach(async () => {
    await Promise.all(stops.map((stop) => stop()));
    stops = [];
    await Promise.all([master.stop(), other.stop()]);
});

class Heard {
    public readonly offers: Offer[] = [];
    public readonly updates: TaskStatus[] = [];
    public readonly subscribed: string[] = [];
    public readonly disconnected: string[] = [];
    public readonly log: string[] = [];
    public tasks: TaskReference[] = [];
    public onUpdate: (status: TaskStatus) => void | Promise<void> = () => undefined;
    private waiters: (() => void)[] = [];

    public note = (): void => this.waiters.splice(0).forEach((wake) => wake());

    public async until(test: (heard: this) => boolean): Promise<void> {
        while (!test(this)) {
            await new Promise<void>((resolve) => this.waiters.push(resolve));
        }
    }
}

function scheduler(more: Partial<SchedulerOptions> = {}): { scheduler: Scheduler; heard: Heard; store: MemoryIdStore } {
    const heard = new Heard();
    const store = new MemoryIdStore();
    const made = new Scheduler({
        masters: new MastersList([master.address, other.address]),
        framework: { name: "tests", user: "root", roles: ["a", "b"] },
        store,
        backoff: { baseMs: 1, maxMs: 4 },
        reconcile: { baseMs: 5, maxMs: 10 },
        log: (line) => (heard.log.push(line), heard.note()),
        handler: {
            onSubscribed: (_id, address) => (heard.subscribed.push(address), heard.note()),
            onOffers: (offers) => (heard.offers.push(...offers), heard.note()),
            onUpdate: async (status) => {
                heard.updates.push(status);
                heard.note();
                await heard.onUpdate(status);
            },
            onDisconnected: (reason) => (heard.disconnected.push(reason), heard.note()),
            listTasks: () => heard.tasks,
        },
        ...more,
    });
    stops.push(() => made.stop());
    return { scheduler: made, heard, store: (more.store as MemoryIdStore | undefined) ?? store };
}

const offer = (id: string): Offer => ({
    id: { value: id },
    framework_id: { value: "framework-1" },
    agent_id: { value: "agent-1" },
    hostname: "host-1",
    resources: [{ name: "cpus", type: "SCALAR", scalar: { value: 1 } }],
});
const update = (task: string, state: TaskStatus["state"], uuid?: string): TaskStatus => ({
    task_id: { value: task },
    agent_id: { value: "agent-1" },
    state,
    ...(uuid !== undefined && { uuid }),
});
const sendUpdate = (to: FakeMaster, status: TaskStatus): void => to.send({ type: "UPDATE", update: { status } });
const typesOf = (at: FakeMaster): string[] => at.calls.map(({ type }) => type);

test("subscribes with the framework's description, stores its id, and requests the states of all tasks", async () => {
    const { scheduler: made, heard, store } = scheduler({ credential: { principal: "p", secret: "s:ecret" } });
    await made.start();
    expect([made.frameworkId, store.id, made.master]).toEqual(["framework-1", "framework-1", master.address]);
    expect(master.subscriptions[0]?.["subscribe"]).toEqual({
        framework_info: {
            user: "root",
            name: "tests",
            roles: ["a", "b"],
            principal: "p",
            checkpoint: true,
            failover_timeout: 604800,
            capabilities: ["MULTI_ROLE", "RESERVATION_REFINEMENT", "TASK_KILLING_STATE", "PARTITION_AWARE"].map(
                (type) => ({ type }),
            ),
        },
        suppressed_roles: [],
    });
    expect(master.authorizations).toEqual([`Basic ${Buffer.from("p:s:ecret").toString("base64")}`]);
    await master.until(({ calls }) => calls.length > 0);
    expect(master.calls[0]).toEqual({
        type: "RECONCILE",
        reconcile: { tasks: [] },
        framework_id: { value: "framework-1" },
    });
    expect(heard.subscribed).toEqual([master.address]);
});

test("a stored id is sent in both places that Mesos requires", async () => {
    const { scheduler: made } = scheduler({ store: new MemoryIdStore("old-1") });
    await made.start();
    expect(master.subscriptions[0]).toMatchObject({
        framework_id: { value: "old-1" },
        subscribe: { framework_info: { id: { value: "old-1" } } },
    });
    expect(made.frameworkId).toBe("old-1");
});

test("the id is stored before the first offers arrive", async () => {
    const order: string[] = [];
    const store = new MemoryIdStore();
    const slow = {
        location: "a slow place",
        loadId: () => store.loadId(),
        clearId: () => store.clearId(),
        saveId: async (id: string) => {
            await new Promise((resolve) => setImmediate(resolve));
            order.push("stored");
            await store.saveId(id);
        },
    };
    const { scheduler: made } = scheduler({
        store: slow,
        handler: { onOffers: () => void order.push("offered"), onUpdate: () => undefined, listTasks: () => [] },
    });
    const started = made.start();
    await master.until(({ subscriptions }) => subscriptions.length > 0);
    master.send({ type: "OFFERS", offers: { offers: [offer("o1")] } });
    master.send({ type: "OFFERS", offers: { offers: [offer("o2")] } });
    await started;
    await master.until(({ calls }) => calls.length > 0);
    while (order.length < 3) {
        await new Promise((resolve) => setImmediate(resolve));
    }
    expect(order).toEqual(["stored", "offered", "offered"]);
});

test("an id that cannot be stored ends the subscription", async () => {
    const store = {
        location: "/full/disk",
        loadId: () => Promise.resolve(undefined),
        saveId: () => Promise.reject(new Error("no space")),
        clearId: () => Promise.resolve(),
    };
    const { scheduler: made } = scheduler({ store });
    await expect(made.start()).rejects.toThrow("the framework's id cannot be written to /full/disk: Error: no space");
});

test("calls have the form of Mesos' API", async () => {
    const { scheduler: made } = scheduler();
    await made.start();
    await master.until(({ calls }) => calls.length === 1);
    const task = { name: "t", task_id: { value: "t" }, agent_id: { value: "agent-1" }, resources: [] };
    await made.acceptOffers([{ value: "o1" }], [launchTasks(task)]);
    await made.declineOffers([{ value: "o2" }], 60);
    await made.suppressOffers(["b"]);
    await made.reviveOffers(["b"]);
    await made.killTask("t", "agent-1", 2);
    await made.shutdownExecutor("e", "agent-1");
    await made.sendMessage("agent-1", "e", Buffer.from("hello"));
    const id = { framework_id: { value: "framework-1" } };
    expect(master.calls.slice(1)).toEqual([
        {
            type: "ACCEPT",
            accept: {
                offer_ids: [{ value: "o1" }],
                operations: [{ type: "LAUNCH", launch: { task_infos: [task] } }],
                filters: { refuse_seconds: 5 },
            },
            ...id,
        },
        { type: "DECLINE", decline: { offer_ids: [{ value: "o2" }], filters: { refuse_seconds: 60 } }, ...id },
        { type: "SUPPRESS", suppress: { roles: ["b"] }, ...id },
        { type: "REVIVE", revive: { roles: ["b"] }, ...id },
        {
            type: "KILL",
            kill: {
                task_id: { value: "t" },
                agent_id: { value: "agent-1" },
                kill_policy: { grace_period: { nanoseconds: 2e9 } },
            },
            ...id,
        },
        { type: "SHUTDOWN", shutdown: { executor_id: { value: "e" }, agent_id: { value: "agent-1" } }, ...id },
        {
            type: "MESSAGE",
            message: { agent_id: { value: "agent-1" }, executor_id: { value: "e" }, data: "aGVsbG8=" },
            ...id,
        },
    ]);
});

describe("updates", () => {
    test("are acknowledged after they were handled, if they have a UUID", async () => {
        const { scheduler: made, heard } = scheduler();
        await made.start();
        const seen: [string, string[]][] = [];
        heard.onUpdate = ({ state }) => void seen.push([state, typesOf(master)]);
        sendUpdate(master, update("t", "TASK_STARTING", "u1"));
        sendUpdate(master, update("t", "TASK_RUNNING"));
        sendUpdate(master, update("t", "TASK_FINISHED", "u2"));
        await master.until(({ calls }) => calls.length === 3);
        expect(seen).toEqual([
            ["TASK_STARTING", ["RECONCILE"]],
            ["TASK_RUNNING", ["RECONCILE", "ACKNOWLEDGE"]],
            ["TASK_FINISHED", ["RECONCILE", "ACKNOWLEDGE"]],
        ]);
        expect(master.calls.slice(1).map((call) => call["acknowledge"])).toEqual(
            ["u1", "u2"].map((uuid) => ({ agent_id: { value: "agent-1" }, task_id: { value: "t" }, uuid })),
        );
    });

    test("are handled once when they are repeated, and acknowledged again", async () => {
        const { scheduler: made, heard } = scheduler();
        await made.start();
        sendUpdate(master, update("t", "TASK_RUNNING", "u1"));
        sendUpdate(master, update("t", "TASK_RUNNING", "u1"));
        await master.until(({ calls }) => calls.length === 3);
        expect([heard.updates.length, typesOf(master)]).toEqual([1, ["RECONCILE", "ACKNOWLEDGE", "ACKNOWLEDGE"]]);
    });

    test("are not acknowledged when their handler fails, so that Mesos repeats them", async () => {
        const { scheduler: made, heard } = scheduler();
        await made.start();
        heard.onUpdate = () => Promise.reject(new Error("the disk is full"));
        sendUpdate(master, update("t", "TASK_FAILED", "u1"));
        await heard.until(({ log }) =>
            log.some((line) => line.includes("TASK_FAILED of t was not handled: Error: the disk is full")),
        );
        heard.onUpdate = () => undefined;
        sendUpdate(master, update("t", "TASK_FAILED", "u1"));
        await master.until(({ calls }) => calls.length === 2);
        expect([heard.updates.length, typesOf(master)]).toEqual([2, ["RECONCILE", "ACKNOWLEDGE"]]);
    });
});

describe("reconciliation", () => {
    const task = (id: string): TaskReference => ({ task_id: { value: id }, agent_id: { value: "agent-1" } });

    test("requests the states of known tasks until each is answered", async () => {
        const { scheduler: made, heard } = scheduler();
        heard.tasks = [task("t1"), task("t2")];
        await made.start();
        await master.until(({ calls }) => calls.length === 2);
        expect(master.calls.map((call) => call["reconcile"])).toEqual([
            { tasks: [task("t1"), task("t2")] },
            { tasks: [] },
        ]);
        sendUpdate(master, { ...update("t1", "TASK_RUNNING"), reason: "REASON_RECONCILIATION" });
        await master.until(
            ({ calls }) =>
                JSON.stringify(calls[calls.length - 1]?.["reconcile"]) === JSON.stringify({ tasks: [task("t2")] }),
        );
        sendUpdate(master, { ...update("t2", "TASK_UNKNOWN"), reason: "REASON_RECONCILIATION" });
        await heard.until(({ updates }) => updates.length === 2);
        const asked = master.calls.length;
        await new Promise((resolve) => setTimeout(resolve, 50));
        expect(master.calls.length - asked).toBeLessThanOrEqual(1);
    });

    test("starts again with the next leader", async () => {
        const { scheduler: made, heard } = scheduler();
        await made.start();
        heard.tasks = [task("t1")];
        await master.until(({ calls }) => calls.length === 1);
        master.endStream();
        await other.until(({ calls }) => calls.length >= 2);
        expect(other.calls.slice(0, 2).map((call) => call["reconcile"])).toEqual([
            { tasks: [task("t1")] },
            { tasks: [] },
        ]);
    });
});

describe("a lost subscription is renewed with the same id after", () => {
    const LOSSES: [string, (at: FakeMaster) => void, string][] = [
        ["the end of the stream", (at) => at.endStream(), "the stream has ended"],
        ["a broken connection", (at) => at.cut(), ""],
        [
            "the end of the stream within a record",
            (at) => {
                at.write(encodeRecord(JSON.stringify({ type: "HEARTBEAT" })).subarray(0, 7));
                setImmediate(() => setImmediate(() => at.endStream()));
            },
            "the stream was cut within an event",
        ],
        ["data that is not RecordIO", (at) => at.write(Buffer.from("<html>\n")), 'not a RecordIO stream: "<html>"'],
        ["a record that is not JSON", (at) => at.write(encodeRecord("{]")), "invalid event"],
        [
            "a record that is too long",
            (at) => at.write(Buffer.from("99999\n")),
            "a record of 99999 bytes: the limit is 9000",
        ],
    ];

    test.each(LOSSES)("%s", async (_, fail, reason) => {
        const { scheduler: made, heard } = scheduler({ maxRecordBytes: 9000 });
        await made.start();
        fail(master);
        await heard.until(({ subscribed }) => subscribed.length === 2);
        expect(heard.disconnected).toEqual([expect.stringContaining(reason)]);
        expect(other.subscriptions[0]?.framework_id).toEqual({ value: "framework-1" });
        expect(made.master).toBe(other.address);
    });

    test("missing heartbeats", async () => {
        master.heartbeatSec = 0.05;
        const { scheduler: made, heard } = scheduler();
        await made.start();
        await heard.until(({ disconnected }) => disconnected.length > 0);
        expect(heard.disconnected[0]).toBe(`no data from ${master.address} for 0.1 s`);
        await heard.until(({ subscribed }) => subscribed.length >= 2);
    });

    test("late heartbeats do not end it", async () => {
        master.heartbeatSec = 0.1;
        const { scheduler: made, heard } = scheduler({ missedHeartbeats: 20 });
        await made.start();
        for (let beats = 0; beats < 5; beats++) {
            await new Promise((resolve) => setTimeout(resolve, 120));
            master.send({ type: "HEARTBEAT" });
        }
        expect([heard.disconnected, master.subscriptions.length]).toEqual([[], 1]);
    });

    test("a master that does not answer", async () => {
        master.mute = true;
        const { scheduler: made, heard } = scheduler({ subscribeTimeoutMs: 30 });
        await made.start();
        expect([made.master, heard.log[0]]).toEqual([
            other.address,
            `not subscribed: no data from ${master.address} for 0.03 s`,
        ]);
    });

    test("a call that a master answers with 307 or 503", async () => {
        for (const status of [307, 503]) {
            const { scheduler: made, heard } = scheduler();
            await made.start();
            const at = made.master === master.address ? master : other;
            await at.until(({ calls }) => calls.length > 0);
            at.calls.length = 0;
            at.callRefusals.push({ status });
            await expect(made.suppressOffers()).rejects.toMatchObject({ status, call: "SUPPRESS" });
            await heard.until(({ subscribed }) => subscribed.length === 2);
            await made.stop();
        }
    });

    test.each(["ACCEPT", "DECLINE"])("a lost %s, so that the master takes its offers back", async (call) => {
        const { scheduler: made, heard } = scheduler({ callTimeoutMs: 100 });
        await made.start();
        master.mute = true;
        const offers = [{ value: "offer-1" }];
        const sent = call === "ACCEPT" ? made.acceptOffers(offers, []) : made.declineOffers(offers, 5);
        await expect(sent).rejects.toMatchObject({ status: 0, call });
        await heard.until(({ subscribed }) => subscribed.length === 2);
        expect(heard.disconnected).toEqual([`${master.address} did not answer ${call}: no answer within 0.1 s`]);
    });

    test("a change of the leader, without offers for suppressed roles", async () => {
        const { scheduler: made, heard } = scheduler();
        await made.start();
        await made.suppressOffers(["b"]);
        master.endStream();
        await heard.until(({ subscribed }) => subscribed.length === 2);
        expect(other.subscriptions[0]?.["subscribe"]).toMatchObject({ suppressed_roles: ["b"] });
    });

    test("a change of the leader that the detector reports", async () => {
        const listeners: ((to: string | undefined) => void)[] = [];
        let leader: string | undefined = master.address;
        const masters: LeaderDetector = {
            findLeader: () => Promise.resolve(leader),
            onChange: (listener) => void listeners.push(listener),
            close: () => undefined,
        };
        const { scheduler: made, heard } = scheduler({ masters });
        await made.start();
        leader = other.address;
        listeners.forEach((tell) => tell(undefined));
        listeners.forEach((tell) => tell(leader));
        await heard.until(({ subscribed }) => subscribed.length === 2);
        expect(heard.disconnected).toEqual([`${other.address} is the leader now`]);
    });
});

describe("a first subscription", () => {
    test("follows a redirect to the leader at once", async () => {
        master.refusals.push({ status: 307, location: `//${other.address}/api/v1/scheduler` });
        const { scheduler: made } = scheduler({ masters: new MastersList([master.address]) });
        await made.start();
        expect(made.master).toBe(other.address);
    });

    test("pauses when two masters name each other as the leader", async () => {
        for (let round = 0; round < 3; round++) {
            master.refusals.push({ status: 307, location: `//${other.address}/` });
            other.refusals.push({ status: 307, location: `//${master.address}/` });
        }
        const { scheduler: made, heard } = scheduler({ masters: new MastersList([master.address]) });
        await made.start();
        expect(heard.log.filter((line) => line.includes("answered 307"))).toHaveLength(6);
        expect(made.master).toBe(master.address);
    });

    test.each([404, 409, 429, 500, 503])("is repeated after status %i", async (status) => {
        master.refusals.push({ status });
        other.refusals.push({ status });
        const { scheduler: made, heard } = scheduler();
        await made.start();
        expect(heard.log.slice(0, 2)).toEqual(
            [master, other].map(({ address }) => `not subscribed: ${address} answered ${status}`),
        );
    });

    test("continues with the next master when one is down", async () => {
        const gone = await FakeMaster.start();
        const address = gone.address;
        await gone.stop();
        const { scheduler: made, heard } = scheduler({ masters: new MastersList([address, other.address]) });
        await made.start();
        expect(heard.log[0]).toContain("ECONNREFUSED");
        expect(made.master).toBe(other.address);
    });

    test.each([
        [401, 'the master does not accept principal "p" (401): add the principal and its secret'],
        [403, 'principal "p" may not register as this framework (403): the masters\' ACLs must allow it'],
        [400, "the master refuses the subscription (400). Mesos: because"],
    ])("fails after status %i, with a fix", async (status, text) => {
        master.refusals.push({ status, body: "because" });
        const { scheduler: made } = scheduler({ credential: { principal: "p", secret: "topsecret" } });
        const failure: unknown = await made.start().catch((error: unknown) => error);
        expect(failure).toMatchObject({ kind: "refused", message: expect.stringContaining(text) as string });
        expect(String(failure)).not.toContain("topsecret");
    });

    test.each([401, 403])(
        "is repeated after status %i if the masters have accepted the framework before",
        async (status) => {
            const { scheduler: made, heard } = scheduler();
            await made.start();
            other.refusals.push({ status });
            master.endStream();
            await heard.until(({ subscribed }) => subscribed.length === 2);
            expect(heard.log).toContain(`not subscribed: ${other.address} answered ${status}`);
        },
    );
});

describe("an ERROR event ends the subscription", () => {
    test.each([
        ["Framework has been removed", "removed", "The id cannot be used again: delete it from where it is stored"],
        ["Framework failed over", "superseded", "another process has subscribed with the same id"],
        ["Changing framework's principal is not allowed.", "refused", "principal is not allowed"],
    ])("%s", async (message, kind, text) => {
        const { scheduler: made } = scheduler();
        await made.start();
        master.send({ type: "ERROR", error: { message } });
        const failure: unknown = await made.ended.catch((error: unknown) => error);
        expect(failure).toBeInstanceOf(SubscriptionEnded);
        expect(failure).toMatchObject({ kind, message: expect.stringContaining(text) as string });
        await expect(made.declineOffers([])).rejects.toThrow("not subscribed");
        expect([master.subscriptions.length, other.subscriptions.length]).toEqual([1, 0]);
    });
});

test("offers of an earlier connection are dropped", async () => {
    const { scheduler: made, heard } = scheduler();
    await made.start();
    master.send({ type: "OFFERS", offers: { offers: [offer("o1")] } });
    await heard.until(({ offers }) => offers.length === 1);
    master.endStream();
    await heard.until(({ subscribed }) => subscribed.length === 2);
    other.send({ type: "OFFERS", offers: { offers: [offer("o2")] } });
    await heard.until(({ offers }) => offers.length === 2);
    expect(heard.offers.map(({ id }) => id.value)).toEqual(["o1", "o2"]);
});

test("a stopped framework keeps its id, and one that was torn down deletes it", async () => {
    const first = scheduler();
    await first.scheduler.start();
    await first.scheduler.stop();
    await expect(first.scheduler.ended).resolves.toBeUndefined();
    expect(first.store.id).toBe("framework-1");
    const second = scheduler({ store: first.store });
    await second.scheduler.start();
    const at = second.scheduler.master === master.address ? master : other;
    await second.scheduler.tearDown();
    expect([typesOf(at).pop(), first.store.id]).toEqual(["TEARDOWN", undefined]);
});
