/** Which workers leave for which work, in examples and on generated sites. */
import fc from "fast-check";
import { add, fitsInto, sum } from "../../../../definitions/placement/amounts";
import { findUnplacedRuns } from "../../../../programs/sharing/queues";
import type { Occupant } from "../../../../programs/sharing/room";
import { Surveyor } from "../../../../programs/sharing/survey";
import type { Waiting } from "../../../../programs/sharing/waiting";
import type { Notice } from "../../../../programs/sharing/yielding";
import { liveJob } from "../../../fakes/completeAnswers";
import { countRuns } from "../../../support/searches";
import { role, Site, size, work } from "./samples";

const full = (age: number, count = 8): number[] => Array<number>(count).fill(age);
const hostsOf = (occupants: readonly Occupant[]): string => occupants.map(({ agentId }) => agentId).join("");
const numRuns = countRuns(100, 5000);

test("on any site, a task gets room for the least work, also across a change of leader", () => {
    const sites = fc.array(fc.array(fc.nat(600), { minLength: 3, maxLength: 8 }), { minLength: 1, maxLength: 5 });
    const property = fc.property(sites, fc.integer({ min: 1, max: 8 }), fc.nat(4), (ages, cpus, failoverAt) => {
        const site = new Site(ages);
        const before = site.evict(work(cpus), failoverAt);
        site.yielding = site.createLeader();
        expect(site.admits("0")).toBe(false);
        const evicted = [...before, ...site.evict(work(cpus))];
        const costs = ages.map((own) =>
            own
                .toSorted((a, b) => a - b)
                .slice(0, Math.max(0, own.length + cpus - 8))
                .reduce((total, age) => total + age + 1, 0),
        );
        expect(evicted.reduce((total, { coreSec }) => total + coreSec / 60 + 1, 0)).toBe(Math.min(...costs));
        expect(site.agents.filter(({ id }) => !site.admits(id)).map(({ free }) => free.cpus >= cpus)).toEqual([true]);
        site.review();
        expect(site.agents.every(({ id }) => site.admits(id))).toBe(true);
    });
    fc.assert(property, { numRuns, seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1) });
});

test("any projects settle near their shares without an eviction, and then nobody is asked to leave", () => {
    const projects = fc.array(fc.record({ role: fc.constantFrom("mc", "relval"), cpus: fc.constantFrom(1, 2, 4) }), {
        minLength: 1,
        maxLength: 3,
    });
    const property = fc.property(projects, fc.integer({ min: 1, max: 4 }), (others, weight) => {
        const site = new Site(
            full(0, 12).map(() => full(5)),
            { filling: undefined },
        );
        site.roles = [role("mc"), role("relval", { weight })];
        const all = [{ role: "mc", cpus: 1 }, ...others].map((one, index) =>
            work(one.cpus, { project: "abcd"[index], count: 100 }, { role: one.role }),
        );
        const rounds = full(0, 12).map(() => {
            const notices = site.review(...all);
            site.occupants = site.occupants.filter(({ isLeaving }) => !isLeaving);
            for (const { id, free } of site.agents) {
                let used = size(0);
                for (const { name, demand } of all)
                    while (fitsInto(add(used, demand), free) && site.yielding.admits(name, demand.role, demand, id)) {
                        used = add(used, demand);
                        site.start(id, { project: name, role: demand.role, size: demand });
                        site.yielding.noteStart(name, demand.role, demand, id);
                    }
            }
            return notices.map(({ kind }) => kind);
        });
        expect([rounds.flat().includes("evict"), rounds.at(-1)]).toEqual([false, []]);
        const weights = all.some(({ demand }) => demand.role === "relval") ? 1 + weight : 1;
        for (const { name, demand } of all) {
            const due =
                (96 * (demand.role === "mc" ? 1 : weight)) /
                weights /
                all.filter((one) => one.demand.role === demand.role).length;
            expect(
                Math.abs(sum(site.occupants.flatMap((one) => (one.project === name ? one.size : []))).cpus - due),
            ).toBeLessThan(8);
        }
    });
    fc.assert(property, { numRuns, seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1) });
});

test("workers are asked first, and lose nothing if the work starts elsewhere", () => {
    const site = new Site([full(5)]);
    expect(site.review(work(2)).map(({ kind }) => kind)).toEqual(["finish", "finish"]);
    expect([site.review(work(2)), site.review(), site.review()].flat()).toEqual([]);
});

