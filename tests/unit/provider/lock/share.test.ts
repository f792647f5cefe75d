/** One host's share of the lock, and the holder that it names. */
import os from "node:os";
import { startCommand } from "../../../../clients/ssh/ssh";
import { createHolder, describeHolder, describeUser, parseHolder } from "../../../../provider/lock/holder";
import { Share } from "../../../../provider/lock/share";
import { DENIED, DOWN, heldBy, holderOf, pass, scriptSessions, SILENT, toHost, watch } from "./sessions";

jest.mock("../../../../clients/ssh/ssh", () => ({ startCommand: jest.fn() }));

const { replies, sessions, listKilled, listOpen } = scriptSessions();
const [up, other] = [holderOf("up"), holderOf("restore")];

async function open(action: "take" | "read" = "take"): Promise<Share> {
    const share = new Share(toHost("m1"), action, up);
    await pass(5);
    return share;
}

test("the host gets the program with the action, the holder and the lease", async () => {
    await open("read");
    expect(jest.mocked(startCommand).mock.lastCall).toEqual([
        "m1",
        { address: "m1" },
        expect.stringMatching(/^python3 .*sys\.stdin/),
        "lock",
    ]);
    expect(JSON.parse(sessions[0]?.input[0] ?? "")).toMatch(/def serve.*\nserve\("read", .*ann@laptop.*, 60\)\n$/s);
});

test("an answer names owner and history, whatever else is printed", async () => {
    replies.set("m1", { owner: other, history: [other, "damaged"] });
    const share = await open();
    sessions[0]?.stdout.write("You have mail\n");
    await pass(60_000);
    expect(share).toMatchObject({ state: { kind: "granted", owner: other }, history: [other] });
    expect(listKilled()).toEqual([]);
});

test("an answer that is cut short grants nothing", async () => {
    replies.set("m1", SILENT);
    const share = await open();
    expect(share).toMatchObject({ state: { kind: "connecting" }, history: [] });
    sessions[0]?.stdout.write('pulumi-mesos lock: {"rival\n');
    await pass(5);
    expect(share).toMatchObject({ state: { kind: "unknown" }, history: [] });
});

test.each([
    ["take", {}, "unknown"],
    ["read", {}, "granted"],
    ["take", heldBy(other), "busy"],
] as const)("after the session of a %s with the answer %j, the share is %s", async (action, answer, kind) => {
    replies.set("m1", answer);
    const share = await open(action);
    sessions[0]?.end();
    await pass(5);
    expect(share.state.kind).toBe(kind);
});

test.each([
    [`Banner\nMore\n${DOWN}`, DOWN.trim(), undefined],
    ["", "no answer", undefined],
    ["python3: Permission denied\n", "python3: Permission denied", undefined],
    ["not sudo: a password is required", "not sudo: a password is required", undefined],
    ["sudo: a password is required\n", "sudo: a password is required", "passwordless sudo"],
    ["ann is not in the sudoers file\n", "ann is not in the sudoers file", "passwordless sudo"],
    [`${DENIED}Closed\n`, "Closed", "authorized_keys"],
])("the errors %j give the reason %j, and only a refused user a fix", async (errors, reason, fix) => {
    replies.set("m1", errors);
    const refusal: unknown = fix && expect.objectContaining({ fix: expect.stringContaining(fix) as string });
    expect((await open()).state).toEqual({ kind: "unknown", reason, refusal });
    expect(jest.getTimerCount()).toBe(0);
});

test("an ssh that cannot be started, or a bastion that fails, is the reason", async () => {
    replies.set("m1", SILENT);
    const share = await open();
    sessions[0]?.end("spawn ssh ENOENT");
    jest.mocked(startCommand).mockRejectedValue(new Error("the bastion is down\n  fix: start it"));
    expect([(await open()).state, share.state]).toMatchObject([
        { kind: "unknown", reason: "the bastion is down" },
        { kind: "unknown", reason: "spawn ssh ENOENT" },
    ]);
});

test("a silent host is given up after 30 s, and gets no renewal", async () => {
    replies.set("m1", SILENT);
    const share = await open();
    share.renew();
    await pass(29_000);
    expect(share.state.kind).toBe("connecting");
    await pass(1100);
    expect(share.state.kind).toBe("unknown");
    expect(sessions[0]?.input).toHaveLength(1);
});

test("the holder becomes the owner once, and renews with empty lines", async () => {
    replies.set("m1", { owner: other });
    const share = await open();
    share.own(up);
    share.renew();
    share.own(up);
    expect(sessions[0]?.input.slice(1)).toEqual(["own\n", "\n"]);
    expect(share.state).toEqual({ kind: "granted", owner: up });
});

describe("closing", () => {
    test("ends the input, and kills nothing if the host follows", async () => {
        const closed = watch((await open()).close());
        await pass(5000);
        expect([closed.now, listOpen(), listKilled()]).toEqual(["done", [], []]);
    });

    test("waits 2 s for a host that has granted the share", async () => {
        const share = await open();
        for (const session of sessions) session.isResponsive = false;
        const closed = watch(share.close());
        await pass(1900);
        expect(closed.now).toBe("waits");
        await pass(200);
        expect([closed.now, listOpen()]).toEqual(["done", []]);
    });

    test("does not wait for one that has not answered", async () => {
        replies.set("m1", SILENT);
        const closed = watch((await open()).close());
        await pass(5);
        expect([closed.now, listOpen()]).toEqual(["done", []]);
    });

    test("before the login sends no program", async () => {
        replies.set("m1", SILENT);
        const share = new Share(toHost("m1"), "take", up);
        await Promise.all([share.close(), share.ended, pass(5)]);
        expect([share.state.kind, sessions]).toMatchObject(["unknown", [{ input: [], isKilled: true }]]);
    });
});

describe("a holder", () => {
    test("is new for each command, and not routine unless it says so", () => {
        const [first, second] = [createHolder("up"), createHolder("up", true)];
        expect(first).toMatchObject({ verb: "up", pid: process.pid, user: describeUser(), isRoutine: false });
        expect(second.id).not.toBe(first.id);
        expect(parseHolder({ ...second })).toEqual(second);
    });

    test("from a host cannot write control characters to the terminal", () => {
        expect(parseHolder({ ...up, verb: "u\u001bp\n", sinceMs: 5 })).toEqual({ ...up, sinceMs: 5 });
    });

    test("without a user name has the user's number", () => {
        expect(describeUser()).toBe(`${os.userInfo().username}@${os.hostname()}`);
        jest.spyOn(os, "userInfo").mockImplementation(() => {
            throw new Error("ENOENT");
        });
        expect(describeUser()).toBe(`${process.getuid?.() ?? ""}@${os.hostname()}`);
    });

    test.each([
        [-5, "0 s"],
        [119, "119 s"],
        [120, "2 min"],
    ])("that started %d s ago has the age %s", (ageSec, age) => {
        jest.setSystemTime(1_000_000);
        expect(describeHolder({ ...up, sinceMs: 1_000_000 - ageSec * 1000 })).toBe(
            `"up" of ann@laptop (process 7, started ${age} ago)`,
        );
    });
});
