/** Which of Alice's workers make room for Bob. */
import { type HeldWorker, planTransfers, type Pool } from "../../../../workloads/analysis/program/shares";
import { sizeOf } from "./samples";

const held = (user: string, count: number, agentId = "a", cluster = user): HeldWorker[] =>
    Array.from({ length: count }, (_, index) => ({ id: String(index), user, cluster, agentId, size: sizeOf(1) }));

/** @returns the agent of each retired worker */
function retire(
    workers: HeldWorker[],
    { role = "bob", weight = 1, cpus = 1, count = 99, limits = {}, spare = new Map() as Pool["spare"] } = {},
): string {
    const users = { alice: { role: "analysis/alice", weight: 1, limits: {} }, bob: { role, weight, limits } };
    const claim = {
        user: "bob",
        cluster: "bob",
        size: sizeOf(cpus),
        count,
        allowsAgent: (id: string) => id !== "avoided",
    };
    const transfers = planTransfers({ users, total: sizeOf(20), workers, spare }, [claim]);
    return transfers.flatMap(({ retired }) => retired.map(({ agentId }) => agentId)).join("");
}

test.each([
    [1, 6],
    [2, 8],
    [0.5, 4],
    [1000, 11],
    [0.001, 1],
])("weight %d gets %d of 12 workers, and none is claimed back", (weight, count) => {
    expect(retire(held("alice", 12), { weight })).toHaveLength(count);
    expect(retire([...held("alice", count), ...held("bob", 12 - count)], { weight: 1 / weight })).toBe("");
});

test("no more is taken than is wanted, or than the quota allows", () => {
    expect(retire(held("alice", 12), { count: 2 })).toBe("aa");
    expect(retire(held("alice", 12), { limits: { cpus: 3 } })).toBe("aaa");
});

test("a common quota is divided like a full pool", () => {
    const common = { role: "analysis/bob", limits: { cpus: 8 } };
    expect(retire(held("alice", 8), { ...common, spare: new Map([["a", sizeOf(9)]]) })).toBe("aaaa");
    expect(retire(held("alice", 8), { ...common, cpus: 3, count: 1, spare: new Map([["a", sizeOf(2)]]) })).toBe("aaa");
});

test("a large worker gets its room on one agent, or nothing is retired", () => {
    const workers = [...held("alice", 2, "a"), ...held("alice", 3, "b"), ...held("alice", 4, "avoided")];
    expect(retire(workers, { cpus: 3, count: 1 })).toBe("bbb");
    expect(retire(workers, { cpus: 4, count: 1 })).toBe("");
    expect(retire(workers, { cpus: 4, count: 1, spare: new Map([["a", sizeOf(3)]]) })).toBe("a");
});

test("a cluster keeps its last worker", () => {
    expect(retire([...held("alice", 1, "a", "first"), ...held("alice", 2, "b", "second")], { weight: 9 })).toBe("b");
});