test.each<[string, Waiting]>([
    ["is larger than any agent", work(9)],
    [
        "has a constraint that no agent meets",
        work(2, {}, { constraints: [{ field: "rack", operator: "IS", value: "r9" }] }),
    ],
    [
        "must be alone on a host that it already uses",
        work(2, { placedOn: ["0"] }, { constraints: [{ field: "hostname", operator: "UNIQUE" }] }),
    ],
    ["needs a port that is taken", work(2, {}, { hostPorts: [80] })],
    ["needs Docker", work(2, {}, { container: { containerizer: "docker" } })],
    ["accepts only reserved resources", work(2, {}, { acceptedRoles: ["builds"] })],
    ["exceeds its quota", work(2, {}, { role: "limited" })],
    ["exceeds the quota of its parent role", work(2, { keepsParentQuota: true }, { role: "limited/alice" })],
    ["is in the filling role itself", work(2, {}, { role: "mc" })],
    ["avoids the host", work(2, { excludedHosts: ["0"] })],
    ["is no longer confirmed by its scheduler", work(2, { isUnconfirmed: true })],
])("no worker leaves for work that %s", (_, waiting) => {
    const site = new Site([full(5)]);
    site.roles.push(role("limited", { limits: { cpus: 3 }, consumed: { cpus: 2 } }));
    expect(full(0).flatMap(() => site.review(waiting))).toEqual([]);
});

test("a site without filling roles evicts nothing", () => {
    expect(new Site([full(5)], { filling: undefined }).evict(work(2))).toEqual([]);
});

test("a later role gives way only if the earlier one is not enough", () => {
    const site = new Site([full(500, 4)]);
    site.start("0", { role: "relval", project: "v", size: size(4) });
    expect(site.evict(work(2)).map((one) => one.role)).toEqual(["mc", "mc"]);
    expect(site.evict(work(6)).map((one) => one.role)).toEqual(["relval"]);
});

test("room that Mesos holds back for a guarantee does not count, and evicted workers cannot move into it", () => {
    const site = new Site([full(9, 4), full(5)]);
    site.roles.push(role("services", { guarantees: { cpus: 4 } }));
    expect(hostsOf(site.evict(work(3)))).toBe("111");
    expect(site.admits("0")).toBe(false);
});

test("if that room is on the only agent that suits the work, the cheapest workers elsewhere leave too", () => {
    const site = new Site([full(9, 2), full(7), full(5)]);
    site.roles.push(role("services", { guarantees: { cpus: 6 } }));
    expect(hostsOf(site.evict(work(7, { hosts: ["0"] })))).toBe("0222222");
    expect(site.agents.filter(({ id }) => site.admits(id))).toEqual([]);
});

test("no worker leaves if a guarantee would hold the work back even on an empty site", () => {
    const site = new Site([[], full(5, 6)]);
    site.roles.push(role("services", { guarantees: { cpus: 10 } }));
    expect(site.review(work(7))).toEqual([]);
});

test("a new project evicts for a tenth of the site, and waits for the rest", () => {
    const site = new Site(full(0, 10).map(() => full(50)));
    expect(site.evict(work(4, { project: "v", count: 100 }, { role: "relval" }))).toHaveLength(8);
    expect(site.occupants.filter(({ isLeaving }) => isLeaving)).toHaveLength(32);
});

test("beyond that, it evicts only jobs that have just begun", () => {
    const site = new Site([[], [1, 1, ...full(50, 6)], full(50)]);
    site.start("0", { role: "relval", project: "v", size: size(8) });
    expect(site.evict(work(4, { project: "v" }, { role: "relval" })).map(({ coreSec }) => coreSec)).toEqual([60, 60]);
    expect(hostsOf(site.occupants.filter(({ isLeaving }) => isLeaving))).toBe("11");
});

test("work that never uses its room gets three hosts, and is then reported", () => {
    const site = new Site([1, 2, 3, 4, 5].map((age) => full(age)));
    expect(hostsOf(site.evict(work(1), 200))).toBe("012");
    expect(site.yielding.listTroubles(2e6)).toEqual([expect.stringContaining("build has not started")]);
    expect(site.agents.every(({ id }) => site.admits(id))).toBe(true);
});

test("workers finish and leave for a drain and for maintenance, except old ones that would lose their jobs", () => {
    const closures = [{ hosts: ["1"], fromMs: 0, untilMs: 1_015_000 }];
    const site = new Site([[5], [5], [5]], { filling: undefined, takesTurns: false, closures });
    site.start("0", { canFinish: false });
    site.troubles = { "0": "deactivated" };
    expect(site.review().map(({ kind, reason }) => `${kind} ${reason}`)).toEqual([
        "finish because 0 is being drained",
        "finish for the maintenance of 1",
    ]);
    expect([site.admits("1"), site.review(), site.admits("1"), site.yielding.hasOpened]).toEqual([
        false,
        [],
        true,
        true,
    ]);
});

