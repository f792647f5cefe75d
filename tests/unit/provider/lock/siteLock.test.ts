/** Who gets the site's lock, how long others wait, and when it is lost. */
import { LockRefused, SiteLock } from "../../../../provider/lock/siteLock";
import { DENIED, DOWN, heldBy, holderOf, pass, scriptSessions, SILENT, toHost, watch } from "./sessions";

jest.mock("../../../../clients/ssh/ssh", () => ({ startCommand: jest.fn() }));

const { replies, sessions, listOpen, listOwned, countLogins } = scriptSessions();
const ALL = ["m1", "m2", "m3"];
const [me, restore] = [holderOf("deploy"), holderOf("restore")];
const LOCKED = /^the site is locked by "restore" of ann@laptop.*\n.*PULUMI_MESOS_LOCK_WAIT=/;

/** Begins to take the lock, and lets the hosts answer. */
async function take({ holder = me, names = ALL, waitSec = undefined as number | undefined } = {}) {
    const lines: string[] = [];
    const losses: string[] = [];
    const lock = new SiteLock(holder, { waitSec, onLost: ({ message }) => void losses.push(message) });
    const acquire = (hosts: ReturnType<typeof toHost>[]) => lock.acquire(hosts, (line) => void lines.push(line));
    const promise = acquire(names.map((name) => toHost(name)));
    const taken = watch(promise);
    await pass(50);
    return { lock, acquire, promise, taken, lines, losses };
}

/** Lets this much time pass without running the timers in between, as for a process that is stopped. */
const skip = (sec: number): void => jest.setSystemTime(Date.now() + sec * 1000);

describe("a free lock", () => {
    test("is owned on all hosts at once, renewed every second, and freed on release", async () => {
        replies.set("m1", { owner: restore });
        const { lock, taken, lines, losses } = await take();
        expect([taken.now, listOwned(), lines]).toEqual(["done", ALL, []]);
        expect(sessions[0]?.input[0]).toContain('serve(\\"take\\"');
        await pass(10_000);
        expect(sessions.map(({ input }) => input.filter((line) => line === "\n").length)).toEqual([11, 11, 11]);
        void lock.release();
        await pass(50);
        skip(3600);
        expect([listOpen(), jest.getTimerCount(), lock.isLost(), losses]).toEqual([[], 0, false, []]);
    });

    test("of a stack without hosts needs nothing", async () => {
        const { taken, lines } = await take({ names: [] });
        expect([taken.now, lines, jest.getTimerCount()]).toEqual(["done", [], 0]);
    });

    test("knows who has run the same verb before, from the hosts that have granted it", async () => {
        const earlier = (verb: string, user: string) => holderOf(verb, { user });
        replies.set("m1", { history: [earlier("deploy", "a@ci"), earlier("backup", "b@m1")] });
        replies.set("m2", { history: [earlier("deploy", "a@ci"), earlier("deploy", "c@ci")] });
        const { lock, acquire } = await take();
        replies.set("m4", { rival: restore, history: [earlier("deploy", "d@ci")] });
        void acquire([toHost("m4")]);
        await pass(50);
        expect(lock.listPredecessors()).toEqual(["a@ci", "c@ci"]);
    });
});

