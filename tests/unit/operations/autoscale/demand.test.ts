import { limitToRoleQuotas } from "../../../../operations/autoscale/observe";
import { findWaitingInstances, findWaitingRuns } from "../../../../programs/sharing/waiting";
import { liveJob, liveQueue } from "../../../fakes/completeAnswers";

test("Marathon's queue counts apps and pods, unless they are delayed after failures", () => {
    const queue = [
        { count: 2, delay: { timeLeftSeconds: 0 }, app: { id: "/web", cpus: 1 } },
        { count: 1, delay: { timeLeftSeconds: 30 }, app: { id: "/crashing", cpus: 1 } },
        { count: 3, pod: { id: "/pair", containers: [{ resources: { cpus: 1 } }, { resources: { cpus: 2 } }] } },
    ];
    expect(findWaitingInstances(liveQueue(queue))).toMatchObject([
        { name: "app /web", count: 2, demand: { cpus: 1 } },
        { name: "pod /pair", count: 3, demand: { cpus: 3 } },
    ]);
});

test("only runs without a task wait", () => {
    const job = { id: "nightly", run: { cpus: 4 }, activeRuns: [{ tasks: [] }, { tasks: [{ id: "t" }] }] };
    expect(findWaitingRuns([liveJob(job)], "jobs")).toMatchObject([{ count: 1, demand: { cpus: 4, role: "jobs" } }]);
});

test("work of one role shares what is left of its quota", () => {
    const queue = ["web", "web/shop", "web", "other"].map((role) => ({ count: 2, app: { id: "/a", cpus: 1, role } }));
    const roles = [{ name: "web", limits: { cpus: 5 }, guarantees: {}, consumed: { cpus: 2 } }];
    const limited = limitToRoleQuotas(findWaitingInstances(liveQueue(queue)), roles);
    expect(limited.map(({ count, demand }) => `${count} ${demand.role}`)).toEqual(["2 web", "2 web/shop", "2 other"]);
});

test("a framework may keep the roles below a quota to it", () => {
    const waiting = findWaitingInstances(liveQueue([{ count: 9, app: { id: "/a", cpus: 1, role: "analysis/alice" } }]));
    const roles = [{ name: "analysis", limits: { cpus: 5 }, guarantees: {}, consumed: { cpus: 2 } }];
    const kept = waiting.map((work) => ({ ...work, keepsParentQuota: true }));
    expect(limitToRoleQuotas(kept, roles)).toMatchObject([{ count: 3 }]);
});
