/** The order and duration of restarts. */
import type { HostChange } from "../../../../operations/report/hostChanges";
import { planRollout } from "../../../../operations/report/rollout";

const change = (host: string, more: Partial<HostChange>): HostChange => ({
    ...{ host, address: "", tier: "zookeeper", kind: "zookeeper", action: "changes", files: [], packages: [] },
    ...{ restarts: [{ unit: "x.service", because: [] }], others: [], protect: false },
    ...{ maxUnavailable: 1, healthTimeoutSec: 60, drainGraceSec: 0 },
    ...more,
});

test("the leader is last, also when the provider heard of the members one by one", () => {
    const members = [
        change("m1", { turn: 1, role: "follower" }),
        change("m2", { turn: 1, role: "leader" }),
        change("m3", { turn: 1, role: "follower" }),
    ];
    expect(planRollout(members)).toMatchObject([{ waves: [["m1"], ["m3"], ["m2"]], orderKnown: true }]);
    expect(planRollout(members.map((one) => ({ ...one, turn: undefined })))[0]?.orderKnown).toBe(false);
});

test("a new machine takes time, and so do the tasks on the old one", () => {
    const agent = { tier: "pool/work", kind: "mesosAgent", drainGraceSec: 7200 } as const;
    const [step] = planRollout([change("w1", { ...agent, action: "moves to another machine", restarts: [] })]);
    expect(step).toMatchObject({
        note: "1 at a time; drained first, up to 2 h each; on new machines",
        drains: true,
        atMostSec: 60 + 7200 + 60 + 900,
    });
    expect(step?.expectedSec).toBeGreaterThan(180);
});