test("at the deadline of a drain, all of its workers are evicted", () => {
    const site = new Site([[5], [5]], { filling: undefined, takesTurns: false });
    site.start("0", { canFinish: false });
    site.start("0", { isLeaving: true });
    site.troubles = { "0": "draining" };
    expect(site.review().map(({ kind, occupant }) => `${kind} ${occupant.agentId}`)).toEqual(Array(3).fill("evict 0"));
});

const kindsOf = (notices: readonly Notice[]): string => notices.map(({ kind }) => kind).join();

describe("the deadline", () => {
    test.each([
        [undefined, 15_000],
        [60, 60_000],
        [0, 1],
    ])("with graceSec %p, a worker is evicted %i ms after it was asked", (graceSec, graceMs) => {
        const site = new Site([full(5)], { filling: { roles: ["mc"], graceSec } });
        const kinds = [0, graceMs - 1, 1].map((stepMs) => kindsOf(Object.assign(site, { stepMs }).review(work(1))));
        expect(kinds).toEqual(["finish", "", "evict"]);
    });

    test.each([
        [30_000, "evict"],
        [30_001, ""],
    ])("goes on or starts anew after %i ms without a reason", (stepMs, kinds) => {
        const site = new Site([full(5)]);
        site.review(work(1));
        site.stepMs = stepMs;
        site.review();
        expect(kindsOf(site.review(work(1)))).toBe(kinds);
    });

    test("stays with the worker that was asked, even if a cheaper one appears", () => {
        const site = new Site([full(5), full(6)]);
        site.review(work(1));
        site.occupants = site.occupants.map((one) => (one.agentId === "1" ? { ...one, coreSec: 0 } : one));
        expect(hostsOf(site.evict(work(1)))).toBe("0");
    });

    test("is all that a worker gets which cannot finish its jobs", () => {
        const site = new Site([[]]);
        site.start("0", { size: size(8), canFinish: false });
        expect(full(0, 3).map(() => kindsOf(site.review(work(1))))).toEqual(["", "", "evict"]);
    });
});

describe("hosts that are kept free", () => {
    test("stay so for three minutes without an answer of the masters, and no worker is evicted meanwhile", () => {
        const site = new Site([full(5)]);
        site.review(work(2));
        const seen = [180_000, 1].map((stepMs) => [
            Object.assign(site, { stepMs }).reviewWithoutAnswer(),
            site.admits("0"),
            site.yielding.keepsHostsFree,
            site.yielding.hasOpened,
        ]);
        expect(seen).toEqual([
            [[], false, true, false],
            [[], true, false, true],
        ]);
    });

    test("are listed with the workers that have yet to leave", () => {
        const site = new Site([full(5), full(9)]);
        const notices = site.review(work(2, { count: 2 }));
        site.yielding.keepFree("b", "1");
        expect(notices.map(({ reason }) => reason)).toEqual(Array(4).fill("to make room on 0 for build"));
        expect(site.yielding.listClearances()).toEqual([
            { host: "0", work: "build", workers: 4 },
            { host: "1", work: "b", workers: 0 },
        ]);
    });

    test("go to a project that asks for one, unless urgent work has it or there is no plan", () => {
        const site = new Site([full(5), full(6), full(9)]);
        site.yielding.keepFree("a", "2");
        expect(site.yielding.keepsHostsFree).toBe(false);
        site.review(work(8, { count: 2 }));
        for (const host of ["0", "1", "2"]) site.yielding.keepFree("a", host);
        expect(["0", "1", "2"].map(site.admits)).toEqual([false, false, true]);
        expect(site.yielding.admits("b", "mc", size(1), "2")).toBe(false);
    });

    test("leave other workers only what every quota can spare", () => {
        const site = new Site([[], [], []]);
        site.roles = [role("mc", { limits: { cpus: 2 } }), role("relval", { limits: { cpus: 9 } })];
        site.review(work(1, { hosts: ["0"] }));
        site.yielding.keepFree("a", "2");
        const admitted = ["2", "1", "1"].map((host) => {
            site.yielding.noteStart("a", "mc", size(1), host);
            return site.admits("1");
        });
        expect(admitted).toEqual([true, true, false]);
    });

    test("are not given up for work whose workers keep starting", () => {
        const site = new Site([full(5, 4)]);
        const waiting = work(1, { project: "v" }, { role: "relval" });
        for (let round = 0; round < 20; round++) {
            site.review(waiting);
            site.yielding.noteStart("v", "relval", size(1), "0");
        }
        expect(site.yielding.listTroubles(site.nowMs)).toEqual([]);
    });
});

