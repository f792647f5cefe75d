/** A verb's work under the site's lock. */
import { readRunContext } from "../../../../common/runContext";
import type { SitePlan } from "../../../../site/plan/types";
import { ABORT_SIGNAL } from "../../../../stack/engine/signals";
import { holdLock, holdMachines } from "../../../../stack/lock/hold";
import { DOWN, heldBy, holderOf, pass, scriptSessions, toHost, watch } from "../../provider/lock/sessions";

jest.mock("../../../../clients/ssh/ssh", () => ({ startCommand: jest.fn() }));
jest.mock("../../../../stack/lock/hosts", () => ({ listLockHosts: () => [toHost("vm")] }));

const { replies, sessions, signals, listOpen } = scriptSessions();
const [hosts, up] = [[toHost("m1")], holderOf("up")];
const look = () => Promise.resolve({ context: readRunContext(), open: listOpen() });
let messages: string;

beforeEach(() => {
    messages = "";
    jest.spyOn(process.stderr, "write").mockImplementation((text) => Boolean((messages += String(text))));
});

async function finish<T>(promise: Promise<T>): Promise<T> {
    watch(promise);
    await pass(200);
    return promise;
}

test("the work and its programs know holder and predecessors, for as long as it runs", async () => {
    replies.set("m1", { history: [holderOf("up", { user: "bo@ci" })] });
    expect(await finish(holdLock(hosts, up, look))).toEqual({
        context: { holder: up, predecessors: ["bo@ci"] },
        open: ["m1"],
    });
    expect(await look()).toEqual({ context: {}, open: [] });
});

test("work that fails frees the lock", async () => {
    await expect(finish(holdLock(hosts, up, () => Promise.reject(new Error("broken"))))).rejects.toThrow("broken");
    expect(await look()).toEqual({ context: {}, open: [] });
});

test("the work does not begin beside another command, but it does without any host", async () => {
    const work = jest.fn();
    replies.set("m1", heldBy(holderOf("restore")));
    await expect(finish(holdLock(hosts, up, work, 0))).rejects.toThrow('locked by "restore"');
    expect(work).not.toHaveBeenCalled();
    replies.set("m1", DOWN);
    await finish(holdLock(hosts, up, work));
    expect(work).toHaveBeenCalled();
    expect(messages).toMatch(/^warning: the site is not locked.*\n$/);
});

test("a step of a verb locks further hosts in the verb's name, and leaves the verb its own", async () => {
    const seen = await finish(
        holdLock(hosts, up, async () => [await holdLock([toHost("vm")], holderOf("step"), look), await look()]),
    );
    expect(seen).toMatchObject([
        { context: { holder: up }, open: ["m1", "vm"] },
        { context: { holder: up }, open: ["m1"] },
    ]);
    expect(sessions[1]?.input[0]).toBe(sessions[0]?.input[0]);
});

test("a lost lock kills the engines, and then ends this process", async () => {
    const abort = jest.fn(() => signals.length);
    process.once(ABORT_SIGNAL, abort);
    void holdLock(hosts, up, () => new Promise(() => undefined));
    await pass(50);
    jest.setSystemTime(3_600_000);
    await pass(1000);
    expect(abort).toHaveReturnedWith(0);
    expect(signals).toEqual([[process.pid, "SIGTERM"]]);
    expect(messages).toMatch(/^error: stopping: the site's lock has expired/);
});

test.each([
    ["virtual machines", [{}], undefined, ["m1", "vm"]],
    ["a program's site", [], {}, ["m1", "vm"]],
    ["neither", [], undefined, ["m1"]],
])(
    "the hosts that a verb locks later for a site with %s; a dry run locks none",
    async (_, instances, recorded, open) => {
        const hold = () => holdMachines({ plan: { instances } as unknown as SitePlan, recorded }, look);
        expect(await finish(holdLock(hosts, up, hold))).toMatchObject({ open });
        expect(await finish(hold())).toEqual({ context: {}, open: [] });
    },
);