describe("hosts that do not answer", () => {
    test("delay a command by 2 s once most have granted the lock", async () => {
        replies.set("m3", SILENT);
        const { taken } = await take();
        await pass(1900);
        expect([taken.now, listOwned()]).toEqual(["waits", []]);
        await pass(100);
        expect([taken.now, listOwned()]).toEqual(["done", ["m1", "m2"]]);
        await pass(10_000);
        expect(countLogins("m3")).toBe(1);
    });

    test("are awaited while only half have, and their late answer counts", async () => {
        replies.set("m2", SILENT);
        const { taken } = await take({ names: ["m1", "m2"], waitSec: 0 });
        await pass(2500);
        expect(taken.now).toBe("waits");
        sessions[1]?.answer(heldBy(restore));
        await pass(50);
        expect(taken.now).toMatch(LOCKED);
    });

    test("delay a refusal by only 2 s", async () => {
        replies.set("m1", heldBy(restore)).set("m2", SILENT).set("m3", SILENT);
        const { taken } = await take({ waitSec: 0 });
        await pass(2000);
        expect(taken.now).toMatch(LOCKED);
    });

    test("stop no command, but it says so if none is left", async () => {
        replies.set("m1", DOWN).set("m2", DOWN);
        const [some, none] = [await take(), await take({ names: ["m1", "m2"] })];
        expect([some.taken.now, some.lines, none.taken.now]).toEqual(["done", [], "done"]);
        expect(none.lines).toEqual([expect.stringMatching(/not locked until one of m1, m2 answers \(m1: .*refused\)/)]);
        skip(3600);
        expect(none.lock.isLost()).toBe(false);
    });

    test("are tried every 5 s, and locked when they are back", async () => {
        replies.set("m3", DOWN);
        await pass(100_000);
        await take();
        replies.delete("m3");
        await pass(4900);
        expect(countLogins("m3")).toBe(1);
        await pass(100);
        expect(countLogins("m3")).toBe(2);
        await pass(1000);
        expect(listOwned()).toEqual(ALL);
    });
});

describe("a host that refuses the login", () => {
    test("is named, and tried only every 5 min, so that this machine is not banned", async () => {
        replies.set("m1", DENIED);
        const { taken, lines } = await take();
        expect([taken.now, lines]).toEqual(["done", [expect.stringMatching(/lock on m1: .*does not accept/)]]);
        jest.advanceTimersByTime(299_000);
        await pass(0);
        expect(countLogins("m1")).toBe(1);
        await pass(1000);
        expect(countLogins("m1")).toBe(2);
    });

    test("stops the command unless more hosts accept it", async () => {
        replies.set("m1", DENIED).set("m2", DOWN);
        const { promise } = await take();
        await expect(promise).rejects.toThrow(LockRefused);
        await expect(promise).rejects.toThrow(/on m1: .*\n {2}fix: add the public key.*; a colleague can let you in/);
        expect([listOpen(), listOwned(), jest.getTimerCount()]).toEqual([[], [], 0]);
    });

    test("for a reason without a fix gets only the general one", async () => {
        replies.set("m1", "Too many authentication failures\n");
        expect((await take({ names: ["m1"] })).taken.now).toMatch(/fix: .*a colleague can let you in/);
    });
});

describe("a lock that another command has", () => {
    beforeEach(() => {
        replies.set("m2", heldBy(restore));
        jest.spyOn(Math, "random").mockReturnValue(0.25);
    });

    test("is tried for 3 s without a word, with no share kept meanwhile", async () => {
        await pass(100_000);
        const { taken, lines } = await take();
        await pass(2800);
        expect([taken.now, listOpen(), countLogins("m2")]).toEqual(["waits", [], 4]);
        await pass(400);
        expect(taken.now).toMatch(LOCKED);
        expect([lines, listOpen(), listOwned(), jest.getTimerCount()]).toEqual([[], [], [], 0]);
    });

    test("is taken as soon as it is free", async () => {
        const { taken } = await take();
        replies.set("m2", { owner: restore });
        await pass(800);
        expect([taken.now, listOwned()]).toEqual(["done", ALL]);
    });

    test.each([
        ["this command is routine", { holder: { ...me, isRoutine: true } }, false, "", 1800],
        ["that one is", {}, true, "", 1800],
        ["the variable says so", {}, true, "600", 600],
        ["the caller says so", { waitSec: 30 }, true, "600", 30],
    ])("is awaited with one message if %s", async (_, options, isRoutine, variable, waitSec) => {
        process.env["PULUMI_MESOS_LOCK_WAIT"] = variable;
        replies.set("m2", heldBy({ ...restore, isRoutine }));
        const { taken, lines } = await take(options);
        skip(waitSec - 12);
        await pass(11_000);
        expect([taken.now, countLogins("m2")]).toEqual(["waits", 3]);
        await pass(5000);
        expect(taken.now).toMatch(LOCKED);
        expect(lines).toEqual([expect.stringContaining(`waiting up to ${waitSec} s for "restore"`)]);
    });

    test.each(["10m", "m10", "-1"])("is not awaited for %j seconds", async (text) => {
        process.env["PULUMI_MESOS_LOCK_WAIT"] = text;
        expect((await take()).taken.now).toContain(`PULUMI_MESOS_LOCK_WAIT is "${text}"`);
        expect(sessions).toEqual([]);
    });

    test("is refused in the name of its holder, not of a command that also waits", async () => {
        replies.set("m1", { rival: holderOf("waiting"), owner: restore });
        expect((await take({ waitSec: 0 })).taken.now).toMatch(LOCKED);
    });
});

