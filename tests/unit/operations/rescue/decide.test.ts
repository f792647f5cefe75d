import {
    decideRestore,
    type Decision,
    findLostAgents,
    type HostState,
    type RestoreRequest,
} from "../../../../operations/rescue/decide";

const empty: HostState = { leads: false, active: false, hasData: false, restored: "" };
const withData: HostState = { ...empty, active: true, hasData: true };
const leader: HostState = { ...withData, leads: true };
const request: RestoreRequest = { copy: "backup-1", replace: false, cluster: "alpha" };

const decide = (states: Record<string, HostState>, more: Partial<RestoreRequest> = {}): Decision =>
    decideRestore("zookeeper", new Map(Object.entries(states)), { ...request, ...more });

test("a working quorum is left alone, whatever the options", () => {
    const states = { a: leader, b: empty, c: { error: "c: no answer" } };
    expect(decide(states, { replace: true, survivor: "b" })).toEqual({
        action: "leave",
        reason: "a leads ZooKeeper",
    });
});

test("a leader without followers has lost its quorum", () => {
    const states = { a: empty, b: empty, c: leader };
    expect(decide(states).action).toBe("refuse");
    expect(decide(states, { survivor: "c" })).toEqual({ action: "install", hosts: ["a", "b"] });
});

test("the copy is installed on empty hosts", () => {
    expect(decide({ a: empty, b: empty })).toEqual({ action: "install", hosts: ["a", "b"] });
});

test("an unreachable host stops the restore", () => {
    expect(decide({ a: empty, b: { error: "b: cannot reach it" } })).toEqual({
        action: "refuse",
        reasons: ["b: cannot reach it"],
    });
});

test("a stopped quorum is left for pulumi up, even if the third host is unreachable", () => {
    const states = { a: withData, b: { ...withData, active: false }, c: { error: "c: no answer" } };
    expect(decide(states)).toEqual({ action: "leave", reason: "a quorum of members has data: a, b" });
    expect(decide({ a: withData })).toMatchObject({ action: "leave" });
    expect(decide({ a: withData, b: withData, c: empty }, { replace: true })).toEqual({
        action: "install",
        hosts: ["a", "b", "c"],
    });
});

test("before a copy is selected, data is left for pulumi up, unless an interrupted restore has installed it", () => {
    const first = { copy: "" };
    expect(decide({ a: withData, b: withData, c: empty }, first)).toMatchObject({ action: "leave" });
    const copied = { ...withData, restored: "backup-1" };
    expect(decide({ a: copied, b: copied, c: empty }, first)).toMatchObject({ action: "install" });
});

describe("data without a quorum", () => {
    test("is newer than any backup: the refusal names the alternatives", () => {
        const decision = decide({ a: empty, b: empty, c: withData });
        expect(decision.action === "refuse" && decision.reasons.join()).toMatch(
            /^c still has data.*--survivor c.*--replace alpha/s,
        );
    });

    test("is used if it is the survivor's, and stays in place", () => {
        expect(decide({ a: empty, b: empty, c: withData }, { survivor: "c" })).toEqual({
            action: "install",
            hosts: ["a", "b"],
        });
    });

    test("of another host than the survivor is refused, unless it may be moved aside", () => {
        const states = { a: empty, b: withData, c: withData };
        expect(decide(states, { survivor: "c" }).action).toBe("refuse");
        expect(decide(states, { survivor: "c", replace: true })).toEqual({ action: "install", hosts: ["a", "b"] });
    });

    test("is refused if the survivor has none", () => {
        const decision = decide({ a: empty, b: withData }, { survivor: "a" });
        expect(decision.action === "refuse" && decision.reasons.join()).toMatch(/a has no data/);
    });

    test("is overwritten if an interrupted restore has installed the same copy", () => {
        const begun: HostState = { ...empty, hasData: true, restored: "backup-1" };
        expect(decide({ a: begun, b: empty })).toEqual({ action: "install", hosts: ["a", "b"] });
        expect(decide({ a: { ...begun, restored: "backup-0" }, b: empty }).action).toBe("refuse");
    });
});

test("an agent is lost if the disk of its host has another id; one on an unreachable host may return", () => {
    const known = ["a", "b", "c", "d"].map((hostname) => ({ hostname, id: `old-${hostname}` }));
    const storedIds = new Map([
        ["a", "old-a"],
        ["b", ""],
        ["c", "new-c"],
    ]);
    expect(findLostAgents(known, storedIds).map(({ hostname }) => hostname)).toEqual(["b", "c"]);
});