describe("refused offers are asked for again", () => {
    const listOpenings = (site: Site, ...rounds: Waiting[][]): boolean[] =>
        rounds.map((waiting) => {
            site.review(...waiting);
            return site.yielding.hasOpened;
        });

    test.each([
        [{}, true],
        [{ filling: undefined, closures: [{ hosts: ["9"], fromMs: 0 }] }, true],
        [{ filling: undefined }, false],
    ])("after the first review, if a new leader with %j has to wait for it", (config, waits) => {
        const site = new Site([[]], config);
        expect([site.admits("0"), site.yielding.hasOpened]).toEqual([!waits, false]);
        expect(listOpenings(site, [], [])).toEqual([waits, false]);
    });

    test("when one of several hosts is no longer kept free", () => {
        const [one, two] = [work(8, { name: "one" }), work(8, { name: "two" })];
        expect(listOpenings(new Site([[], []]), [], [one, two], [one, two], [one])).toEqual([true, false, false, true]);
    });

    test.each(["mc", "relval"])("when a project of the role %s has its room", (name) => {
        const site = new Site([full(50), full(50)]);
        const waiting = [work(1, { project: "v", count: 2 }, { role: name })];
        expect(listOpenings(site, [], waiting)).toEqual([true, false]);
        site.occupants = site.occupants.filter((one) => one !== site.occupants.find(({ isLeaving }) => isLeaving));
        expect(listOpenings(site, waiting)).toEqual([true]);
    });
});

test.each([
    [1_020_000, 1_040_000, [true, false, false, true]],
    [1_020_001, undefined, [true, true, false, false]],
])("maintenance from %i until %p closes its host for just that time", (fromMs, untilMs, expected) => {
    const site = new Site([[]], { closures: [{ hosts: ["0"], fromMs, untilMs }] });
    expect(expected.map(() => site.review().length === 0 && site.admits("0"))).toEqual(expected);
});

test("no room is made on a host in maintenance", () => {
    const site = new Site([full(5), full(9)], { closures: [{ hosts: ["0"], fromMs: 0 }] });
    expect(hostsOf(site.evict(work(2)))).toBe("11");
});

test("no room is made without a view of the roles, or by a framework that takes no turns", () => {
    const site = new Site([full(5)]);
    expect(
        site.yielding.review({ agents: site.agents, roles: undefined, waiting: [work(2)] }, site.occupants, [], 0),
    ).toEqual([]);
    expect(new Site([full(5)], { takesTurns: false }).review(work(2))).toEqual([]);
});

test("a survey does not take silence, or hidden roles, for an empty answer", async () => {
    const read = jest
        .fn()
        .mockResolvedValueOnce([work(1)])
        .mockRejectedValue(new Error("no leader"));
    const readMaster = jest.fn().mockResolvedValue({ slaves: [], roles: [] });
    const surveyor = new Surveyor({
        readMaster,
        readsRoles: true,
        queues: [{ title: "Metronome", read }],
        agentKinds: [],
    });
    expect(await surveyor.survey(0)).toEqual({ agents: [], roles: undefined, waiting: [work(1)] });
    expect((await surveyor.survey(1000))?.waiting).toEqual([work(1, { isUnconfirmed: true })]);
    expect((await surveyor.survey(200_000))?.waiting).toEqual([]);
    expect(surveyor.listTroubles(200_000).join()).toMatch(/view_roles.*the waiting work in Metronome/);
    readMaster.mockRejectedValue(new Error("HTTP 503"));
    expect(await surveyor.survey(201_000)).toBeUndefined();
});

test("a run whose image is still being pulled does not wait for room", async () => {
    const activeRuns = ["20300101010000abcde", "20300101010000fghij"].map((id) => ({ id, tasks: [] }));
    const tasks = [
        {
            id: "nightly_20300101010000abcde.0123abcd-0123-4567-89ab-0123456789ab",
            state: "TASK_STAGING",
            slave_id: "S0",
        },
    ];
    const waiting = await findUnplacedRuns([liveJob({ id: "nightly", activeRuns })], "builds", () =>
        Promise.resolve({ tasks }),
    );
    expect(waiting).toMatchObject([{ name: "job nightly", count: 1 }]);
});
