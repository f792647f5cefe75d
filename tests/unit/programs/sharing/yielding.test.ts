/** Which workers leave for which work, in examples and on generated sites. */
import fc from "fast-check";
import type { Demand } from "../../../../clients/marathon/definitions";
import type { AgentState, RoleState } from "../../../../clients/mesos/state";
import { add, fitsInto, subtract, sum } from "../../../../programs/sharing/amounts";
import { findUnplacedRuns } from "../../../../programs/sharing/queues";
import type { Occupant } from "../../../../programs/sharing/room";
import { Surveyor } from "../../../../programs/sharing/survey";
import type { Waiting } from "../../../../programs/sharing/waiting";
import { type Notice, Yielding, type YieldingConfig } from "../../../../programs/sharing/yielding";
import { countRuns } from "../../../support/searches";

const size = (cpus: number) => ({ cpus, memMiB: 1000 * cpus, diskMiB: 0, gpus: 0 });
const role = (name: string, more: Partial<RoleState> = {}): RoleState => ({
    name,
    limits: {},
    guarantees: {},
    consumed: {},
    ...more,
});
const work = (cpus: number, more: Partial<Waiting> = {}, demand: Partial<Demand> = {}): Waiting => ({
    name: more.project ?? "build",
    count: 1,
    demand: { ...size(cpus), instances: 1, role: "builds", constraints: [], hostPorts: [], ...demand },
    ...more,
});

/** Agents of eight CPUs, named 0, 1 … */
class Site {
    public occupants: Occupant[] = [];
    public roles = [role("mc")];
    public troubles: Record<string, AgentState["trouble"]> = {};
    public yielding: Yielding;
    private nowMs = 1e6;
    private serial = 0;

    /** @param ages for each agent, the minutes that the jobs of its workers have run */
    public constructor(
        private readonly ages: readonly (readonly number[])[],
        private readonly config: Partial<YieldingConfig> = {},
    ) {
        this.yielding = this.createLeader();
        ages.forEach((own, host) => own.forEach((age) => this.start(String(host), { coreSec: 60 * age })));
    }

    public createLeader(): Yielding {
        return new Yielding({ filling: { roles: ["mc", "relval"] }, closures: [], takesTurns: true, ...this.config });
    }

    public start(agentId: string, more: Partial<Occupant>): void {
        const usual = { role: "mc", project: "a", size: size(1), coreSec: 0, canFinish: true, isLeaving: false };
        this.occupants.push({ id: String(this.serial++), agentId, ...usual, ...more });
    }

    public get agents(): AgentState[] {
        return this.ages.map((_, index) => {
            const id = String(index);
            const containers = { containerizers: ["mesos"], imageProviders: [] };
            const total = { ...size(8), pool: "", hostname: id, attributes: {}, role: "*", ports: [], containers };
            const free = {
                ...total,
                ...subtract(total, sum(this.occupants.flatMap((one) => (one.agentId === id ? one.size : [])))),
            };
            return { id, hostname: id, address: "", version: "", total, free, trouble: this.troubles[id] };
        });
    }

    /** Ten seconds pass, and evicted workers go. */
    public review(...waiting: Waiting[]): Notice[] {
        const notices = this.yielding.review(
            { agents: this.agents, roles: this.roles, waiting },
            this.occupants,
            [],
            (this.nowMs += 10_000),
        );
        const kindOf = (one: Occupant) => notices.find(({ occupant }) => occupant === one)?.kind;
        this.occupants = this.occupants
            .filter((one) => kindOf(one) !== "evict")
            .map((one) => (kindOf(one) ? { ...one, isLeaving: true } : one));
        return notices;
    }

    public evict(waiting: Waiting, reviews = 5): Occupant[] {
        const notices = Array.from({ length: reviews }, () => this.review(waiting)).flat();
        return notices.flatMap(({ kind, occupant }) => (kind === "evict" ? occupant : []));
    }

    public admits = (host: string): boolean => this.yielding.admits("a", "mc", size(1), host);
}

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
    expect(surveyor.listTroubles(200_000).join()).toMatch(/view_roles.*what waits in Metronome/);
    readMaster.mockRejectedValue(new Error("HTTP 503"));
    expect(await surveyor.survey(201_000)).toBeUndefined();
});

test("a run whose image is still being pulled does not wait for room", async () => {
    const activeRuns = ["20300101010000abcde", "20300101010000fghij"].map((id) => ({ id, tasks: [] }));
    const tasks = [{ id: "nightly_20300101010000abcde.0123abcd-0123-4567-89ab-0123456789ab" }];
    const waiting = await findUnplacedRuns([{ id: "nightly", activeRuns }], "builds", () => Promise.resolve({ tasks }));
    expect(waiting).toMatchObject([{ name: "job nightly", count: 1 }]);
});