describe("commands that start together", () => {
    const [lower, higher] = [holderOf("a"), holderOf("z")];

    test.each([
        [[higher, higher], ["m1"]],
        [[higher, lower], []],
    ])("only the one with the lowest id keeps its shares (%#)", async (rivals, kept) => {
        rivals.forEach((rival, index) => replies.set(`m${index + 2}`, { rival }));
        const { taken, losses } = await take({ waitSec: 0 });
        expect([taken.now, listOpen(), listOwned()]).toEqual(["waits", kept, []]);
        replies.clear();
        await pass(1600);
        expect([taken.now, listOwned(), losses]).toEqual(["done", ALL, []]);
        expect(countLogins("m1")).toBe(2 - kept.length);
    });

    test("one that hangs with a share is awaited for a lease longer, without a message", async () => {
        replies.set("m2", { rival: restore, owner: lower });
        const { taken, lines } = await take({ waitSec: 10 });
        skip(67);
        await pass(2000);
        expect(taken.now).toBe("waits");
        await pass(2600);
        expect(taken.now).toMatch(LOCKED);
        expect([lines, listOpen()]).toEqual([[], []]);
    });
});

describe("a lock that is held", () => {
    test("extends to new hosts and changed addresses, and logs in to no other again", async () => {
        const { acquire } = await take();
        const same = watch(acquire([toHost("m1")]));
        await pass(0);
        const more = watch(acquire([toHost("m1"), toHost("m2", "moved"), toHost("vm")]));
        await pass(50);
        expect([same.now, more.now, listOpen()]).toEqual(["done", "done", ["m1", "m3", "moved", "vm"]]);
        expect(listOwned()).toEqual([...ALL, "moved", "vm"]);
    });

    test("does not wait again for a host that is silent", async () => {
        replies.set("m3", SILENT);
        const { acquire } = await take();
        await pass(2000);
        const again = watch(acquire([toHost("m3")]));
        await pass(0);
        expect(again.now).toBe("done");
    });

    test("is lost if a new host belongs to another command", async () => {
        const { acquire } = await take();
        replies.set("vm", heldBy(restore));
        const extended = watch(acquire([toHost("vm")]));
        await pass(50);
        expect(extended.now).toContain('was taken by "restore"');
    });

    test.each([
        ["another command has it", heldBy(restore), true],
        ["another command has had it meanwhile", { owner: restore }, true],
        ["it still names this owner", { owner: me }, false],
        ["it has rebooted", {}, false],
        ["another command only tries for it", { rival: restore, owner: me }, false],
        ["it stays down", DOWN, false],
    ])("after a host was cut off and %s (%#)", async (_, reply, isLost) => {
        const { lock, losses } = await take();
        replies.set("m1", reply);
        sessions[0]?.end();
        await pass(7000);
        expect(lock.isLost()).toBe(isLost);
        expect(losses).toEqual(isLost ? [expect.stringContaining('was taken by "restore"')] : []);
    });

    test("survives a suspension that is shorter than the lease", async () => {
        const { lock } = await take();
        for (const sec of [59, 59]) {
            skip(sec);
            expect(lock.isLost()).toBe(false);
        }
    });

    test("is lost for good after a longer one, even before a timer has run", async () => {
        const { lock, acquire, losses } = await take();
        const heard: string[] = [];
        lock.listeners.add((message) => heard.push(message));
        skip(60);
        expect(lock.isLost()).toBe(true);
        const again = watch(acquire([toHost("m1")]));
        await pass(3000);
        expect(again.now).toContain("was suspended for 60 s");
        expect([losses, heard, listOpen(), countLogins("m1")]).toEqual([[again.now], [again.now], [], 1]);
    });
});
